//! Rollback: reverting steps for what a change had settled, as versions of their own.
//!
//! Scaffolding is undone without being asked for if the change fails or is cancelled: a copy that nobody will use, and triggers that
//! applications' writes fire.

use super::change::stop;
use super::{Reply, Role};
use crate::ahead::Ahead;
use crate::change::{Change, Status, StepRecord, StepStatus};
use crate::event::Event;
use crate::ids::{ChangeId, Version};
use crate::kept::KeepingRevert;
use crate::message::{Action, Ending, Objection, Refusal, Situation, Verb};
use crate::state::{Context, State, require_reason};
use crate::step::{self, ClientRequirement, Phase, Step};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn rollback(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
    force: bool,
    drops_data: &BTreeSet<String>,
    keeps: &BTreeMap<String, KeepingRevert>,
) -> Result<Reply, Refusal> {
    let action = Action::RollBack { change: name.to_owned(), force };
    context.require(if force { Role::Admin } else { Role::Operator }, &action)?;
    require_reason(reason, &action)?;
    let id = state.whole_change_id(name, &action, Verb::Rollback)?;
    refuse_accepted(state, id, name)?;
    if let Some(done) = undone_already(state, id) {
        return Ok(done);
    }
    let Undoing { mut steps, overridden } = reverting_steps(state, id, force)?;
    for record in steps.iter_mut().filter(|record| !record.step.stays_after_rollback) {
        let undone = record.rollback_of.map(|index| &state.changes[&id].steps[index].step);
        if undone.is_some_and(|undone| drops_data.contains(&undone.name)) {
            record.step.revert = None;
        }
        if let Some(KeepingRevert { action, substeps }) = undone.and_then(|undone| keeps.get(&undone.name)) {
            (record.step.forward, record.step.substeps, record.step.revert) =
                (action.clone(), substeps.clone(), None);
        }
    }
    stop(state, context, id, reason)?;
    state.add_steps(id, steps.into_iter().map(|record| StepRecord { is_ordered: true, ..record }).collect());
    context.record(state, action, reason, overridden);
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}

fn refuse_accepted(state: &State, id: ChangeId, name: &str) -> Result<(), Refusal> {
    let Some(ending) = state.how_it_was_accepted(&state.changes[&id]) else { return Ok(()) };
    Err(refuse(name, Situation::UndoNeedsOwnChange { ending }))
}

fn refuse(change: &str, situation: Situation) -> Refusal {
    Refusal::RollbackRefused { change: change.to_owned(), situation: situation.into() }
}

impl State {
    /// Why a rollback of this change would be refused now; `None` when it would not.
    #[must_use]
    pub fn rollback_problem(&self, change: &Change) -> Option<Refusal> {
        refuse_accepted(self, change.id, &change.name)
            .and_then(|()| reverting_steps(self, change.id, false).map(drop))
            .err()
    }

    /// The changes that must be rolled back before this one, in that order.
    #[must_use]
    pub fn dependents(&self, change: &Change) -> Vec<String> {
        let oldest = change.planned().find_map(|index| change.settled_version(index));
        oldest.map(|oldest| changes_built_on(self, change.id, oldest)).unwrap_or_default()
    }

    /// Undoes the scaffolding of a change that failed or was cancelled, unless clients have been told to use it.
    pub(crate) fn remove_scaffolding(&mut self, id: ChangeId) {
        let change = &self.changes[&id];
        let steps: Vec<StepRecord> = change.unused_scaffolding().filter_map(change.undoing()).collect();
        if !change.is_being_undone() && self.doubt().is_none() && !steps.is_empty() {
            self.add_steps(id, steps);
        }
    }
}

/// What is so when the wish is fulfilled: nothing of the change is in effect, or soon will be.
fn undone_already(state: &State, id: ChangeId) -> Option<Reply> {
    let change = &state.changes[&id];
    if change.is_being_undone() {
        return Some(Reply::unchanged(Ending::RollingBack, None));
    }
    let since = state.ended_at(change);
    if change.status(false) == Status::RolledBack {
        return Some(Reply::unchanged(Ending::RolledBack, since));
    }
    if change.planned().any(|index| change.settled_version(index).is_some()) {
        return None;
    }
    Some(Reply::unchanged(Situation::NothingInEffect { ending: state.how_it_failed(change)? }, since))
}

/// What undoes the settled steps of a change.
pub(super) struct Undoing {
    /// In the order in which they run.
    pub(super) steps: Vec<StepRecord>,
    /// What would have been refused without force.
    overridden: Vec<Objection>,
}

pub(super) fn reverting_steps(state: &State, id: ChangeId, force: bool) -> Result<Undoing, Refusal> {
    let change = &state.changes[&id];
    let name = &change.name;
    let mut overridden = Vec::new();
    let settled: Vec<(usize, Version)> = (0..change.steps.len())
        .filter(|index| !change.steps[*index].is_rollback())
        .filter_map(|index| Some((index, change.settled_version(index)?)))
        .collect();
    let Some((_, oldest)) = settled.first().copied() else {
        return Err(refuse(name, Situation::NothingSettled { change: name.clone() }));
    };
    let mut done = settled.iter().map(|(index, _)| &change.steps[*index].step);
    if let Some(step) = done.find(|step| step.is_point_of_no_return) {
        return Err(refuse(
            name,
            Situation::PastPointOfNoReturn { change: name.clone(), step: step.name.clone() },
        ));
    }
    if let Some(doubt) = state.doubt() {
        return Err(refuse(name, Situation::RollbackUnsafe { doubt }));
    }
    match changes_built_on(state, id, oldest) {
        none if none.is_empty() => {}
        changes if force => overridden.push(Objection::Dependents { changes }),
        dependents => return Err(refuse(name, Situation::HasDependents { change: name.clone(), dependents })),
    }
    let (mut steps, undoing) = (Vec::new(), change.undoing());
    for (index, _) in settled.into_iter().rev() {
        let step = change.steps[index].step.name.clone();
        match undoing(index) {
            Some(undoing) => steps.push(undoing),
            None if force => overridden.push(Objection::NoRevert { step }),
            None => return Err(refuse(name, Situation::StepLacksRevert { change: name.clone(), step })),
        }
    }
    if steps.is_empty() {
        return Err(refuse(name, Situation::NoReverts));
    }
    Ok(Undoing { steps, overridden })
}

/// The names of the changes that have a version in effect after `oldest` and may depend on what this one made, directly or through
/// another one. Newest first: the order in which they are rolled back.
pub(super) fn changes_built_on(state: &State, id: ChangeId, oldest: Version) -> Vec<String> {
    let mut built = vec![&state.changes[&id]];
    for entry in state.entries_after(oldest).iter().filter(|entry| entry.may_be_in_effect()) {
        let (change, record) = (&state.changes[&entry.change], state.record_of(entry));
        let is_in_effect = !record.is_rollback() && !matches!(record.status, StepStatus::RolledBack { .. });
        let is_new = built.iter().all(|known| known.id != change.id);
        if is_in_effect
            && is_new
            && !record.drops_journals()
            && built.iter().any(|known| !change.is_independent_of(known))
        {
            built.push(change);
        }
    }
    built[1..].iter().rev().map(|change| change.name.clone()).collect()
}

impl Change {
    /// True while reverting steps of a rollback are left.
    #[must_use]
    pub fn is_being_undone(&self) -> bool {
        self.steps.iter().any(|record| record.is_rollback() && record.is_unfinished())
    }

    /// Positions of the scaffolding that has settled and that no switch of clients has followed, newest first.
    fn unused_scaffolding(&self) -> impl Iterator<Item = usize> + '_ {
        let settled: Vec<usize> = self.planned().filter(|index| self.settled_version(*index).is_some()).collect();
        let step = |index: &usize| &self.steps[*index].step;
        // A file as written may have built on what came before it.
        let is_unused = move |index: &usize| step(index).phase < Phase::SwitchWrites && !step(index).is_as_written;
        let unused = settled.into_iter().rev().take_while(is_unused);
        unused.filter(move |index| step(index).is_scaffolding)
    }

    /// Gives the step that undoes the one at a position; `None` if that blocks a rollback.
    fn undoing(&self) -> impl Fn(usize) -> Option<StepRecord> {
        let mut together = self.planned().filter(|index| self.steps[*index].step.stays_with_others());
        let is_complete = together.all(|index| self.settled_version(index).is_some() || self.has_kept(index));
        move |index| {
            let undo = self.steps[index].step.undo(is_complete)?;
            Some(StepRecord { rollback_of: Some(index), ..StepRecord::queued(undo) })
        }
    }

    /// True when a rollback has passed step `index`, which [stays with others](Step::stays_with_others).
    pub(super) fn has_kept(&self, index: usize) -> bool {
        self.steps.iter().any(|record| record.rollback_of == Some(index) && record.step.stays_after_rollback)
    }
}

impl Step {
    /// The step of a rollback for this one; `None` if it blocks a rollback. `is_complete`: all steps that stay together have run.
    fn undo(&self, is_complete: bool) -> Option<Self> {
        let stays_with_others = is_complete && self.stays_with_others();
        let (verb, forward, revert) = match &self.revert {
            Some(revert) if !stays_with_others => ("undo", revert.clone(), self.forward.clone()),
            _ if self.stays_after_rollback => ("keep", step::Action::Nothing, step::Action::Nothing),
            _ => return None,
        };
        let is_heavy = matches!(forward, step::Action::Backfill(_));
        Some(Self {
            name: format!("{verb} {}", self.name),
            phase: self.phase,
            forward,
            revert: Some(revert),
            preconditions: Vec::new(),
            targets: self.targets.clone(),
            requires: ClientRequirement::Nothing,
            needs_approval: false,
            approval_reason: String::new(),
            is_scaffolding: false,
            restores_at_once: false,
            skips_retention: false,
            is_point_of_no_return: false,
            stays_after_rollback: stays_with_others,
            part: self.part.clone(),
            substeps: self.substeps_of_revert(),
            is_as_written: false,
            ahead: self.ahead.as_ref().map(|ahead| Ahead::skipping(ahead.nodes.clone()).into()),
            job: None,
            follows_deployment: false,
            question: None,
            drops_journals: false,
            writers: None,
            only_adds_columns: false,
            history: None,
            can_follow_release: false,
            is_housekeeping: false,
            is_heavy,
            prediction: None,
        })
    }
}
