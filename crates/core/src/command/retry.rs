//! Retry: what failed is tried again.
//!
//! What is over gets versions of its own: the version log only grows. What is in flight is tried at once instead of after its pause.
//! What drift or a quarantined node blocks has every schema compared at once.

use super::Reply;
use super::rollback::{changes_built_on, reverting_steps};
use crate::change::{Change, Status, StepRecord, StepStatus};
use crate::event::Event;
use crate::ids::{ChangeId, Version};
use crate::in_flight::Stage;
use crate::message::{Action, Ending, Refusal, Situation};
use crate::node;
use crate::state::{Context, State};
use crate::step::{self, Step};
use std::collections::BTreeMap;

pub(super) fn retry(state: &mut State, context: &mut Context<'_>, name: &str) -> Result<Reply, Refusal> {
    let action = Action::Retry { change: name.to_owned() };
    context.require_operator(&action)?;
    let id = state.change_id(name)?;
    let blocks = |node: &node::Node| {
        state.is_blocked_by_drift(id, node) || matches!(node.status, node::Status::Quarantined { .. })
    };
    let is_kept_back = state.nodes.values().any(blocks);
    if let Some(flight) = state.flights.values_mut().find(|flight| flight.change == id) {
        if matches!(flight.stage, Stage::Settling { .. }) && !is_kept_back {
            return Ok(Reply::unchanged(Situation::AwaitsClients, None));
        }
        flight.hurried_at = context.index;
    } else if state.changes[&id].next_step().is_some() {
        if !is_kept_back || state.changes[&id].is_held() {
            return Ok(not_begun(state, id, name));
        }
    } else if let Some(ending) = state.how_it_was_accepted(&state.changes[&id]) {
        return Err(action.refused(Situation::RestNeedsOwnChange { ending }));
    } else {
        let again = steps_again(state, id, name)?;
        if again.is_empty() {
            return Ok(Reply::unchanged(Ending::Settled, state.ended_at(&state.changes[&id])));
        }
        state.add_steps(id, again);
    }
    if is_kept_back {
        state.schemas_asked_at = context.index;
    }
    context.record(state, action, "", Vec::new());
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

impl State {
    /// Why trying again what failed would be refused now; `None` when it would not.
    #[must_use]
    pub fn retry_problem(&self, change: &Change) -> Option<Refusal> {
        steps_again(self, change.id, &change.name).err()
    }
}

/// Nothing has failed: it goes on by itself, or waits for a person.
fn not_begun(state: &State, id: ChangeId, name: &str) -> Reply {
    let change = &state.changes[&id];
    let how = match change.next_step().map(|step| &change.steps[step]) {
        _ if change.is_held() => Situation::Paused { change: name.to_owned() },
        Some(StepRecord { status: StepStatus::AwaitingApproval { .. }, step, .. }) => {
            Situation::AwaitsApproval { change: name.to_owned(), step: step.name.clone() }
        }
        _ => Situation::GoesOn,
    };
    Reply::unchanged(how, None)
}

fn steps_again(state: &State, id: ChangeId, name: &str) -> Result<Vec<StepRecord>, Refusal> {
    let change = &state.changes[&id];
    if change.status(false) == Status::Settled {
        return Ok(Vec::new());
    }
    let left_to_undo: BTreeMap<_, _> =
        change.left_to_undo().map(|record| (record.rollback_of, &record.step)).collect();
    if !left_to_undo.is_empty() {
        // The next try keeps the same data, and has no revert if the last one had none.
        let again = |record: StepRecord| {
            let Step { forward, revert, substeps, .. } = Step::clone(left_to_undo.get(&record.rollback_of)?);
            Some(StepRecord { step: Step { forward, revert, substeps, ..record.step }, ..record })
        };
        return Ok(reverting_steps(state, id, false)?.steps.into_iter().filter_map(again).collect());
    }
    steps_forward(state, id, name)
}

/// The steps with which a change goes forward again after a rollback that failed.
pub(super) fn steps_instead_of_rollback(
    state: &State,
    id: ChangeId,
    name: &str,
) -> Result<Vec<StepRecord>, Refusal> {
    let mut steps = steps_forward(state, id, name)?;
    // If nothing was undone, a step that does nothing records the decision.
    if let (true, Some(last)) = (steps.is_empty(), state.changes[&id].steps.last()) {
        let (name, nothing) = ("keep the change".to_owned(), step::Action::Nothing);
        let step =
            Step { name, forward: nothing.clone(), revert: Some(nothing), is_heavy: false, ..last.step.clone() };
        steps.push(StepRecord::queued(step));
    }
    Ok(steps)
}

fn steps_forward(state: &State, id: ChangeId, name: &str) -> Result<Vec<StepRecord>, Refusal> {
    let change = &state.changes[&id];
    if let Some((file, successor)) = state.successor_of(change) {
        let superseded = Situation::Superseded { file: file.name.clone(), by: successor.name.clone() };
        return Err(Action::Retry { change: name.to_owned() }.refused(superseded));
    }
    let is_settled = |index: &usize| change.settled_version(*index).is_some();
    let left = || change.planned().filter(|index| !is_settled(index));
    // What a change takes away at its end, it had replaced: nobody has built on that.
    let only_takes_away = left().all(|index| change.steps[index].is_contract());
    let oldest = oldest_in_effect(state, id).filter(|_| !only_takes_away);
    if let Some(other) = oldest.and_then(|oldest| changes_built_on(state, id, oldest).pop()) {
        return Err(Action::Retry { change: name.to_owned() }.refused(Situation::BuiltUpon { by: other }));
    }
    let again = |index: usize| {
        let mut step = change.steps[index].step.clone();
        if step.stays_with_others() && change.has_kept(index) {
            // Its effect is still there.
            (step.forward, step.revert, step.is_heavy) = (step::Action::Nothing, None, false);
            step.preconditions.clear();
        }
        StepRecord { retry_of: Some(index), ..StepRecord::queued(step) }
    };
    Ok(left().map(again).collect())
}

fn oldest_in_effect(state: &State, id: ChangeId) -> Option<Version> {
    let change = &state.changes[&id];
    change.planned().find_map(|index| change.settled_version(index))
}
