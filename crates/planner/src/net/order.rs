//! The one order: first what the new release needs, under the old names; then what ends only when the old release has left.
//!
//! Operations without a [`Stage`] keep their written order. Each of the others gets a *slot*: the position of the operation without a
//! stage that it precedes.

use super::conflict::Movable;
use super::identity::{Id, Identities};
use super::operation::{Kind, Operation};
use super::stage::Stage;
use crate::catalog::Catalog;
use crate::rules::outline::KeyOutline;
use lockstep_core::Engine;
use std::collections::BTreeSet;

/// An operation with a stage, and where it may go.
struct Placed<'a> {
    movable: Movable<'a>,
    /// Its written position.
    at: usize,
    /// The slot of that position.
    written: usize,
    /// The first slot that it may have without holding up another operation.
    earliest: usize,
    latest: usize,
    slot: usize,
}

/// `after` is the catalog after the operations.
pub(super) fn sorted(
    engine: Engine,
    operations: Vec<Operation>,
    identities: &Identities,
    after: &Catalog,
) -> Vec<Operation> {
    let stages = Stage::of_all(engine, &operations, identities);
    let fixed = Vec::from_iter(operations.iter().enumerate().filter(|(at, _)| stages[*at].is_none()));
    let movable = |at: usize| Some(Movable { engine, identities, operation: &operations[at], stage: stages[at]? });
    let mut placed =
        Vec::from_iter((0..stages.len()).filter_map(|at| Some(Placed::new(movable(at)?, at, &fixed))));
    let predecessors = Vec::from_iter((0..placed.len()).map(|own| predecessors(&placed, own)));
    gather(&mut placed, &predecessors);

    let widened_tables = parents_first(engine, &placed, identities, after);

    let mut order = Vec::with_capacity(operations.len());
    let mut waiting = Vec::from_iter(0..placed.len());
    waiting.sort_by_cached_key(|own| {
        let own = &placed[*own];
        // The renames of one table stay together, and share their steps. On SQLite, that includes the table's own.
        let first_of_table = placed.iter().position(|other| own.table().is_some() && other.table() == own.table());
        let stage = if engine == Engine::Sqlite { u8::from(own.table().is_none()) } else { own.rank() };
        // Columns that share their steps keep the order of their table.
        let shares_steps = matches!(own.movable.stage, Stage::ColumnRename | Stage::Widening);
        let column =
            own.movable.operation.changes.first().and_then(|change| change.position).filter(|_| shares_steps);
        let turn = widened_tables.iter().position(|table| own.widened_table() == Some(*table));
        (own.slot, stage, first_of_table, own.rank(), turn, column)
    });
    let mut is_done = vec![false; placed.len()];
    let mut waiting = waiting.into_iter().peekable();
    for slot in 0..=fixed.len() {
        while let Some(own) = waiting.next_if(|own| placed[*own].slot == slot) {
            emit(own, &predecessors, &mut is_done, &mut |own| order.push(placed[own].at));
        }
        order.extend(fixed.get(slot).map(|(at, _)| *at));
    }
    let mut operations = Vec::from_iter(operations.into_iter().map(Some));
    order.into_iter().filter_map(|at| operations[at].take()).collect()
}

/// Marks each type change that still precedes a write or a view of its column. It cannot wait for the finish.
pub(super) fn mark_early_types(operations: &mut [Operation], identities: &Identities) {
    for at in 0..operations.len() {
        let (earlier, later) = operations.split_at_mut(at + 1);
        let needs = |other: &Operation, column: Id| {
            let is_early = other.kind == Kind::View || (!other.written.is_empty() && !other.is_delete);
            is_early
                && other.mentions.tables.contains(&identities.table_of(column))
                && other.may_use(column, identities)
        };
        let mut retyped = earlier[at].changes.iter().filter(|change| change.has_other_type());
        earlier[at].statement.widens_early =
            retyped.any(|change| later.iter().any(|other| needs(other, change.subject)));
    }
}

impl<'a> Placed<'a> {
    /// It goes behind the definitions that follow it, and behind other statements only for the sake of one that it would hold up.
    fn new(movable: Movable<'a>, at: usize, fixed: &[(usize, &Operation)]) -> Self {
        let written = fixed.partition_point(|(other, _)| *other < at);
        let conflicts = |slot: &usize| movable.conflicts_with(fixed[*slot].1);
        let latest = (written..fixed.len()).find(conflicts).unwrap_or(fixed.len());
        let is_passed = |slot: &usize| conflicts(slot) || movable.holds_up(fixed[*slot].1);
        let earliest = (0..latest).rfind(is_passed).map_or(0, |last| last + 1);

        let is_definition = |slot: &usize| fixed[*slot].1.kind == Kind::Definition;
        let mut slot = (earliest.max(written)..latest).find(|slot| !is_definition(slot)).unwrap_or(latest);
        if movable.stage == Stage::TableRename && movable.engine == Engine::Postgres {
            // The old name becomes a view, which no unfinished operation on the table expects.
            let may_wait = |slot: &usize| movable.shares_table(fixed[*slot].1) && !fixed[*slot].1.is_addition();
            slot = (earliest..slot).find(may_wait).unwrap_or(slot);
        }
        Self { movable, at, written, earliest, latest, slot }
    }

    fn rank(&self) -> u8 {
        self.movable.stage.rank(self.movable.engine)
    }

    /// The table of a rename.
    fn table(&self) -> Option<Id> {
        let Movable { operation, identities, .. } = self.movable;
        operation.rename().map(|(id, _)| identities.table_of(id))
    }

    fn widened_table(&self) -> Option<Id> {
        let Movable { operation, identities, stage, .. } = self.movable;
        operation
            .changes
            .first()
            .filter(|_| stage == Stage::Widening)
            .map(|change| identities.table_of(change.subject))
    }

    /// True when it should come no later than `other`.
    fn should_precede(&self, other: &Self) -> bool {
        let is_lower = self.rank() < other.rank() || (self.rank() == other.rank() && self.table().is_some());
        // Foreign keys tie a renamed table to others.
        let renames_table = self.movable.engine != Engine::Sqlite
            && self.rank() != other.rank()
            && [self, other].iter().any(|one| one.movable.stage == Stage::TableRename);
        is_lower && (renames_table || self.movable.shares_table(other.movable.operation))
    }
}

/// The tables with widened columns, each after those that it refers to. A child's new column can then point at its parent's.
fn parents_first(engine: Engine, placed: &[Placed<'_>], identities: &Identities, after: &Catalog) -> Vec<Id> {
    let mut seen = BTreeSet::new();
    let mut left =
        Vec::from_iter(placed.iter().filter_map(Placed::widened_table).filter(|table| seen.insert(*table)));
    let parents = |table: Id| {
        let keys = after
            .schema
            .tables
            .get(&identities[table].key)
            .into_iter()
            .flat_map(|known| known.constraints.values());
        keys.filter_map(move |key| KeyOutline::of(engine, key)).map(|key| key.parent)
    };
    let mut sorted = Vec::with_capacity(left.len());
    while !left.is_empty() {
        let waits = |table: &Id| {
            parents(*table)
                .any(|parent| left.iter().any(|other| other != table && identities[*other].key == parent))
        };
        let next = left.iter().position(|table| !waits(table)).unwrap_or_default();
        sorted.push(left.remove(next));
    }
    sorted
}

/// The operations with a stage that must stay before this one.
fn predecessors(placed: &[Placed<'_>], own: usize) -> Vec<usize> {
    let own_movable = placed[own].movable;
    let conflicts = |other: &usize| {
        let other = placed[*other].movable;
        // MySQL can neither replace the column nor copy its table under the check.
        let gives_way =
            other.engine == Engine::Mysql && (other.stage, own_movable.stage) == (Stage::Check, Stage::Widening);
        !gives_way && (own_movable.conflicts_with(other.operation) || other.conflicts_with(own_movable.operation))
    };
    (0..own).filter(conflicts).collect()
}

/// Brings the operations on each table into the order of their ranks, as far as they can move.
fn gather(placed: &mut [Placed<'_>], predecessors: &[Vec<usize>]) {
    let mut by_rank = Vec::from_iter(0..placed.len());
    by_rank.sort_by_key(|own| placed[*own].rank());
    for &own in &by_rank {
        let before = placed.iter().filter(|other| other.should_precede(&placed[own]));
        let slot = before.map(|other| other.slot).max().unwrap_or_default();
        placed[own].slot = placed[own].slot.max(slot).min(placed[own].latest);
    }
    for &own in by_rank.iter().rev() {
        let after = placed.iter().filter(|other| placed[own].should_precede(other)).map(|other| other.slot);
        let slot = after.filter(|slot| *slot >= placed[own].earliest).min().unwrap_or(usize::MAX);
        placed[own].slot = placed[own].slot.min(slot);
    }
    // The written order satisfies every edge, so an operation can always give way by moving towards its written slot.
    for own in 0..placed.len() {
        let slots = predecessors[own].iter().map(|before| placed[*before].slot.min(placed[*before].written));
        placed[own].slot = slots.chain([placed[own].slot]).max().unwrap_or_default();
    }
    for own in (0..placed.len()).rev() {
        for &before in &predecessors[own] {
            placed[before].slot = placed[before].slot.min(placed[own].slot);
        }
    }
}

/// Calls `push` for an operation, after its predecessors.
fn emit(own: usize, predecessors: &[Vec<usize>], is_done: &mut [bool], push: &mut impl FnMut(usize)) {
    if !std::mem::replace(&mut is_done[own], true) {
        predecessors[own].iter().for_each(|before| emit(*before, predecessors, is_done, push));
        push(own);
    }
}
