//! An operator records that a [job](crate::job) has run on one database.

use super::Reply;
use crate::event::Event;
use crate::ids::Version;
use crate::in_flight::Stage;
use crate::message::{Action, Refusal, Situation};
use crate::state::{Context, State};

pub(super) fn record(
    state: &mut State,
    context: &mut Context<'_>,
    job: &str,
    name: &str,
    version: Version,
) -> Result<Reply, Refusal> {
    let action = Action::RecordJob { job: job.to_owned(), node: name.to_owned() };
    context.require_operator(&action)?;
    let node = state.node_named(name).ok_or_else(|| Refusal::UnknownNode { name: name.to_owned() })?;
    let is_confirmed = match state.flight(version) {
        Some(flight) => matches!(flight.stage, Stage::Executing { .. } | Stage::Settling { .. }),
        None => state.entry(version).is_some_and(|entry| entry.is_settled()),
    };
    if !is_confirmed || state.job_of(version) != Some(job) {
        return Err(action.refused(Situation::JobNotDue { version }));
    }

    let (id, is_in_ledger) = (node.id, node.is_active() && node.position.holds(version));
    if is_in_ledger || !state.job_runs.insert((id, version)) {
        return Ok(Reply::unchanged(Situation::AlreadySet, None));
    }
    context.record(state, action, "", Vec::new());
    context.events.push(Event::NodeReported { node: id, version });
    Ok(Reply::Done)
}
