//! The schema of a file, read from its own tables and the text of its definitions.

use super::ledger;
use super::normalise::{self, ColumnExtras, Extras};
use super::session::Here;
use crate::blueprint::{Blueprint, Object};
use crate::error::Error;
use lockstep_core::facts::{Facts, WrittenDefault};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Index, Schema, Table};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Mutex, PoisonError};

/// One row of the file's own list of definitions.
#[derive(PartialEq)]
struct Definition {
    kind: String,
    name: String,
    table: String,
    sql: String,
}

/// The schemas that were read last, with the definitions that they follow from. An agent's databases are at a few versions of one
/// schema, and parsing it is most of what a look costs.
static RECENT: Mutex<VecDeque<(Vec<Definition>, Schema)>> = Mutex::new(VecDeque::new());
const RECENT_MAX: usize = 8;

pub(super) fn schema(here: &Here<'_>) -> Result<Schema, Error> {
    let recent = || RECENT.lock().unwrap_or_else(PoisonError::into_inner);
    let definitions = definitions(here)?;
    if let Some((_, schema)) = recent().iter().find(|(known, _)| *known == definitions) {
        return Ok(schema.clone());
    }
    let mut schema = Schema::default();
    let (tables, others): (Vec<_>, Vec<_>) = definitions.iter().partition(|one| one.kind == "table");
    for Definition { name, sql, .. } in tables {
        schema.tables.insert(name.clone(), read_table(here, name, sql)?);
    }
    let columns = schema.tables.values().flat_map(|table| &table.columns).map(|column| &column.name);
    let names = columns.chain(definitions.iter().map(|one| &one.name));
    let names = names.map(|name| name.to_ascii_lowercase()).collect();
    for definition in others {
        add(definition, &names, &mut schema);
    }
    let mut recent = recent();
    recent.push_front((definitions, schema.clone()));
    recent.truncate(RECENT_MAX);
    Ok(schema)
}

pub(super) fn schema_with_facts(here: &Here<'_>) -> Result<(Schema, Facts), Error> {
    const DEFAULTS: &str = "SELECT name, dflt_value FROM pragma_table_xinfo(?1) WHERE dflt_value IS NOT NULL";
    let (schema, mut written_defaults) = (schema(here)?, Vec::new());
    // A virtual table has no columns here, and its module may be missing.
    for (table, _) in schema.tables.iter().filter(|(_, table)| !table.columns.is_empty()) {
        written_defaults.extend(list(here, DEFAULTS, [table], |row| {
            Ok(WrittenDefault { table: table.clone(), column: row.get(0)?, sql: row.get(1)? })
        })?);
    }
    written_defaults.retain(|WrittenDefault { sql, .. }| {
        let [written, normalised] = [sql, &normalise::default(sql)].map(|text| text.replace(' ', ""));
        written != normalised && written.eq_ignore_ascii_case(&normalised)
    });
    let tables = definitions(here)?.into_iter().filter(|one| one.kind == "table");
    let written_tables = tables.map(|Definition { name, sql, .. }| (name, sql)).collect();
    Ok((schema, Facts { written_defaults, written_tables, ..Facts::default() }))
}

/// What an empty copy of the file is made from.
pub(super) fn blueprint(here: &Here<'_>) -> Result<Blueprint, Error> {
    let object = |Definition { kind, name, sql, .. }| Object { kind, name, statements: vec![sql] };
    Ok(Blueprint { objects: definitions(here)?.into_iter().map(object).collect(), ..Blueprint::default() })
}

/// True for Lockstep's own tables.
pub(super) fn is_own(table: &str) -> bool {
    ledger::OBJECTS.contains(&table) || table.starts_with(lockstep_sql::kept::PREFIX)
}

/// Adds an index, a trigger or a view to a schema that has its tables. `names`: of all objects and columns, in lower case.
fn add(definition: &Definition, names: &BTreeSet<String>, schema: &mut Schema) {
    let Definition { kind, name, table, sql } = definition;
    // A trigger spells its table as its author did. One on a view belongs to no table.
    let owner = schema.tables.iter_mut().find(|(known, _)| known.eq_ignore_ascii_case(table));
    match owner {
        Some((_, table)) if kind == "index" => {
            let columns: Vec<String> = table.columns.iter().map(|column| column.name.clone()).collect();
            let definition = normalise::index(sql, &columns);
            let unique = definition.starts_with("create unique");
            table.indexes.insert(name.clone(), Index { unique, valid: true, definition });
        }
        Some((_, table)) => {
            table.triggers.insert(name.clone(), normalise::program(sql, names));
        }
        None => {
            schema.objects.entry(kind.clone()).or_default().insert(name.clone(), normalise::program(sql, names));
        }
    }
}

/// Without Lockstep's own objects, the engine's, and the indexes that only carry a constraint, which have no text.
fn definitions(here: &Here<'_>) -> Result<Vec<Definition>, Error> {
    let shadows = shadow_tables(here)?;
    let mut definitions: Vec<Definition> = list(
        here,
        "SELECT type, name, tbl_name, sql FROM sqlite_schema WHERE sql IS NOT NULL AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'
         ORDER BY rowid",
        (),
        |row| Ok(Definition { kind: row.get(0)?, name: row.get(1)?, table: row.get(2)?, sql: row.get(3)? }),
    )?;
    definitions.retain(|definition| !is_own(&definition.table) && !shadows.contains(&definition.table));
    Ok(definitions)
}

/// Tables that a virtual table keeps for itself.
fn shadow_tables(here: &Here<'_>) -> Result<Vec<String>, Error> {
    list(here, "SELECT name FROM pragma_table_list WHERE type = 'shadow'", (), |row| row.get(0))
}

fn read_table(here: &Here<'_>, name: &str, sql: &str) -> Result<Table, Error> {
    let canonical = normalise::canonical(sql);
    if canonical.starts_with("create virtual table") {
        let options = BTreeMap::from([("virtual".to_owned(), canonical)]);
        return Ok(Table { options, ..Table::default() });
    }
    let extras = normalise::extras(sql);
    let mut constraints = BTreeMap::new();
    add_keys(here, name, &mut constraints)?;
    add_foreign_keys(here, name, &mut constraints)?;
    for check in &extras.checks {
        insert(&mut constraints, ConstraintKind::Check, Vec::new(), check.clone());
    }
    Ok(Table {
        columns: columns(here, name, &extras)?,
        constraints,
        options: options(here, name, &extras)?,
        ..Table::default()
    })
}

fn columns(here: &Here<'_>, table: &str, extras: &Extras) -> Result<Vec<Column>, Error> {
    let sql = "SELECT name, type, \"notnull\", dflt_value, hidden FROM pragma_table_xinfo(?1) ORDER BY cid";
    list(here, sql, [table], |row| {
        let name: String = row.get(0)?;
        let ColumnExtras { generated, options } =
            extras.columns.get(&name.to_ascii_lowercase()).cloned().unwrap_or_default();
        Ok(Column {
            name,
            data_type: normalise::canonical(&row.get::<_, String>(1)?),
            nullable: !row.get::<_, bool>(2)?,
            default: row.get::<_, Option<String>>(3)?.map(|default| normalise::default(&default)),
            generated,
            options,
        })
    })
}

/// Primary and unique keys.
fn add_keys(here: &Here<'_>, table: &str, constraints: &mut BTreeMap<String, Constraint>) -> Result<(), Error> {
    let primary =
        list(here, "SELECT name FROM pragma_table_xinfo(?1) WHERE pk > 0 ORDER BY pk", [table], |row| row.get(0))?;
    if !primary.is_empty() {
        insert(constraints, ConstraintKind::PrimaryKey, primary, String::new());
    }
    let unique: Vec<String> =
        list(here, "SELECT name FROM pragma_index_list(?1) WHERE origin = 'u'", [table], |row| row.get(0))?;
    for index in unique {
        let columns = list(here, "SELECT name FROM pragma_index_info(?1) ORDER BY seqno", [&index], |row| {
            Ok(row.get::<_, Option<String>>(0)?.unwrap_or_default())
        })?;
        insert(constraints, ConstraintKind::Unique, columns, String::new());
    }
    Ok(())
}

fn add_foreign_keys(
    here: &Here<'_>,
    table: &str,
    constraints: &mut BTreeMap<String, Constraint>,
) -> Result<(), Error> {
    struct Part {
        id: i64,
        column: String,
        parent: String,
        parent_column: Option<String>,
        actions: String,
    }
    let sql = "SELECT id, \"from\", \"table\", \"to\", on_update, on_delete, \"match\"
               FROM pragma_foreign_key_list(?1) ORDER BY id, seq";
    let parts = list(here, sql, [table], |row| {
        let (update, delete, matching): (String, String, String) = (row.get(4)?, row.get(5)?, row.get(6)?);
        Ok(Part {
            id: row.get(0)?,
            column: row.get(1)?,
            parent: row.get(2)?,
            parent_column: row.get(3)?,
            actions: format!("on update {update} on delete {delete} match {matching}").to_lowercase(),
        })
    })?;
    for key in parts.chunk_by(|one, next| one.id == next.id) {
        let columns = key.iter().map(|part| part.column.clone()).collect();
        let parents: Vec<&str> = key.iter().filter_map(|part| part.parent_column.as_deref()).collect();
        let definition = format!("references {} ({}) {}", key[0].parent, parents.join(", "), key[0].actions);
        insert(constraints, ConstraintKind::ForeignKey, columns, definition);
    }
    Ok(())
}

/// SQLite has no way to address a constraint by name: its content is its name.
fn insert(
    constraints: &mut BTreeMap<String, Constraint>,
    kind: ConstraintKind,
    columns: Vec<String>,
    definition: String,
) {
    let constraint = Constraint { kind, columns, definition };
    constraints.insert(constraint.describe(), constraint);
}

fn options(here: &Here<'_>, table: &str, extras: &Extras) -> Result<BTreeMap<String, String>, Error> {
    let sql = "SELECT wr, strict FROM pragma_table_list(?1) WHERE schema = 'main'";
    let flags: Vec<(bool, bool)> = list(here, sql, [table], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let mut options = BTreeMap::new();
    for (without_rowid, strict) in flags {
        for (name, set) in [("without rowid", without_rowid), ("strict", strict)] {
            if set {
                options.insert(name.to_owned(), String::new());
            }
        }
    }
    if !extras.clauses.is_empty() {
        options.insert(lockstep_sql::sqlite::clauses::OPTION.to_owned(), extras.clauses.join("; "));
    }
    Ok(options)
}

pub(super) fn list<T>(
    here: &Here<'_>,
    sql: &str,
    parameters: impl rusqlite::Params,
    read: impl FnMut(&rusqlite::Row<'_>) -> rusqlite::Result<T>,
) -> Result<Vec<T>, Error> {
    let rows = here
        .connection
        .prepare_cached(sql)
        .and_then(|mut statement| statement.query_map(parameters, read)?.collect::<rusqlite::Result<Vec<T>>>());
    rows.map_err(|error| here.meaning(sql, &error))
}
