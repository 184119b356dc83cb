//! The table in which a tool whose migrations are code lists the applied ones. One description serves the built-in tools, and those of
//! `lockstep.toml`.
//!
//! The planner needs no description: a capture puts the directive `history` above each write to such a table.

use crate::name::bare;
use crate::rules::outline::Outline;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::schema::Table;
use lockstep_core::step::HistoryKind;
use lockstep_core::{Engine, Schema};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// A history table. Its names are compared without regard to case: some tools quote them, and others do not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct HistoryTable {
    /// Empty for a tool that is not built in.
    pub tool: String,
    /// Without a schema.
    pub name: String,
    /// The columns that identify a migration.
    pub key: Vec<String>,
    /// All its columns, if an application may have a table of that name.
    pub columns: Vec<String>,
    /// The columns whose value depends on the database or on the run.
    pub computed: BTreeMap<String, Computed>,
    /// Holds a lock or a setting. Writes to it are not captured.
    pub lock_table: Option<String>,
    /// True: the tool names its lock table after the history table, with the same suffix.
    pub derives_lock_table: bool,
    /// Holds definitions, such as those of views. The tool reads it as it reads the catalog.
    pub metadata_table: Option<String>,
    /// Lies in the same namespace, and says which migration is the newest. The tool needs its rows to find the pending ones.
    pub head_table: Option<String>,
    /// True: it has the newest version of each branch, and no history.
    pub has_only_heads: bool,
    /// True: a write to it needs no directive.
    pub is_known_by_name: bool,
    /// True: the tool's command runs hooks before and after its migrations, also if none is pending.
    pub has_hooks: bool,
    /// True: Lockstep can run the code of the tool's migrations as a job.
    pub has_jobs: bool,
}

/// The value of a column, in a form that suits any database and any time.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Computed {
    /// The current time.
    Now,
    /// The same as text, such as `2026-01-31T10:00:00.000Z`.
    NowAsText,
    /// The column's highest value plus one.
    Next,
    /// An expression.
    #[serde(untagged)]
    Sql(String),
}

/// The tables of the tools that need no description.
pub static BUILT_IN: LazyLock<Vec<HistoryTable>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        tool: Vec<HistoryTable>,
    }
    toml::from_str::<File>(include_str!("history_tables.toml")).map(|file| file.tool).unwrap_or_default()
});

/// The built-in tables whose writes need no directive.
pub(super) fn known_by_name() -> impl Iterator<Item = &'static HistoryTable> {
    BUILT_IN.iter().filter(|table| table.is_known_by_name)
}

impl HistoryTable {
    /// The table that the directive `history` above a statement declares. `None` also if the statement does not write one table.
    pub(crate) fn declared_by(engine: Engine, statement: &ScriptStatement) -> Option<Self> {
        let (key, kind) = statement.directives.iter().find_map(Directive::history)?;
        let [write] = &Outline::of(engine, statement).writes[..] else { return None };
        let has_only_heads = kind == HistoryKind::Heads;
        Some(Self { name: bare(&write.table).to_owned(), key: key.to_vec(), has_only_heads, ..Self::default() })
    }

    /// True when a table has its name, in any namespace.
    #[must_use]
    pub fn is_named(&self, table: &str) -> bool {
        bare(table).eq_ignore_ascii_case(&self.name)
    }

    /// The tables that have its name and its columns.
    pub fn tables_in<'a>(&self, schema: &'a Schema) -> impl Iterator<Item = (&'a String, &'a Table)> {
        let fits = |table: &Table| {
            self.key.iter().chain(&self.columns).all(|column| column_of(table, column).is_some())
                && (self.columns.is_empty() || self.columns.len() == table.columns.len())
        };
        schema.tables.iter().filter(move |(name, table)| self.is_named(name) && fits(table))
    }

    /// The [head table](Self::head_table) beside each of [these](Self::tables_in).
    pub fn head_tables_in<'a>(&self, schema: &'a Schema) -> impl Iterator<Item = (&'a String, &'a Table)> {
        self.tables_in(schema).filter_map(|(name, _)| {
            let namespace = name.strip_suffix(bare(name))?;
            schema.tables.get_key_value(&format!("{namespace}{}", self.head_table.as_ref()?))
        })
    }

    /// Its key as the SQL of a query of one of [these tables](Self::tables_in).
    #[must_use]
    pub fn key_in(&self, engine: Engine, table: &Table) -> Vec<String> {
        let columns = self.key.iter().filter_map(|column| column_of(table, column));
        columns.map(|column| lockstep_sql::quote(engine, column)).collect()
    }

    pub(super) fn kind(&self) -> HistoryKind {
        if self.has_only_heads { HistoryKind::Heads } else { HistoryKind::List }
    }
}

fn column_of<'a>(table: &'a Table, name: &str) -> Option<&'a String> {
    table.columns.iter().map(|column| &column.name).find(|own| own.eq_ignore_ascii_case(name))
}

impl Computed {
    /// `table` is the table as the statement writes it.
    pub(super) fn sql(&self, engine: Engine, table: &str, column: &str) -> String {
        match (self, engine) {
            (Self::Now, _) => "CURRENT_TIMESTAMP".to_owned(),
            (Self::NowAsText, Engine::Postgres) => {
                r#"to_char(CURRENT_TIMESTAMP AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')"#.to_owned()
            }
            (Self::NowAsText, Engine::Mariadb | Engine::Mysql) => {
                "concat(replace(CAST(UTC_TIMESTAMP(3) AS char), ' ', 'T'), 'Z')".to_owned()
            }
            (Self::NowAsText, Engine::Sqlite) => "strftime('%Y-%m-%dT%H:%M:%fZ')".to_owned(),
            // MySQL reads the table of an INSERT only through a derived table.
            (Self::Next, _) => format!(
                "(SELECT {column} FROM (SELECT coalesce(max({column}), 0) + 1 AS {column} FROM {table}) AS next_batch)"
            ),
            (Self::Sql(expression), _) => expression.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::BUILT_IN;
    use crate::catalog::Catalog;
    use crate::target::Target;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn a_table_belongs_to_a_tool_by_its_name_and_columns() {
        for (table, tools) in [
            ("migrations (id int, timestamp bigint, name text)", "typeorm"),
            ("migrations (id int, migration text, batch int)", "laravel"),
            ("migrations (id int, timestamp bigint, name text, bird text)", ""),
            ("migrations (id int, name text, bird text)", ""),
            ("\"SequelizeMeta\" (name text)", "sequelize"),
            ("databasechangelog (id text, author text, filename text, tag text)", "liquibase"),
            ("kysely_migration (id int)", ""),
            ("ledger (id int, migration_name text, amount int)", ""),
        ] {
            let (target, mut catalog) =
                (Target { engine: Postgres, version: 15 }, Catalog::of(Default::default(), Default::default()));
            crate::replay(target, "schema.sql", &format!("CREATE TABLE {table}"), &mut catalog).unwrap();
            let found = BUILT_IN.iter().filter(|one| one.tables_in(&catalog.schema).next().is_some());
            assert_eq!(String::from_iter(found.map(|one| &*one.tool)), tools, "{table}");
        }
    }
}
