//! ADD COLUMN and DROP COLUMN.

use super::lookup::{column_of, known_table, table_name};
use crate::catalog::Catalog;
use crate::name::quote;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::table::NewColumn;
use lockstep_sql::sqlite::text::{includes, uses};

pub(crate) fn add(catalog: &mut Catalog, table: &str, new: &NewColumn) -> Result<(), Refused> {
    let name = table_name(catalog, table)?;
    let mut unknown = Table::default();
    add_to(&name, catalog.schema.tables.get_mut(&name).unwrap_or(&mut unknown), new)
}

/// The same on a definition.
pub(crate) fn add_to(name: &str, table: &mut Table, new: &NewColumn) -> Result<(), Refused> {
    check_free(name, table, &new.column.name)?;
    let is_key = |one: &Constraint| matches!(one.kind, ConstraintKind::Unique | ConstraintKind::PrimaryKey);
    if new.constraints.values().any(is_key) {
        return Err(refusal!(AddUniqueColumn { table: name, quoted: quote(&new.column.name) }));
    }
    table.columns.push(new.column.clone());
    table.constraints.extend(new.constraints.clone());
    table.spelling.extend(&new.spelling);
    Ok(())
}

pub(crate) fn drop(catalog: &mut Catalog, table: &str, column: &str) -> Result<(), Refused> {
    let (name, table) = known_table(catalog, table)?;
    let column = existing(&name, table, column)?.name.clone();
    check_drop(&name, table, &column)?;
    let table = catalog.schema.tables.entry(name).or_default();
    table.columns.retain(|other| other.name != column);
    table.constraints.retain(|_, constraint| !is_own(constraint, &column));
    Ok(())
}

pub(super) fn existing<'a>(name: &str, table: &'a Table, column: &str) -> Result<&'a Column, Refused> {
    column_of(table, column).ok_or_else(|| refusal!(NoColumn { table: name, column }))
}

pub(super) fn check_free(name: &str, table: &Table, column: &str) -> Result<(), Refused> {
    match column_of(table, column) {
        Some(_) => Err(refusal!(NewNameExists { shown: format!("{name}.{column}"), name: column })),
        None => Ok(()),
    }
}

/// True for a constraint that goes with the column.
pub(crate) fn is_own(constraint: &Constraint, column: &str) -> bool {
    match constraint.kind {
        ConstraintKind::Check => uses(&constraint.definition, column),
        _ => constraint.columns.len() == 1 && constraint.columns[0].eq_ignore_ascii_case(column),
    }
}

/// SQLite drops no column that another part of its table uses.
pub(crate) fn check_drop(name: &str, table: &Table, column: &str) -> Result<(), Refused> {
    let others = || table.columns.iter().filter(|other| other.name != column);
    for constraint in table.constraints.values() {
        let is_in_key = includes(&constraint.columns, column);
        let uses_others = || others().any(|other| uses(&constraint.definition, &other.name));
        let what = match constraint.kind {
            ConstraintKind::PrimaryKey if is_in_key => "the primary key",
            ConstraintKind::Unique if is_in_key => "a UNIQUE constraint",
            ConstraintKind::ForeignKey if is_in_key && constraint.columns.len() > 1 => "a foreign key",
            ConstraintKind::Check if is_own(constraint, column) && uses_others() => "a CHECK",
            _ => continue,
        };
        return Err(refusal!(InConstraint { table: name, column, what }));
    }
    let index = table.indexes.iter().find(|(_, index)| uses(&index.definition, column));
    let generated = others().find(|other| other.generated.as_ref().is_some_and(|text| uses(text, column)));
    let user = index
        .map(|(name, _)| format!("index {name}"))
        .or_else(|| generated.map(|other| format!("generated column {}", other.name)));
    user.map_or(Ok(()), |user| Err(refusal!(DropUsed { user, name: format!("{name}.{column}") })))
}
