//! Finds objects in the catalog as SQLite finds them.

use crate::catalog::{Catalog, Known};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint, Index, Table};
use lockstep_sql::sqlite::object::CreateTrigger;
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{mentions, tokens};
use std::collections::{BTreeMap, BTreeSet};

/// The catalog's name of a table that exists, or may exist.
pub(crate) fn table_name(catalog: &Catalog, name: &str) -> Result<String, Refused> {
    let name = named(&catalog.schema.tables, name).map_or(name, |(known, _)| known).to_owned();
    match catalog.table(&name) {
        Known::Table(_) | Known::Unknown => Ok(name),
        Known::Absent if view(catalog, &name).is_some() => Err(refusal!(IsView { name })),
        Known::Absent => Err(refusal!(NoTable { table: name })),
    }
}

/// The catalog's name and the definition of a table that must be known.
pub(super) fn known_table<'a>(catalog: &'a Catalog, name: &str) -> Result<(String, &'a Table), Refused> {
    let name = table_name(catalog, name)?;
    let table = catalog.schema.tables.get(&name).ok_or_else(|| refusal!(UnknownTable { table: name }))?;
    Ok((name, table))
}

/// A view's name as the catalog has it, and its definition.
pub(crate) fn view<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String)> {
    named(catalog.schema.objects.get("view")?, name)
}

/// True when a table or view is known to have this name.
pub(crate) fn is_taken(catalog: &Catalog, name: &str) -> bool {
    named(&catalog.schema.tables, name).is_some() || view(catalog, name).is_some()
}

/// The table of an index, its name, and the index.
pub(crate) fn find_index<'a>(catalog: &'a Catalog, name: &str) -> Option<(&'a String, &'a String, &'a Index)> {
    let tables = catalog.schema.tables.iter();
    let mut all =
        tables.flat_map(|(table, known)| known.indexes.iter().map(move |(name, index)| (table, name, index)));
    all.find(|(_, known, _)| known.eq_ignore_ascii_case(name))
}

/// The table or view of a trigger, its name, and its text.
pub(crate) fn find_trigger(catalog: &Catalog, name: &str) -> Option<(String, String, String)> {
    let of_table = |(table, known): (&String, &Table)| {
        named(&known.triggers, name).map(|(name, text)| (table.clone(), name.clone(), text.clone()))
    };
    catalog.schema.tables.iter().find_map(of_table).or_else(|| {
        let (name, text) = named(catalog.schema.objects.get("trigger")?, name)?;
        Some((CreateTrigger::of(text)?.table, name.clone(), text.clone()))
    })
}

/// The table's column of this name.
pub(crate) fn column_of<'a>(table: &'a Table, name: &str) -> Option<&'a Column> {
    table.columns.iter().find(|known| known.name.eq_ignore_ascii_case(name))
}

/// The foreign keys that point at a table, its own too, each with the table that has it.
pub(crate) fn keys_to<'a>(
    catalog: &'a Catalog,
    parent: &str,
) -> impl Iterator<Item = (&'a String, &'a Constraint, References)> {
    let tables = catalog.schema.tables.iter();
    let all = tables.flat_map(|(name, table)| table.constraints.values().map(move |key| (name, key)));
    let foreign = all.filter_map(|(name, key)| Some((name, key, References::of(key)?)));
    foreign.filter(move |(.., key)| key.parent.eq_ignore_ascii_case(parent))
}

/// A view or trigger whose text has all of these names, as a message shows it. `counts` is asked with its kind and name.
pub(crate) fn user_of(catalog: &Catalog, names: &[&str], counts: impl Fn(&str, &str) -> bool) -> Option<String> {
    let objects = catalog.schema.objects.iter().map(|(kind, all)| (kind.as_str(), all));
    let kinds = objects.chain(catalog.schema.tables.values().map(|table| ("trigger", &table.triggers)));
    let mut all = kinds.flat_map(|(kind, all)| all.iter().map(move |(name, text)| (kind, name, tokens(text))));
    let user = all.find(|(kind, name, text)| counts(kind, name) && names.iter().all(|name| mentions(text, name)));
    user.map(|(kind, name, _)| format!("{kind} {name}"))
}

/// The entry of this name: SQLite compares names without regard to the case of ASCII letters.
pub(crate) fn named<'a, T>(all: &'a BTreeMap<String, T>, name: &str) -> Option<(&'a String, &'a T)> {
    all.get_key_value(name).or_else(|| in_any_case(all, name))
}

/// Tries both cases of each letter, as long as some key begins so.
fn in_any_case<'a, T>(all: &'a BTreeMap<String, T>, name: &str) -> Option<(&'a String, &'a T)> {
    let begins_key =
        |start: &String| all.range::<String, _>(start..).next().is_some_and(|(key, _)| key.starts_with(start));
    let mut starts = BTreeSet::from([String::new()]);
    for letter in name.chars() {
        let cases = [letter.to_ascii_lowercase(), letter.to_ascii_uppercase()];
        let longer = starts.iter().flat_map(|start| cases.map(|case| format!("{start}{case}")));
        starts = longer.filter(begins_key).collect();
        if starts.is_empty() {
            return None;
        }
    }
    starts.iter().find_map(|key| all.get_key_value(key))
}
