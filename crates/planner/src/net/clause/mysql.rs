//! The [clauses](Clause) of MariaDB's and MySQL's statements.

use super::{Action, Attribute, Binds, Clause, Form};
use crate::catalog::Catalog;
use crate::catalog::default::normalized;
use crate::catalog::table::Options;
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::schema;
use crate::name::has_word;
use crate::rules::mysql::column::change_column::is_widening;
use crate::rules::mysql::column::{charset_of, shadow, types};
use crate::rules::precision;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::clause::Clause as Written;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::object::ObjectKind;
use lockstep_sql::mysql::table::{Rename, TableBody};
use lockstep_sql::mysql::text::same;

pub(super) fn read(engine: Engine, statement: &ScriptStatement, catalog: &Catalog) -> Form {
    let (Some(parsed), tables) = (statement.mysql(), &catalog.schema.tables) else { return Form::Opaque };
    match parsed {
        Statement::CreateTable(create) => match create.body {
            TableBody::Elements { .. } if !tables.contains_key(&create.name) => {
                Form::Definition(vec![Clause::of_table(&create.name, Action::Create)])
            }
            _ => Form::Code,
        },
        Statement::AlterTable(alter) => {
            let Some(table) = tables.get(&alter.name) else { return Form::Code };
            // The server derives these names from that of the table.
            let has_derived_name = ["_ibfk_", "_chk_"].iter().any(|part| statement.sql.contains(part));
            let clauses = alter.clauses.iter().flat_map(|written| match written {
                Written::Change { from, new, .. } if same(from, &new.name) => {
                    of_modify(engine, &alter.name, table, new)
                }
                Written::DropColumn { name, .. } if let Some(known) = schema::column(table, name) => {
                    Clause::of_dropped_column(&alter.name, known)
                }
                _ => vec![of_clause(&alter.name, table, written)],
            });
            // With IGNORE, a new unique key deletes duplicates.
            let clauses =
                clauses.map(|clause| Clause { has_options: clause.has_options || alter.ignores_errors, ..clause });
            Form::Definition(clauses.map(|clause| clause.binding_if(has_derived_name, Binds::All)).collect())
        }
        Statement::DropTables(drop) => {
            Form::Definition(drop.names.iter().map(|name| Clause::of_table(name, Action::Drop)).collect())
        }
        Statement::RenameTables(rename) => match &rename.renames[..] {
            [Rename { from, to }] if tables.contains_key(from) => {
                Form::Definition(vec![Clause::of_table(from, Action::Rename(to.clone()))])
            }
            _ => Form::Opaque,
        },
        Statement::Insert(_) | Statement::ChangeRows(_) => Form::Rows,
        Statement::CreateObject(create)
            if create.kind == ObjectKind::View && catalog.object("view", &create.name).is_none() =>
        {
            Form::View
        }
        Statement::Dynamic(_) | Statement::Unsupported(_) => Form::Opaque,
        _ if has_word(&statement.sql, "execute") => Form::Opaque,
        _ => Form::Code,
    }
}

/// A column can be renamed only beside keys that its copy can get too. Any other use of it [binds](Binds) its name.
fn of_clause(name: &str, table: &Table, written: &Written) -> Clause {
    let known = |column: &str| schema::column(table, column);
    match written {
        Written::AddColumn { new, .. } if known(&new.name).is_none() => {
            Clause::of_column(name, &new.name, Action::Create).binding_if(!is_plain(new), Binds::Columns)
        }
        Written::RenameColumn { from, to } if known(from).is_some() => {
            Clause::of_column(name, from, Action::Rename(to.clone()))
        }
        Written::Change { from, new, .. } if known(from).is_some() => {
            Clause::of_column(name, from, Action::Rename(new.name.clone())).binding_if(true, Binds::Columns)
        }
        Written::Default { column, value } if known(column).is_some() => {
            let action = if value.is_some() { Action::Redefine } else { Action::Restrict };
            Clause { sets: Some(Attribute::Default), ..Clause::of_column(name, column, action) }
        }
        Written::AddKey(key) if key.kind != KeyKind::Primary && key.is_of_whole_columns() && !key.blocks() => {
            Clause {
                has_options: key.written() != key.definition(),
                ..Clause::of_table(name, Action::add_index(key.is_unique()))
            }
            .binding_if(key.name.is_empty(), Binds::Columns)
        }
        Written::AddForeignKey(key) => {
            let can_follow = |column: &String| known(column).is_some_and(|column| shadow::can_follow(key, column));
            let is_carried = !key.name.is_empty() && (!key.updates_rows() || key.columns.iter().all(can_follow));
            Clause::of_table(name, Action::AddForeignKey).binding_if(!is_carried, Binds::Columns)
        }
        Written::AddCheck { .. } => Clause::of_table(name, Action::AddCheck).binding_if(true, Binds::Columns),
        Written::DropIndex { name: index, .. } => {
            let unique = schema::index(table, index).and_then(|(_, known)| Key::of(known)).filter(Key::is_unique);
            Clause::of_table(name, unique.map_or(Action::DropKey, |key| Action::DropUniqueKey(key.columns())))
        }
        Written::DropForeignKey { .. } | Written::RenameIndex { .. } => Clause::of_table(name, Action::DropKey),
        Written::RenameTable { to } => Clause::of_table(name, Action::Rename(to.clone())),
        _ => Clause::of_table(name, Action::Other).binding_if(true, Binds::Columns),
    }
}

/// True for a definition without keys and expressions.
fn is_plain(new: &NewColumn) -> bool {
    *new == new.without_keys()
        && new.references.is_none()
        && new.check.is_none()
        && new.generated.is_none()
        && !new.auto_increment
}

/// A MODIFY restates the whole column, so it may do several things.
fn of_modify(engine: Engine, name: &str, table: &Table, new: &NewColumn) -> Vec<Clause> {
    let Some(old) = schema::column(table, &new.name) else { return vec![Clause::of_table(name, Action::Other)] };
    let made = in_catalog(new, engine, Options::of(table).collation);
    let default = |column: &Column| column.default.as_deref().map(|default| normalized(Engine::Mysql, default));
    let gives_more =
        (made.nullable && !old.nullable) || (made.default.is_some() && default(old) != default(&made));
    let restricts = (old.nullable && !made.nullable) || (old.default.is_some() && made.default.is_none());
    // AUTO_INCREMENT is among the options.
    let keeps_rest = is_plain(&NewColumn { auto_increment: false, ..new.clone() })
        && new.position.is_none()
        && made.options == old.options;

    let (from, to) = (&old.data_type, &made.data_type);
    let bytes = types::bytes_max(schema::collation(table, old).map_or("utf8mb4", charset_of));
    let is_wider = types::are_of_one_family(from, to) && !["enum", "set"].contains(&types::parts(from).0);
    let of_type = match () {
        () if !keeps_rest || gives_more => Some(Action::Redefine),
        () if from == to && restricts => None,
        () if from == to || is_widening(from, to, bytes) => Some(Action::Enlarge),
        // More digits come before the deployment.
        () if is_wider && !precision::grows(engine, from, to) => Some(Action::Widen),
        () => Some(Action::Redefine),
    };
    let clause = |action| Clause::of_column(name, &new.name, action).binding_if(!is_plain(new), Binds::Columns);
    of_type.into_iter().chain(restricts.then_some(Action::Restrict)).map(clause).collect()
}
