//! What a duty depends on of a database's ledger.

use lockstep_core::{Fence, Position, State, Version};
use lockstep_database::job::Kind;
use lockstep_database::ledger::{self, Row};
use std::collections::BTreeMap;

/// The newest part of a database's ledger.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LedgerView {
    /// Up to here the database holds every settled version, and no other.
    pub floor: Version,
    /// The rows above it.
    pub rows: BTreeMap<Version, Record>,
}

/// A row of the ledger, without the progress of its job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// [`lockstep_core::version::Entry::hash`] that was recorded with it.
    pub hash: String,
    /// How far it is.
    pub state: ledger::State,
    /// What was last asked of it.
    pub kind: Kind,
    pub fence: Fence,
}

impl LedgerView {
    pub(crate) fn new(floor: Version, rows: Vec<Row>) -> Self {
        let record =
            |Row { version, hash, state, kind, fence, .. }| (version, Record { hash, state, kind, fence });
        Self { floor, rows: rows.into_iter().map(record).collect() }
    }

    /// True when a version that was not reverted is executed here.
    pub(crate) fn holds(&self, version: Version) -> bool {
        version <= self.floor || self.rows.get(&version).is_some_and(|row| row.state == ledger::State::Executed)
    }

    pub(crate) fn has_begun(&self, version: Version) -> bool {
        self.rows.get(&version).is_some_and(|row| row.state == ledger::State::Claimed)
    }

    /// The rows of which the database holds something, whole or half.
    pub(crate) fn present(&self) -> impl DoubleEndedIterator<Item = (Version, &Record)> {
        let rows = self.rows.iter().map(|(version, row)| (*version, row));
        rows.filter(|(version, _)| self.holds(*version) || self.has_begun(*version))
    }

    pub(crate) fn fence(&self) -> Fence {
        self.rows.values().map(|row| row.fence).max().unwrap_or_default()
    }

    /// The executed versions.
    #[must_use]
    pub fn position(&self, state: &State) -> Position {
        state.position(self.floor, |entry| self.holds(entry.version))
    }

    /// The versions that were being executed or reverted at some time since an earlier view with the same floor.
    pub(crate) fn unsteady_since(&self, earlier: &Self) -> Vec<Version> {
        let is_unsteady =
            |version: &Version| self.has_begun(*version) || self.rows.get(version) != earlier.rows.get(version);
        self.rows.keys().copied().filter(is_unsteady).collect()
    }
}
