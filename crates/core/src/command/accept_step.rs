//! Accepting a step that can be neither executed nor reverted: it ends, and every database stays as it is.
//!
//! No database holds the version afterwards, and its ledger says that it was accepted. Objects that are then not what they were before
//! are adopted if they are equal on all nodes, and count as drift if not: from there `node repair` and `node accept` lead on.

use super::Reply;
use super::change::wrong_state;
use crate::change::{Change, StepStatus};
use crate::event::Event;
use crate::gate;
use crate::in_flight::{RevertReason, Stage};
use crate::refusal::Refusal;
use crate::state::{Context, State, require_reason};

pub(super) fn accept(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
) -> Result<Reply, Refusal> {
    let action = format!("accept change {name} as it is");
    context.require_operator(&action)?;
    require_reason(reason, &action)?;
    let id = state.change_id(name)?;
    let change = &state.changes[&id];
    if let Some(how) = state.how_it_was_accepted(change) {
        return Ok(Reply::unchanged(how, state.ended_at(change)));
    }
    let refuse = |how: &str| Err(wrong_state("accept change", name, how));
    let Some(flight) = state.flight_of(id) else { return refuse("none of its steps is in flight") };
    match flight.stage {
        Stage::Reverting { .. } => {}
        Stage::Executing { .. } if !state.is_reversible(flight) => {}
        Stage::Executing { .. } | Stage::Settling { .. } if state.doubt().is_some() => {}
        Stage::Executing { .. } | Stage::Preparing { .. } => {
            return refuse(&format!(
                "its step in flight can be reverted: lockstep change cancel {name} --reason ..."
            ));
        }
        Stage::Settling { .. } => {
            return refuse("every node holds its version; lockstep cluster why says what is waited for");
        }
    }
    let overridden =
        state.flight_holdouts(flight).map(|holdout| format!("{} ({})", holdout.name, holdout.reason)).collect();
    let (by, version) = (context.actor.name.clone(), flight.version);
    gate::start_reverting(state, context, version, RevertReason::Accepted { by, reason: reason.to_owned() });
    context.record(state, action, reason, overridden);
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

impl State {
    /// `None` unless a step of the change was, or is being, accepted as it is.
    pub(super) fn how_it_was_accepted(&self, change: &Change) -> Option<String> {
        if let Some(Stage::Reverting { reason: reason @ RevertReason::Accepted { .. }, .. }) =
            self.flight_of(change.id).map(|flight| &flight.stage)
        {
            return Some(format!("it is being {reason}"));
        }
        change.steps.iter().rev().find_map(|record| match &record.status {
            StepStatus::Accepted { by, reason, .. } => {
                Some(format!("step {} was accepted as it is by {by}: {reason}", record.step.name))
            }
            _ => None,
        })
    }
}
