//! Which statements of a file share a transaction, and which ones would mean something else without it.

use super::{Control, Head, is_concurrent};
use crate::sqlite::{self, Statement};
use crate::token::{Reader, Token};
use lockstep_core::Engine;
use std::ops::Range;

/// Beginnings of the statements that PostgreSQL never runs inside a transaction.
const POSTGRES_NEVER: [&str; 7] = [
    "vacuum",
    "alter system",
    "create database",
    "drop database",
    "create tablespace",
    "drop tablespace",
    "discard all",
];

/// Beginnings of the statements that it runs inside one, except with certain options or on certain objects.
const POSTGRES_SOMETIMES: [&str; 8] = [
    "reindex",
    "cluster",
    "repack",
    "alter database",
    "create subscription",
    "alter subscription",
    "drop subscription",
    "discard",
];

/// Within a transaction, SQLite refuses or ignores these.
const SQLITE_PRAGMAS: [&str; 4] = ["foreign_keys", "journal_mode", "synchronous", "wal_checkpoint"];

/// Beginnings of the statements that MariaDB and MySQL can run without a commit.
const MYSQL_JOINING: [&str; 14] = [
    "select",
    "insert",
    "update",
    "delete",
    "replace",
    "with",
    "do",
    "set",
    "load",
    "show",
    "(",
    "savepoint",
    "rollback",
    "release",
];

/// The agent sets these itself, before each statement.
const TIMEOUTS: [&str; 2] = ["set local lock_timeout", "set local statement_timeout"];

/// True for a statement whose text shows that it cannot be part of a transaction. The server may refuse others, too.
pub fn needs_autocommit(engine: Engine, sql: &str) -> bool {
    let head = Head::of(engine, sql);
    match engine {
        Engine::Postgres => {
            let tokens = crate::token::tokens(engine, sql);
            let mut reader = Reader::new(&tokens);
            let commits_itself = match reader.one_of(&["reindex", "cluster", "repack", "alter database"]) {
                Some("reindex") => {
                    reader.group();
                    reader.one_of(&["schema", "database", "system"]).is_some()
                }
                Some("cluster") => {
                    reader.group();
                    reader.word("verbose");
                    reader.is_empty()
                }
                Some("repack") => {
                    let has_phases =
                        |options: Reader<'_>| options.find(&["concurrently", "analyze", "analyse"]).is_some();
                    reader.group().is_some_and(has_phases) || reader.is_empty() || reader.is_word("using index")
                }
                Some(_) => reader.name().is_some() && reader.is_word("set tablespace"),
                None => false,
            };
            commits_itself || head.is_any(&POSTGRES_NEVER) || (is_concurrent(sql) && !head.is_any(&["refresh"]))
        }
        Engine::Sqlite if head.is_any(&["pragma"]) => {
            matches!(sqlite::parse(sql), Some(Statement::Pragma(pragma)) if SQLITE_PRAGMAS.contains(&&*pragma.name))
        }
        Engine::Sqlite => head.is_any(&["vacuum"]),
        Engine::Mariadb | Engine::Mysql => !head.is_any(&MYSQL_JOINING),
    }
}

/// Also true where only PostgreSQL knows, as for the `REINDEX` of a table, which may be partitioned.
pub fn may_need_autocommit(sql: &str) -> bool {
    let head = Head::of(Engine::Postgres, sql);
    is_concurrent(sql) || head.is_any(&POSTGRES_NEVER) || head.is_any(&POSTGRES_SOMETIMES)
}

/// How the statements of a file fall into transactions.
#[derive(Clone, Copy, Debug)]
pub struct Transactions<'a> {
    pub engine: Engine,
    pub statements: &'a [String],
    /// True: a transaction lasts until the file commits. False: only from the file's own BEGIN on.
    pub is_joined: bool,
}

/// Why a statement would mean something else than in its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Separation {
    /// Its effect ends with its transaction, and later statements run outside of that.
    EndsEarly,
    /// This function reports on an earlier statement, and the agent's own statements come between the two.
    ReadsEarlier(&'static str),
}

impl<'a> Transactions<'a> {
    /// `is_transactional`: the file's tool puts it into a transaction.
    pub fn of(engine: Engine, statements: &'a [String], is_transactional: bool) -> Self {
        let runs_one_by_one =
            engine == Engine::Postgres && statements.iter().any(|sql| needs_autocommit(engine, sql));
        Self { engine, statements, is_joined: is_transactional && !runs_one_by_one }
    }

    /// The transaction that begins at this position. Empty if that statement runs alone.
    pub fn at(self, start: usize, can_join: &dyn Fn(&str) -> bool) -> Range<usize> {
        let mut has_begun = false;
        for (position, sql) in self.statements.iter().enumerate().skip(start) {
            // SQLite ignores a PRAGMA within the file's own transaction, and so must we.
            let can_join = || can_join(sql) || (has_begun && self.engine == Engine::Sqlite);
            match Control::of(self.engine, sql) {
                Some(Control::Commit) => return start..position + 1,
                Some(control) => has_begun |= control == Control::Begin,
                None if !can_join() => return start..position,
                None if !self.is_joined && !has_begun => return start..position + 1,
                None => {}
            }
        }
        start..self.statements.len()
    }

    /// From `start` on, the position of the first statement that is parted from one that it belongs with.
    pub fn first_separation(
        self,
        mut start: usize,
        can_join: &dyn Fn(&str) -> bool,
    ) -> Option<(usize, Separation)> {
        while start < self.statements.len() {
            let end = self.at(start, can_join).end.max(start + 1);
            let is_cut_short = end < self.statements.len()
                && Control::of(self.engine, &self.statements[end - 1]) != Some(Control::Commit);
            let separation = |position: usize| match self.engine {
                Engine::Postgres => (is_cut_short && ends_with_transaction(&self.statements[position]))
                    .then_some(Separation::EndsEarly),
                _ => unanswered_function(self.engine, &self.statements[start..=position])
                    .map(Separation::ReadsEarlier),
            };
            if let Some(found) = (start..end).find_map(|position| Some((position, separation(position)?))) {
                return Some(found);
            }
            start = end;
        }
        None
    }
}

/// True for a statement of PostgreSQL that sets, locks or creates something until its transaction ends.
fn ends_with_transaction(sql: &str) -> bool {
    let (head, tokens) = (Head::of(Engine::Postgres, sql), crate::token::tokens(Engine::Postgres, sql));
    let is_until_commit = |at: usize| {
        let mut reader = Reader::new(&tokens[at..]);
        if reader.word("set_config") {
            let arguments = reader.group().map(Reader::items).unwrap_or_default();
            return !arguments.get(2).is_some_and(|is_local| is_local.is_word("false"));
        }
        let phrases =
            ["on commit drop", "on commit delete", "pg_advisory_xact_lock", "pg_advisory_xact_lock_shared"];
        reader.one_of(&phrases).is_some()
    };
    // The body of a routine runs later.
    let is_routine = head.is_any(&["create"]) && (head.has("function") || head.has("procedure"));
    (head.is_any(&["set local", "lock"]) && !head.is_any(&TIMEOUTS))
        || (!is_routine && (0..tokens.len()).any(is_until_commit))
}

/// The function by which the last statement of a transaction asks about a statement before that transaction.
fn unanswered_function(engine: Engine, transaction: &[String]) -> Option<&'static str> {
    const ANY: &[&str] = &[];
    const INSERTS: &[&str] = &["insert", "replace", "with"];
    const WRITES: &[&str] = &["insert", "replace", "update", "delete", "with"];
    let functions: &[(&str, &[&str])] = match engine {
        Engine::Sqlite => &[("changes", WRITES), ("last_insert_rowid", INSERTS)],
        _ => &[("row_count", ANY), ("found_rows", &["select", "with", "("])],
    };
    let (sql, earlier) = transaction.split_last()?;
    let head = Head::of(engine, sql);
    if head.is_any(&["begin", "if", "case", "loop", "while", "repeat", "for"])
        || (head.is_any(&["create", "alter"]) && !head.has("table"))
    {
        // Within a body, it asks about that body's statements.
        return None;
    }
    let tokens = crate::token::tokens(engine, sql);
    let calls = |name: &str| {
        let is_call =
            |three: &[Token]| three[0].is_word(name) && three[1].is_symbol("(") && three[2].is_symbol(")");
        tokens.windows(3).any(is_call)
    };
    let is_answered =
        |verbs: &[&str]| earlier.iter().any(|sql| verbs.is_empty() || Head::of(engine, sql).is_any(verbs));
    functions.iter().find(|(name, verbs)| calls(name) && !is_answered(verbs)).map(|(name, _)| *name)
}

#[cfg(test)]
mod tests {
    use super::{Transactions, needs_autocommit};
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn only_what_no_transaction_can_hold_runs_alone() {
        for (engine, sql, expected) in [
            (Postgres, "REINDEX TABLE t", false),
            (Postgres, "REINDEX (VERBOSE) SCHEMA s", true),
            (Postgres, "REINDEX INDEX CONCURRENTLY i", true),
            (Postgres, "CLUSTER t USING i", false),
            (Postgres, "CLUSTER VERBOSE", true),
            (Postgres, "REPACK (VERBOSE) t USING INDEX i", false),
            (Postgres, "REPACK (CONCURRENTLY) t", true),
            (Postgres, "REPACK (VERBOSE, ANALYZE) t", true),
            (Postgres, "REPACK USING INDEX", true),
            (Postgres, "REFRESH MATERIALIZED VIEW CONCURRENTLY v", false),
            (Postgres, "ALTER DATABASE d SET timezone = 'UTC'", false),
            (Postgres, "ALTER DATABASE d SET TABLESPACE s", true),
            (Postgres, "DISCARD TEMP", false),
            (Postgres, "DISCARD ALL", true),
            (Sqlite, "PRAGMA main.foreign_keys = ON", true),
            (Sqlite, "PRAGMA defer_foreign_keys = ON", false),
        ] {
            assert_eq!(needs_autocommit(engine, sql), expected, "{sql}");
        }
    }

    #[test]
    fn a_statement_is_not_parted_from_its_transaction() {
        for (engine, file, expected) in [
            (Postgres, "SET LOCAL timezone = 'UTC'; UPDATE t SET a = b; REINDEX TABLE t", None),
            (Postgres, "SET LOCAL timezone = 'UTC'; UPDATE t SET a = b; VACUUM t", Some(0)),
            (Postgres, "VACUUM t; LOCK t; UPDATE t SET a = b", Some(1)),
            (Postgres, "CREATE TEMP TABLE a (b int) ON COMMIT DELETE ROWS; VACUUM t", Some(0)),
            (Postgres, "SELECT set_config('role', 'a', true); VACUUM t", Some(0)),
            (Postgres, "SELECT set_config('role', 'a', false); SET LOCAL lock_timeout = 1; VACUUM t", None),
            (Postgres, "BEGIN; LOCK t; UPDATE t SET a = b; COMMIT; VACUUM t", None),
            (Postgres, "BEGIN; LOCK t; VACUUM t; UPDATE t SET a = b; COMMIT", Some(1)),
            (Mariadb, "UPDATE t SET a = 1; SET @n = ROW_COUNT()", None),
            (Mariadb, "CALL p(); SET @n = ROW_COUNT()", Some(1)),
            (Mariadb, "UPDATE t SET a = 1; CALL p(ROW_COUNT())", Some(1)),
            (Mariadb, "SELECT a FROM t; DROP TABLE u; SET @a = 1; SET @n = FOUND_ROWS()", Some(3)),
            (Mariadb, "CREATE PROCEDURE p() SET @n = ROW_COUNT()", None),
            (Sqlite, "INSERT INTO t VALUES (1); CREATE TABLE u AS SELECT last_insert_rowid()", None),
            (Sqlite, "DELETE FROM t; COMMIT; INSERT INTO u VALUES (changes())", Some(2)),
        ] {
            let statements = Vec::from_iter(file.split("; ").map(str::to_owned));
            let found = Transactions::of(engine, &statements, true)
                .first_separation(0, &|sql| !needs_autocommit(engine, sql));
            assert_eq!(found.map(|(position, _)| position), expected, "{file}");
        }
    }
}
