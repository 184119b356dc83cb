//! Changes: submit, approve, cancel.
//!
//! What an operator wishes twice is fulfilled once: the second time the answer says how it is, and nothing changes. An error is only
//! what contradicts the state. The snapshot of `tests/rules/operators.rs` has the answer for every state.

use super::Reply;
use crate::canary::Canary;
use crate::change::{Approval, Change, Defaults, Spec, Status, StepRecord, StepStatus};
use crate::event::Event;
use crate::gate;
use crate::ids::{ChangeId, Timestamp};
use crate::in_flight::{InFlight, RevertReason, Stage};
use crate::message::{Action, Ending, Flaw, Named, Objection, Refusal, Situation, Verb};
use crate::session::Compatibility;
use crate::source::Source;
use crate::state::{Context, State, require_reason};

pub(super) fn submit(
    state: &mut State,
    context: &mut Context<'_>,
    spec: &Spec,
    defaults: &Defaults,
) -> Result<Reply, Refusal> {
    let change = checked(state, context, spec, defaults)?;
    Ok(Reply::Submitted { change: insert(state, context, change)? })
}

/// The change that a valid spec with a free name becomes.
pub(super) fn checked(
    state: &State,
    context: &Context<'_>,
    spec: &Spec,
    defaults: &Defaults,
) -> Result<Change, Refusal> {
    context.require_operator(&Action::Submit { change: spec.name.clone() })?;
    let engine = state.require_cluster()?.engine;
    if spec.engine != engine {
        return Err(Refusal::WrongEngine { subject: spec.name.clone(), found: spec.engine, expected: engine });
    }
    if let Some(problem) = spec.problem() {
        return Err(Refusal::InvalidChange { name: spec.name.clone(), problem });
    }
    require_free_name(state, &spec.name, spec.source.as_ref())?;
    let canary = spec.canary.as_ref().and_then(|canary| canary.node.as_ref());
    if let Some(node) = canary.filter(|name| !state.node_named(name).is_some_and(|node| node.is_primary())) {
        let problem = Flaw::CanaryNotPrimary { node: node.clone() };
        return Err(Refusal::InvalidChange { name: spec.name.clone(), problem });
    }
    let primaries = Vec::from_iter(state.nodes.values().filter(|node| node.is_primary()));
    if let Some(wave) = spec.waves.iter().find(|wave| wave.select(&primaries, primaries.len()).is_empty()) {
        return Err(Refusal::InvalidChange {
            name: spec.name.clone(),
            problem: Flaw::EmptyWave { wave: wave.clone() },
        });
    }
    let of_waves =
        (!spec.waves.is_empty()).then_some(Canary { node: None, soak_ms: Canary::SOAK_DEFAULT_MS, pauses: false });
    let mut change = Change {
        id: ChangeId(context.index.0),
        name: spec.name.clone(),
        description: spec.description.clone(),
        block_deadline_ms: spec.block_deadline_ms,
        retention_ms: spec.retention_ms.unwrap_or(defaults.retention_ms),
        canary: spec.canary.clone().or_else(|| defaults.canary.clone()).or(of_waves),
        waves: spec.waves.clone(),
        heavy_steps_max: defaults.heavy_steps_max,
        source: spec.source.clone(),
        files: Vec::new(),
        limits: spec.limits.clone(),
        footprint: spec.footprint.clone(),
        is_urgent: spec.is_urgent,
        submitted_by: context.actor.name.clone(),
        submitted_at: context.at,
        steps: spec.steps.iter().cloned().map(StepRecord::queued).collect(),
        holds: Default::default(),
    };
    if state.requires_second_person {
        ask_second_person(&mut change);
    }
    Ok(change)
}

/// Adds a change whose names are free.
pub(super) fn insert(state: &mut State, context: &mut Context<'_>, change: Change) -> Result<ChangeId, Refusal> {
    let (id, action) = (change.id, Action::Submit { change: change.name.clone() });
    let names = || std::iter::once(&change.name).chain(change.files.iter().map(|file| &file.name));

    // An upgrade without a step that clients need is usable even after it was cancelled, so sessions may need its freed names.
    for name in names().filter(|name| state.change_names.contains_key(*name)) {
        let can_run = |client: &Compatibility| change.is_usable() && client.unknown_file(&change).is_none();
        let mut needing = state.sessions.values().filter(|session| session.compatibility.needs.contains(name));
        if let Some(session) = needing.find(|session| !can_run(&session.compatibility)) {
            return Err(action.refused(Situation::FileInUse { file: name.clone(), client: session.title() }));
        }
    }

    state.change_names.extend(names().map(|name| (name.clone(), id)));
    state.changes.insert(id, change);
    state.open_changes.insert(id);
    context.record(state, action, "", Vec::new());
    context.events.push(Event::ChangeSubmitted { change: id });
    Ok(id)
}

/// A file that was edited after it was submitted is told from one that comes twice.
pub(super) fn require_free_name(state: &State, name: &str, source: Option<&Source>) -> Result<(), Refusal> {
    let Some(known) = state.change_named(name).filter(|known| !known.has_freed(name)) else { return Ok(()) };
    Err(match (known.source_of(name), source) {
        (Some(existing), Some(new)) if existing.sha256 != new.sha256 => Refusal::SourceDiffers {
            name: name.to_owned(),
            file: new.file.clone(),
            sha256: new.sha256.clone(),
            known_file: existing.file.clone(),
            known_sha256: existing.sha256.clone(),
        },
        _ => Refusal::NameTaken { what: Named::Change, name: name.to_owned() },
    })
}

/// Whether a step needs an approval is not for its author to decide: a change is SQL that runs as the tables' owner.
fn ask_second_person(change: &mut Change) {
    for (index, record) in change.steps.iter_mut().enumerate() {
        record.step.needs_approval |= index == 0 || record.is_contract() || record.step.revert.is_none();
    }
}

pub(super) fn require_second_person(
    state: &mut State,
    context: &mut Context<'_>,
    required: bool,
) -> Result<Reply, Refusal> {
    let action = if required { Action::RequireSecondPerson } else { Action::AllowOwnApproval };
    context.require(super::Role::Admin, &action)?;
    if state.requires_second_person == required {
        return Ok(Reply::unchanged(Situation::AlreadySet, None));
    }
    state.requires_second_person = required;
    context.record(state, action, "", Vec::new());
    Ok(Reply::Done)
}

/// `now` is why the step is to run before the old form has been kept for as long as the change says, or before its canary has soaked.
pub(super) fn approve(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    step: Option<&str>,
    now: Option<&str>,
) -> Result<Reply, Refusal> {
    let action = Action::Approve { change: name.to_owned(), early: now.is_some() };
    context.require_operator(&action)?;
    if let Some(reason) = now {
        require_reason(reason, &action)?;
    }
    let id = state.change_id(name)?;
    if state.requires_second_person && state.changes[&id].submitted_by == context.actor.name {
        return Err(Refusal::SecondPersonNeeded { actor: context.actor.name.clone(), change: name.to_owned() });
    }
    let is_meant = |flight: &&InFlight| step == Some(&state.step_of(flight).name);
    let soaking = state.flight_of(id).filter(is_meant).filter(|flight| state.trial(flight.version).is_some());
    if let (Some(flight), Some(reason)) = (soaking, now) {
        let (version, overridden) = (flight.version, state.flight_blockers(flight).map(Objection::from).collect());
        state.trials.remove(&version);
        context.record(state, Action::SkipCanary { change: name.to_owned(), version }, reason, overridden);
        context.events.push(Event::ChangeUpdated { change: id });
        return Ok(Reply::Done);
    }
    let change = &state.changes[&id];
    // A step that is tried again keeps its name: the newest try counts.
    let named = |step: &str| change.steps.iter().rposition(|record| record.step.name == step);
    let of_step =
        |step: &str| Action::ApproveStep { change: name.to_owned(), step: step.to_owned(), early: now.is_some() };
    let found = match step {
        None => change.next_consent(now.is_some()),
        Some(step) => Some(named(step).ok_or_else(|| of_step(step).refused(Situation::UnknownStep))?),
    };
    let is_new = |index: &usize| change.steps[*index].lacks_consent(now.is_some());
    let Some(index) = found.filter(is_new) else {
        return nothing_to_approve(state, id, &action, found.filter(|_| step.is_some()));
    };
    record_approval(state, context, id, index, now);
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

/// Stores the actor's approval of a step, and writes it into the audit log.
pub(super) fn record_approval(
    state: &mut State,
    context: &Context<'_>,
    id: ChangeId,
    index: usize,
    now: Option<&str>,
) {
    let (change, early) = (state.change_mut(id), now.is_some());
    let record = &mut change.steps[index];
    record.approval = Some(Approval { by: context.actor.name.clone(), at: context.at, now: early });
    let action = Action::ApproveStep { change: change.name.clone(), step: record.step.name.clone(), early };
    let overridden = now.map(|_| Objection::Retention { retention_ms: change.retention_ms }).into_iter().collect();
    context.record(state, action, now.unwrap_or_default(), overridden);
}

fn nothing_to_approve(
    state: &State,
    id: ChangeId,
    action: &Action,
    named: Option<usize>,
) -> Result<Reply, Refusal> {
    let change = &state.changes[&id];
    if let Some(ending) = state.how_it_was_accepted(change) {
        return Err(action.refused(ending));
    }
    if let Some(ending) = state.how_it_failed(change) {
        let later = state.flight_of(id).is_some();
        return Err(action.refused(Situation::NeedsRetry { ending, change: change.name.clone(), later }));
    }
    let asked = named.map_or(&change.steps[..], |index| &change.steps[index..=index]);
    let approved = asked.iter().rev().find_map(|record| Some((record, record.approval.as_ref()?)));
    Ok(match approved {
        Some((record, Approval { by, at, .. })) => {
            Reply::unchanged(Situation::Approved { step: record.step.name.clone(), by: by.clone() }, Some(*at))
        }
        None => match named {
            Some(index) => Reply::unchanged(
                Situation::StepNeedsNoApproval { step: change.steps[index].step.name.clone() },
                None,
            ),
            None => Reply::unchanged(Situation::NeedsNoApproval, None),
        },
    })
}

pub(super) fn cancel(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
) -> Result<Reply, Refusal> {
    let action = Action::Cancel { change: name.to_owned() };
    context.require_operator(&action)?;
    require_reason(reason, &action)?;
    let id = state.whole_change_id(name, &action, Verb::Cancel)?;
    let change = &state.changes[&id];
    let is_over = change.is_being_undone() && !change.was_complete();
    if is_over || !stop(state, context, id, reason)? {
        return nothing_to_cancel(state, id, name);
    }
    // With a step in flight, the gate does this once the step is reverted.
    if state.flight_of(id).is_none() {
        state.remove_scaffolding(id);
    }
    context.record(state, action, reason, Vec::new());
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

fn nothing_to_cancel(state: &State, id: ChangeId, name: &str) -> Result<Reply, Refusal> {
    let change = &state.changes[&id];
    match (state.how_it_failed(change), change.status(false)) {
        (Some(over), _) => Ok(Reply::unchanged(over, state.ended_at(change))),
        (None, Status::RolledBack) => Ok(Reply::unchanged(Ending::RolledBack, state.ended_at(change))),
        (None, _) => {
            let change = name.to_owned();
            Err(Action::Cancel { change: change.clone() }.refused(Situation::NeedsRollback { change }))
        }
    }
}

/// Reverts the change's step in flight and lets no other step of it start. False when there was nothing to stop.
pub(super) fn stop(
    state: &mut State,
    context: &mut Context<'_>,
    id: ChangeId,
    reason: &str,
) -> Result<bool, Refusal> {
    let flight = state.flight_of(id).filter(|flight| !matches!(flight.stage, Stage::Reverting { .. }));
    let version = flight.map(|flight| flight.version);
    let is_confirmed = flight.is_some_and(|flight| flight.stage.is_confirmed());
    let change = state.changes[&id].name.clone();
    let action = Action::Cancel { change: change.clone() };
    if is_confirmed && flight.is_some_and(|flight| !state.is_reversible(flight)) {
        return Err(action.refused(Situation::Irreversible { change }));
    }
    if let Some(doubt) = state.doubt().filter(|_| is_confirmed) {
        return Err(action.refused(Situation::RevertUnsafe { doubt, change }));
    }
    let mut stopped = version.is_some();
    for record in &mut state.change_mut(id).steps {
        if record.has_not_started() {
            record.status = StepStatus::Cancelled;
            stopped = true;
        }
    }
    if let Some(version) = version {
        let by = context.actor.name.clone();
        gate::start_reverting(state, context, version, RevertReason::Cancelled { by, reason: reason.to_owned() });
    }
    Ok(stopped)
}

/// How a change that does not move forward came to that.
impl State {
    /// `None` unless it is being reverted, or was reverted, accepted as it is or cancelled.
    pub(super) fn how_it_failed(&self, change: &Change) -> Option<Ending> {
        if let Some(how) = self.how_it_was_accepted(change) {
            return Some(how);
        }
        if let Some(Stage::Reverting { reason, .. }) = self.flight_of(change.id).map(|flight| &flight.stage) {
            return Some(Ending::Reverting { reason: reason.clone().into() });
        }
        if change.is_being_undone() {
            return Some(Ending::RollingBack);
        }
        match change.status(false) {
            Status::Reverted => change.steps.iter().rev().find_map(|record| match &record.status {
                StepStatus::Reverted { reason, .. } => Some(Ending::Reverted { reason: reason.clone().into() }),
                _ => None,
            }),
            Status::Cancelled => Some(Ending::Cancelled),
            _ => None,
        }
    }

    /// When the newest of its versions came to its end, or its present stage began.
    pub(super) fn ended_at(&self, change: &Change) -> Option<Timestamp> {
        if let Some(flight) = self.flight_of(change.id) {
            return Some(flight.since);
        }
        self.log.iter().rev().find(|entry| entry.change == change.id)?.outcome.decided_at()
    }
}
