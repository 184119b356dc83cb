//! Accepting a step that can be neither executed nor reverted: it ends, and every database stays as it is.
//!
//! No database holds the version afterwards, and its ledger says that it was accepted. Objects that are then not what they were before
//! are adopted if they are equal on all nodes, and count as drift if not: from there `node repair` and `node accept` lead on.

use super::Reply;
use crate::change::{Change, StepStatus};
use crate::event::Event;
use crate::gate;
use crate::in_flight::{RevertReason, Stage};
use crate::message::{Action, Ending, Objection, Refusal, Situation, Verb};
use crate::state::{Context, State, require_reason};

pub(super) fn accept(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
) -> Result<Reply, Refusal> {
    let action = Action::Accept { change: name.to_owned() };
    context.require_operator(&action)?;
    require_reason(reason, &action)?;
    let id = state.whole_change_id(name, &action, Verb::Accept)?;
    let change = &state.changes[&id];
    if let Some(how) = state.how_it_was_accepted(change) {
        return Ok(Reply::unchanged(how, state.ended_at(change)));
    }
    let refuse = |how: Situation| Err(action.refused(how));
    let Some(flight) = state.flight_of(id) else { return refuse(Situation::NothingInFlight) };
    match flight.stage {
        Stage::Reverting { .. } => {}
        Stage::Executing { .. } if !state.is_reversible(flight) => {}
        Stage::Executing { .. } | Stage::Settling { .. } if state.doubt().is_some() => {}
        Stage::Executing { .. } | Stage::Preparing { .. } => {
            return refuse(Situation::Reversible { change: name.to_owned() });
        }
        Stage::Settling { .. } => {
            return refuse(Situation::AwaitsClients);
        }
    }
    let overridden = state.flight_blockers(flight).map(Objection::from).collect();
    let (by, version) = (context.actor.name.clone(), flight.version);
    gate::start_reverting(state, context, version, RevertReason::Accepted { by, reason: reason.to_owned() });
    context.record(state, action, reason, overridden);
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

impl State {
    /// `None` unless a step of the change was, or is being, accepted as it is.
    pub(super) fn how_it_was_accepted(&self, change: &Change) -> Option<Ending> {
        if let Some(Stage::Reverting { reason: RevertReason::Accepted { by, reason }, .. }) =
            self.flight_of(change.id).map(|flight| &flight.stage)
        {
            return Some(Ending::Accepting { by: by.clone(), reason: reason.clone() });
        }
        change.steps.iter().rev().find_map(|record| match &record.status {
            StepStatus::Accepted { by, reason, .. } => {
                Some(Ending::Accepted { step: record.step.name.clone(), by: by.clone(), reason: reason.clone() })
            }
            _ => None,
        })
    }
}
