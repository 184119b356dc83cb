//! Which clients can run on the schema in use, and which phase of each change is announced to them.

use crate::change::{Change, Spec, StepRecord, StepStatus};
use crate::ids::Version;
use crate::in_flight::{InFlight, Stage};
use crate::session::{Compatibility, Incompatibility, Session};
use crate::state::State;
use crate::step::{ClientRequirement, Phase, Step};
use crate::upgrade::UpgradeFile;
use std::collections::BTreeSet;

impl State {
    /// Why a client cannot run on what it may meet on some node now; `None` if it can.
    #[must_use]
    pub fn incompatibility(&self, client: &Compatibility) -> Option<Incompatibility> {
        let is_missing = |name: &&String| !self.change_named(name).is_some_and(|change| self.is_usable(change));
        if let Some(change) = client.needs.iter().find(is_missing) {
            return Some(Incompatibility::Needs { change: change.clone() });
        }
        if let Some((_, file)) = self.partly_known_upgrades(client).next() {
            return Some(Incompatibility::DoesNotUnderstand { change: file.name.clone() });
        }
        Some(Incompatibility::DoesNotUnderstand { change: self.breaking_changes(client).next()?.name.clone() })
    }

    /// The upgrades of which a client needs one file and does not know another, each with that other file. The schema between two
    /// files of an upgrade never exists.
    pub(crate) fn partly_known_upgrades(
        &self,
        client: &Compatibility,
    ) -> impl Iterator<Item = (&Change, &UpgradeFile)> {
        let needed: BTreeSet<_> = client.needs.iter().filter_map(|name| self.change_names.get(name)).collect();
        let needed = needed.into_iter().map(|id| &self.changes[id]);
        needed.filter_map(|change| Some((change, client.unknown_file(change)?)))
    }

    /// For each step that may be in effect and that a client cannot run with, its change.
    pub(crate) fn breaking_changes(&self, client: &Compatibility) -> impl Iterator<Item = &Change> {
        let demanding = self.demanding.iter().filter(|version| !self.is_preparing(**version));
        let in_effect =
            demanding.filter_map(|version| self.entry(*version)).filter(|entry| entry.may_be_in_effect());
        let changes = in_effect.map(|entry| &self.changes[&entry.change]);
        changes.filter(|change| !client.knows_all(&change.name, &change.files))
    }

    /// True when a change is usable, and no step is confirmed that ends this.
    fn is_usable(&self, change: &Change) -> bool {
        let is_undoing = |flight: &InFlight| {
            flight.stage.is_confirmed() && change.undoes_needed_step(&change.steps[flight.step])
        };
        change.is_usable() && !self.flight_of(change.id).is_some_and(is_undoing)
    }

    /// False when no application has a session, and no release is known.
    pub(crate) fn knows_clients(&self) -> bool {
        !self.sessions.is_empty() || !self.releases.is_empty()
    }

    fn is_preparing(&self, version: Version) -> bool {
        self.flight(version).is_some_and(|flight| !flight.stage.is_confirmed())
    }

    /// Why a client that can run now could not once this step is confirmed; `None` if it could.
    pub(crate) fn next_incompatibility(
        &self,
        client: &Compatibility,
        flight: &InFlight,
    ) -> Option<Incompatibility> {
        let change = &self.changes[&flight.change];
        client.problem_with(change, &change.steps[flight.step])
    }

    /// True when a step cannot be confirmed while this session lives: it could not run afterwards, or cannot be notified. As long as
    /// nothing is executed, the step can be cancelled without its clients.
    pub(crate) fn is_unready(&self, flight: &InFlight, session: &Session) -> bool {
        self.silent_since(session.id).is_some()
            || self.next_incompatibility(&session.compatibility, flight).is_some()
    }

    /// The newest phase of a change that is announced to clients; `None` before its first step, or after it was rolled back.
    #[must_use]
    pub fn announced_phase(&self, change_name: &str) -> Option<Phase> {
        let change = self.change_named(change_name)?;
        let settling = self.flight_of(change.id).filter(|flight| matches!(flight.stage, Stage::Settling { .. }));
        let settling = settling.map(|flight| flight.step);
        let undone = settling.and_then(|index| change.steps[index].rollback_of);
        let is_announced = |index: &usize| change.settled_version(*index).is_some() || Some(*index) == settling;
        let in_effect = (0..change.steps.len()).filter(is_announced).filter(|index| Some(*index) != undone);
        in_effect
            .map(|index| &change.steps[index])
            .filter(|record| !record.is_rollback())
            .map(|record| record.step.phase)
            .max()
    }
}

impl Compatibility {
    /// Why a step has to wait while such a client runs; `None` if it need not.
    pub(crate) fn problem_with(&self, change: &Change, record: &StepRecord) -> Option<Incompatibility> {
        let name = &change.name;
        if change.undoes_needed_step(record) && self.needs_any(name, &change.files) {
            return Some(Incompatibility::Needs { change: name.clone() });
        }
        (record.awaits_clients() && !self.knows_all(name, &change.files))
            .then(|| Incompatibility::DoesNotUnderstand { change: name.clone() })
    }
}

impl StepRecord {
    fn is_needed(&self) -> bool {
        !self.is_rollback() && self.step.is_needed_by_new_release()
    }
}

impl Step {
    /// True when a release that needs the change cannot start before this step has settled.
    #[must_use]
    pub fn is_needed_by_new_release(&self) -> bool {
        self.phase != Phase::Contract && self.requires != ClientRequirement::Upgraded && !self.can_follow_release
    }
}

impl Spec {
    /// The first step that the new release needs, but that runs only after the old release has left. The two cannot overlap then.
    #[must_use]
    pub fn step_between_releases(&self) -> Option<&Step> {
        let mut late = self.steps.iter().skip_while(|step| step.requires == ClientRequirement::Nothing);
        late.find(|step| step.is_needed_by_new_release())
    }
}

impl Change {
    /// True when a release that needs it can run: all steps have settled, apart from those that wait for older releases to leave.
    #[must_use]
    pub fn is_usable(&self) -> bool {
        self.planned().all(|index| !self.steps[index].is_needed() || self.settled_version(index).is_some())
    }

    /// True for a step of a rollback after which the change is no longer usable. The steps before it let the old release return.
    #[must_use]
    pub fn undoes_needed_step(&self, record: &StepRecord) -> bool {
        record.rollback_of.is_some_and(|undone| self.steps[undone].is_needed())
    }

    /// The version that step `index` made or is making; `None` if it never started or was reverted.
    #[must_use]
    pub fn version_of(&self, index: usize) -> Option<Version> {
        match self.steps.get(index)?.status {
            StepStatus::InFlight { version }
            | StepStatus::Settled { version, .. }
            | StepStatus::RolledBack { version, .. } => Some(version),
            _ => None,
        }
    }

    /// Position and version of the settled step that step `index` is to undo.
    pub(crate) fn undone_step(&self, index: usize) -> Option<(usize, Version)> {
        let undone = self.steps[index].rollback_of?;
        Some((undone, self.settled_version(undone)?))
    }
}
