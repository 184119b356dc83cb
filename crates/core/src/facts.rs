//! What a server's own catalog says about a [`Schema`](crate::Schema), as types. Only PostgreSQL records
//! dependencies.
//!
//! Facts travel beside the schema that they were read with. They are never hashed, stored or compared between nodes.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The facts of one schema. An object that is not listed is unknown, not independent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Facts {
    /// One entry for each object that uses others.
    pub dependents: Vec<Dependent>,
    /// By name, as in the schema.
    pub domains: BTreeMap<String, Domain>,
    /// SQLite's defaults whose case the schema has changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub written_defaults: Vec<WrittenDefault>,
    /// SQLite's `CREATE TABLE` statements by table, for their [`Spelling`](crate::schema::Spelling).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub written_tables: BTreeMap<String, String>,
    /// MariaDB and MySQL lose a column's comment unless a statement that redefines the column repeats it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub column_comments: Vec<ColumnComment>,
    /// PostgreSQL's roles whose rights no known client can use. The agent adds them, because it knows the clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_roles: Vec<String>,
}

/// The comment of a column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColumnComment {
    /// As the schema names it.
    pub table: String,
    /// As the schema names it.
    pub column: String,
    pub text: String,
}

/// A default as its author spelled it. SQLite keeps that text, and migration tools compare it with their own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenDefault {
    /// As the schema names it.
    pub table: String,
    /// As the schema names it.
    pub column: String,
    pub sql: String,
}

/// An object, and all that it uses directly. Built-in types and functions are left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dependent {
    pub object: ObjectRef,
    /// Relations, columns, functions and types. A column also stands for its relation.
    pub uses: BTreeSet<ObjectRef>,
}

/// Identifies an object of a schema. Names are those of the schema: `public.users`, `email`, `public.total(integer)`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ObjectRef {
    pub kind: ObjectKind,
    /// The table or view that it is a part of.
    pub relation: Option<String>,
    /// Its own name. A default has that of its column.
    pub name: String,
}

/// A kind of object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ObjectKind {
    /// A table, a view or a materialized view.
    Relation,
    /// A column. It uses its type.
    Column,
    /// The default of a column, or the expression of a generated column.
    Default,
    /// A constraint of a table.
    Constraint,
    Index,
    Trigger,
    /// A policy of row security.
    Policy,
    /// A rewrite rule.
    Rule,
    /// Extended statistics.
    Statistics,
    /// A function or a procedure. Its body counts only in standard SQL (`BEGIN ATOMIC`, `RETURN`), not as a string.
    Function,
    /// A type or a domain. An array counts as the type of its elements.
    Type,
}

impl ObjectRef {
    /// An object that is no part of a relation.
    #[must_use]
    pub fn whole(kind: ObjectKind, name: &str) -> Self {
        Self { kind, relation: None, name: name.to_owned() }
    }

    /// A part of a table or a view.
    #[must_use]
    pub fn part(kind: ObjectKind, relation: &str, name: &str) -> Self {
        Self { kind, relation: Some(relation.to_owned()), name: name.to_owned() }
    }

    /// True for `other` itself, and for its parts.
    #[must_use]
    pub fn is_within(&self, other: &Self) -> bool {
        self == other || (other.kind == ObjectKind::Relation && self.relation.as_ref() == Some(&other.name))
    }
}

/// What a domain adds to its base type.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Domain {
    /// The base type, as the server prints it.
    pub base: String,
    /// True with `NOT NULL`. A check may reject NULL, too.
    pub not_null: bool,
    /// The conditions of its checks.
    pub checks: Vec<String>,
    /// True when it has a default.
    pub has_default: bool,
}

/// What decides how a server of MariaDB or MySQL is to change a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MysqlServer {
    /// The third number of its version; 0 if unknown.
    pub patch: u32,
    /// True: a table copy can follow its binary log.
    pub copies_by_log: bool,
    /// True: replicas or other consumers read its binary log.
    pub has_log_readers: bool,
    /// The setting `copy.always`.
    pub always_copies: bool,
    /// True: its binary log holds rows, so a consumer may read them now or later.
    pub has_row_log: bool,
}
