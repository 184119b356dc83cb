//! Tenants that a release builds by running its own migrations, and where in the version log they come in.
//!
//! Such a tenant has the release's *plain* schema, as if every step of its upgrades had run. It inherits the versions up to that release,
//! reverts the steps that the cluster had not reached there, and then catches up like any late node.
//!
//! Deliberately absent: reverting a data statement or a job. They would run twice.

use crate::change::{Change, StepRecord};
use crate::ids::{ChangeId, Version};
use crate::node::Fingerprint;
use crate::schema::Schema;
use crate::state::State;
use crate::step::{Action, Phase, Step};
use crate::tenant_schema::is_in;
use crate::version::Entry;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the files of an upgrade give when they run as written, according to its rehearsal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlainSchemas {
    /// The [fingerprint](Schema::tenant_fingerprint) of the schema that the files start from.
    pub before: Fingerprint,
    /// That of the schema which they leave.
    pub after: Fingerprint,
    /// For the steps that drop something for good.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restorations: Vec<Restoration>,
}

/// How to add again what a step drops, without the values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restoration {
    /// The step's position among the submitted steps.
    pub position: usize,
    /// In order.
    pub statements: Vec<String>,
}

impl Schema {
    /// The hash of what a tenant has of it: with a `template`, the objects in there.
    #[must_use]
    pub fn tenant_fingerprint(&self, template: Option<&str>) -> Fingerprint {
        let mut own = self.clone();
        // Only a node's own adapter marks the template, and a hidden table's sequence keeps its name.
        own.objects.retain(|kind, _| kind != "schema" && kind != "sequence");
        own.retain(|name| template.is_none_or(|template| is_in(name, template)));
        own.hashed().fingerprint()
    }
}

/// A release, by the changes that it has. All are in the order of their submission.
#[derive(Clone, Debug)]
pub struct Builder<'a> {
    /// Its newest change, if it has any.
    pub newest: Option<&'a Change>,
    /// The changes that it lacks.
    pub later: Vec<&'a Change>,
}

/// Why a tenant that a release has built cannot come in.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoWayIn {
    /// The release runs too early.
    #[error("it already has the migrations of {change}, and waits until the other nodes have prepared them")]
    NotPrepared {
        /// Name of the change.
        change: String,
    },
    /// The tenant is beyond a step, and cannot go back before it.
    #[error(
        "it already has the effect of step `{step}` of {change}, which cannot be reverted; it joins once that step has settled, unless a later change has begun by then"
    )]
    Irreversible {
        /// Name of the change.
        change: String,
        /// Name of the step.
        step: String,
    },
}

/// The names of the steps in effect, by change.
type InEffect<'a> = BTreeMap<ChangeId, BTreeSet<&'a str>>;

impl Change {
    fn submitted_steps(&self) -> impl DoubleEndedIterator<Item = (usize, &Step)> {
        let is_submitted = |record: &StepRecord| !record.is_rollback() && record.retry_of.is_none();
        self.steps
            .iter()
            .enumerate()
            .filter(move |(_, record)| is_submitted(record))
            .map(|(at, record)| (at, &record.step))
    }

    fn is_usable_with(&self, in_effect: &InEffect<'_>) -> bool {
        let has = |step: &Step| in_effect.get(&self.id).is_some_and(|names| names.contains(&*step.name));
        self.submitted_steps().all(|(_, step)| !step.is_needed_by_new_release() || has(step))
    }
}

impl State {
    /// Those of an upgrade that the receiving agent had rehearsed.
    #[must_use]
    pub fn plain_schemas(&self, change: ChangeId) -> Option<&PlainSchemas> {
        self.plain_schemas.get(&change)
    }

    /// The releases whose plain schema has this fingerprint, newest first. Only its history says which of them has built a tenant.
    #[must_use]
    pub fn builders_of(&self, fingerprint: &Fingerprint) -> Vec<Builder<'_>> {
        let has_run: BTreeSet<ChangeId> =
            self.log.iter().filter(|entry| entry.is_settled()).map(|entry| entry.change).collect();
        let changes = self
            .changes
            .values()
            .filter(|change| has_run.contains(&change.id) || self.open_changes.contains(&change.id));
        let (changes, mut builders) = (Vec::from_iter(changes), Vec::new());
        for (at, change) in changes.iter().enumerate().rev() {
            let Some(plain) = self.plain_schemas(change.id) else { continue };
            if plain.after == *fingerprint {
                builders.push(Builder { newest: Some(change), later: changes[at + 1..].to_vec() });
            }
            if plain.before == *fingerprint {
                let newest = changes[..at].iter().rfind(|earlier| earlier.is_in_effect()).copied();
                builders.push(Builder { newest, later: changes[at..].to_vec() });
            }
        }
        builders
    }

    /// The versions that a tenant of this release inherits: those from before any later change, up to the last one at which the release
    /// could run.
    ///
    /// # Errors
    ///
    /// [`NoWayIn::NotPrepared`] while the cluster has never had what the release needs.
    pub fn inheritance(&self, builder: &Builder<'_>) -> Result<BTreeSet<Version>, NoWayIn> {
        let is_own = |entry: &&Entry| builder.later.first().is_none_or(|later| entry.change < later.id);
        let entries = Vec::from_iter(self.settled_in_order().into_iter().take_while(is_own));
        let (mut in_effect, mut count) = (InEffect::new(), None);
        let is_usable =
            |in_effect: &InEffect<'_>| builder.newest.is_none_or(|change| change.is_usable_with(in_effect));
        for (at, entry) in entries.iter().enumerate() {
            count = is_usable(&in_effect).then_some(at).or(count);
            self.note_effect(&mut in_effect, entry);
        }
        match is_usable(&in_effect).then_some(entries.len()).or(count) {
            Some(count) => Ok(entries[..count].iter().map(|entry| entry.version).collect()),
            None => Err(NoWayIn::NotPrepared {
                change: builder.newest.map(|change| change.name.clone()).unwrap_or_default(),
            }),
        }
    }

    /// The actions, each with its step, that turn the plain schema into the one that these versions give. Steps for which `runs` is
    /// false are left out.
    ///
    /// # Errors
    ///
    /// See [`NoWayIn`].
    pub fn way_back_to(
        &self,
        versions: &BTreeSet<Version>,
        runs: impl Fn(&Step) -> bool,
    ) -> Result<Vec<(&Change, &Step, Action)>, NoWayIn> {
        let (mut in_effect, mut way) = (InEffect::new(), Vec::new());
        for entry in self.settled_in_order().into_iter().filter(|entry| versions.contains(&entry.version)) {
            self.note_effect(&mut in_effect, entry);
        }
        for (id, names) in in_effect.iter().rev() {
            let change = &self.changes[id];
            // All that a rollback has left.
            if change.submitted_steps().all(|(_, step)| step.stays_after_rollback || !names.contains(&*step.name))
            {
                continue;
            }
            if !change.is_usable_with(&in_effect) {
                return Err(NoWayIn::NotPrepared { change: change.name.clone() });
            }
            for (position, step) in
                change.submitted_steps().rev().filter(|(_, step)| !names.contains(&*step.name) && runs(step))
            {
                let irreversible =
                    || NoWayIn::Irreversible { change: change.name.clone(), step: step.name.clone() };
                way.push((change, step, self.way_back(change, position, step).ok_or_else(irreversible)?));
            }
        }
        Ok(way)
    }

    /// What takes a tenant back before a step.
    fn way_back(&self, change: &Change, position: usize, step: &Step) -> Option<Action> {
        // The search for late rows needs the journals. They are empty, so it asks about each row that the statement would change.
        if step.drops_journals {
            let mut steps = change.submitted_steps().map(|(_, other)| other);
            let creation = steps.find(|other| other.creates_lists_of_late_rows() && other.part == step.part);
            return Some(creation.map_or(Action::Nothing, |other| other.forward.clone()));
        }
        let writes_rows = step.phase == Phase::Backfill
            && step.revert != Some(Action::Nothing)
            && !step.creates_lists_of_late_rows();
        if writes_rows || step.job.is_some() {
            return None;
        }
        let mut restorations = self.plain_schemas(change.id).into_iter().flat_map(|plain| &plain.restorations);
        let restored = restorations.find(|one| one.position == position);
        let restored =
            restored.map(|one| Action::Statements { statements: one.statements.clone(), transactional: false });
        step.revert.clone().or(restored)
    }

    /// In the order in which the nodes have executed them.
    fn settled_in_order(&self) -> Vec<&Entry> {
        let mut entries = Vec::from_iter(self.log.iter().filter(|entry| entry.is_settled()));
        entries.sort_by_key(|entry| self.confirmation(entry));
        entries
    }

    fn note_effect<'a>(&'a self, in_effect: &mut InEffect<'a>, entry: &Entry) {
        let (steps, names) = (&self.changes[&entry.change].steps, in_effect.entry(entry.change).or_default());
        match steps[entry.step].rollback_of {
            Some(undone) => names.remove(&*steps[undone].step.name),
            None => names.insert(&steps[entry.step].step.name),
        };
    }
}
