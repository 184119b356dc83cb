//! The catalog's tables as these engines have them: what a clause makes of one.

use crate::name::backquote as q;
use crate::rules::mysql::column::{New, Position};
use crate::rules::mysql::index::key::{self, ForeignKey, Key, KeyKind};
use crate::rules::mysql::text::{self, includes, same};
use crate::rules::prelude::*;

/// The name under which the primary key stands.
pub(crate) const PRIMARY: &str = "PRIMARY";

pub(crate) fn column<'a>(table: &'a Table, name: &str) -> Option<&'a Column> {
    table.columns.iter().find(|known| same(&known.name, name))
}

/// Name and definition of an index, whatever the case of its name.
pub(crate) fn index<'a>(table: &'a Table, name: &str) -> Option<(&'a String, &'a Index)> {
    table.indexes.iter().find(|(known, _)| same(known, name))
}

pub(crate) fn constraint<'a>(table: &'a Table, name: &str) -> Option<(&'a String, &'a Constraint)> {
    table.constraints.iter().find(|(known, _)| same(known, name))
}

pub(crate) fn primary_key(table: &Table) -> Option<&[String]> {
    table.constraints.get(PRIMARY).map(|key| key.columns.as_slice())
}

/// True for a column of the primary key.
pub(crate) fn is_of_key(table: &Table, column: &str) -> bool {
    primary_key(table).is_some_and(|key| includes(key, column))
}

/// The table's own foreign keys that include the column.
pub(crate) fn foreign_keys_on(table: &Table, column: &str) -> impl Iterator<Item = (String, ForeignKey)> {
    foreign_keys(table).into_iter().filter(move |(_, key)| includes(&key.columns, column))
}

/// Where a column stands.
pub(crate) fn position(table: &Table, name: &str) -> Position {
    let pair = table.columns.windows(2).find(|pair| same(&pair[1].name, name));
    pair.map_or(Position::First, |pair| Position::After(pair[0].name.clone()))
}

/// The columns of an index, as far as they are columns.
pub(crate) fn columns_of(index: &Index) -> Vec<String> {
    key::of_index(&index.definition).map(|key| key.columns.into_iter().flatten().collect()).unwrap_or_default()
}

/// The foreign keys of a table.
pub(crate) fn foreign_keys(table: &Table) -> Vec<(String, ForeignKey)> {
    let read = |(name, constraint): (&String, &Constraint)| {
        let is_one = constraint.kind == ConstraintKind::ForeignKey;
        ForeignKey::of(name, &constraint.definition).filter(|_| is_one).map(|key| (name.clone(), key))
    };
    table.constraints.iter().filter_map(read).collect()
}

/// The foreign keys that point at a table, each with its own table and its name.
pub(crate) fn foreign_keys_to<'a>(
    catalog: &'a Catalog,
    target: &str,
) -> impl Iterator<Item = (&'a String, String, ForeignKey)> {
    let of_table = |(table, known)| foreign_keys(known).into_iter().map(move |(name, key)| (table, name, key));
    catalog.schema.tables.iter().flat_map(of_table).filter(move |(.., key)| key.target == target)
}

pub(crate) fn put_column(table: &mut Table, engine: Engine, new: &New) {
    let column = new.in_catalog(engine, Options::of(table).collation);
    table.columns.insert(index_for(table, new.position.as_ref()), column);
}

/// Where in the list of columns a position is. Without one, that is the end.
fn index_for(table: &Table, position: Option<&Position>) -> usize {
    let after = |before: &str| table.columns.iter().position(|known| same(&known.name, before));
    match position {
        Some(Position::First) => 0,
        Some(Position::After(before)) => after(before).map_or(table.columns.len(), |at| at + 1),
        None => table.columns.len(),
    }
}

/// Puts another definition in the place of a column's, under the name that it gives.
pub(crate) fn change_column(table: &mut Table, engine: Engine, from: &str, new: &New) {
    rename_column(table, from, &new.name);
    let made = new.in_catalog(engine, Options::of(table).collation);
    let Some(at) = table.columns.iter().position(|known| same(&known.name, &new.name)) else { return };
    // A column of the primary key is never NULL.
    let made = Column { nullable: made.nullable && !is_of_key(table, &new.name), ..made };
    table.columns.remove(at);
    let at = if new.position.is_some() { index_for(table, new.position.as_ref()) } else { at };
    table.columns.insert(at, made);
}

/// The column, and what the server drops with it.
pub(crate) fn drop_column(table: &mut Table, name: &str) {
    table.columns.retain(|known| !same(&known.name, name));
    table.indexes.retain(|index, known| {
        let Some(mut key) = key::of_index(&known.definition) else { return false };
        let mut columns = key.columns.iter();
        key.parts.retain(|_| !columns.next().and_then(Option::as_ref).is_some_and(|column| same(column, name)));
        if key.parts.len() < key.columns.len() {
            known.definition = key.definition(index);
        }
        !key.parts.is_empty()
    });
    if primary_key(table).is_some_and(|key| key.len() == 1 && same(&key[0], name)) {
        table.constraints.remove(PRIMARY);
    }
}

/// The column's new name everywhere in the table.
pub(crate) fn rename_column(table: &mut Table, from: &str, to: &str) {
    if from == to {
        return;
    }
    let renamed = |text: &str| text::with_columns(text, "", |name| same(name, from).then(|| q(to)));
    for column in &mut table.columns {
        if same(&column.name, from) {
            to.clone_into(&mut column.name);
        }
        for option in column.options.iter_mut().filter(|option| option.starts_with("check ")) {
            *option = format!("check {}", renamed(&option["check ".len()..]));
        }
        column.generated = column.generated.as_deref().map(renamed);
        column.default = column.default.as_deref().map(renamed);
    }
    for index in table.indexes.values_mut() {
        if let Some((head, parts)) = index.definition.split_once(" (") {
            index.definition = format!("{head} ({}", renamed(parts));
        }
    }
    for constraint in table.constraints.values_mut() {
        for column in constraint.columns.iter_mut().filter(|column| same(column, from)) {
            to.clone_into(column);
        }
        constraint.definition = match constraint.definition.split_once(" REFERENCES ") {
            Some((own, target)) => format!("{} REFERENCES {target}", renamed(own)),
            None => renamed(&constraint.definition),
        };
    }
}

/// Notes a key, under the name that the server gives it.
pub(crate) fn put_key(table: &mut Table, key: &Key) {
    let name = name_of_key(table, key);
    let definition = key.definition(&name);
    if key.kind != KeyKind::Primary {
        table.indexes.insert(name, Index { unique: key.kind == KeyKind::Unique, valid: true, definition });
        return;
    }
    let spelled = |name: &String| column(table, name).map_or(name, |known| &known.name).clone();
    let columns: Vec<String> = key.columns.iter().flatten().map(spelled).collect();
    for column in &mut table.columns {
        column.nullable &= !includes(&columns, &column.name);
    }
    table.constraints.insert(name, Constraint { kind: ConstraintKind::PrimaryKey, columns, definition });
}

/// The name that the server gives a key: that of its first column, numbered, unless it has one.
pub(crate) fn name_of_key(table: &Table, key: &Key) -> String {
    let first = key.columns.first().cloned().flatten().unwrap_or_else(|| "functional_index".to_owned());
    let mut names = std::iter::once(first.clone()).chain((2..).map(|number| format!("{first}_{number}")));
    let is_free = |name: &String| !same(name, PRIMARY) && index(table, name).is_none();
    key.name.clone().or_else(|| names.find(is_free)).unwrap_or_default()
}

/// Notes a foreign key, and the index that the server makes for it where none is there. Gives the names of both.
pub(crate) fn put_foreign_key(table: &mut Table, table_name: &str, key: &ForeignKey) -> (String, Option<String>) {
    let number = |name: &String| name.strip_prefix(table_name)?.strip_prefix("_ibfk_")?.parse::<u32>().ok();
    let last = table.constraints.keys().filter_map(number).max().unwrap_or(0);
    let name = key.name.clone().unwrap_or_else(|| format!("{table_name}_ibfk_{}", last + 1));
    let index = (!has_index_for(table, &key.columns, None)).then(|| {
        let index = Key::on(KeyKind::Plain, key.name.clone(), &key.columns);
        let index_name = name_of_key(table, &index);
        put_key(table, &index);
        index_name
    });
    let (columns, definition) = (key.columns.clone(), key.definition());
    table.constraints.insert(name.clone(), Constraint { kind: ConstraintKind::ForeignKey, columns, definition });
    (name, index)
}

/// True when an index, or the primary key, begins with these columns. `without` is an index that does not count.
pub(crate) fn has_index_for(table: &Table, columns: &[String], without: Option<&str>) -> bool {
    let begins = |with: &[String]| {
        with.get(..columns.len()).is_some_and(|first| columns.iter().all(|column| includes(first, column)))
    };
    let indexes = table.indexes.iter().filter(|(name, _)| !without.is_some_and(|without| same(name, without)));
    primary_key(table).is_some_and(begins) || indexes.into_iter().any(|(_, index)| begins(&columns_of(index)))
}

/// True when InnoDB may keep the rows in the order of a unique key on these columns: none is ever NULL, and there is no primary key.
pub(crate) fn may_order_rows(table: &Table, columns: &[String]) -> bool {
    primary_key(table).is_none() && !columns.is_empty() && are_not_null(table, columns)
}

pub(crate) fn are_not_null(table: &Table, columns: &[String]) -> bool {
    columns.iter().all(|name| column(table, name).is_some_and(|known| !known.nullable))
}

/// Notes a check of the table under the name that the server gives it.
pub(crate) fn put_check(
    table: &mut Table,
    engine: Engine,
    table_name: &str,
    name: Option<&str>,
    expression: &str,
) -> String {
    let numbered = |number: u32| match engine {
        Engine::Mysql => format!("{table_name}_chk_{number}"),
        _ => format!("CONSTRAINT_{number}"),
    };
    let first_free = || (1..).map(numbered).find(|name| constraint(table, name).is_none()).unwrap_or_default();
    let name = name.map_or_else(first_free, str::to_owned);
    let (kind, definition) = (ConstraintKind::Check, format!("CHECK ({expression})"));
    table.constraints.insert(name.clone(), Constraint { kind, columns: Vec::new(), definition });
    name
}
