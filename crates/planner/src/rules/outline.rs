//! What a statement and a foreign key do, in terms that all engines share. Each engine derives it from its own types.

use crate::rules::{mysql, postgres, sqlite};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_sql::Write;
use lockstep_sql::token::{Reader, tokens};

/// What a statement does. It is empty for a statement that cannot be read.
#[derive(Default)]
pub(crate) struct Outline {
    pub(crate) writes: Vec<TableWrite>,
    pub(crate) alterations: Vec<Alteration>,
    /// It creates a table `LIKE` another.
    pub(crate) copies_columns: bool,
    pub(crate) adds_foreign_key: bool,
    /// The server reads every view and trigger again, as SQLite does after a rename or a drop.
    pub(crate) rereads_views_and_triggers: bool,
    /// It wraps statements of any kind.
    pub(crate) is_block: bool,
    pub(crate) rights: Rights,
}

/// Whose rights a statement grants or revokes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rights {
    #[default]
    Unchanged,
    OfNamedObjects,
    /// Those of all objects in a schema, or of objects to come.
    OfAnyObject,
}

/// A write of a table's rows.
pub(crate) struct TableWrite {
    /// With its schema on PostgreSQL; otherwise as written.
    pub(crate) table: String,
    pub(crate) write: Write,
}

/// What an `ALTER` is about.
pub(crate) enum Alteration {
    /// A table, named as in a [`TableWrite`].
    Table { name: String, switches_all_triggers: bool },
    /// A type, a function, a policy or the like.
    Object { new_name: Option<String> },
    /// A schema, or an object that moves to another one. That moves objects which the statement does not name.
    Namespace,
}

impl Outline {
    pub(crate) fn of(engine: Engine, statement: &ScriptStatement) -> Self {
        match engine {
            Engine::Postgres => postgres::outline::of(statement),
            Engine::Mariadb | Engine::Mysql => mysql::outline::of(statement),
            Engine::Sqlite => sqlite::outline::of(statement),
        }
    }

    /// Of a statement that only writes rows, in each of these ways in each of these tables.
    pub(super) fn writing(tables: &[String], writes: &[Write]) -> Self {
        let of_table = |table: &String| {
            Vec::from_iter(writes.iter().map(|write| TableWrite { table: table.clone(), write: write.clone() }))
        };
        Self { writes: tables.iter().flat_map(of_table).collect(), ..Self::default() }
    }
}

impl TableWrite {
    /// True when it writes this table of the catalog.
    pub(crate) fn is_of(&self, engine: Engine, table: &str) -> bool {
        is_table(engine, &self.table, table)
    }
}

/// True when a name in an outline can mean this table of the catalog. On MariaDB and MySQL a setting says whether case matters.
pub(crate) fn is_table(engine: Engine, name: &str, table: &str) -> bool {
    crate::name::is_same(engine, name, table)
}

/// Where a foreign key points, and which writes it passes on.
pub(crate) struct KeyOutline {
    /// Named as in a [`TableWrite`].
    pub(crate) parent: String,
    /// Empty: those of the parent's primary key.
    pub(crate) parent_columns: Vec<String>,
    /// Its rows change when the key of their parent does.
    pub(crate) follows_updates: bool,
    /// Its rows are deleted or changed when their parent is deleted.
    pub(crate) follows_deletes: bool,
}

impl KeyOutline {
    /// `None` for a constraint of another kind.
    pub(crate) fn of(engine: Engine, constraint: &Constraint) -> Option<Self> {
        if constraint.kind != ConstraintKind::ForeignKey {
            return None;
        }
        match engine {
            Engine::Postgres => postgres::outline::of_key(constraint),
            Engine::Mariadb | Engine::Mysql => mysql::outline::of_key(constraint),
            Engine::Sqlite => sqlite::outline::of_key(constraint),
        }
    }
}

/// The condition of a check. `None` for another constraint, and for a condition that names its table.
pub(crate) fn check_condition(engine: Engine, constraint: &Constraint) -> Option<String> {
    let tokens = tokens(engine, &constraint.definition);
    let mut definition = Reader::new(&tokens);
    definition.word("check");
    let names_table = engine == Engine::Sqlite && tokens.iter().any(|token| token.is_symbol("."));
    definition.group().filter(|_| constraint.kind == ConstraintKind::Check && !names_table).map(Reader::text)
}
