//! Looks up the parts of a table. These engines ignore case in the names of columns, indexes and constraints.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::catalog::{Catalog, Known};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Table};
use lockstep_sql::mysql::column::Position;
use lockstep_sql::mysql::key::{ForeignKey, Key, PRIMARY};
use lockstep_sql::mysql::text::{includes, quote, same};

pub(super) fn table<'a>(catalog: &'a Catalog, name: &str) -> Result<&'a Table, Refused> {
    match catalog.table(name) {
        Known::Table(table) => Ok(table),
        Known::Absent => Err(refusal!(NoTable { table: name })),
        Known::Unknown => Err(refusal!(UnknownTable { table: name })),
    }
}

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

/// The indexes of a table, as far as they can be read.
pub(crate) fn keys(table: &Table) -> impl Iterator<Item = Key> {
    table.indexes.values().filter_map(Key::of)
}

/// A unique key of MariaDB that is too long for an index. The server keeps it as an index of a hidden virtual column.
pub(crate) fn hash_key(table: &Table) -> Option<Key> {
    let is_innodb = Options::of(table).engine.is_none_or(|engine| same(engine, "InnoDB"));
    keys(table).find(|key| is_innodb && key.is_unique() && key.definition().ends_with(" USING HASH"))
}

/// The columns of the primary key, and those of each unique key.
pub(crate) fn unique_columns(table: &Table) -> Vec<Vec<String>> {
    let unique = keys(table).filter(Key::is_unique).map(|key| key.columns());
    primary_key(table).map(<[String]>::to_vec).into_iter().chain(unique).collect()
}

pub(crate) fn is_of_unique_key(table: &Table, column: &str) -> bool {
    unique_columns(table).iter().any(|key| includes(key, column))
}

/// The columns in whose order InnoDB keeps the rows: the primary key, or the first unique one that admits no NULL.
pub(crate) fn clustered_by(table: &Table) -> Option<Vec<String>> {
    unique_columns(table).into_iter().find(|key| primary_key(table).is_some() || may_order_rows(table, key))
}

/// True when InnoDB may keep the rows in the order of a unique key on these columns: none is ever NULL, and there is no primary key.
pub(crate) fn may_order_rows(table: &Table, columns: &[String]) -> bool {
    primary_key(table).is_none() && !columns.is_empty() && are_not_null(table, columns)
}

/// The foreign keys of a table.
pub(crate) fn foreign_keys(table: &Table) -> impl Iterator<Item = ForeignKey> {
    table.constraints.iter().filter_map(|(name, constraint)| ForeignKey::of(name, constraint))
}

/// Those that include the column.
pub(crate) fn foreign_keys_on(table: &Table, column: &str) -> impl Iterator<Item = ForeignKey> {
    foreign_keys(table).filter(move |key| includes(&key.columns, column))
}

/// The foreign keys that point at a table, each with its own table.
pub(crate) fn foreign_keys_to(catalog: &Catalog, target: &str) -> impl Iterator<Item = (String, ForeignKey)> {
    let tables = catalog.schema.tables.iter();
    let constraints = tables.flat_map(|(name, table)| table.constraints.iter().map(move |one| (name, one)));
    // Reading a definition costs far more than searching it.
    let quoted = quote(target);
    let candidates = constraints.filter(move |(_, (_, known))| {
        known.kind == ConstraintKind::ForeignKey && known.definition.contains(&quoted)
    });
    let keys = candidates.filter_map(|(table, (name, known))| Some((table.clone(), ForeignKey::of(name, known)?)));
    keys.filter(move |(_, key)| key.target == target)
}

/// The collation of a column.
pub(crate) fn collation<'a>(table: &'a Table, column: &'a Column) -> Option<&'a str> {
    Attributes::of(column).collation.or_else(|| Options::of(table).collation)
}

/// Where a column stands.
pub(crate) fn position(table: &Table, name: &str) -> Position {
    let pair = table.columns.windows(2).find(|pair| same(&pair[1].name, name));
    pair.map_or(Position::First, |pair| Position::After(pair[0].name.clone()))
}

/// True when an index, or the primary key, begins with these columns. `without` is an index that does not count.
pub(crate) fn has_index_for(table: &Table, columns: &[String], without: Option<&str>) -> bool {
    let begins = |with: &[String]| {
        with.get(..columns.len()).is_some_and(|first| columns.iter().all(|column| includes(first, column)))
    };
    let mut others = keys(table).filter(|key| !without.is_some_and(|without| same(&key.name, without)));
    primary_key(table).is_some_and(begins) || others.any(|key| begins(&key.columns()))
}

pub(crate) fn are_not_null(table: &Table, columns: &[String]) -> bool {
    columns.iter().all(|name| column(table, name).is_some_and(|known| !known.nullable))
}
