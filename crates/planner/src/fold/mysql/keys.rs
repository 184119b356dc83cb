//! Indexes, foreign keys and checks in the catalog, under the names that the server gives them.

use crate::catalog::Catalog;
use crate::fold::mysql::schema::{column, constraint, foreign_keys_to, has_index_for, index};
use crate::target::Target;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Index, Table};
use lockstep_sql::mysql::key::{ForeignKey, Key, KeyKind, PRIMARY};
use lockstep_sql::mysql::text::{includes, same};

/// Notes a key, and returns it under the name that the server gives it.
pub(crate) fn put_key(table: &mut Table, key: &Key) -> Key {
    let key = with_name(table, key);
    let (name, definition) = (key.name.clone(), key.definition());
    if key.kind == KeyKind::Primary {
        let spelled = |name: &String| column(table, name).map_or(name, |known| &known.name).clone();
        let columns: Vec<String> = key.columns().iter().map(spelled).collect();
        table.columns.iter_mut().for_each(|column| column.nullable &= !includes(&columns, &column.name));
        table.constraints.insert(name, Constraint { kind: ConstraintKind::PrimaryKey, columns, definition });
    } else {
        table.indexes.insert(name, Index { unique: key.is_unique(), valid: true, definition });
    }
    key
}

/// A key under the name that the server gives it: that of its first column, numbered, unless it has one.
pub(crate) fn with_name(table: &Table, key: &Key) -> Key {
    let first = key.parts.first().and_then(|(column, _)| column.as_deref()).unwrap_or("functional_index");
    let mut names = std::iter::once(first.to_owned()).chain((2..).map(|number| format!("{first}_{number}")));
    let free = names.find(|name| !same(name, PRIMARY) && index(table, name).is_none()).unwrap_or_default();
    key.named(if key.name.is_empty() { &free } else { &key.name })
}

/// From 12.1 on, MariaDB calls a table's unnamed foreign keys `1`, `2` and so on, and no name follows that of the table.
pub(super) fn numbers_foreign_keys(target: Target) -> bool {
    target.engine == Engine::Mariadb && target.version >= 1201
}

/// Notes a foreign key, and the index that the server makes for it where none is there. Gives the name, and that index.
pub(crate) fn put_foreign_key(
    target: Target,
    table: &mut Table,
    table_name: &str,
    key: &ForeignKey,
) -> (String, Option<Key>) {
    let prefix = if numbers_foreign_keys(target) { String::new() } else { format!("{table_name}_ibfk_") };
    let number = |name: &String| name.strip_prefix(&prefix)?.parse::<u32>().ok();
    let last = table.constraints.keys().filter_map(number).max().unwrap_or(0);
    let name = if key.name.is_empty() { format!("{prefix}{}", last + 1) } else { key.name.clone() };
    let needs_index = !has_index_for(table, &key.columns, None);
    let index_name = key.index_name.as_ref().unwrap_or(&key.name);
    let index = needs_index.then(|| put_key(table, &Key::on(KeyKind::Plain, index_name, &key.columns)));
    let (columns, definition) = (key.columns.clone(), key.definition());
    table.constraints.insert(name.clone(), Constraint { kind: ConstraintKind::ForeignKey, columns, definition });
    (name, index)
}

/// The name that the server gives a check of the table, unless one is `written`.
pub(crate) fn name_of_check(table: &Table, engine: Engine, table_name: &str, written: &str) -> String {
    let prefix = if engine == Engine::Mysql { format!("{table_name}_chk") } else { "CONSTRAINT".to_owned() };
    let free = (1..).map(|number| format!("{prefix}_{number}")).find(|name| constraint(table, name).is_none());
    free.filter(|_| written.is_empty()).unwrap_or_else(|| written.to_owned())
}

/// A check, as the catalog has it and as a statement writes it.
pub(crate) fn check_definition(expression: &str, is_enforced: bool) -> String {
    format!("CHECK ({expression}){}", if is_enforced { "" } else { " NOT ENFORCED" })
}

pub(super) fn add_check(table: &mut Table, name: String, definition: String) {
    table.constraints.insert(name, Constraint { kind: ConstraintKind::Check, columns: Vec::new(), definition });
}

pub(crate) fn drop_index(table: &mut Table, name: &str) {
    table.indexes.retain(|known, _| !same(known, name));
}

pub(crate) fn rename_index(table: &mut Table, from: &str, to: &str) {
    let Some((_, index)) = index(table, from) else { return };
    let definition = Key::of(index).map_or(index.definition.clone(), |key| key.named(to).written());
    let renamed = Index { definition, ..*index };
    drop_index(table, from);
    table.indexes.insert(to.to_owned(), renamed);
}

pub(crate) fn drop_constraint(table: &mut Table, name: &str) {
    table.constraints.retain(|known, _| !same(known, name));
}

/// Edits the foreign keys that point at a table: they follow its name and those of its columns.
pub(super) fn edit_pointing_at(catalog: &mut Catalog, target: &str, edit: impl Fn(&mut ForeignKey)) {
    for (child, mut key) in Vec::from_iter(foreign_keys_to(catalog, target)) {
        edit(&mut key);
        let table = catalog.schema.tables.get_mut(&child);
        if let Some(known) = table.and_then(|table| table.constraints.get_mut(&key.name)) {
            known.definition = key.definition();
        }
    }
}
