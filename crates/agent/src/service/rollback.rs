//! Completes the command of a rollback with facts that the replicated state cannot read from SQL.

use super::Context;
use lockstep_core::change::{COMMAND_BYTES_MAX, Change};
use lockstep_core::command::{FORWARD_ROLLBACKS_FORMAT, KEPT_DATA_FORMAT};
use lockstep_core::kept::LOSES_DATA;
use lockstep_core::objects::listed;
use lockstep_core::{Command, Step};
use lockstep_planner::kept_data::{Rollback, revert_drops_data};
use lockstep_proto::status;
use std::collections::BTreeSet;
use tonic::Status;

/// Leaves room for the rest of the command.
const REVERTS_BYTES_MAX: usize = COMMAND_BYTES_MAX - 16 * 1024;

/// Returns any other command as it is. Fails for a rollback that cannot keep all data, unless the caller `accepts_loss`.
pub(crate) async fn complete(
    context: &Context,
    mut command: Command,
    accepts_loss: bool,
) -> Result<Command, Status> {
    let Command::RollbackChange { change, drops_data, keeps, .. } = &mut command else { return Ok(command) };
    context.read().await?;
    let found = context
        .consensus
        .with_state(|state| Some((state.cluster()?.engine, state.format(), state.change_named(change)?.clone())));
    let Some((engine, format, change)) = found else { return Ok(command) };

    let steps = || change.planned().map(|index| &change.steps[index].step);
    if format >= FORWARD_ROLLBACKS_FORMAT {
        drops_data.extend(steps().filter(|step| revert_drops_data(engine, step)).map(|step| step.name.clone()));
    }
    let Rollback { mut reverts, lost, .. } = Rollback::of(engine, change.id, steps());
    let mut lost =
        Vec::from_iter(to_be_reverted(&change).filter_map(|step| Some(loss(step, lost.get(&step.name)?))));
    if serde_json::to_vec(&(&reverts, &drops_data)).is_ok_and(|json| json.len() > REVERTS_BYTES_MAX) {
        reverts.clear();
        lost.extend(to_be_reverted(&change).take(1).map(|_| "it drops too many tables and columns".to_owned()));
    }
    if !lost.is_empty() && !accepts_loss {
        return Err(status::loses_data(&format!(
            "the rollback of {} cannot keep what clients wrote, because {}; to accept the loss, add: --allow {LOSES_DATA}",
            change.name,
            lost.join(", and ")
        )));
    }
    // In an older format, the command is then refused until all agents can keep data.
    if format >= KEPT_DATA_FORMAT || !accepts_loss {
        *keeps = reverts;
    }
    Ok(command)
}

/// None if a rollback is under way: the command then changes nothing.
fn to_be_reverted(change: &Change) -> impl Iterator<Item = &Step> {
    let settled = change.planned().filter(|index| change.settled_version(*index).is_some());
    settled.filter(|_| !change.is_being_undone()).map(|index| &change.steps[index].step)
}

fn loss(step: &Step, names: &BTreeSet<String>) -> String {
    let names = names.iter().map(|name| if name.is_empty() { "a table or column" } else { name });
    format!("the revert of `{}` drops {}", step.name, listed(Vec::from_iter(names)))
}
