//! Readings that stop a step: one beyond its threshold, or a canary that does worse than the other nodes.

use super::Reply;
use super::report::{require_reporter, stale};
use crate::canary::Observation;
use crate::change::Hold;
use crate::event::Event;
use crate::gate;
use crate::ids::{ChangeId, NodeId, Version};
use crate::in_flight::{InFlight, RevertReason, Stage};
use crate::limits::Breach;
use crate::message::{Action, Reason, Refusal, Staleness};
use crate::node::Node;
use crate::state::{Context, State};

/// Under this name a step that cannot be undone is held instead.
const HOLD: &str = "threshold";

/// Under this name a change is held whose canary did worse than the other nodes.
const CANARY_HOLD: &str = "canary";

/// Undoes the step in flight; one without a revert is held where it stands, for an operator to decide.
pub(super) fn report(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    breach: &Breach,
) -> Result<Reply, Refusal> {
    let (node, flight) = require_reporter(state, context, id, version)?;
    let (change, is_reversible) = (flight.change, state.is_reversible(flight));
    match flight.stage {
        Stage::Preparing { .. } => return Err(stale(node, version, Staleness::NotConfirmed)),
        Stage::Reverting { .. } => return Err(stale(node, version, Staleness::AlreadyReverting)),
        Stage::Executing { .. } | Stage::Settling { .. } => {}
    }
    if !state.nodes.get(&id).is_some_and(Node::is_active) {
        return Err(stale(node, version, Staleness::NotActive));
    }
    context.events.push(Event::NodeReported { node: id, version });
    let breach = breach.clone();
    if is_reversible {
        gate::start_reverting(state, context, version, RevertReason::Breached { node, breach });
    } else {
        hold(state, context, change, HOLD, Reason::Breached { node, breach, is_irreversible: true });
    }
    Ok(Reply::Done)
}

pub(super) fn observe(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    observation: &Observation,
) -> Result<Reply, Refusal> {
    let (node, _) = require_reporter(state, context, id, version)?;
    let has_executed = |canary: &NodeId| state.nodes.get(canary).is_some_and(|node| node.position.holds(version));
    let Some(trial) = state.trials.get_mut(&version).filter(|trial| trial.nodes().all(has_executed)) else {
        return Err(stale(node, version, Staleness::NotSoaking));
    };
    trial.observations.insert(id, observation.clone());
    context.events.push(Event::NodeReported { node: id, version });
    Ok(Reply::Done)
}

/// Ends a trial: the next wave or all other nodes execute the step, or it is reverted, or the change is paused.
pub(crate) fn judge_canary(state: &mut State, context: &mut Context<'_>, flight: &InFlight) {
    let Some(trial) = state.trials.remove(&flight.version) else { return };
    if !state.nodes.get(&trial.node).is_some_and(Node::counts) {
        // The canary was removed, replaced or parked, and has proved nothing.
        return gate::start_trial(state, flight, trial.wave.unwrap_or(1));
    }
    context.events.push(Event::ChangeUpdated { change: flight.change });
    if let Some(wave) = trial.wave {
        gate::start_trial(state, flight, wave + 1);
    }
    let Some((node, breach)) = trial.breach() else { return };
    let (node, is_irreversible) = (state.nodes[&node].name.clone(), !state.is_reversible(flight));
    let pauses = state.changes[&flight.change].canary.as_ref().is_some_and(|canary| canary.pauses);
    if pauses || is_irreversible {
        hold(state, context, flight.change, CANARY_HOLD, Reason::Breached { node, breach, is_irreversible });
    } else {
        gate::start_reverting(state, context, flight.version, RevertReason::Breached { node, breach });
    }
}

/// Placed once: an existing hold tells of the first breach.
pub(super) fn hold(state: &mut State, context: &mut Context<'_>, id: ChangeId, name: &str, reason: Reason) {
    let change = state.change_mut(id);
    if change.holds.contains_key(name) {
        return;
    }
    let action = Action::Pause { change: change.name.clone() };
    let by = context.actor.name.clone();
    change.holds.insert(name.to_owned(), Hold { reason: reason.clone(), by, at: context.at });
    context.record(state, action, reason, Vec::new());
    context.events.push(Event::ChangeUpdated { change: id });
}
