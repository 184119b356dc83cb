//! A copy has its new foreign keys from the start. With an orphan in the table, an UPDATE of that row would fail in the copy's trigger.

use crate::catalog::Catalog;
use crate::draft::assertion;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::name::{joined, quote};
use crate::rules::sqlite::table::definition::primary_key;
use crate::wording::constraint;
use lockstep_core::schema::Constraint;
use lockstep_core::step::Assertion;
use lockstep_sql::sqlite::references::References;

/// Asserts that every row of the table has its parent. `None` while the parent or its columns are unknown.
pub(crate) fn none(catalog: &Catalog, table: &str, key: &Constraint) -> Option<Assertion> {
    let References { parent, columns, .. } = References::of(key)?;
    let (parent, known) = named(&catalog.schema.tables, &parent)?;
    let targets = if columns.is_empty() { primary_key(known)? } else { &columns };
    targets.iter().try_for_each(|target| column_of(known, target).map(drop))?;

    // A foreign key compares by the parent's affinity and collation.
    let points = |(own, target): (&String, &String)| format!("parent.{} = +child.{}", quote(target), quote(own));
    let points = joined(key.columns.iter().zip(targets), " AND ", points);
    let given = joined(&key.columns, " AND ", |own| format!("child.{} IS NOT NULL", quote(own)));
    let listed = joined(&key.columns, ", ", |own| format!("child.{}", quote(own)));
    let query = format!(
        "SELECT {listed} FROM {} AS child WHERE {given} AND NOT EXISTS (SELECT 1 FROM {} AS parent WHERE {points})",
        quote(table),
        quote(parent)
    );
    Some(assertion(format!("every row of {table} satisfies {}", constraint::unnamed(key)), query))
}
