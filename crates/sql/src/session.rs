//! What a statement does to its session or its transaction, for files that run as written.

mod transaction;

pub use transaction::{Separation, Transactions, may_need_autocommit, needs_autocommit};

use crate::token::{Token, opened};
use crate::{is_mysql, literal, sqlite, tokens};
use lockstep_core::Engine;
use std::collections::BTreeSet;

/// Beginnings of what looks like a setting, but lasts longer or shorter than the session.
const NOT_OF_SESSION: [&str; 12] = [
    "set local",
    "set constraints",
    "set statement",
    "set global",
    "set persist",
    "set persist_only",
    "set password",
    "set default role",
    "pragma user_version",
    "pragma application_id",
    "pragma schema_version",
    "pragma optimize",
];

/// The role under which a file's migration tool would run it on PostgreSQL: of those that the agent may act for, the one that owns most
/// tables. The file's views and routines then bypass no row security.
pub const TABLE_OWNER: &str = "SELECT pg_catalog.pg_get_userbyid(relowner)::text FROM pg_catalog.pg_class
    WHERE relkind IN ('r', 'p') AND oid >= 16384 AND relpersistence <> 't' AND relname !~ '^lockstep_'
        AND relnamespace::pg_catalog.regnamespace::text <> 'lockstep'
        AND pg_catalog.pg_has_role(relowner, 'USAGE') AND pg_catalog.has_schema_privilege(relowner, relnamespace, 'CREATE')
    GROUP BY relowner ORDER BY pg_catalog.count(*) DESC, pg_catalog.pg_get_userbyid(relowner) = session_user DESC, 1 LIMIT 1";

/// Takes that role for the session, in order to run these statements.
pub fn act_as_table_owner<'a>(statements: impl IntoIterator<Item = &'a String>) -> String {
    let take_role =
        format!("SELECT pg_catalog.set_config('role', owner, false) FROM ({TABLE_OWNER}) AS found (owner)");
    Vec::from_iter(hand_over(statements).into_iter().chain([take_role])).join("; ")
}

/// Gives that role the agent's views, routines and schemas that these statements may change. Planned steps have created them, and
/// after a migration tool they would be that role's.
pub fn hand_over<'a>(statements: impl IntoIterator<Item = &'a String>) -> Option<String> {
    let engine = Engine::Postgres;
    let changed_names = |sql: &String| {
        let creates = begins_with_any(engine, sql, &["create"]);
        let is_body =
            |token: &Token| creates && (token.is_symbol("(") || token.is_word("as") || token.is_word("execute"));
        let head = opened(engine, sql).into_iter().take_while(|token| !is_body(token)).filter(Token::is_name);
        Vec::from_iter(head.flat_map(|token| [token.value.to_lowercase(), token.value]))
    };
    let verbs = ["create", "alter", "drop", "comment", "grant", "revoke", "refresh", "do"];
    let changing = statements.into_iter().filter(|sql| begins_with_any(engine, sql, &verbs));
    let names = BTreeSet::from_iter(changing.flat_map(changed_names).map(|name| literal(engine, &name)));
    let names = Some(Vec::from_iter(names).join(", ")).filter(|names| !names.is_empty())?;
    let body = format!(
        "DECLARE names name[] := ARRAY[{names}]; heir text := ({TABLE_OWNER}); target text;
        BEGIN FOR target IN SELECT pg_catalog.concat_ws(' ', kind, own.identity) FROM (
            SELECT tableoid, oid, CASE relkind WHEN 'v' THEN 'VIEW' ELSE 'MATERIALIZED VIEW' END, relname, relnamespace, relowner
                FROM pg_catalog.pg_class WHERE relkind IN ('v', 'm')
            UNION ALL SELECT tableoid, oid, 'ROUTINE', proname, pronamespace, proowner FROM pg_catalog.pg_proc
            UNION ALL SELECT tableoid, oid, 'SCHEMA', nspname, oid, nspowner FROM pg_catalog.pg_namespace
        ) AS object (class, id, kind, name, namespace, owner), pg_catalog.pg_identify_object(class, id, 0) AS own
        WHERE object.name = ANY (names) AND object.name !~ '^lockstep' AND id >= 16384
            AND pg_catalog.pg_get_userbyid(owner) = session_user AND heir <> session_user
            AND namespace IN (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname <> 'lockstep'
                AND nspname = ANY (names || pg_catalog.current_schemas(false)))
            AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE classid = class AND objid = id AND deptype = 'e')
        ORDER BY kind <> 'SCHEMA'
        LOOP EXECUTE pg_catalog.format('ALTER %s OWNER TO %I', target, heir); END LOOP; END"
    );
    Some(format!("DO {}", literal(engine, &body)))
}

/// A statement that is not sent: the agent begins and commits the file's transactions itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Control {
    /// The statements up to the next `Commit` belong together.
    Begin,
    /// It ends a transaction, as MySQL's `LOCK TABLES` does too.
    Commit,
    /// It sets the isolation level.
    Ignored,
    /// It gives up a transaction, hands it to another session, or leaves the node's database.
    Unsupported,
}

impl Control {
    /// `None` for any other statement, savepoints included.
    pub fn of(engine: Engine, sql: &str) -> Option<Self> {
        let head = Head::of(engine, sql);
        if head.is_any(&["rollback", "abort"]) {
            return (!head.has("to")).then_some(Self::Unsupported);
        }
        let locks_tables = head.is_any(&["lock table", "lock tables", "unlock table", "unlock tables"]);
        if head.is_any(&["prepare transaction", "commit prepared", "xa", "use"]) {
            Some(Self::Unsupported)
        } else if head.is_any(&["begin", "start transaction"]) && !head.has("atomic") {
            Some(Self::Begin)
        } else if head.is_any(&["commit", "end"]) || (is_mysql(engine) && locks_tables) {
            Some(Self::Commit)
        } else {
            head.is_any(&["set transaction"]).then_some(Self::Ignored)
        }
    }
}

/// Whether a statement of SQLite turns foreign keys on or off. `None` for any other statement.
pub fn foreign_keys_setting(sql: &str) -> Option<bool> {
    match begins_with_any(Engine::Sqlite, sql, &["pragma"]).then(|| sqlite::parse(sql))?? {
        sqlite::Statement::Pragma(pragma) if pragma.name == "foreign_keys" && !pragma.value.is_empty() => {
            Some(pragma.is_on())
        }
        _ => None,
    }
}

/// True for a statement of SQLite that runs without foreign keys, whatever its file has set.
///
/// `DROP TABLE` would first delete all rows, and that cascades: a rebuild would empty the table's children. On a copy, an `INSERT` would
/// miss the rows that it refers to.
pub fn suspends_foreign_keys(sql: &str, is_on_copy: bool) -> bool {
    let head = Head::of(Engine::Sqlite, sql);
    head.is_any(&["drop table"]) || (is_on_copy && head.is_any(&["insert into", "insert or ignore"]))
}

/// The statements of SQLite for a plain connection to a copy, with pragmas around each that [suspends foreign keys](suspends_foreign_keys).
pub fn for_sqlite_copy<'a>(statements: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    let (mut are_keys_on, mut sent) = (false, Vec::new());
    for sql in statements {
        are_keys_on = foreign_keys_setting(sql).unwrap_or(are_keys_on);
        match are_keys_on && suspends_foreign_keys(sql, true) {
            true => sent.extend(["PRAGMA foreign_keys = OFF", sql, "PRAGMA foreign_keys = ON"].map(str::to_owned)),
            false => sent.push(sql.clone()),
        }
    }
    sent
}

/// True for a pragma that would wait for all other connections to close, or lock them out.
pub fn excludes_other_connections(name: &str, value: &str) -> bool {
    let is = |wanted: &str| value.eq_ignore_ascii_case(wanted);
    match name.to_ascii_lowercase().as_str() {
        "journal_mode" => !is("") && !is("wal"),
        "locking_mode" => is("exclusive"),
        _ => false,
    }
}

/// A concurrent build of PostgreSQL waits for old transactions, and nobody waits behind it. `REPACK` is none: it ends with a lock that
/// stops all clients.
pub fn is_concurrent(sql: &str) -> bool {
    tokens(Engine::Postgres, sql).any(|token| token.is_word("concurrently"))
        && !begins_with_any(Engine::Postgres, sql, &["repack"])
}

/// True for a statement that only sets something until the session ends.
pub fn is_setting(engine: Engine, sql: &str) -> bool {
    let head = Head::of(engine, sql);
    let sets_config = head.is_any(&["select set_config", "select pg_catalog . set_config"])
        && tokens(engine, sql).all(|token| !token.is_word("true") && !token.is_word("from"));
    sets_config || (head.is_any(&["set", "reset", "pragma"]) && !head.is_any(&NOT_OF_SESSION))
}

/// True when the statement begins with one of these phrases, which are in lower case.
pub fn begins_with_any(engine: Engine, sql: &str, phrases: &[&str]) -> bool {
    Head::of(engine, sql).is_any(phrases)
}

/// The first tokens of a statement, in lower case.
struct Head(Vec<String>);

impl Head {
    fn of(engine: Engine, sql: &str) -> Self {
        Self(tokens(engine, sql).take(4).map(|token| token.text.to_ascii_lowercase()).collect())
    }

    fn is_any(&self, phrases: &[&str]) -> bool {
        let begins = |phrase: &&str| self.0.iter().take(phrase.split(' ').count()).eq(phrase.split(' '));
        phrases.iter().any(begins)
    }

    fn has(&self, word: &str) -> bool {
        self.0.iter().any(|own| own == word)
    }
}

#[cfg(test)]
mod tests {
    use super::{Control, is_concurrent, is_setting};
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn transactions_are_told_from_savepoints_and_blocks() {
        for (engine, sql, expected) in [
            (Postgres, "/* a */ start transaction isolation level serializable", Some(Control::Begin)),
            (Sqlite, "END TRANSACTION", Some(Control::Commit)),
            (Mariadb, "UNLOCK TABLES", Some(Control::Commit)),
            (Postgres, "LOCK TABLE t", None),
            (Mariadb, "BEGIN NOT ATOMIC SELECT 1; END", None),
            (Sqlite, "ROLLBACK TRANSACTION TO SAVEPOINT a", None),
            (Postgres, "ROLLBACK", Some(Control::Unsupported)),
            (Postgres, "COMMIT PREPARED 'a'", Some(Control::Unsupported)),
            (Mariadb, "USE other", Some(Control::Unsupported)),
            (Postgres, "PREPARE a AS SELECT 1", None),
        ] {
            assert_eq!(Control::of(engine, sql), expected, "{sql}");
        }
    }

    #[test]
    fn a_concurrent_repack_keeps_the_short_lock_timeout() {
        assert!(is_concurrent("REINDEX (CONCURRENTLY) TABLE t"));
        assert!(!is_concurrent("REPACK (CONCURRENTLY) t"));
    }

    #[test]
    fn a_setting_lasts_as_long_as_its_session() {
        for (engine, sql, expected) in [
            (Postgres, "SELECT pg_catalog.set_config('search_path', '', false)", true),
            (Postgres, "SELECT set_config('search_path', '', true)", false),
            (Postgres, "SET LOCAL ROLE a", false),
            (Mariadb, "SET @a = 1", true),
            (Mariadb, "SET STATEMENT max_statement_time = 1 FOR DELETE FROM t", false),
            (Sqlite, "PRAGMA user_version = 3", false),
        ] {
            assert_eq!(is_setting(engine, sql), expected, "{sql}");
        }
    }
}
