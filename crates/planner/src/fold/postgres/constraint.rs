//! Adds, alters and drops constraints.

use crate::catalog::Catalog;
use crate::catalog::postgres::Checking;
use crate::fold::postgres::index::{self, columns_of};
use crate::fold::postgres::lookup::{Reach, column_of, constraint_of, edit_tables, find, is_key, table_mut};
use crate::fold::postgres::name::{Name, has_own_index};
use crate::fold::postgres::new_constraint::{self, NewConstraint, key_keywords, list};
use crate::fold::postgres::{foreign_key, inheritance, not_null, partitioned};
use crate::target::Target;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::postgres::{self as sql, ConstraintRule, Deferral};

/// Puts a constraint into a table of the catalog. The columns of a primary key become NOT NULL.
pub(super) fn put(table: &mut Table, name: &str, constraint: Constraint) {
    for column in table.columns.iter_mut().filter(|column| constraint.columns.contains(&column.name)) {
        column.nullable &= constraint.kind != ConstraintKind::PrimaryKey;
    }
    table.constraints.insert(name.to_owned(), constraint);
}

/// Reads a constraint that is added to `existing`. Fails if its name is taken.
pub(crate) fn read_new(
    catalog: &Catalog,
    table: &Name,
    existing: &Table,
    written: &sql::Constraint,
) -> Result<NewConstraint, Refused> {
    let new = new_constraint::read(catalog, table, existing, written)?;
    if existing.constraints.contains_key(&new.name) {
        return Err(refusal!(ConstraintExists { name: new.name, table }));
    }
    if has_own_index(&new.in_catalog()) && table.has_neighbour(catalog, &new.name) {
        return Err(refusal!(NewNameExists { shown: table.beside(&new.name), name: new.name }));
    }
    Ok(new)
}

pub(crate) fn add(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    written: &sql::Constraint,
) -> Result<(), Refused> {
    let Some(existing) = find(catalog, table)? else { return Ok(()) };
    let (name, constraint) = match &written.rule {
        ConstraintRule::NotNull { column } => {
            column_of(catalog, table, column)?;
            not_null::set(catalog, table, reach, column, true);
            not_null::set_name(catalog, table, column, written.name.as_ref());
            return Ok(());
        }
        ConstraintRule::KeyUsingIndex { is_primary, index } => {
            let known = existing.indexes.get(index).ok_or_else(|| refusal!(NoIndexForKey { table, index }))?;
            let columns = columns_of(known, existing);
            let kind = if *is_primary { ConstraintKind::PrimaryKey } else { ConstraintKind::Unique };
            let definition =
                format!("{} ({}){}", key_keywords(*is_primary), list(&columns), written.deferral.sql());
            table_mut(catalog, table).indexes.remove(index);
            (written.name.as_ref().unwrap_or(index).clone(), Constraint { kind, columns, definition })
        }
        _ => {
            let mut new = read_new(catalog, table, existing, written)?;
            if written.not_valid && !written.not_enforced {
                new.definition.push_str(" NOT VALID");
            }
            (new.name.clone(), new.in_catalog())
        }
    };

    put(table_mut(catalog, table), &name, constraint.clone());
    if matches!(reach, Reach::Descendants) {
        inheritance::pass_on_constraint(catalog, table, &name, &constraint);
    }
    Ok(())
}

pub(crate) fn drop(
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    name: &str,
    cascade: bool,
) -> Result<(), Refused> {
    let known = constraint_of(catalog, table, name)?.clone();
    remove(catalog, table, reach, name, &known);
    if cascade && is_key(&known) {
        foreign_key::drop_incoming(catalog, table, |columns| columns == list(&known.columns));
    }
    Ok(())
}

/// Removes a constraint with its parts on partitions, and a check from the heirs that it reaches.
pub(crate) fn remove(catalog: &mut Catalog, table: &Name, reach: Reach, name: &str, known: &Constraint) {
    for part in partitioned::all_parts(catalog, table, name, known) {
        table_mut(catalog, &part.table).constraints.remove(&part.name);
    }
    let reach = if inheritance::is_inherited(known) { reach } else { Reach::Only };
    edit_tables(catalog, table, reach, |own| _ = own.constraints.remove(name));
}

pub(crate) fn rename(target: Target, catalog: &mut Catalog, table: &Name, from: &str, to: &str) {
    if not_null::may_be(target, catalog, table, from) {
        return not_null::rename(catalog, table, from, to);
    }
    let is_shared = constraint_of(catalog, table, from).is_ok_and(inheritance::is_inherited);
    let reach = if is_shared { Reach::Descendants } else { Reach::Only };
    edit_tables(catalog, table, reach, |own| index::rename_in(own, from, to));
}

pub(crate) fn validate(catalog: &mut Catalog, table: &Name, name: &str) -> Result<(), Refused> {
    redefine(catalog, table, name, |before| Checking::of(before).validated.to_owned()).map(|_| ())
}

/// Returns the new definition.
pub(crate) fn set_deferral(
    catalog: &mut Catalog,
    table: &Name,
    name: &str,
    deferral: Deferral,
) -> Result<String, Refused> {
    redefine(catalog, table, name, |definition| {
        let before = Checking::of(definition);
        let validity = &definition[before.bare.len() + before.deferral.map_or(0, str::len)..];
        format!("{}{}{validity}", before.bare, deferral.sql())
    })
}

pub(crate) fn set_enforced(
    catalog: &mut Catalog,
    table: &Name,
    name: &str,
    is_enforced: bool,
) -> Result<(), Refused> {
    let redefined = redefine(catalog, table, name, |definition| match Checking::of(definition) {
        before if before.is_enforced == is_enforced => definition.to_owned(),
        Checking { bare, deferral, .. } => {
            format!("{bare}{}{}", deferral.unwrap_or_default(), if is_enforced { "" } else { " NOT ENFORCED" })
        }
    });
    redefined.map(|_| ())
}

fn redefine(
    catalog: &mut Catalog,
    table: &Name,
    name: &str,
    edit: impl Fn(&str) -> String,
) -> Result<String, Refused> {
    let definition = edit(&constraint_of(catalog, table, name)?.definition);
    let constraints = &mut table_mut(catalog, table).constraints;
    constraints.entry(name.to_owned()).and_modify(|known| known.definition.clone_from(&definition));
    Ok(definition)
}
