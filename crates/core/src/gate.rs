//! The gate: decides, from the state alone, what may happen next. Level-triggered: it asks what *is*, not what changed.
//!
//! One question serves both the machine and people: whom does the present stage of a step wait for? The stage is left when that
//! list is empty, and [`State::gates`] shows the same list, so nothing can wait for something that an operator does not see.

use crate::blocker::Subject;
use crate::canary::Trial;
use crate::change::StepStatus;
use crate::command::{
    adopt_leftovers, adopt_where_allowed, judge_canary, note_proved, note_repaired, review_drift,
};
use crate::event::Event;
use crate::ids::{ChangeId, LogIndex, Version};
use crate::in_flight::{InFlight, RevertReason, Stage};
use crate::objects::Patch;
use crate::state::{Context, State};
use crate::step::Action;
use crate::version::{Entry, GENESIS_HASH, Outcome};
use std::collections::{BTreeMap, BTreeSet};

/// Moves until nothing more is enabled.
pub(crate) fn advance(state: &mut State, context: &mut Context<'_>) {
    loop {
        adopt_where_allowed(state, context);
        note_repaired(state);
        note_proved(state);
        state.forget_finished_changes();
        state.forget_settled_job_runs();
        if !move_one(state, context) && !start_one(state, context) {
            return;
        }
    }
}

/// Moves the oldest step in flight that waits for nobody to its next stage; false if there is none.
fn move_one(state: &mut State, context: &mut Context<'_>) -> bool {
    let Some(flight) = state.flights().find(|flight| !state.is_blocked(flight)).cloned() else {
        return false;
    };
    match &flight.stage {
        Stage::Preparing { .. } => confirm(state, context, &flight),
        Stage::Executing { .. } if state.trial(flight.version).is_some() => judge_canary(state, context, &flight),
        Stage::Executing { confirm, .. } => {
            let owing = state.sessions.keys().copied().collect();
            enter(state, context, flight.version, Stage::Settling { confirm: *confirm, owing });
            announce(state, context, flight.version);
        }
        Stage::Settling { confirm, .. } => settle(state, context, &flight, *confirm),
        Stage::Reverting { reason, .. } => finish_reverting(state, context, &flight, reason.clone()),
    }
    true
}

/// Starts the first step whose turn has come and that waits for nobody; false if there is none.
fn start_one(state: &mut State, context: &mut Context<'_>) -> bool {
    for (change, step) in state.turns() {
        let record = state.record_mut(change, step);
        if record.awaits_approval() && record.status == StepStatus::Queued {
            record.status = StepStatus::AwaitingApproval { since: context.at };
            context.events.push(Event::ChangeUpdated { change });
        }
        // A time that has come is shown until a command is accepted after it, and this is such a command.
        let is_due = state.kept_until(change).is_some_and(|until| until <= state.clock);
        if state.turn_blockers(change, step).all(|blocker| is_due && blocker.subject == Subject::Time(change)) {
            start_preparing(state, context, change, step);
            return true;
        }
    }
    false
}

fn start_preparing(state: &mut State, context: &mut Context<'_>, change: ChangeId, step: usize) {
    let writers = state.changes[&change].steps[step].step.writers.as_deref();
    if writers.is_some_and(|writers| !state.confirms_writers(&state.changes[&change], writers)) {
        // All late rows then stay those of an unknown writer.
        state.record_mut(change, step).step.forward = Action::Nothing;
    }

    let (version, base) = (Version(state.log.len() as u64 + 1), state.version);
    let mut entry = Entry {
        version,
        base,
        change,
        step,
        step_hash: state.changes[&change].steps[step].step.content_hash(),
        previous_hash: state.log.last().map_or(GENESIS_HASH, |entry| &entry.hash).to_owned(),
        hash: String::new(),
        at: context.at,
        outcome: Outcome::InFlight,
    };
    entry.hash = entry.compute_hash();
    if state.record_of(&entry).requires_understanding() {
        state.demanding.insert(version);
    }
    state.log.push(entry);
    let flight = InFlight {
        change,
        step,
        version,
        base,
        since: context.at,
        stage: Stage::Preparing { reports: BTreeMap::new() },
        hurried_at: LogIndex::default(),
        announced_at: LogIndex::default(),
    };
    state.record_mut(change, step).status = StepStatus::InFlight { version };
    context.events.push(moved(&flight, flight.stage.name()));
    let unready = state.sessions.values().filter(|session| state.is_unready(&flight, session));
    state.unready_sessions.insert(version, unready.map(|session| session.id).collect());
    state.flights.insert(version, flight);
}

fn confirm(state: &mut State, context: &mut Context<'_>, flight: &InFlight) {
    let stage = Stage::Executing { confirm: context.index, executed: BTreeMap::new(), failures: BTreeMap::new() };
    enter(state, context, flight.version, stage);
    if !state.step_of(flight).changes_schema() {
        state.patches.insert(flight.version, Patch::default());
    }
    start_trial(state, flight, 1);
    // Other steps were prepared for these tables as they were before this one.
    let scope = state.scope_of(flight.change);
    state.forget_readiness(|other| other.overlaps(&scope), |_| true);
}

/// Lets only the canary execute, or the first wave from this one on that has nodes. Does nothing unless the step writes something, and
/// there are nodes to compare with.
pub(crate) fn start_trial(state: &mut State, flight: &InFlight, wave: usize) {
    let change = &state.changes[&flight.change];
    let record = &change.steps[flight.step];
    let writes = matches!(record.step.forward, Action::Statements { .. } | Action::Backfill(_));
    let Some(canary) = change.canary.as_ref().filter(|_| writes && !record.is_rollback()) else { return };
    let primaries = state.nodes.values().filter(|node| node.is_primary() && node.counts());
    let mut untouched =
        Vec::from_iter(primaries.filter(|node| !node.skips(&record.step) && !record.step.is_replaced_on(node)));
    let primaries = untouched.len();
    untouched.retain(|node| change.waves.is_empty() || !node.position.holds(flight.version));
    untouched.sort_by_key(|node| (Some(&node.name) != canary.node.as_ref(), &node.name));

    let waves = (1..).zip(&change.waves).skip(wave - 1);
    let mut waves = waves.map(|(number, wave)| (Some(number), wave.select(&untouched, primaries)));
    let (wave, chosen) = match change.waves.is_empty() {
        true => (None, Vec::from_iter(untouched.first().copied())),
        false => waves.find(|(_, nodes)| !nodes.is_empty()).unwrap_or_default(),
    };
    if let Some((first, others)) = chosen.split_first().filter(|_| chosen.len() < untouched.len()) {
        let (node, others) = (first.id, others.iter().map(|node| node.id).collect());
        state.trials.insert(flight.version, Trial { node, others, wave, observations: BTreeMap::new() });
    }
}

/// Reverts a step in flight, or accepts what there is of it. Before its confirmation no node has executed, so there is nothing to
/// wait for.
pub(crate) fn start_reverting(
    state: &mut State,
    context: &mut Context<'_>,
    version: Version,
    reason: RevertReason,
) {
    let Some(flight) = state.flight(version) else { return };
    let (owing, reverted): (BTreeSet<_>, BTreeSet<_>) = match &flight.stage {
        Stage::Preparing { .. } => (BTreeSet::new(), state.nodes.keys().copied().collect()),
        Stage::Executing { .. } => (BTreeSet::new(), BTreeSet::new()),
        Stage::Settling { .. } => (state.sessions.keys().copied().collect(), BTreeSet::new()),
        // Accepted while it is being reverted: who has not stepped back still has to.
        Stage::Reverting { owing, .. } => (owing.clone(), BTreeSet::new()),
    };
    let was_announced = matches!(flight.stage, Stage::Settling { .. });
    let fence = context.index;
    enter(state, context, version, Stage::Reverting { fence, reason, owing, reverted, failures: BTreeMap::new() });
    if was_announced {
        announce(state, context, version);
    }
}

/// Tells clients that they are to use a version in flight, or to step back from it.
fn announce(state: &mut State, context: &mut Context<'_>, version: Version) {
    state.announced_at = context.index;
    state.flights.entry(version).and_modify(|flight| flight.announced_at = context.index);
    context.events.push(Event::Announced { version: state.announced() });
}

fn enter(state: &mut State, context: &mut Context<'_>, version: Version, stage: Stage) {
    let Some(flight) = state.flights.get_mut(&version) else { return };
    state.unready_sessions.remove(&version);
    state.trials.remove(&version);
    flight.stage = stage;
    flight.since = context.at;
    context.events.push(moved(flight, flight.stage.name()));
}

fn moved(flight: &InFlight, to: &str) -> Event {
    Event::StepMoved { change: flight.change, step: flight.step, version: flight.version, to: to.to_owned() }
}

fn settle(state: &mut State, context: &mut Context<'_>, flight: &InFlight, confirm: LogIndex) {
    let (&InFlight { change, step, version, .. }, at) = (flight, context.at);
    let adopted = state.step_of(flight).ahead.as_ref().map(|ahead| ahead.adopts.clone()).unwrap_or_default();
    let has_adopted = !adopted.is_empty();
    if has_adopted {
        state.patches.insert(version, state.objects.patch_to(adopted));
    }
    let after = state.patches.entry(version).or_default().after.clone();
    state.change_objects(context, &after);
    let outcome = Outcome::Settled { at, confirm, fingerprint: state.objects.fingerprint() };
    end(state, flight, StepStatus::Settled { version, at }, outcome);
    context.events.push(moved(flight, "settled"));
    if has_adopted {
        review_drift(state, context);
    }
    if let Some((index, made)) = state.changes[&change].undone_step(step) {
        state.record_mut(change, index).status = StepStatus::RolledBack { version: made, by: version };
        state.demanding.remove(&made);
    }
}

fn finish_reverting(state: &mut State, context: &mut Context<'_>, flight: &InFlight, reason: RevertReason) {
    let (&InFlight { change, step, version, .. }, at) = (flight, context.at);
    let (status, outcome) = match reason {
        RevertReason::Accepted { by, reason } => {
            (StepStatus::Accepted { version, at, by, reason }, Outcome::Accepted { at, in_part: true })
        }
        reason => (StepStatus::Reverted { version, at, reason }, Outcome::Reverted { at }),
    };
    let is_accepted = flight.stage.is_accepting();
    end(state, flight, status, outcome);
    context.events.push(moved(flight, if is_accepted { "accepted" } else { "reverted" }));
    state.patches.remove(&version);
    // The version is no gap in the nodes' positions any more.
    for id in state.nodes.keys().copied().collect::<Vec<_>>() {
        state.set_held(context, id, version, false);
    }
    // A forward step that fails leaves the rollback of the settled ones to go on; a reverting step that fails stops it all.
    let stops_all = is_accepted || state.changes[&change].steps[step].is_rollback();
    for record in &mut state.change_mut(change).steps {
        if record.has_not_started() && (stops_all || !record.is_rollback()) {
            record.status = StepStatus::Cancelled;
        }
    }
    if !stops_all {
        state.remove_scaffolding(change);
    }
    if is_accepted {
        adopt_leftovers(state, context, flight);
    }
}

fn end(state: &mut State, flight: &InFlight, status: StepStatus, outcome: Outcome) {
    let record = state.record_mut(flight.change, flight.step);
    record.status = status;
    record.bound_measurements();
    state.entry_mut(flight.version).outcome = outcome;
    state.flights.remove(&flight.version);
    state.version = state.settled().version;
}
