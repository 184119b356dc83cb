//! The columns that an upgrade adds before its job. The old release does not know them.

use crate::Error;
use crate::syntax::Tokens;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::{Engine, Schema};
use lockstep_database::{JOB_APPLICATION_NAME, plain};
use lockstep_planner::source::File;
use lockstep_planner::{Catalog, Target, replay_all, script};
use std::collections::BTreeMap;
use std::fmt;

/// The files are only read, so every server version's syntax is welcome.
const NEWEST_VERSION: u32 = 9_999;

/// A column that exists when a job starts, and did not before the job's upgrade.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewColumn {
    /// As the catalog names it.
    table: String,
    name: String,
    /// True: it allows NULL only until the finish. So the new release never means a NULL in it.
    becomes_required: bool,
}

impl fmt::Display for NewColumn {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.table, self.name)
    }
}

impl NewColumn {
    /// True if the finish needs a value in every row, and the job may be the only source of that value.
    #[must_use]
    pub fn becomes_required(&self) -> bool {
        self.becomes_required
    }

    /// Those of the `columns` that have a NULL in the database at `dsn`, which is a URL or SQLite's path. `schema` is a tenant's.
    ///
    /// # Errors
    ///
    /// [`Error::Database`].
    pub async fn with_nulls(
        columns: &[Self],
        engine: Engine,
        dsn: &str,
        schema: Option<&str>,
    ) -> Result<Vec<Self>, Error> {
        // Under the job's name, the connection does not count as an unknown client.
        let separator = if dsn.contains('?') { '&' } else { '?' };
        let dsn = match engine {
            Engine::Postgres => format!("{dsn}{separator}application_name={JOB_APPLICATION_NAME}"),
            _ => dsn.to_owned(),
        };
        let (connection, mut found) = (plain::connect(engine, &dsn).await?, Vec::new());
        if let Some(schema) = schema {
            connection
                .batch(&format!("SET search_path = {}, public", lockstep_sql::quote(engine, schema)))
                .await?;
        }
        for column in columns {
            let table = match engine {
                // A tenant's table is on the search path.
                Engine::Postgres => column.table.trim_start_matches("public.").to_owned(),
                _ => lockstep_sql::quote(engine, &column.table),
            };
            let query = format!(
                "SELECT 1 FROM {table} WHERE {} IS NULL LIMIT 1",
                lockstep_sql::quote(engine, &column.name)
            );
            found.extend(connection.query(&query, &[]).await?.first().map(|_| column.clone()));
        }
        Ok(found)
    }
}

/// `before` and `after` are the upgrade's SQL on either side of the job. If in doubt, a column is not new.
pub(super) fn added(engine: Engine, before: &[&str], after: &[&str]) -> Vec<NewColumn> {
    let at_end = tables(engine, &[before, after].concat());
    let mut columns = Vec::new();
    for (name, table) in tables(engine, before) {
        // Only CREATE TABLE gives it a key, and on SQLite that statement also rebuilds an old table.
        let has_key = table.constraints.values().any(|constraint| constraint.kind == ConstraintKind::PrimaryKey);
        if engine == Engine::Sqlite && has_key {
            continue;
        }
        let last_columns = at_end.get(&name).map_or(&[][..], |table| &table.columns);
        columns.extend(table.columns.into_iter().map(|column| NewColumn {
            becomes_required: column.nullable
                && last_columns.iter().any(|last| last.name == column.name && !last.nullable),
            table: name.clone(),
            name: column.name,
        }));
    }
    columns
}

/// What the texts add to any schema. A statement with `IF NOT EXISTS` may add nothing.
fn tables(engine: Engine, texts: &[&str]) -> BTreeMap<String, Table> {
    let is_certain = |sql: &String| {
        let tokens = Tokens::of(engine, sql);
        !tokens.positions().any(|at| tokens.is(at, &["if"]) && tokens.is(at + 1, &["not"]))
    };
    let statements = texts.iter().flat_map(|text| script::split(engine, text).unwrap_or_default());
    let files = statements.map(|statement| statement.sql).filter(is_certain);
    let files = Vec::from_iter(files.map(|text| File { path: String::new(), shown: String::new(), text }));
    let mut catalog = Catalog::of(Schema::default(), BTreeMap::new());
    match replay_all(Target { engine, version: NEWEST_VERSION }, &files, &mut catalog) {
        Ok(_) => catalog.schema.tables,
        Err(_) => BTreeMap::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::added;
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn only_columns_that_the_old_release_cannot_have_are_new() {
        let rebuild = "CREATE TABLE new_t (id integer PRIMARY KEY, old text, a text NOT NULL);
            INSERT INTO new_t (id, old, a) SELECT id, old, a FROM t; DROP TABLE t; ALTER TABLE new_t RENAME TO t";
        for (engine, before, after, expected) in [
            (
                Postgres,
                "ALTER TABLE t ADD a int, ADD b int",
                "ALTER TABLE t ALTER a SET NOT NULL",
                "public.t.a! public.t.b",
            ),
            (Postgres, "CREATE TABLE n (id int PRIMARY KEY)", "ALTER TABLE t ADD a int", "public.n.id"),
            (Postgres, "ALTER TABLE t ADD IF NOT EXISTS a int; ALTER TABLE t RENAME b TO c", "", ""),
            (Postgres, "ALTER TABLE t ALTER a DROP NOT NULL", "ALTER TABLE t ALTER a SET NOT NULL", ""),
            (
                Mariadb,
                "ALTER TABLE t ADD a int; ALTER TABLE t MODIFY b int",
                "ALTER TABLE t MODIFY a int NOT NULL",
                "t.a!",
            ),
            (Mariadb, "ALTER TABLE t CHANGE a b int", "", ""),
            (Sqlite, "ALTER TABLE t ADD a text", rebuild, "t.a!"),
            (Sqlite, rebuild, "", ""),
        ] {
            let columns = added(engine, &[before], &[after]).into_iter();
            let shown =
                columns.map(|column| format!("{column}{}", if column.becomes_required { "!" } else { "" }));
            assert_eq!(Vec::from_iter(shown).join(" "), expected, "{before}");
        }
    }
}
