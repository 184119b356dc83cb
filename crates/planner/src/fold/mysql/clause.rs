//! What a clause of ALTER TABLE makes of the catalog.

use crate::catalog::column::{Attributes, set_collation};
use crate::catalog::table::{COLLATION, ENGINE, PARTITION_BY};
use crate::fold::mysql::{column, keys, schema, types};
use crate::name::{joined, words_in};
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::mysql::clause::{Clause, Feature, Unsupported};
use lockstep_sql::mysql::column::{NewColumn, charset_of, default_collation};
use lockstep_sql::mysql::key::PRIMARY;
use lockstep_sql::mysql::table_option::{OptionKind, TableOption};
use lockstep_sql::mysql::text::same;

/// Moves the table on by the clauses of one statement.
pub(super) fn apply_all(target: Target, name: &str, table: &mut Table, clauses: &[Clause]) {
    let mut order = Vec::from_iter(clauses);
    order.sort_by_key(|clause| pass(clause));
    order.into_iter().for_each(|clause| apply(target, name, table, clause));
}

/// The order in which the server takes them.
fn pass(clause: &Clause) -> u8 {
    match clause {
        // A collation says more than its character set.
        Clause::Option(option) => u8::from(option.kind == OptionKind::Collation),
        // Columns that the same statement defines keep their types.
        Clause::Convert(_) => 1,
        // Names that are given are taken before others are made up.
        Clause::AddKey(key) => 3 + u8::from(key.name.is_empty()),
        // A foreign key makes an index only where there is none.
        Clause::AddForeignKey(_) | Clause::AddCheck { .. } => 5,
        _ => 2,
    }
}

/// Moves the table on by one clause; a clause about something that is not there changes nothing.
pub(crate) fn apply(target: Target, name: &str, table: &mut Table, clause: &Clause) {
    let engine = target.engine;
    match clause {
        Clause::AddColumn { new, if_not_exists: true } if schema::column(table, &new.name).is_some() => {}
        Clause::AddColumn { new, .. } => add_column(target, name, table, new),
        Clause::AddKey(key) if key.if_not_exists && schema::index(table, &key.name).is_some() => {}
        Clause::AddForeignKey(key) if key.if_not_exists && schema::constraint(table, &key.name).is_some() => {}
        Clause::AddKey(key) => _ = keys::put_key(table, key),
        Clause::AddForeignKey(key) => _ = keys::put_foreign_key(target, table, name, key),
        Clause::AddCheck { name: check, expression, is_enforced } => {
            let name = keys::name_of_check(table, engine, name, check);
            keys::add_check(table, name, keys::check_definition(expression, *is_enforced));
        }
        Clause::DropColumn { name, .. } => column::drop_column(table, name),
        Clause::DropForeignKey { name, .. } => keys::drop_constraint(table, name),
        Clause::DropConstraint { name, .. } if schema::constraint(table, name).is_some() => {
            keys::drop_constraint(table, name);
        }
        Clause::DropIndex { name, .. } if same(name, PRIMARY) => _ = table.constraints.remove(PRIMARY),
        Clause::DropPrimaryKey => _ = table.constraints.remove(PRIMARY),
        // A unique constraint is an index in the catalog.
        Clause::DropIndex { name, .. } | Clause::DropConstraint { name, .. } => keys::drop_index(table, name),
        Clause::Change { from, .. } if schema::column(table, from).is_none() => {}
        Clause::Change { from, new, .. } => {
            column::change_column(table, engine, from, new);
            new.keys().for_each(|key| _ = keys::put_key(table, &key));
        }
        Clause::RenameColumn { from, to } => column::rename_column(table, from, to),
        Clause::RenameIndex { from, to } => keys::rename_index(table, from, to),
        Clause::Default { column, value } => column::set_default(engine, table, column, value.as_deref()),
        Clause::Visibility { column, is_visible } => column::set_visibility(table, column, *is_visible),
        Clause::Convert(collation) => convert(table, collation),
        Clause::Option(changed) => option(engine, table, changed),
        Clause::Repartition { by: Some(by), .. } => _ = table.options.insert(PARTITION_BY.to_owned(), by.clone()),
        Clause::Repartition { by: None, .. } => _ = table.options.remove(PARTITION_BY),
        Clause::Unsupported(Unsupported { feature: Some(Feature::SystemVersioning), text }) => {
            match words_in(&text.to_lowercase())[..] {
                ["drop", ..] => _ = table.options.remove("versioning"),
                [_, "system", "versioning"] => add_versioning(table),
                _ => {}
            }
        }
        Clause::RenameTable { .. } | Clause::Partition(_) | Clause::Force | Clause::Unsupported(_) => {}
    }
}

/// The column, and what its definition says of keys.
pub(crate) fn add_column(target: Target, name: &str, table: &mut Table, new: &NewColumn) {
    let engine = target.engine;
    column::put_column(table, engine, new);
    new.keys().for_each(|key| _ = keys::put_key(table, &key));
    // MySQL reads REFERENCES and ignores it.
    match (engine, &new.references, &new.check) {
        (Engine::Mariadb, Some(key), _) => _ = keys::put_foreign_key(target, table, name, key),
        (Engine::Mysql, _, Some(check)) => {
            let name = keys::name_of_check(table, engine, name, new.check_name.as_deref().unwrap_or_default());
            keys::add_check(table, name, keys::check_definition(check, true));
        }
        _ => {}
    }
}

pub(super) fn add_versioning(table: &mut Table) {
    table.options.insert("versioning".to_owned(), "system".to_owned());
}

/// All text columns, and the table itself, in another character set.
pub(crate) fn convert(table: &mut Table, collation: &str) {
    let (before, bytes_max) = (table.clone(), |name: &str| types::bytes_max(charset_of(name)));
    for column in table.columns.iter_mut().filter(|column| types::is_text(&column.data_type)) {
        // With wider characters, a text becomes the next larger type.
        let is_wider = schema::collation(&before, column).is_some_and(|old| bytes_max(old) < bytes_max(collation));
        let mut larger = ["tinytext", "text", "mediumtext", "longtext"]
            .into_iter()
            .skip_while(|name| *name != column.data_type);
        if let Some(larger) = larger.nth(1).filter(|_| is_wider) {
            larger.clone_into(&mut column.data_type);
        }
        set_collation(column, None);
    }
    table.options.insert(COLLATION.to_owned(), collation.to_owned());
}

/// An option of the table, as far as it belongs to the schema.
pub(crate) fn option(engine: Engine, table: &mut Table, option: &TableOption) {
    let (name, plain) = (option.kind.name(), option.unquoted());
    match option.kind {
        OptionKind::Engine => {
            let storage_engine = if same(plain, "innodb") { "InnoDB" } else { plain };
            table.options.insert(ENGINE.to_owned(), storage_engine.to_owned());
        }
        OptionKind::Charset => new_collation(table, default_collation(engine, &plain.to_lowercase())),
        OptionKind::Collation => new_collation(table, plain.to_lowercase()),
        OptionKind::RowFormat
        | OptionKind::KeyBlockSize
        | OptionKind::Other("stats_persistent" | "page_compressed" | "pack_keys" | "checksum") => {
            let known = table.options.remove("options").unwrap_or_default();
            let others = known.split_whitespace().filter(|option| !option.starts_with(&format!("{name}=")));
            let set = (!same(plain, "default")).then(|| format!("{name}={}", plain.to_uppercase()));
            let all = joined(others.chain(set.as_deref()), " ", str::to_owned);
            table.options.extend((!all.is_empty()).then(|| ("options".to_owned(), all)));
        }
        _ => {}
    }
}

/// Columns that had the table's collation keep it, and so say it themselves from now on.
fn new_collation(table: &mut Table, collation: String) {
    let Some(old) = table.options.insert(COLLATION.to_owned(), collation.clone()) else { return };
    for column in table.columns.iter_mut().filter(|column| types::is_text(&column.data_type)) {
        let now = Attributes::of(column).collation.unwrap_or(&old).to_owned();
        set_collation(column, None);
        if now != collation {
            column.options.insert(0, format!("collate {now}"));
        }
    }
}
