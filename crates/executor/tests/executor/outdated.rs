//! A plan is made for the schema of its moment. Another change may have altered that before the first step begins.

use crate::cluster::Cluster;
use crate::commands;
use crate::life::leave_a_trace;
use lockstep_core::Command;
use lockstep_core::change::StepStatus;
use lockstep_core::footprint::{Footprint, Object, Seen};
use lockstep_core::in_flight::RevertReason;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_does_not_begin_on_a_plan_that_another_change_has_outdated() {
    let cluster = Cluster::running(2).await;
    let submit = |name: &str, column: &str, seen| {
        let mut footprint = Footprint::of([Object::part("column", "users", column)].into(), [].into());
        footprint.claims[0].seen = Some(seen);
        let spec = commands::spec(name, vec![leave_a_trace(column)]);
        let spec = lockstep_core::change::Spec { footprint: Some(footprint), ..spec };
        cluster.apply(Command::SubmitChange { spec, defaults: Default::default() });
    };
    submit("fits", "mail", Seen::Absent);
    cluster.settled(1).await;
    submit("outdated", "phone", Seen::Hash("0a1b2c".to_owned()));
    let expected = "since change outdated was planned, another one has altered column users.phone; submit it again under another name";
    cluster
        .until("it ends, and says why", |state| {
            let reasons = state.change_named("outdated").into_iter().flat_map(|change| &change.steps);
            reasons.into_iter().any(|record| match &record.status {
                StepStatus::Reverted { reason: reason @ RevertReason::Outdated { .. }, .. } => {
                    reason.to_string().ends_with(expected)
                }
                _ => false,
            })
        })
        .await;
    submit("next", "fax", Seen::Absent);
    cluster.settled(3).await;
}
