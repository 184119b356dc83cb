//! MariaDB 11.7 and later neither builds nor drops any index in place on a table that has a `VECTOR INDEX`.
//!
//! A schema prints such an index as a plain `KEY`, and that text is hashed. So every index on one column of type `vector` counts as one.

use crate::draft::Drafts;
use crate::fold::mysql::schema;
use crate::rules::mysql::column::types;
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::rule::Planned;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Table;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::Key;
use lockstep_sql::mysql::text::includes;

/// The table's vector index.
pub(super) fn of(found: &TableInfo) -> Option<Key> {
    let is_vector =
        |name: &str| found.column(name).is_ok_and(|column| types::parts(&column.data_type).0 == "vector");
    schema::keys(&found.table).find(|key| matches!(&key.columns()[..], [column] if is_vector(column)))
}

/// Fails if the table has one.
pub(super) fn refuse(found: &TableInfo) -> Result<(), Refused> {
    of(found).map_or(Ok(()), |key| Err(refusal!(IndexBesideVector { table: found, index: key.name })))
}

/// Refuses the steps of a clause if they build or drop an index there. `found` is the table before the clause.
pub(super) fn check(rule: &RuleContext<'_>, found: &TableInfo, clause: &Clause, in_place: Drafts) -> Planned {
    let Err(refused) = refuse(found) else { return Ok(in_place) };
    let is_indexed = |column: &str| schema::keys(&found.table).any(|key| includes(&key.columns(), column));
    let has_other_indexes = |after: &Table| after.indexes.len() != found.table.indexes.len();
    let changes_index = match clause {
        Clause::AddKey(_) => !in_place.steps.is_empty(),
        Clause::DropColumn { name, .. } => is_indexed(name),
        // A second column gets the indexes of the first.
        Clause::Change { from, .. } | Clause::RenameColumn { from, .. }
            if is_indexed(from) && in_place.has_backfill() =>
        {
            true
        }
        _ => rule.catalog.schema.tables.get(&found.name).is_some_and(has_other_indexes),
    };
    if changes_index { Err(refused) } else { Ok(in_place) }
}
