//! Doctrine ends each foreign key with `NOT DEFERRABLE INITIALLY IMMEDIATE`. That is the default, so no release can tell. But the
//! fingerprint has the text, so a table that is written from the catalog keeps it.

use crate::fold::sqlite::constraint::is_same_constraint;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::clauses::{self, Clause};
use lockstep_sql::sqlite::text;
use std::collections::BTreeMap;

/// The table's options, without the clauses that only spell out the default.
pub(crate) fn effective_options(table: &Table) -> BTreeMap<String, String> {
    let mut plain = Table { options: table.options.clone(), ..Table::default() };
    let effective = clauses::of(table).into_iter().filter(|clause| clause.immediate_key.is_none());
    clauses::set(&mut plain, effective.map(|clause| clause.sql));
    plain.options
}

/// The foreign keys that are written as their clauses, each with its text. A clause whose key is gone is left out.
pub(crate) fn spelled_keys(table: &Table) -> Result<Vec<(&Constraint, String)>, Refused> {
    let mut keys = Vec::new();
    for Clause { sql, immediate_key } in clauses::of(table) {
        let unwritable = || refusal!(Unwritable { what: text::executable(&sql) });
        let spelled = immediate_key.ok_or_else(unwritable)?;
        let has_its_columns = |key: &Constraint| {
            key.kind == ConstraintKind::ForeignKey
                && key.columns.iter().all(|column| text::includes(&spelled.columns, column))
        };
        match table.constraints.values().find(|key| is_same_constraint(key, &spelled)) {
            Some(key) => keys.push((key, sql)),
            // Its parent has been renamed.
            None if table.constraints.values().any(has_its_columns) => return Err(unwritable()),
            None => {}
        }
    }
    Ok(keys)
}
