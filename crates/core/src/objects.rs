//! The schema as the cluster knows it: a map from the name of a table, view, function or type to the hash of its definition. A step is a
//! patch of that map. Columns, indexes, constraints and triggers are part of their table's definition.

use crate::footprint::Scope;
use crate::ids::{LogIndex, Version};
use crate::node::Fingerprint;
use crate::position::Position;
use crate::sorted_maps::difference;
use crate::state::{Context, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The hash of each object's definition, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Objects(pub BTreeMap<String, Fingerprint>);

/// Some objects by name, each with a hash; `None`: the object does not exist.
pub type Delta = BTreeMap<String, Option<Fingerprint>>;

/// What a step changed. Both sides name the same objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Patch {
    /// The objects before the step.
    pub before: Delta,
    /// The objects after it.
    pub after: Delta,
}

impl Objects {
    /// One hash of all of them.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(self.0.iter().flat_map(|(name, hash)| [name, &hash.0]))
    }

    /// The objects that differ from `expected`, as they are here.
    #[must_use]
    pub fn delta_from(&self, expected: &Self) -> Delta {
        let differing = difference(&self.0, &expected.0).chain(difference(&expected.0, &self.0));
        differing.map(|(name, _)| (name.clone(), self.0.get(name).cloned())).collect()
    }

    /// Only those that a step with this scope may change.
    #[must_use]
    pub fn within(&self, scope: &Scope) -> Self {
        self.filtered(|name| scope.owns(name))
    }

    fn filtered(&self, is_wanted: impl Fn(&str) -> bool) -> Self {
        let wanted = self.0.iter().filter(|(name, _)| is_wanted(name));
        Self(wanted.map(|(name, hash)| (name.clone(), hash.clone())).collect())
    }

    /// Creates, replaces and removes objects.
    pub fn apply(&mut self, delta: &Delta) {
        for (name, hash) in delta {
            match hash {
                Some(hash) => self.0.insert(name.clone(), hash.clone()),
                None => self.0.remove(name),
            };
        }
    }

    /// A copy, after [`Objects::apply`].
    pub(crate) fn with(&self, delta: &Delta) -> Self {
        let mut objects = self.clone();
        objects.apply(delta);
        objects
    }

    /// The patch that leads from here to `after`.
    pub(crate) fn patch_to(&self, after: Delta) -> Patch {
        Patch { before: after.keys().map(|name| (name.clone(), self.0.get(name).cloned())).collect(), after }
    }

    /// What undoes a patch, for the objects that nothing has changed since.
    pub(crate) fn undoing(&self, patch: &Patch) -> Delta {
        let mut before = patch.before.clone();
        before.retain(|name, _| self.0.get(name) == patch.after[name].as_ref());
        before
    }
}

/// Objects that were changed by hand on all nodes, and became part of the expected schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Adoption {
    pub(crate) index: LogIndex,
    /// Databases at an older version need not have them.
    pub(crate) version: Version,
    pub(crate) patch: Patch,
}

impl State {
    /// The expected schema of a database that holds all settled versions and none in flight.
    #[must_use]
    pub fn objects(&self) -> &Objects {
        &self.objects
    }

    /// What a version changes; `None` if it was reverted, or until the first node has reported it.
    #[must_use]
    pub fn patch(&self, version: Version) -> Option<&Patch> {
        self.patches.get(&version)
    }

    /// Changes the expected schema.
    pub(crate) fn change_objects(&mut self, context: &mut Context<'_>, delta: &Delta) {
        self.objects.apply(delta);
        context.fingerprints.clear();
    }

    /// The expected schema of a database at this position, as far as the patches of its versions are known.
    #[must_use]
    pub fn objects_at(&self, position: &Position) -> Objects {
        self.objects.with(&self.delta_at(position))
    }

    /// What turns [`State::objects`] into [`State::objects_at`].
    pub(crate) fn delta_at(&self, position: &Position) -> Delta {
        let missing = self.entries_after(position.version).iter();
        let missing = missing.filter(|entry| entry.is_settled() && !position.holds(entry.version));
        let steps =
            missing.filter_map(|entry| Some((self.confirmation(entry)?, true, self.patch(entry.version)?)));
        let adoptions = self.adoptions.iter().filter(|adoption| adoption.version > position.version);
        let mut later: Vec<_> =
            steps.chain(adoptions.map(|adoption| (adoption.index, false, &adoption.patch))).collect();
        later.sort_by_key(|(index, is_step, _)| (*index, *is_step));
        let mut delta = Delta::new();
        for (_, is_step, patch) in later.into_iter().rev() {
            // The database may hold a step that has changed an adopted object again.
            let undone = if is_step { patch.before.clone() } else { self.objects.with(&delta).undoing(patch) };
            delta.extend(undone);
        }
        let held = self.flights.keys().filter(|version| position.holds(**version));
        held.filter_map(|version| self.patch(*version)).for_each(|patch| delta.extend(patch.after.clone()));
        delta
    }

    /// The objects of a database that its ledger does not explain. `unsteady` are versions that were being executed or reverted while
    /// the schema was read: their objects can be in any state.
    #[must_use]
    pub fn unexplained(&self, found: &Objects, position: &Position, unsteady: &[Version]) -> Delta {
        self.without_pending(found.delta_from(&self.objects_at(position)), position, unsteady)
    }

    /// As [`State::unexplained`], for the objects that a scope uses. Each tenant asks twice for each step, so no others are copied.
    #[must_use]
    pub fn unexplained_within(&self, scope: &Scope, found: &Objects, position: &Position) -> Delta {
        let expected = self.objects.filtered(|name| scope.uses(name)).with(&self.delta_at(position));
        let mut delta = found.delta_from(&expected);
        delta.retain(|name, _| scope.uses(name));
        self.without_pending(delta, position, &[])
    }

    /// Without the objects of steps whose result is not known yet.
    fn without_pending(&self, mut delta: Delta, position: &Position, unsteady: &[Version]) -> Delta {
        let held = self.flights.keys().chain(&position.beyond).filter(|version| position.holds(**version));
        let unreported = held.filter(|version| self.patch(**version).is_none());
        for entry in unreported.chain(unsteady).filter_map(|version| self.entry(*version)) {
            if self.record_of(entry).step.changes_schema() {
                let scope = self.scope_of(entry.change);
                delta.retain(|name, _| !scope.owns(name));
            }
        }
        if !delta.is_empty() {
            self.half_adopted(position).for_each(|adopted| delta.retain(|name, _| !adopted.contains_key(name)));
        }
        delta
    }
}

/// The first few names, for a message.
#[must_use]
pub fn listed(names: impl IntoIterator<Item = impl ToString>) -> String {
    const SHOWN_MAX: usize = 5;
    let mut names = names.into_iter();
    let shown = names.by_ref().take(SHOWN_MAX).map(|name| name.to_string()).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
