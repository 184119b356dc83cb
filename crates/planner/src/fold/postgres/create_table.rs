//! CREATE TABLE.

use crate::catalog::table::{INHERITS, PARTITION_BY, PARTITION_FOR};
use crate::catalog::{Catalog, Known};
use crate::fold::postgres::lookup::find;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{constraint, inheritance, new_column, new_constraint, not_null, types};
use crate::name::joined;
use crate::target::Target;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Table};
use lockstep_sql::postgres::{self as sql, ConstraintRule, CreateTable, CreateTableAs, Persistence};

pub(super) fn apply(target: Target, catalog: &mut Catalog, create: &CreateTable) -> Result<(), Refused> {
    let name = Name::of(&create.name);
    if !is_created(catalog, &name, create.if_not_exists, create.persistence)? {
        return Ok(());
    }
    let has_unknown_parent = parents(create).iter().any(|parent| catalog.table(&parent.key()) == Known::Unknown);
    if create.copies_columns || has_unknown_parent || create.persistence == Persistence::Temporary {
        catalog.create_formless_table(&name.key());
        return Ok(());
    }
    put(target, catalog, create)
}

/// CREATE TABLE AS. Only the server knows the columns of the query.
pub(super) fn from_query(catalog: &mut Catalog, create: &CreateTableAs) -> Result<(), Refused> {
    let name = Name::of(&create.name);
    if is_created(catalog, &name, create.if_not_exists, create.persistence)? {
        catalog.create_formless_table(&name.key());
    }
    Ok(())
}

/// False when IF NOT EXISTS skips the statement.
pub(crate) fn is_created(
    catalog: &Catalog,
    name: &Name,
    if_not_exists: bool,
    persistence: Persistence,
) -> Result<bool, Refused> {
    match catalog.table(&name.key()) {
        // A temporary table is in no schema. Later statements may name it, but the catalog cannot hide another table behind it.
        Known::Table(_) if persistence == Persistence::Temporary => Err(refusal!(Temporary { kind: "table" })),
        _ if name.schema == "pg_temp" => Err(refusal!(Temporary { kind: "table" })),
        Known::Table(_) if if_not_exists => Ok(false),
        Known::Table(_) => Err(refusal!(TableExists { name })),
        Known::Absent | Known::Unknown => Ok(true),
    }
}

/// The tables behind INHERITS or PARTITION OF.
pub(crate) fn parents(create: &CreateTable) -> Vec<Name> {
    create.inherits.iter().chain(create.partition_of.iter().map(|(parent, _)| parent)).map(Name::of).collect()
}

/// Notes a table whose columns the statement and its parents give. Its constraints are named as the server names them.
pub(crate) fn put(target: Target, catalog: &mut Catalog, create: &CreateTable) -> Result<(), Refused> {
    let (name, parents) = (&Name::of(&create.name), parents(create));
    let mut table = Table::default();
    for parent in &parents {
        find(catalog, parent)?
            .into_iter()
            .flat_map(|known| &known.columns)
            .for_each(|column| merge(&mut table, column.clone()));
    }

    // Columns first: a constraint may name one that comes after it.
    for written in &create.columns {
        if written.data_type.is_some() {
            let new = new_column::read(target, catalog, written)?;
            merge(&mut table, new_column::create(catalog, name, &new));
            continue;
        }
        // A partition only adds to the column of its parent.
        let own = own_column(&mut table, name, &written.name)?;
        own.nullable &= !written.not_null;
        if let Some(default) = &written.default {
            own.default = types::kept_default(default, &own.data_type);
        }
    }

    // The server names checks first, then keys, then foreign keys.
    let mut all: Vec<_> = constraints(create).collect();
    all.sort_by_key(|written| match written.rule {
        ConstraintRule::Check { .. } => 0,
        ConstraintRule::ForeignKey(_) => 2,
        _ => 1,
    });
    all.retain(|written| !constraints(create).any(|primary| repeats_primary_key(written, primary)));
    for written in all {
        if let ConstraintRule::NotNull { column } = &written.rule {
            own_column(&mut table, name, column)?.nullable = false;
            not_null::set_name(catalog, name, column, written.name.as_ref());
            continue;
        }
        let made = new_constraint::read(catalog, name, &table, written)?;
        constraint::put(&mut table, &made.name, made.in_catalog());
    }

    let options = [
        ("persistence", (create.persistence == Persistence::Unlogged).then(|| "unlogged".to_owned())),
        (PARTITION_BY, create.partition_by.clone()),
        (PARTITION_FOR, create.partition_of.as_ref().map(|(_, bound)| bound.sql.clone())),
        (INHERITS, (!parents.is_empty()).then(|| joined(&parents, ", ", ToString::to_string))),
    ];
    table.options.extend(options.into_iter().filter_map(|(option, value)| Some((option.to_owned(), value?))));
    catalog.create_table(&name.key(), table);
    parents.iter().for_each(|parent| inheritance::inherit(catalog, parent, name));
    Ok(())
}

/// Adds a column. The server merges it with an inherited one of the same name.
fn merge(table: &mut Table, column: Column) {
    match table.columns.iter_mut().find(|known| known.name == column.name) {
        Some(known) => {
            known.nullable &= column.nullable;
            known.default = column.default.or(known.default.take());
        }
        None => table.columns.push(column),
    }
}

/// True for a unique constraint that the server leaves out. One with a name would pass that name on to the primary key.
fn repeats_primary_key(unique: &sql::Constraint, primary: &sql::Constraint) -> bool {
    let (ConstraintRule::Key(own), ConstraintRule::Key(other)) = (&unique.rule, &primary.rule) else {
        return false;
    };
    !own.is_primary
        && *other == (sql::Key { is_primary: true, ..own.clone() })
        && unique.deferral == primary.deferral
        && (unique.name.is_none() || primary.name.is_some())
}

/// Those beside columns, and the others.
pub(crate) fn constraints(create: &CreateTable) -> impl Iterator<Item = &sql::Constraint> {
    create.columns.iter().flat_map(|column| &column.constraints).chain(&create.constraints)
}

fn own_column<'a>(table: &'a mut Table, name: &Name, column: &str) -> Result<&'a mut Column, Refused> {
    table
        .columns
        .iter_mut()
        .find(|own| own.name == column)
        .ok_or_else(|| refusal!(NoColumn { table: name, column }))
}
