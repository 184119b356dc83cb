//! Which columns a table's keys and indexes make unique. A key that repeats another rejects no further write.

use crate::catalog::postgres::{Checking, typed_index, typed_key};
use crate::fold::postgres::lookup::is_key;
use lockstep_core::schema::{Constraint, Index, Table};
use lockstep_sql::postgres::{ExpressionKind, IndexKey};
use std::collections::BTreeSet;

/// True when the table has a key of exactly these columns.
pub(crate) fn has_key(table: &Table, columns: &[String]) -> bool {
    keys(table).any(|key| BTreeSet::from_iter(&key) == BTreeSet::from_iter(columns))
}

/// True when a key of the table makes these columns unique. A key on all of them is no arbiter of its upserts, so those can race.
pub(crate) fn implies_key(table: &Table, columns: &[String]) -> bool {
    keys(table).any(|key| key.iter().all(|column| columns.contains(column)))
}

fn keys(table: &Table) -> impl Iterator<Item = Vec<String>> {
    table.constraints.values().filter_map(of_constraint).chain(table.indexes.values().filter_map(of_index))
}

/// True when the table has a key that does all that this index does.
pub(super) fn has_equal_key(table: &Table, index: &Index) -> bool {
    of_index(index).is_some_and(|columns| has_key(table, &columns))
}

fn of_constraint(constraint: &Constraint) -> Option<Vec<String>> {
    let is_immediate = is_key(constraint) && Checking::of(&constraint.definition).deferral.is_none();
    let key = is_immediate.then(|| typed_key(constraint))??;
    (!key.is_temporal).then_some(key.columns)
}

/// `None` unless it is a unique index of all rows, which compares whole columns in the usual way.
pub(super) fn of_index(index: &Index) -> Option<Vec<String>> {
    let create = (index.unique && index.valid).then(|| typed_index(index))??;
    let column = |key: IndexKey| match (key.expression.kind, key.collation, key.operator_class) {
        (ExpressionKind::Name(column), None, None) => Some(column),
        _ => None,
    };
    (create.predicate.is_none() && create.nulls_distinct).then(|| create.keys.into_iter().map(column).collect())?
}
