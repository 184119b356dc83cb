//! What a clause of ALTER TABLE makes of the catalog.

use crate::catalog::column::set_collation;
use crate::catalog::table::{COLLATION, ENGINE, PARTITION_BY};
use crate::rules::mysql::clause::Clause;
use crate::rules::mysql::column::{self, New, types};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::schema;

/// Moves the table on by one clause; a clause about something that is not there changes nothing.
pub(crate) fn clause(engine: Engine, name: &str, table: &mut Table, clause: &Clause) {
    match clause {
        Clause::AddColumn { new, if_not_exists } => {
            if !(*if_not_exists && schema::column(table, &new.name).is_some()) {
                add_column(engine, name, table, new);
            }
        }
        Clause::AddKey(key) => schema::put_key(table, key),
        Clause::AddForeignKey(key) => {
            schema::put_foreign_key(table, name, key);
        }
        Clause::AddCheck { name: check, expression, .. } => {
            schema::put_check(table, engine, name, check.as_deref(), expression);
        }
        Clause::DropColumn { name, .. } => schema::drop_column(table, name),
        Clause::DropIndex { name, .. } => drop_index(table, name),
        Clause::DropPrimaryKey => {
            table.constraints.remove(schema::PRIMARY);
        }
        Clause::DropForeignKey { name, .. } => table.constraints.retain(|known, _| !same(known, name)),
        Clause::DropConstraint { name, .. } => drop_constraint(table, name),
        Clause::Change { from, new } => {
            schema::change_column(table, engine, from, new);
            new.keys().for_each(|key| schema::put_key(table, &key));
        }
        Clause::RenameColumn { from, to } => schema::rename_column(table, from, to),
        Clause::RenameIndex { from, to } => rename_index(table, from, to),
        Clause::Default { column, value } => set_default(engine, table, column, value.as_deref()),
        Clause::Convert { charset, collation } => convert(engine, table, charset.as_deref(), collation.as_deref()),
        Clause::Option { name, value } => option(engine, table, name, value),
        Clause::Partition(text) => partition(table, text),
        Clause::RenameTable { .. } | Clause::Hint | Clause::Other(_) => {}
    }
}

/// The column, and what its definition says of keys.
pub(crate) fn add_column(engine: Engine, name: &str, table: &mut Table, new: &New) {
    schema::put_column(table, engine, new);
    new.keys().for_each(|key| schema::put_key(table, &key));
    // MySQL reads REFERENCES and ignores it.
    if let Some(key) = new.references.as_ref().filter(|_| engine == Engine::Mariadb) {
        schema::put_foreign_key(table, name, key);
    }
    if let Some(check) = new.check.as_ref().filter(|_| engine == Engine::Mysql) {
        schema::put_check(table, engine, name, None, check);
    }
}

fn drop_index(table: &mut Table, name: &str) {
    if same(name, schema::PRIMARY) {
        table.constraints.remove(schema::PRIMARY);
    }
    table.indexes.retain(|known, _| !same(known, name));
}

/// A constraint of this name, whatever it is: a unique key is an index in the catalog.
fn drop_constraint(table: &mut Table, name: &str) {
    let before = table.constraints.len();
    table.constraints.retain(|known, _| !same(known, name));
    if table.constraints.len() == before {
        drop_index(table, name);
    }
}

pub(crate) fn rename_index(table: &mut Table, from: &str, to: &str) {
    let Some((name, _)) = schema::index(table, from) else { return };
    let Some((name, mut index)) = table.indexes.remove_entry(&name.clone()) else { return };
    index.definition = index.definition.replacen(&format!(" {} (", q(&name)), &format!(" {} (", q(to)), 1);
    table.indexes.insert(to.to_owned(), index);
}

pub(crate) fn set_default(engine: Engine, table: &mut Table, name: &str, value: Option<&str>) {
    if let Some(column) = table.columns.iter_mut().find(|known| same(&known.name, name)) {
        column.default = value.and_then(|value| types::printed_default(engine, &column.data_type, value));
    }
}

/// All text columns, and the table itself, in another character set.
pub(crate) fn convert(engine: Engine, table: &mut Table, charset: Option<&str>, collation: Option<&str>) {
    let collation =
        collation.map(str::to_owned).or_else(|| charset.map(|name| column::default_collation(engine, name)));
    for column in table.columns.iter_mut().filter(|column| types::is_text(&column.data_type)) {
        set_collation(column, None);
    }
    if let Some(collation) = collation {
        table.options.insert(COLLATION.to_owned(), collation);
    }
}

/// An option of the table, as far as it belongs to the schema.
pub(crate) fn option(engine: Engine, table: &mut Table, name: &str, value: &str) {
    let plain = value.trim_matches(['\'', '"', '`']).to_owned();
    match name {
        "engine" => {
            let engine = if same(&plain, "innodb") { "InnoDB".to_owned() } else { plain };
            table.options.insert(ENGINE.to_owned(), engine);
        }
        "charset" => new_collation(table, column::default_collation(engine, &plain.to_lowercase())),
        "collate" => new_collation(table, plain.to_lowercase()),
        "row_format" | "key_block_size" | "stats_persistent" | "page_compressed" | "pack_keys" | "checksum" => {
            let known = table.options.remove("options").unwrap_or_default();
            let others =
                known.split(' ').filter(|option| !option.starts_with(&format!("{name}=")) && !option.is_empty());
            let mut all: Vec<String> = others.map(str::to_owned).collect();
            if !plain.eq_ignore_ascii_case("default") {
                all.push(format!("{name}={}", plain.to_uppercase()));
            }
            if !all.is_empty() {
                table.options.insert("options".to_owned(), all.join(" "));
            }
        }
        _ => {}
    }
}

/// Columns that had the table's collation keep it, and so say it themselves from now on.
fn new_collation(table: &mut Table, collation: String) {
    let Some(old) = table.options.insert(COLLATION.to_owned(), collation.clone()) else { return };
    for column in table.columns.iter_mut().filter(|column| types::is_text(&column.data_type)) {
        let own = Attributes::of(column).collation.map(str::to_owned);
        set_collation(column, None);
        let now = own.unwrap_or_else(|| old.clone());
        if now != collation {
            column.options.insert(0, format!("collate {now}"));
        }
    }
}

fn partition(table: &mut Table, text: &str) {
    let lower = text.to_lowercase();
    if lower.starts_with("partition by") {
        table.options.insert(PARTITION_BY.to_owned(), text["partition by".len()..].trim().to_owned());
    } else if lower.starts_with("remove") {
        table.options.remove(PARTITION_BY);
    }
}

/// The column as it will be in the catalog.
pub(crate) fn in_place(target: Target, found: &Found, there: &Column, new: &New) -> Column {
    let mut table = found.table.clone();
    schema::change_column(&mut table, target.engine, &there.name, new);
    let made = schema::column(&table, &new.name).cloned();
    made.unwrap_or_else(|| new.in_catalog(target.engine, Options::of(&found.table).collation))
}
