//! Whether a statement depends on the session's time zone. If one does, a file's SET TIME ZONE cannot be left out.

use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::mysql;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::data_type::{self, is_now};
use lockstep_sql::postgres::{self, ColumnChange, Statement, TableAction};
use lockstep_sql::token::{Token, tokens};

/// Functions and keywords that produce or convert times.
const OF_TIMES: &str = "age cast clock_timestamp current_date current_time current_timestamp date date_bin date_part \
    date_trunc extract localtime localtimestamp make_date make_timestamp make_timestamptz now statement_timestamp time \
    timeofday timestamp timestamptz timetz to_char to_date to_timestamp transaction_timestamp zone";

/// Texts that are read as times.
const MOMENTS: [&str; 5] = ["now", "today", "tomorrow", "yesterday", "allballs"];

const MONTHS: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// True when the statement may depend on the zone; what is not known may.
pub(super) fn matters(engine: Engine, sql: &str) -> bool {
    let tokens = tokens(engine, sql);
    let is_time = |token: &Token| {
        let is_string = token.kind == Kind::Text && token.dollar_body().is_none();
        is_string && reads_as_local_time(&lockstep_sql::unquoted(token.text.trim_start_matches(['e', 'E'])))
    };
    let says = |word: &str| tokens.iter().any(|token| token.is_word(word));
    let says_times = || OF_TIMES.split(' ').any(says);
    let verb = tokens.iter().find(|token| token.kind == Kind::Word).map(|token| token.text.to_lowercase());
    tokens.iter().any(is_time)
        || match verb.as_deref() {
            // What is selected is computed now.
            Some("create") => says("materialized") || (says("table") && says("select")),
            Some("alter") if only_adds_moments(engine, sql) => false,
            Some("alter") => says("type") || says("using") || (says_times() && says("default")),
            Some("insert") => says("select") || says_times(),
            Some("update" | "delete" | "select" | "with" | "do" | "call" | "merge" | "refresh") => true,
            _ => false,
        }
}

/// True for an ALTER TABLE of PostgreSQL that depends on the zone only by converting columns. Their rule takes the file's zone.
pub(super) fn only_converts(sql: &str) -> bool {
    let Ok(Statement::AlterTable(alter)) = postgres::parse(sql) else { return false };
    let converts = |action: &TableAction| {
        // A default is computed in the session that inserts.
        use ColumnChange::{DropDefault, DropNotNull, SetDefault, SetNotNull, SetType};
        matches!(
            action,
            TableAction::AlterColumn {
                change: SetType { .. } | SetDefault(_) | DropDefault | SetNotNull | DropNotNull,
                ..
            }
        )
    };
    alter.actions.iter().all(converts)
        && !tokens(Engine::Postgres, sql).iter().any(|token| token.kind == Kind::Text)
}

/// True for an ALTER TABLE of MariaDB or MySQL that only adds timestamps without a default, or with the present time. That is the
/// same moment in every zone.
fn only_adds_moments(engine: Engine, sql: &str) -> bool {
    let adds_moment = |clause: &Clause| {
        let Clause::AddColumn { new, .. } = clause else { return false };
        data_type::parts(&new.data_type).0 == "timestamp"
            && new.default.as_deref().is_none_or(is_now)
            && new.generated.is_none()
            && new.check.is_none()
    };
    lockstep_sql::is_mysql(engine)
        && matches!(mysql::parse(engine, sql), Ok(mysql::Statement::AlterTable(alter)) if alter.clauses.iter().all(adds_moment))
}

/// True for a text that may be a time and does not say its zone.
fn reads_as_local_time(text: &str) -> bool {
    let text = text.trim().to_lowercase();
    let joins_numbers = |near: &[u8]| matches!(near, [b'0'..=b'9', b'-' | b'/' | b':' | b'.', b'0'..=b'9']);
    let zone = text.rfind(['+', '-']).filter(|at| text[..*at].contains(':')).map(|at| &text[at + 1..]);
    let is_offset =
        |zone: &str| !zone.is_empty() && zone.bytes().all(|byte| byte.is_ascii_digit() || byte == b':');
    let says_zone = text.ends_with('z') || zone.is_some_and(is_offset);
    let is_written_out =
        text.contains(|c: char| c.is_ascii_digit()) && MONTHS.iter().any(|month| text.contains(month));
    let is_time = is_written_out || text.as_bytes().windows(3).any(joins_numbers);
    MOMENTS.contains(&text.as_str()) || (is_time && !says_zone)
}

#[cfg(test)]
mod tests {
    use super::{Engine, matters};

    #[test]
    fn what_means_another_moment_in_another_zone_is_found() {
        for sql in [
            "INSERT INTO a VALUES ('2020-01-01 10:00')",
            "INSERT INTO a (b) SELECT c FROM d",
            "INSERT INTO a VALUES (now())",
            "CREATE TABLE a (b timestamptz DEFAULT '2020-01-01')",
            "CREATE TABLE a AS SELECT b FROM c",
            "ALTER TABLE a ALTER COLUMN b TYPE text",
            "ALTER TABLE a ADD b timestamp DEFAULT now()",
            "UPDATE a SET b = c",
            "CREATE VIEW a AS SELECT 'May 5 2020'::timestamptz",
        ] {
            assert!(matters(Engine::Postgres, sql), "{sql}");
        }
        for sql in [
            "CREATE TABLE a (b timestamp with time zone DEFAULT now() NOT NULL)",
            "CREATE VIEW a AS SELECT b::date FROM c",
            "CREATE INDEX a ON b (updated_at)",
            "ALTER TABLE a ADD CONSTRAINT b FOREIGN KEY (c) REFERENCES d",
            "INSERT INTO a VALUES (1, 'one', '2020-01-01 10:00:00+00', '2020-01-01T10:00:00Z')",
            "COMMENT ON TABLE a IS 'x'",
        ] {
            assert!(!matters(Engine::Postgres, sql), "{sql}");
        }
    }

    #[test]
    fn a_new_timestamp_of_mysql_holds_the_same_moment_in_every_zone() {
        for (data_type, expected) in [("timestamp(6)", false), ("datetime(6)", true)] {
            let sql = format!("ALTER TABLE a ADD b {data_type} NOT NULL DEFAULT CURRENT_TIMESTAMP(6)");
            assert_eq!(matters(Engine::Mysql, &sql), expected, "{sql}");
        }
    }
}
