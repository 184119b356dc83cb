//! Compares a database with what a history of migrations should have made of it.
//!
//! Deliberately absent: what a server prints in its own way, such as defaults, the bodies of views and functions, and the definitions of indexes.

use lockstep_core::footprint::Object;
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use std::collections::BTreeSet;
use std::fmt;

/// Kinds of objects outside of tables that the planner names as the servers do.
const KINDS: [&str; 9] =
    ["event", "extension", "function", "rule", "schema", "statistics", "trigger", "type", "view"];

/// A sign that a migration is not applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// The files create it.
    Missing(Object),
    /// The files create it, and drop or rename it later.
    Left(Object),
    /// The files define it differently.
    Differs {
        /// A column or a type.
        object: Object,
        /// Its definition in the database.
        found: String,
        /// Its definition in the files.
        expected: String,
    },
}

impl Mismatch {
    /// The object that is not as the files leave it.
    #[must_use]
    pub fn object(&self) -> &Object {
        let (Self::Missing(object) | Self::Left(object) | Self::Differs { object, .. }) = self;
        object
    }
}

/// Follows the name of a node.
impl fmt::Display for Mismatch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(object) => write!(formatter, "has no {object}"),
            Self::Left(object) => write!(formatter, "still has {object}"),
            Self::Differs { object, found, expected } => {
                write!(formatter, "has {object} as {found} instead of {expected}")
            }
        }
    }
}

/// What `found` lacks of `made`, or has differently. Whatever else it has does not count.
#[must_use]
pub fn mismatches(engine: Engine, made: &Schema, found: &Schema) -> Vec<Mismatch> {
    let mut mismatches = Vec::new();
    for (name, table) in &made.tables {
        match found.tables.get(name) {
            None => mismatches.push(Mismatch::Missing(Object::whole("table", name))),
            Some(there) => mismatches.extend(of_table(engine, name, table, there)),
        }
    }
    for (kind, objects) in made.objects.iter().filter(|(kind, _)| is_compared(engine, kind)) {
        // Introspection leaves out the extension that every database has.
        let objects = objects.iter().filter(|(name, _)| !(kind == "extension" && *name == "plpgsql"));
        mismatches.extend(objects.filter_map(|(name, definition)| of_object(kind, name, definition, found)));
    }
    mismatches
}

/// The tables, their parts and the views of a schema: what the planner reliably notices being dropped.
#[must_use]
pub fn droppable(schema: &Schema) -> BTreeSet<Object> {
    let is_droppable = |object: &Object| match &object.table {
        Some(table) => !is_child(&schema.tables[table]),
        None => ["table", "view"].contains(&object.kind.as_str()),
    };
    schema.definitions().into_keys().filter(is_droppable).collect()
}

fn is_compared(engine: Engine, kind: &str) -> bool {
    KINDS.contains(&kind) || (kind == "procedure" && engine != Engine::Postgres)
}

/// Its columns and constraints come from its parent, and are compared there.
fn is_child(table: &Table) -> bool {
    table.parents().next().is_some()
}

fn of_table(engine: Engine, name: &str, made: &Table, found: &Table) -> Vec<Mismatch> {
    let missing = |kind: &str, part: &str| Mismatch::Missing(Object::part(kind, name, part));
    let mut mismatches = Vec::new();
    if !is_child(made) {
        mismatches.extend(made.columns.iter().filter_map(|column| of_column(engine, name, column, found)));
        let constraints = made.constraints.iter().filter(|(name, made)| !has_constraint(found, name, made));
        mismatches.extend(constraints.map(|(name, _)| missing("constraint", name)));
    }
    let has_index = |name: &str| {
        found.indexes.iter().any(|(other, index)| other.eq_ignore_ascii_case(name) && index.valid)
            || is_of_foreign_key(engine, made, name)
    };
    mismatches.extend(made.indexes.keys().filter(|name| !has_index(name)).map(|name| missing("index", name)));
    let triggers = made.triggers.keys().filter(|name| !found.triggers.contains_key(*name));
    mismatches.extend(triggers.map(|name| missing("trigger", name)));
    let options = made.options.keys().filter(|option| !found.options.contains_key(*option));
    mismatches.extend(options.filter_map(|option| Some(missing("policy", option.strip_prefix("policy ")?))));
    mismatches
}

fn of_column(engine: Engine, table: &str, made: &Column, found: &Table) -> Option<Mismatch> {
    let object = Object::part("column", table, &made.name);
    let Some(there) = found.columns.iter().find(|column| column.name.eq_ignore_ascii_case(&made.name)) else {
        return Some(Mismatch::Missing(object));
    };
    let compared = |column: &Column| (comparable_type(engine, &column.data_type), column.nullable);
    let shown =
        |column: &Column| format!("{}{}", column.data_type, if column.nullable { "" } else { " not null" });
    (compared(made) != compared(there)).then(|| Mismatch::Differs {
        object,
        found: shown(there),
        expected: shown(made),
    })
}

fn comparable_type(engine: Engine, data_type: &str) -> String {
    let data_type = bare(data_type);
    if !matches!(engine, Engine::Mariadb | Engine::Mysql) {
        return data_type;
    }
    match data_type.split_once("int(").and_then(|(size, rest)| Some((size, rest.split_once(')')?.1))) {
        // Whether a display width is kept depends on the server that created the table.
        Some((size, rest)) => format!("{size}int{rest}"),
        // A conversion to another character set widens these.
        None if data_type.ends_with("text") => "text".to_owned(),
        None => data_type,
    }
}

/// By its name, or by what it does: servers and tools make names up in different ways.
fn has_constraint(table: &Table, name: &str, made: &Constraint) -> bool {
    let is_alike = |other: &Constraint| match made.kind {
        ConstraintKind::Check | ConstraintKind::Exclusion => bare(&other.definition) == bare(&made.definition),
        _ => other.columns == made.columns,
    };
    let mut same_kind = table.constraints.iter().filter(|(_, other)| other.kind == made.kind);
    same_kind.any(|(other_name, other)| other_name.eq_ignore_ascii_case(name) || is_alike(other))
}

/// MariaDB and MySQL create an index for a foreign key, and drop it silently once another one serves.
fn is_of_foreign_key(engine: Engine, table: &Table, index: &str) -> bool {
    let mut keys = table.constraints.iter().filter(|(_, key)| key.kind == ConstraintKind::ForeignKey);
    matches!(engine, Engine::Mariadb | Engine::Mysql)
        && keys.any(|(name, key)| name == index || key.columns.first().is_some_and(|column| column == index))
}

fn of_object(kind: &str, name: &str, definition: &str, found: &Schema) -> Option<Mismatch> {
    let object = Object::whole(kind, name);
    // The types of a function's arguments have several spellings.
    let short = |name: &'_ str| name.split('(').next().map(str::to_owned);
    let same_kind = found.objects.get(kind);
    let alike =
        || same_kind?.iter().find(|(other, _)| short(other) == short(name)).map(|(_, definition)| definition);
    let Some(there) = same_kind.and_then(|objects| objects.get(name)).or_else(alike) else {
        return Some(Mismatch::Missing(object));
    };
    let differs = kind == "type" && definition.starts_with("enum ") && there != definition;
    differs.then(|| Mismatch::Differs { object, found: there.clone(), expected: definition.to_owned() })
}

/// Without what the planner and the servers write differently: spaces, quotes and case.
fn bare(text: &str) -> String {
    text.to_lowercase().replace([' ', '"', '\'', '`'], "")
}
