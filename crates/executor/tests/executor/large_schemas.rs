//! A schema of more than 1,000 objects is seldom read whole.

use crate::cluster::{Cluster, counted};
use crate::commands::{spec_on, statements, step, submission};
use crate::fixing::drift;
use crate::life::leave_a_trace;
use lockstep_core::State;
use lockstep_core::change::StepStatus;
use lockstep_core::in_flight::RevertReason;
use lockstep_core::step::{Action, Phase};
use std::time::Duration;

async fn large_node(drift_interval: Duration) -> Cluster {
    let mut cluster = Cluster::running(1).await;
    let views = Vec::from_iter((0..1_000).map(|number| format!("CREATE VIEW view_{number} AS SELECT 1")));
    let steps = views.chunks(100).enumerate().map(|(number, views)| {
        let forward = statements(&Vec::from_iter(views.iter().map(String::as_str)));
        step(&format!("views_{number}"), Phase::Expand, forward, Some(Action::Nothing))
    });
    cluster.submit("views", steps.collect());
    cluster.settled(10).await;
    cluster.stop(0).await;

    cluster.settings.drift_interval = drift_interval;
    cluster.nodes[0].wires.looks.send_replace(0);
    cluster.nodes[0].wires.volumes.send_replace(0);
    cluster.start(0);
    cluster
}

#[tokio::test(start_paused = true)]
async fn new_columns_need_no_whole_schema_and_short_steps_measure_no_files() {
    let cluster = large_node(Duration::from_secs(3_600)).await;
    cluster.apply(submission(spec_on("users", "columns", ["a", "b", "c", "d"].map(leave_a_trace).into())));
    cluster.settled(14).await;
    let wires = &cluster.nodes[0].wires;
    assert_eq!((*wires.looks.borrow(), *wires.volumes.borrow()), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn a_plan_is_compared_with_the_whole_schema_once_if_its_objects_can_have_dependents() {
    let cluster = large_node(Duration::from_secs(3_600)).await;
    let planned_on = cluster.schema(0).await;
    let submit = |column: &str, steps| {
        let mut spec = spec_on("users", column, steps);
        spec.footprint.as_mut().unwrap().note_seen(&planned_on, &planned_on);
        cluster.apply(submission(spec));
    };
    submit("id", ["a", "b"].map(leave_a_trace).into());
    cluster.settled(12).await;
    assert_eq!(*cluster.nodes[0].wires.looks.borrow(), 1);

    submit("a", vec![leave_a_trace("c")]);
    let is_outdated = |state: &State| {
        matches!(
            state.change_named("a").unwrap().steps[0].status,
            StepStatus::Reverted { reason: RevertReason::Outdated { .. }, .. }
        )
    };
    cluster.until("the plan that expects no such column ends", is_outdated).await;
}

#[tokio::test(start_paused = true)]
async fn drift_is_checked_less_often_and_still_found() {
    let cluster = large_node(Duration::from_secs(1)).await;
    counted(&cluster.nodes[0].wires.looks, 1).await;
    tokio::time::sleep(Duration::from_secs(8)).await;
    assert_eq!(*cluster.nodes[0].wires.looks.borrow(), 1);
    // The paused clock leaps while a statement runs, so this comes last.
    cluster.sql(0, "DROP VIEW view_7").await;
    cluster.until("the view is missed", |state| drift(state, "node-0").concat().contains("view_7")).await;
}
