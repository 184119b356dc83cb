//! NOT NULL, checks and foreign keys: their names, when two are the same, and the statements that change them in place.

use super::column::existing;
use super::lookup::{known_table, named};
use crate::catalog::Catalog;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::column::primary_key;
use lockstep_sql::sqlite::table::ConstraintChange;
use lockstep_sql::sqlite::text::{self, includes, tokens};
use lockstep_sql::token::Reader;

pub(crate) fn change(catalog: &mut Catalog, table: &str, change: &ConstraintChange) -> Result<(), Refused> {
    let (name, mut table) = known_table(catalog, table).map(|(name, table)| (name, table.clone()))?;
    match change {
        ConstraintChange::SetNotNull(column) => set_nullable(&name, &mut table, column, false)?,
        ConstraintChange::DropNotNull(column) => {
            let is_of_key = primary_key(&table).is_some_and(|key| includes(key, column));
            let stays_required = is_of_key && table.options.contains_key("without rowid");
            set_nullable(&name, &mut table, column, !stays_required)?;
        }
        ConstraintChange::AddCheck { name: own_name, check } => {
            if let Some(own_name) = own_name {
                if by_name(&table, own_name).is_some() {
                    return Err(refusal!(ConstraintExists { name: own_name, table: name }));
                }
                table.spelling.constraints.insert(own_name.clone(), check.clone());
            }
            table.constraints.insert(check.describe(), check.clone());
        }
        ConstraintChange::Drop(own_name) => {
            let (listed, _) = droppable(&name, &table, own_name)?;
            table.constraints.remove(&listed.clone());
            table.spelling.constraints.retain(|other, _| !other.eq_ignore_ascii_case(own_name));
        }
    }
    catalog.schema.tables.insert(name, table);
    Ok(())
}

fn set_nullable(name: &str, table: &mut Table, column: &str, is_nullable: bool) -> Result<(), Refused> {
    let column = existing(name, table, column)?.name.clone();
    table.columns.iter_mut().filter(|one| one.name == column).for_each(|one| one.nullable = is_nullable);
    Ok(())
}

/// The check or foreign key of this name, with its key in the table's constraints.
pub(crate) fn droppable<'a>(
    table_name: &str,
    table: &'a Table,
    name: &str,
) -> Result<(&'a String, &'a Constraint), Refused> {
    by_name(table, name)
        .filter(|(_, known)| matches!(known.kind, ConstraintKind::Check | ConstraintKind::ForeignKey))
        .ok_or_else(|| refusal!(NoDroppableConstraint { table: table_name, name }))
}

fn by_name<'a>(table: &'a Table, name: &str) -> Option<(&'a String, &'a Constraint)> {
    let (_, written) = named(&table.spelling.constraints, name)?;
    table.constraints.iter().find(|(_, known)| is_same_constraint(known, written))
}

pub(crate) fn is_same_constraint(one: &Constraint, other: &Constraint) -> bool {
    let form = |constraint: &Constraint| match constraint.kind {
        ConstraintKind::Check => condition(&constraint.definition),
        _ => vec![text::executable(&constraint.describe()).to_lowercase()],
    };
    one.kind == other.kind && form(one) == form(other)
}

/// The tokens of a condition, without the brackets around all of it, the spelling of names, and the table before a column.
pub(crate) fn condition(sql: &str) -> Vec<String> {
    let mut tokens = tokens(sql);
    while let Some(at) = (0..tokens.len()).find(|at| text::is_qualifier(&tokens, *at)) {
        tokens.drain(at..at + 2);
    }
    let mut whole = Reader::new(&tokens);
    loop {
        let mut rest = whole;
        match rest.group().filter(|_| rest.is_empty()) {
            Some(inside) => whole = inside,
            None => break,
        }
    }
    whole
        .rest
        .iter()
        .map(|token| if token.is_name() { token.value.to_lowercase() } else { token.text.clone() })
        .collect()
}
