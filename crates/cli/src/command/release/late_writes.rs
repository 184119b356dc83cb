//! Data steps run before the deployment, and miss what the old release writes afterwards.

use crate::command::change::job;
use crate::context::Context;
use crate::failure::Failure;
use crate::view::Missed;
use lockstep_client::Client;
use lockstep_core::Step;
use lockstep_core::release::ReleaseName;
use lockstep_core::step::{Action, RowWrite};
use lockstep_proto::view::ChangeSummary;

/// Fills what can be filled safely, and returns the release's other data steps, in their order. `changes` begin with the newest.
pub(super) async fn catch_up(
    client: &Client,
    changes: &[ChangeSummary],
    release: &ReleaseName,
    context: &Context,
) -> Result<Missed, Failure> {
    let (mut missed, release) = (Missed::default(), Some(release.to_string()));
    for summary in changes.iter().rev().filter(|summary| summary.release == release) {
        let change = client.change(&summary.name).await?.change;
        missed.jobs.extend(job::fill_required(&change, client, context).await?);
        let settled =
            job::early_steps(&change).filter(|record| job::is_settled(record)).map(|record| &record.step);
        missed.updates.extend(settled.filter(|step| updates_old_columns(step)).map(|step| step.name.clone()));
    }
    Ok(missed)
}

/// An UPDATE of new columns alone can be reverted. A stored step has its statements only as text.
fn updates_old_columns(step: &Step) -> bool {
    let is_update =
        |sql: &String| sql.split_whitespace().next().is_some_and(|word| word.eq_ignore_ascii_case("update"));
    step.blocks_rollback()
        && match &step.forward {
            Action::Backfill(backfill) => matches!(backfill.write, RowWrite::Set(_)),
            Action::Statements { statements, .. } => statements.iter().any(is_update),
            Action::Nothing | Action::Assert { .. } => false,
        }
}
