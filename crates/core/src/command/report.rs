//! What nodes report of a step in flight.

use super::drift::set_drift_of_step;
use super::{Command, Reply};
use crate::event::Event;
use crate::gate;
use crate::ids::{NodeId, Version};
use crate::in_flight::{Execution, Failure, InFlight, ObstacleKind, Preparation, RevertReason, Stage};
use crate::message::{Action, Reason, Refusal, Situation, Staleness};
use crate::objects::Delta;
use crate::state::{Context, State};
use crate::turn::Contention;

/// The gate looks once, after the last report.
pub(super) fn batch(state: &mut State, context: &mut Context<'_>, reports: &[Command]) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Report)?;
    if !reports.iter().all(Command::is_report) {
        return Err(Action::Report.refused(Situation::NoReport));
    }
    let refusals =
        reports.iter().enumerate().filter_map(|(at, report)| Some((at, report.apply(state, context).err()?)));
    Ok(Reply::Reported { refusals: refusals.collect() })
}

pub(super) fn preparation(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    preparation: &Preparation,
) -> Result<Reply, Refusal> {
    let (name, flight) = require_reporter(state, context, id, version)?;
    let is_behind = matches!(state.contender(flight), Some((_, Contention::Table)));
    let Some(Stage::Preparing { reports }) = state.stage_mut(version).filter(|_| !is_behind) else {
        return Err(stale(name, version, Staleness::NotPreparing));
    };
    let mut preparation = preparation.clone();
    let mut outdated = None;
    if let Preparation::NotReady { obstacles, since } = &mut preparation {
        *since = match reports.get(&id) {
            Some(Preparation::NotReady { since, .. }) => *since,
            _ => context.at,
        };
        let obstacle = obstacles.iter().find(|found| found.kind == ObstacleKind::Outdated);
        outdated = obstacle.map(|obstacle| format!("{}; {}", obstacle.message, obstacle.remedy));
    }
    reports.insert(id, preparation);
    context.events.push(Event::NodeReported { node: id, version });
    if let Some(message) = outdated {
        gate::start_reverting(state, context, version, RevertReason::Outdated { node: name, message });
    }
    Ok(Reply::Done)
}

pub(super) fn executed(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    execution: &Execution,
) -> Result<Reply, Refusal> {
    let (name, flight) = require_reporter(state, context, id, version)?;
    let (change, step) = (flight.change, flight.step);
    let node = state.node(id)?;
    let is_compared = !node.skips(state.step_of(flight)) && !node.is_partial() && !state.is_ahead_in(node, change);
    let expected = expected_effect(state, flight, &execution.changed);
    match state.stage_mut(version) {
        None | Some(Stage::Preparing { .. }) => return Err(stale(name, version, Staleness::NotConfirmed)),
        Some(Stage::Reverting { reverted, .. }) if reverted.contains(&id) => {
            return Err(stale(name, version, Staleness::RevertedSince));
        }
        Some(Stage::Executing { executed, failures, .. }) => {
            executed.insert(id, execution.measurement.clone());
            failures.remove(&id);
        }
        Some(Stage::Settling { .. } | Stage::Reverting { .. }) => {}
    }
    let names = expected.keys().chain(execution.changed.keys());
    let names = names.filter(|name| expected.get(*name) != execution.changed.get(*name));
    let found = |name| execution.changed.get(name).cloned().unwrap_or_else(|| state.objects.0.get(name).cloned());
    let differing: Delta = names.map(|name| (name.clone(), found(name))).collect();
    if is_compared {
        state.patches.insert(version, state.objects.patch_to(expected));
    }
    state.record_mut(change, step).measurements.insert(name.clone(), execution.measurement.clone());
    state.set_held(context, id, version, true);
    context.events.push(Event::NodeReported { node: id, version });
    if is_compared && !differing.is_empty() {
        diverge(state, context, (id, name), version, differing);
    }
    Ok(Reply::Done)
}

/// What the first node got is what all must get. A step of a rollback must also restore every object that nothing else has changed.
fn expected_effect(state: &State, flight: &InFlight, changed: &Delta) -> Delta {
    if let Some(patch) = state.patch(flight.version) {
        return patch.after.clone();
    }
    let change = &state.changes[&flight.change];
    let keeps = state.step_of(flight).stays_after_rollback;
    let undone =
        change.undone_step(flight.step).filter(|(index, _)| !keeps && change.steps[*index].step.revert.is_some());
    let undone = undone.and_then(|(_, version)| state.patch(version));
    let restored = undone.map(|patch| state.objects.undoing(patch)).unwrap_or_default();
    changed.clone().into_iter().chain(restored).collect()
}

/// A node got other objects than it should. The step is reverted everywhere; if it is too late for that, they count as drift.
fn diverge(
    state: &mut State,
    context: &mut Context<'_>,
    (id, node): (NodeId, String),
    version: Version,
    found: Delta,
) {
    let Some(flight) = state.flight(version).cloned() else { return };
    match flight.stage {
        Stage::Executing { .. } if state.is_reversible(&flight) => {
            let reason = RevertReason::Diverged { node, objects: found.into_keys().collect() };
            gate::start_reverting(state, context, version, reason);
        }
        Stage::Executing { .. } | Stage::Settling { .. } => set_drift_of_step(state, context, id, &flight, found),
        Stage::Preparing { .. } | Stage::Reverting { .. } => {}
    }
}

pub(super) fn execute_failed(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    message: &str,
) -> Result<Reply, Refusal> {
    let (name, flight) = require_reporter(state, context, id, version)?;
    let is_reversible = state.is_reversible(flight);
    let Some(Stage::Executing { executed, failures, .. }) = state.stage_mut(version) else {
        return Err(stale(name, version, Staleness::NotExecuting));
    };
    if executed.contains_key(&id) {
        return Err(stale(name, version, Staleness::ExecutedSince));
    }
    context.events.push(Event::NodeReported { node: id, version });
    if is_reversible {
        gate::start_reverting(
            state,
            context,
            version,
            RevertReason::Failed { node: name, message: message.to_owned() },
        );
    } else {
        failures.insert(id, Failure { message: message.into(), at: context.at });
    }
    Ok(Reply::Done)
}

/// `changed`: the objects of the step that are not what they were before it.
pub(super) fn reverted(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    changed: &Delta,
) -> Result<Reply, Refusal> {
    let (name, flight) = require_reporter(state, context, id, version)?;
    let accepted = flight.stage.is_accepting().then(|| flight.clone());
    let Some(Stage::Reverting { owing, reverted, failures, .. }) = state.stage_mut(version) else {
        return Err(stale(name, version, Staleness::NotReverting));
    };
    if !owing.is_empty() {
        return Err(stale(name, version, Staleness::StillInUse));
    }
    if changed.is_empty() || accepted.is_some() {
        failures.remove(&id);
        reverted.insert(id);
    } else {
        let message = Reason::NotRestored { objects: changed.keys().cloned().collect() };
        failures.insert(id, Failure { message, at: context.at });
        reverted.remove(&id);
    }
    state.set_held(context, id, version, false);
    context.events.push(Event::NodeReported { node: id, version });
    if let Some(flight) = accepted {
        set_drift_of_step(state, context, id, &flight, changed.clone());
    }
    Ok(Reply::Done)
}

pub(super) fn revert_failed(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    version: Version,
    message: &str,
) -> Result<Reply, Refusal> {
    let (name, _) = require_reporter(state, context, id, version)?;
    let Some(Stage::Reverting { reverted, failures, .. }) = state.stage_mut(version) else {
        return Err(stale(name, version, Staleness::NotReverting));
    };
    if reverted.contains(&id) {
        return Err(stale(name, version, Staleness::RevertedSince));
    }
    failures.insert(id, Failure { message: message.into(), at: context.at });
    context.events.push(Event::NodeReported { node: id, version });
    Ok(Reply::Done)
}

/// The node's name and the step in flight that makes `version`, if the node may report on it.
pub(super) fn require_reporter<'a>(
    state: &'a State,
    context: &Context<'_>,
    id: NodeId,
    version: Version,
) -> Result<(String, &'a InFlight), Refusal> {
    context.require_agent(&Action::Report)?;
    let node = state.node(id)?;
    let name = node.name.clone();
    if matches!(node.status, crate::node::Status::CatchingUp { .. }) {
        return Err(stale(name, version, Staleness::NotActive));
    }
    match state.flight(version) {
        Some(flight) => Ok((name, flight)),
        None => Err(stale(name, version, Staleness::NotInFlight)),
    }
}

pub(super) fn stale(node: String, version: Version, state: Staleness) -> Refusal {
    Refusal::StaleReport { node, version, state }
}
