//! Keeps a row from getting another parent than it had.

use crate::kept::definition::{Definition, ForeignKey};
use crate::kept::spelling::{is_among, of};
use lockstep_core::Engine;
use lockstep_sql::kept::{Object, Restore};
use lockstep_sql::name::{self, joined};
use lockstep_sql::quote;
use lockstep_sql::token::tokens;

/// Kept rows that are not in their table. A row there with the same key is another one, and must not get their children.
#[derive(Clone)]
pub(super) struct Held {
    object: Object,
    columns: Vec<String>,
    /// As after `FROM`.
    pub(super) rows: String,
}

impl Held {
    pub(super) fn of(restore: &Restore, kept: &Definition, rows: String) -> Self {
        let columns = kept.columns.iter().map(|column| column.name.clone()).collect();
        Self { object: restore.object.clone(), columns, rows }
    }

    /// True unless these `values` of a foreign key point at one of the rows. A namesake in another schema only holds more.
    pub(super) fn lets_go(
        &self,
        engine: Engine,
        key: &ForeignKey,
        values: &[(String, &String)],
    ) -> Option<String> {
        let has = |column: &str| self.columns.iter().any(|own| name::is_same(engine, own, column));
        let is_parent = self.object.column.is_none() && is_same_table(engine, &self.object.table, &key.parent);
        if !is_parent || !values.iter().all(|(_, theirs)| has(theirs)) {
            return None;
        }
        let here = Vec::from_iter(values.iter().map(|(own, _)| own.clone()));
        let there = Vec::from_iter(values.iter().map(|(_, theirs)| of(engine, "held", theirs)));
        let columns = joined(values, ", ", |(_, theirs)| quote(engine, theirs));
        let from = format!("(SELECT DISTINCT {columns} FROM {}) AS held", self.rows);
        Some(format!("NOT {}", is_among(engine, &here, &there, &from)))
    }
}

pub(super) fn is_same_table(engine: Engine, one: &str, other: &str) -> bool {
    let last = |table: &str| tokens(engine, table).pop().map(|name| name.value.to_lowercase());
    last(one) == last(other)
}
