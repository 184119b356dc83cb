//! CREATE TABLE, DROP TABLE and RENAME TABLE.
//!
//! A foreign key may point at a missing table: the server accepts that under `foreign_key_checks = 0`, which dumps set.

use crate::catalog::table::{ENGINE, Options};
use crate::catalog::{Catalog, Known};
use crate::fold::mysql::{clause, keys, object, schema};
use crate::target::Target;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::table::{CreateTable, DropTables, Rename, RenameTables, TableBody};
use lockstep_sql::mysql::text::same;
use std::mem::take;

pub(super) fn create(target: Target, catalog: &mut Catalog, create: &CreateTable) -> Result<(), Refused> {
    let Some(mut table) = defined(target, catalog, create)? else { return Ok(()) };
    if !keeps_foreign_keys(&table) {
        drop_foreign_keys(&mut table);
    }
    catalog.create_table(&create.name, table);
    Ok(())
}

/// The table as the statement defines it. `None`: it already exists, and the statement allows that.
pub(crate) fn defined(target: Target, catalog: &Catalog, create: &CreateTable) -> Result<Option<Table>, Refused> {
    let CreateTable { name, if_not_exists, body, .. } = create;
    if let Known::Table(_) = catalog.table(name) {
        return if *if_not_exists { Ok(None) } else { Err(refusal!(TableExists { name })) };
    }
    match body {
        TableBody::Elements { clauses, is_versioned } => {
            Ok(Some(of_clauses(target, name, clauses, *is_versioned)))
        }
        TableBody::Like(other) => {
            let mut table = schema::table(catalog, other)?.clone();
            table.triggers.clear();
            drop_foreign_keys(&mut table);
            Ok(Some(table))
        }
        TableBody::Query => Err(Refused::CreateTableSelect),
    }
}

/// Engines other than InnoDB read foreign keys, and keep only their indexes.
pub(crate) fn keeps_foreign_keys(table: &Table) -> bool {
    Options::of(table).engine.is_none_or(|engine| same(engine, "InnoDB"))
}

fn drop_foreign_keys(table: &mut Table) {
    table.constraints.retain(|_, known| known.kind != ConstraintKind::ForeignKey);
}

fn of_clauses(target: Target, name: &str, clauses: &[Clause], is_versioned: bool) -> Table {
    let mut table = Table::default();
    table.options.insert(ENGINE.to_owned(), "InnoDB".to_owned());
    if is_versioned {
        clause::add_versioning(&mut table);
    }
    clause::apply_all(target, name, &mut table, clauses);
    table
}

pub(super) fn drop_all(
    catalog: &mut Catalog,
    DropTables { names, if_exists }: &DropTables,
) -> Result<(), Refused> {
    if let Some(table) = names.iter().find(|name| !if_exists && catalog.table(name) == Known::Absent) {
        return Err(refusal!(NoTable { table }));
    }
    names.iter().for_each(|name| _ = catalog.drop_table(name));
    Ok(())
}

/// Each rename sees the names that the earlier ones have left. If one fails, none takes effect.
pub(super) fn rename_all(target: Target, catalog: &mut Catalog, statement: &RenameTables) -> Result<(), Refused> {
    let mut after = catalog.clone();
    for Rename { from, to } in &statement.renames {
        if after.object("view", from).is_some() {
            require_free(&after, to)?;
            object::rename_view(&mut after, from, to);
        } else if !statement.if_exists || after.table(from) != Known::Absent {
            schema::table(&after, from)?;
            require_free(&after, to)?;
            rename(target, &mut after, from, to);
        }
    }
    *catalog = after;
    Ok(())
}

/// Fails if a table or a view has the name.
pub(crate) fn require_free(catalog: &Catalog, name: &str) -> Result<(), Refused> {
    let is_taken = catalog.schema.tables.contains_key(name) || catalog.object("view", name).is_some();
    if is_taken { Err(refusal!(NewNameExists { shown: name, name })) } else { Ok(()) }
}

/// Foreign keys follow the table. Views and the bodies of triggers do not.
pub(crate) fn rename(target: Target, catalog: &mut Catalog, from: &str, to: &str) {
    let Some(table) = catalog.rename_table(from, to) else { return };
    // Names that the server made of the table's name follow it.
    let is_derived = |rest: &str| {
        (rest.starts_with("_ibfk_") && !keys::numbers_foreign_keys(target))
            || (rest.starts_with("_chk_") && target.engine == Engine::Mysql)
    };
    let renamed = |name: String| match name.strip_prefix(from) {
        Some(rest) if is_derived(rest) => format!("{to}{rest}"),
        _ => name,
    };
    table.constraints = take(&mut table.constraints).into_iter().map(|(name, key)| (renamed(name), key)).collect();
    keys::edit_pointing_at(catalog, from, |key| to.clone_into(&mut key.target));
}
