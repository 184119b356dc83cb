//! Data steps run before the deployment, and miss what the old release writes afterwards.

use crate::command::change::job;
use crate::context::Context;
use crate::failure::Failure;
use crate::view::{Missed, Update};
use lockstep_client::Client;
use lockstep_core::Step;
use lockstep_core::release::ReleaseName;
use lockstep_core::step::{Action, Backfill, RowWrite};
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
        missed.updates.extend(settled.filter_map(update_of_old_columns));
    }
    Ok(missed)
}

/// An UPDATE of new columns alone can be reverted. A stored step has its statements only as text.
fn update_of_old_columns(step: &Step) -> Option<Update> {
    let is_update =
        |sql: &&String| sql.split_whitespace().next().is_some_and(|word| word.eq_ignore_ascii_case("update"));
    let sql = match &step.forward {
        Action::Backfill(Backfill { table, write: RowWrite::Set(assignments), only_where, .. }) => {
            let condition = only_where.as_ref().map(|condition| format!(" WHERE {condition}"));
            Some(format!("UPDATE {table} SET {assignments}{}", condition.unwrap_or_default()))
        }
        Action::Statements { statements, .. } => statements.iter().find(is_update).cloned(),
        Action::Backfill(_) | Action::Nothing | Action::Assert { .. } => None,
    };
    sql.filter(|_| step.blocks_rollback()).map(|sql| Update { step: step.name.clone(), sql })
}
