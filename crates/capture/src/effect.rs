//! What a recorded statement does. A table that is not known to be the server's own counts as the application's.

use crate::syntax::{Name, Tokens};
use lockstep_core::Engine;
use std::collections::BTreeSet;

const CATALOG_SCHEMAS: [&str; 5] = ["information_schema", "mysql", "performance_schema", "pg_catalog", "sys"];

/// Statements that change nothing, and return no rows of a table that no earlier statement has named.
const WITHOUT_EFFECT: [&str; 13] = [
    "close",
    "deallocate",
    "desc",
    "describe",
    "discard",
    "explain",
    "fetch",
    "lock",
    "move",
    "pragma",
    "show",
    "unlock",
    "use",
];

const WRITE_VERBS: [&str; 6] = ["insert", "update", "delete", "merge", "replace", "truncate"];

/// Keywords between such a verb and its table.
const BEFORE_TABLE: [&str; 10] =
    ["abort", "fail", "from", "ignore", "into", "low_priority", "only", "or", "replace", "table"];

const QUERY_VERBS: [&str; 7] = ["select", "values", "table", "declare", "copy", "with", "("];

/// They begin a setting, or transaction control.
const SESSION_VERBS: [&str; 10] =
    ["set", "reset", "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release"];

/// Built-in functions whose result depends on a sequence, or on the rows that the previous statement has affected.
const USING_STATE: [&str; 5] = ["changes", "nextval", "row_count", "setval", "total_changes"];

/// The first keywords of all statements that are no [`Effect::Definition`].
pub(crate) fn keywords_of_data() -> impl Iterator<Item = &'static str> {
    WITHOUT_EFFECT.into_iter().chain(WRITE_VERBS).chain(QUERY_VERBS).chain(SESSION_VERBS)
}

/// What a statement does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// It reads the catalog, takes a lock, or the like.
    None,
    Control(Control),
    Setting,
    /// DDL, and anything else that every node can run for itself.
    Definition,
    Write {
        table: String,
        verb: Verb,
    },
    /// It gives rows to the framework.
    Read {
        tables: Vec<String>,
    },
    /// It gives the framework the result of a function that may use rows.
    Call {
        function: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    InsertValues,
    InsertSelect,
    Delete,
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    Begin,
    Commit,
    Rollback,
    Savepoint(String),
    Release(String),
    RollbackTo(String),
    Autocommit(bool),
}

/// Names that only the server can tell apart, in lower case.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    /// The server's own tables that need no schema before their name.
    pub(crate) catalog_tables: BTreeSet<String>,
    /// The functions of the application and of extensions.
    pub(crate) functions: BTreeSet<String>,
}

impl Names {
    /// Notes a function that the statement creates or drops: it may be gone when the server is asked.
    pub(crate) fn learn(&mut self, tokens: &Tokens<'_>) {
        let Some(keyword) = tokens.find(&["function"]) else { return };
        let start = (keyword + 1..).find(|&at| !tokens.is(at, &["if", "not", "exists"]));
        self.functions.extend(start.and_then(|at| tokens.name(at)).map(|(name, _)| name.bare));
    }

    fn is_catalog(&self, table: &Name) -> bool {
        match &table.schema {
            Some(schema) if CATALOG_SCHEMAS.contains(&schema.as_str()) => true,
            _ => self.catalog_tables.contains(&table.bare),
        }
    }
}

impl Effect {
    pub(crate) fn of(engine: Engine, tokens: &Tokens<'_>, names: &Names) -> Self {
        if let Some(control) = control(tokens) {
            return Self::Control(control);
        }
        let verb = match tokens.is(0, &["with"]) {
            true => tokens.find(&["select", "insert", "update", "delete", "merge"]).unwrap_or_default(),
            false => 0,
        };
        let is = |keywords: &[&str]| tokens.is(verb, keywords);
        match () {
            () if is(&["pragma"]) && tokens.is(1, &["user_version"]) && tokens.is(2, &["="]) => Self::Definition,
            () if is(&WITHOUT_EFFECT) => Self::None,
            () if is(&["set"]) && tokens.find(&["transaction"]).is_some() => Self::None,
            () if is(&["set", "reset"]) => Self::Setting,
            () if is(&WRITE_VERBS) => write(tokens, verb),
            () if is(&["select"]) && engine == Engine::Postgres && tokens.find(&["into"]).is_some() => {
                Self::Definition
            }
            () if is(&QUERY_VERBS) => query(tokens, names),
            () => Self::Definition,
        }
    }

    pub(crate) fn written_table(self) -> Option<String> {
        if let Self::Write { table, .. } = self { Some(table) } else { None }
    }

    /// True when a rollback undoes it.
    pub(crate) fn is_change(&self) -> bool {
        matches!(self, Self::Definition | Self::Write { .. })
    }
}

fn control(tokens: &Tokens<'_>) -> Option<Control> {
    let last = tokens.0.len().checked_sub(1)?;
    let savepoint = || Some(tokens.name(last)?.0.bare);
    let is = |keywords: &[&str]| tokens.is(0, keywords);
    Some(match () {
        // MariaDB's `BEGIN NOT ATOMIC` starts a block.
        () if is(&["begin"]) && !tokens.is(2, &["atomic"]) => Control::Begin,
        () if is(&["start"]) && tokens.is(1, &["transaction"]) => Control::Begin,
        () if is(&["commit", "end"]) => Control::Commit,
        () if is(&["rollback"]) && tokens.find(&["to"]).is_some() => Control::RollbackTo(savepoint()?),
        () if is(&["rollback", "abort"]) => Control::Rollback,
        () if is(&["savepoint"]) => Control::Savepoint(savepoint()?),
        () if is(&["release"]) => Control::Release(savepoint()?),
        () if is(&["set"]) => {
            let name = tokens.find(&["autocommit", "@@autocommit"])?;
            Control::Autocommit(tokens.is(name + 2, &["1", "on", "true"]))
        }
        () => return None,
    })
}

fn write(tokens: &Tokens<'_>, verb: usize) -> Effect {
    let start = (verb + 1..).find(|&at| !tokens.is(at, &BEFORE_TABLE));
    let table = start.and_then(|at| tokens.name(at)).map(|(name, _)| name.bare).unwrap_or_default();
    let verb = match () {
        () if tokens.is(verb, &["delete", "truncate"]) => Verb::Delete,
        () if tokens.is(verb, &["insert"]) && tokens.find(&["values"]).is_some() => Verb::InsertValues,
        () if tokens.is(verb, &["insert"]) && tokens.find(&["select"]).is_some() => Verb::InsertSelect,
        () => Verb::Other,
    };
    // A plain INSERT returns only its own values and generated ones. The second run shows whether those are used.
    let returns_stored_rows = verb != Verb::InsertValues || tokens.find(&["conflict", "duplicate"]).is_some();
    match tokens.find(&["returning"]) {
        Some(_) if returns_stored_rows => Effect::Read { tables: vec![table] },
        _ => Effect::Write { table, verb },
    }
}

fn query(tokens: &Tokens<'_>, names: &Names) -> Effect {
    let tables = tokens.tables().into_iter().filter(|table| !names.is_catalog(table));
    let tables = Vec::from_iter(tables.map(|table| table.bare));
    if !tables.is_empty() {
        return Effect::Read { tables };
    }
    let uses_state = |name: &String| names.functions.contains(name) || USING_STATE.contains(&name.as_str());
    match tokens.calls().find(uses_state) {
        Some(function) => Effect::Call { function },
        // Kysely sets a timeout for that one statement.
        None if tokens.calls().any(|name| name == "pg_advisory_lock") => Effect::None,
        None if tokens.calls().any(|name| name == "set_config") => Effect::Setting,
        None => Effect::None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Effect, Names};
    use crate::syntax::Tokens;
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn statements_are_told_apart() {
        let mut names = Names { catalog_tables: ["pg_class".to_owned()].into(), ..Names::default() };
        names.learn(&Tokens::of(Postgres, "DROP FUNCTION IF EXISTS app.\"Fill\"()"));
        for (engine, sql, expected) in [
            (Postgres, "SELECT 1 FROM pg_class c JOIN information_schema.columns ON true", "None"),
            (Postgres, "SELECT pg_try_advisory_lock(1)", "None"),
            (Postgres, "SELECT 1 FROM pg_search_documents", r#"Read { tables: ["pg_search_documents"] }"#),
            (Postgres, "DELETE FROM ONLY a RETURNING id", r#"Read { tables: ["a"] }"#),
            (
                Postgres,
                "INSERT INTO a VALUES (1) ON CONFLICT DO NOTHING RETURNING id",
                r#"Read { tables: ["a"] }"#,
            ),
            (Postgres, "INSERT INTO s.a VALUES (1) RETURNING id", r#"Write { table: "a", verb: InsertValues }"#),
            (Postgres, "WITH b AS (SELECT 1) UPDATE a SET c = 1", r#"Write { table: "a", verb: Other }"#),
            (Sqlite, "INSERT OR REPLACE INTO [a] SELECT 1", r#"Write { table: "a", verb: InsertSelect }"#),
            (Postgres, "SELECT app.\"Fill\"()", r#"Call { function: "fill" }"#),
            (Postgres, "SELECT setval('s', 5)", r#"Call { function: "setval" }"#),
            (Mariadb, "SELECT ROW_COUNT()", r#"Call { function: "row_count" }"#),
            (Postgres, "SELECT * INTO b FROM a", "Definition"),
            (Postgres, "SELECT set_config('TimeZone', 'UTC', false)", "Setting"),
            (Postgres, "ROLLBACK TO SAVEPOINT \"s1\"", r#"Control(RollbackTo("s1"))"#),
            (Mariadb, "SET AUTOCOMMIT = 0", "Control(Autocommit(false))"),
            (Mariadb, "BEGIN NOT ATOMIC SELECT 1; END", "Definition"),
            (Sqlite, "PRAGMA foreign_keys = OFF", "None"),
        ] {
            assert_eq!(format!("{:?}", Effect::of(engine, &Tokens::of(engine, sql), &names)), expected, "{sql}");
        }
    }
}
