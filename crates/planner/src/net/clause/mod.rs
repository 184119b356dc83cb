//! What a statement does to tables and columns, in terms that all engines share. Each engine reads that from its own types.

mod mysql;
mod postgres;
mod sqlite;

pub(super) use postgres::{only_adds_code, plain_types};

use crate::catalog::Catalog;
use crate::name::has_word;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_core::schema::Column;

/// What a statement is.
#[derive(Debug, PartialEq)]
pub(super) enum Form {
    /// DDL for tables, with no query in it.
    Definition(Vec<Clause>),
    /// It inserts, updates or deletes rows.
    Rows,
    /// It creates a view under an unused name.
    View,
    /// Anything else that uses only what it names, such as a function or a grant.
    Code,
    /// It may use anything, or belongs together with its neighbours.
    Opaque,
}

/// One part of a definition.
#[derive(Debug, PartialEq)]
pub(super) struct Clause {
    /// As the catalog has it.
    pub(super) table: String,
    /// `None`: the action is about the table.
    pub(super) column: Option<String>,
    pub(super) action: Action,
    pub(super) binds: Binds,
    /// Set when it says one attribute of the column, and nothing else.
    pub(super) sets: Option<Attribute>,
    /// True when it says more of a key than the catalog keeps, such as a tablespace, or drops other keys along with it.
    pub(super) has_options: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Attribute {
    Default,
    Nullability,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Create,
    Drop,
    /// To this column name, or to this key of the catalog.
    Rename(String),
    /// Gives a column a type with more room. That takes a copy, and the new release can do without it for a while.
    Widen,
    /// The same, where the server only changes its catalog.
    Enlarge,
    /// Forbids NULL or drops a default, which must wait for the old release.
    Restrict,
    /// Allows NULL, or sets a default that every type of the column's kind holds. It leaves the rest of the column alone.
    Loosen,
    /// Any other change of a column.
    Redefine,
    /// Adds an index that is not unique.
    AddIndex,
    /// Adds a unique index or constraint.
    AddKey,
    AddForeignKey,
    AddCheck,
    /// Drops a unique key on these columns, which must wait for the old release.
    DropUniqueKey(Vec<String>),
    /// Drops any other index or constraint, or renames one.
    DropKey,
    /// Any other change of a table.
    Other,
}

/// The names in a statement that it would not work the same without, for example because the server derives another name from them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Binds {
    #[default]
    Nothing,
    Columns,
    All,
}

impl Form {
    /// None unless it is a definition.
    pub(super) fn clauses(&self) -> &[Clause] {
        if let Self::Definition(clauses) = self { clauses } else { &[] }
    }
}

impl Action {
    fn add_index(is_unique: bool) -> Self {
        if is_unique { Self::AddKey } else { Self::AddIndex }
    }
}

impl Clause {
    fn of_table(table: &str, action: Action) -> Self {
        Self {
            table: table.to_owned(),
            column: None,
            action,
            binds: Binds::Nothing,
            sets: None,
            has_options: false,
        }
    }

    fn of_column(table: &str, column: &str, action: Action) -> Self {
        Self { column: Some(column.to_owned()), ..Self::of_table(table, action) }
    }

    /// A required column must first become optional, because the new release leaves it out.
    fn of_dropped_column(table: &str, column: &Column) -> Vec<Self> {
        let is_required = !column.nullable && column.default.is_none();
        let actions = is_required.then_some(Action::Loosen).into_iter().chain([Action::Drop]);
        actions.map(|action| Self::of_column(table, &column.name, action)).collect()
    }

    fn binding_if(self, is_bound: bool, binds: Binds) -> Self {
        Self { binds: if is_bound { binds } else { self.binds }, ..self }
    }
}

/// What the first of the statements is, in the catalog before it.
pub(super) fn read(engine: Engine, statements: &[ScriptStatement], catalog: &Catalog) -> Form {
    let statement = &statements[0];
    let follows_its_statement = |directive: &Directive| {
        matches!(
            directive,
            Directive::Backfill { .. }
                | Directive::As { .. }
                | Directive::Revert { .. }
                | Directive::Compatible
                | Directive::Irreversible
                | Directive::Copy
        )
    };
    let form = match engine {
        Engine::Postgres => postgres::read(statement, catalog),
        Engine::Mariadb | Engine::Mysql => mysql::read(engine, statement, catalog),
        Engine::Sqlite => sqlite::read(statements, catalog),
    };
    match form {
        form if statement.directives.iter().all(follows_its_statement) => form,
        _ => Form::Opaque,
    }
}

/// False when the statement cannot be a rename, a drop, a type change or a fill. Most upgrades have none, and need no further look.
pub(super) fn may_move(engine: Engine, statement: &ScriptStatement) -> bool {
    let verbs: &[&str] = match engine {
        Engine::Postgres => &["rename", "drop", "type", "update"],
        Engine::Mariadb | Engine::Mysql => &["rename", "drop", "modify", "change"],
        Engine::Sqlite => &["rename", "drop"],
    };
    verbs.iter().any(|verb| has_word(&statement.sql, verb))
}
