//! Finds tables, their parts, and the partitions and heirs that a change reaches.

use crate::catalog::{Catalog, Known};
use crate::fold::postgres::name::Name;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_sql::postgres::quote_if_needed;

/// The tables that an `ALTER TABLE` changes.
#[derive(Clone, Copy)]
pub(crate) enum Reach {
    /// The table, its partitions and its heirs.
    Descendants,
    /// The table alone.
    Only,
}

impl Reach {
    /// The table comes first.
    pub(super) fn tables(self, catalog: &Catalog, table: &Name) -> Vec<String> {
        match self {
            Self::Descendants => with_descendants(catalog, &table.key()),
            Self::Only => vec![table.key()],
        }
    }
}

/// The table that a statement is about. `None` if its definition is unknown, and so stays unknown.
pub(super) fn find<'a>(catalog: &'a Catalog, table: &Name) -> Result<Option<&'a Table>, Refused> {
    match catalog.table(&table.key()) {
        Known::Table(known) => Ok(Some(known)),
        Known::Unknown => Ok(None),
        Known::Absent => Err(refusal!(NoTable { table })),
    }
}

/// An unknown table becomes one without columns.
pub(super) fn table_mut<'a>(catalog: &'a mut Catalog, table: &Name) -> &'a mut Table {
    catalog.schema.tables.entry(table.key()).or_default()
}

/// Edits each table that a change reaches.
pub(super) fn edit_tables(catalog: &mut Catalog, table: &Name, reach: Reach, edit: impl Fn(&mut Table)) {
    for key in reach.tables(catalog, table) {
        catalog.schema.tables.get_mut(&key).map(&edit);
    }
}

pub(super) fn column_of<'a>(catalog: &'a Catalog, table: &Name, column: &str) -> Result<&'a Column, Refused> {
    let mut columns = find(catalog, table)?.into_iter().flat_map(|known| &known.columns);
    columns.find(|known| known.name == column).ok_or_else(|| refusal!(NoColumn { table, column }))
}

pub(super) fn constraint_of<'a>(
    catalog: &'a Catalog,
    table: &Name,
    name: &str,
) -> Result<&'a Constraint, Refused> {
    let constraint = find(catalog, table)?.and_then(|known| known.constraints.get(name));
    constraint.ok_or_else(|| refusal!(NoConstraint { table, name }))
}

/// A column as a message shows it.
pub(super) fn display_name(table: &Name, column: &str) -> String {
    format!("{table}.{}", quote_if_needed(column))
}

/// The table that has an index or a constraint of this name.
pub(crate) fn table_of_index(catalog: &Catalog, index: &Name) -> Option<Name> {
    let has_it =
        |table: &Table| table.indexes.contains_key(&index.name) || table.constraints.contains_key(&index.name);
    let tables = catalog.schema.tables.iter().filter(|(_, table)| has_it(table));
    tables.filter_map(|(key, _)| Name::from_key(key)).find(|table| table.schema == index.schema)
}

/// The primary key with its name.
pub(crate) fn primary_key(table: &Table) -> Option<(&String, &Constraint)> {
    table.constraints.iter().find(|(_, constraint)| constraint.kind == ConstraintKind::PrimaryKey)
}

/// True for a primary key or a unique constraint.
pub(crate) fn is_key(constraint: &Constraint) -> bool {
    matches!(constraint.kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique)
}

/// The partitions of a table, and the tables that inherit from it.
pub(crate) fn children<'a>(catalog: &'a Catalog, parent: &str) -> Vec<(&'a String, &'a Table)> {
    catalog.schema.tables.iter().filter(|(_, table)| table.parents().any(|key| key == parent)).collect()
}

/// A table, and its partitions and heirs at any depth: all that `LOCK TABLE` locks.
pub(crate) fn with_descendants(catalog: &Catalog, table: &str) -> Vec<String> {
    let descendants = children(catalog, table).into_iter().flat_map(|(child, _)| with_descendants(catalog, child));
    [table.to_owned()].into_iter().chain(descendants).collect()
}
