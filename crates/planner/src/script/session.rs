//! What a file says of its session and its transaction: left out where that changes nothing, refused where it would.
//!
//! Each step has a transaction and time limits of its own, on every node; a file cannot control them.

use super::cut::{Piece, directive_line};
use super::{Error, Line, session_mysql, time_zone};
use crate::name::{has_word, is_listed, words_in};
use lockstep_core::Engine;
use lockstep_sql::is_mysql;
use lockstep_sql::token::{Reader, tokens};
use serde::Serialize;

/// A statement that is not run, and why that is right.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LeftOut {
    /// Of its first word.
    pub line: Line,
    /// As written, without the semicolon.
    pub sql: String,
    /// In one sentence.
    pub why: String,
}

pub(super) const OWN_LIMITS: &str = "the agents set their own timeouts for each step";
pub(super) const NO_EFFECT: &str = "it does not affect the result of the statements";
const OWN_TRANSACTION: &str = "each step has a transaction of its own";
const OWN_LOCKS: &str = "each step takes the locks that it needs, briefly";
const MYSQL_LOCKS: &[&str] = &["lock table", "lock tables", "unlock table", "unlock tables"];
const CHECKED_AT_COMMIT: &str = "each step commits separately, which checks its constraints";

/// Settings that limit how long something may take.
const LIMITS: &str = "lock_timeout statement_timeout transaction_timeout idle_in_transaction_session_timeout \
    idle_session_timeout deadlock_timeout";

/// Search paths that find no table outside `public`.
const PUBLIC_PATHS: &[&str] = &["", "public", "$user, public", "\"$user\", public", "public, pg_catalog"];

/// Settings that schema changes do not depend on, with the values for which that is so; no values: all.
const WITHOUT_BEARING: [(&str, &[&str]); 14] = [
    ("application_name", &[]),
    ("check_function_bodies", &[]),
    ("client_encoding", &["utf8", "utf-8", "unicode"]),
    ("client_min_messages", &[]),
    ("default_table_access_method", &["heap"]),
    ("default_tablespace", &[""]),
    ("default_with_oids", &["false", "off"]),
    ("escape_string_warning", &[]),
    ("maintenance_work_mem", &[]),
    ("row_security", &[]),
    ("search_path", PUBLIC_PATHS),
    ("standard_conforming_strings", &["on", "true"]),
    ("work_mem", &[]),
    ("xmloption", &["content"]),
];

/// Statements that restore defaults. Those that would change the defaults are refused.
const RESETS: &[&str] = &[
    "reset all",
    "reset role",
    "reset session authorization",
    "set role none",
    "set session authorization default",
];

/// A statement that is run.
pub(super) struct Kept<'a> {
    pub(super) piece: Piece<'a>,
    /// True: the file has set the search path. It can only set it to `public`, or empty it.
    pub(super) has_public_path: bool,
}

/// Whether a file has set the search path, for the session and for the present transaction.
#[derive(Default)]
struct SearchPath {
    is_set: bool,
    is_set_locally: Option<bool>,
}

impl SearchPath {
    fn follow(&mut self, piece: &Piece<'_>) {
        let (name, value) = setting(&piece.sql);
        if commits(piece) {
            self.is_set_locally = None;
        } else if name == "search_path" && (starts(piece, &["set local"]) || has_word(&piece.sql, "true")) {
            self.is_set_locally = Some(value.is_some());
        } else if name == "search_path" || starts(piece, &["reset all"]) {
            *self = Self { is_set: value.is_some(), is_set_locally: None };
        }
    }
}

/// A statement that sets or resets the search path of PostgreSQL.
pub(crate) struct PathSetting {
    /// False: it names a schema other than `public`.
    pub(crate) is_public: bool,
}

/// `None` for any other statement.
pub(crate) fn search_path(sql: &str) -> Option<PathSetting> {
    let piece = Piece { sql: sql.into(), line: 0, comments: Vec::new() };
    let (name, value) = is_setting(&piece).then(|| setting(sql))?;
    let is_public = value.is_none_or(|value| PUBLIC_PATHS.contains(&value.as_str()));
    (name == "search_path" || starts(&piece, &["reset all"])).then_some(PathSetting { is_public })
}

/// For a file that runs as written.
pub(super) fn keep_all(engine: Engine, pieces: Vec<Piece<'_>>) -> Vec<Kept<'_>> {
    let mut path = SearchPath::default();
    let kept = pieces.into_iter().map(|piece| {
        if engine == Engine::Postgres && (is_setting(&piece) || commits(&piece)) {
            path.follow(&piece);
        }
        Kept { piece, has_public_path: path.is_set_locally.unwrap_or(path.is_set) }
    });
    kept.collect()
}

/// Takes out what is not run.
///
/// # Errors
///
/// A transaction that is not ended, or given up; a setting on which the statements after it could depend; a directive above
/// something that is not run.
pub(super) fn leave_out(engine: Engine, pieces: Vec<Piece<'_>>) -> Result<(Vec<Kept<'_>>, Vec<LeftOut>), Error> {
    check_transactions(engine, &pieces)?;
    let has_named_zone = named_zone(engine, &pieces).is_some();
    let needs_zone =
        |sql: &str| time_zone::matters(engine, sql) && !(has_named_zone && time_zone::only_converts(sql));
    let zone_matters =
        engine != Engine::Sqlite && pieces.iter().any(|piece| !is_setting(piece) && needs_zone(&piece.sql));
    let zero_matters = is_mysql(engine) && pieces.iter().any(session_mysql::may_number_zero);
    let (mut kept, mut left_out) = (Vec::with_capacity(pieces.len()), Vec::new());
    let mut path = SearchPath::default();
    for piece in pieces {
        let why = match engine {
            _ if controls_transaction(&piece) => Some(OWN_TRANSACTION),
            Engine::Postgres if starts(&piece, &["lock"]) => Some(OWN_LOCKS),
            Engine::Postgres if is_setting(&piece) => Some(postgres_setting(&piece, zone_matters)?),
            Engine::Mariadb | Engine::Mysql if starts(&piece, MYSQL_LOCKS) => Some(OWN_LOCKS),
            Engine::Mariadb | Engine::Mysql => session_mysql::without_bearing(&piece, zone_matters, zero_matters)?,
            // SQLite's settings have rules of their own.
            Engine::Postgres | Engine::Sqlite => None,
        };
        let Some(why) = why else {
            kept.push(Kept { piece, has_public_path: path.is_set_locally.unwrap_or(path.is_set) });
            continue;
        };
        if let Some(line) = directive_line(&piece.comments) {
            let problem = format!("the directive is above a statement that is not run ({why}): remove it");
            return Err(Error { line, problem });
        }
        if engine == Engine::Postgres {
            path.follow(&piece);
        }
        left_out.push(LeftOut { line: piece.line.into(), sql: piece.sql.into_owned(), why: why.to_owned() });
    }
    Ok((kept, left_out))
}

/// The zone of a file of PostgreSQL that sets one, once, before all statements that depend on it. It is a literal that means the same
/// behind AT TIME ZONE, which reads offsets and abbreviations in another way.
pub(super) fn named_zone(engine: Engine, pieces: &[Piece<'_>]) -> Option<String> {
    let pieces = if engine == Engine::Postgres { pieces } else { &[] };
    let sets_zone =
        |piece: &&Piece<'_>| is_setting(piece) && (starts(piece, RESETS) || setting(&piece.sql).0 == "timezone");
    let is_dependent = |piece: &Piece<'_>| !is_setting(piece) && time_zone::matters(engine, &piece.sql);
    let last_dependent = pieces.iter().rposition(is_dependent)?;
    let [set] = Vec::from_iter(pieces[..last_dependent].iter().filter(sets_zone))[..] else { return None };
    if pieces.iter().take_while(|piece| !sets_zone(piece)).any(is_dependent) {
        return None;
    }

    let zone = setting(&set.sql).1?.trim_matches(['\'', '"']).to_owned();
    let is_plain = zone.chars().all(|character| character.is_ascii_alphabetic() || "/_".contains(character));
    (is_plain && (zone == "utc" || zone.contains('/'))).then(|| format!("'{zone}'"))
}

/// Each BEGIN must be followed by a COMMIT, without savepoints or a rollback. Only PostgreSQL ignores a nested BEGIN.
fn check_transactions(engine: Engine, pieces: &[Piece<'_>]) -> Result<(), Error> {
    let stray = |piece: &Piece<'_>| {
        piece.error(&format!(
            "cannot be part of a rollout, because {OWN_TRANSACTION}. Remove savepoints and rollbacks, \
             and end each BEGIN with a COMMIT"
        ))
    };
    let (mut open, mut depth) = (None, 0_usize);
    let controls = Vec::from_iter(pieces.iter().filter(|piece| controls_transaction(piece)));
    let own = match &controls[..] {
        // The file leaves the transaction that its tool has begun, and begins another for the tool to commit.
        [first, own @ .., last] if commits(first) && starts(last, &["begin", "start transaction"]) => own,
        all => all,
    };
    for &piece in own {
        if starts(piece, &["begin", "start transaction"]) && (open.is_none() || engine == Engine::Postgres) {
            (open, depth) = (open.or(Some(piece)), depth + 1);
        } else if starts(piece, &["set transaction isolation level"]) {
            // Batches and steps never shared a snapshot.
        } else if commits(piece) && depth > 0 {
            (open, depth) = (None, depth - 1);
        } else if commits(piece) && starts(piece, &["commit"]) {
            // It ends the transaction of the migration tool. A lone END is the rest of a body that was cut apart.
        } else {
            return Err(stray(piece));
        }
    }
    open.map_or(Ok(()), |piece| Err(stray(piece)))
}

/// The first words, in lower case.
fn words(piece: &Piece<'_>) -> Vec<String> {
    words_in(&piece.sql).into_iter().take(4).map(str::to_ascii_lowercase).collect()
}

/// True when the statement starts with one of these phrases.
fn starts(piece: &Piece<'_>, phrases: &[&str]) -> bool {
    let head = words(piece).join(" ") + " ";
    phrases.iter().filter_map(|phrase| head.strip_prefix(phrase)).any(|rest| rest.starts_with(' '))
}

fn commits(piece: &Piece<'_>) -> bool {
    starts(piece, &["commit", "end"])
        && words(piece).get(1).is_none_or(|word| word == "work" || word == "transaction")
}

fn controls_transaction(piece: &Piece<'_>) -> bool {
    starts(piece, &["begin", "commit", "end", "rollback", "abort", "savepoint", "release"])
        || starts(piece, &["start transaction", "prepare transaction", "set transaction"])
}

fn is_setting(piece: &Piece<'_>) -> bool {
    starts(piece, &["set", "reset", "pragma", "select set_config", "select pg_catalog set_config"])
}

/// The error for a setting that later statements could depend on.
pub(super) fn needs_session(piece: &Piece<'_>, remedy: &str) -> Error {
    piece.error(&format!(
        "would have to apply to later statements, but a session does not outlast a step: {remedy}"
    ))
}

/// Why a setting of PostgreSQL can be left out.
fn postgres_setting(piece: &Piece<'_>, zone_matters: bool) -> Result<&'static str, Error> {
    if starts(piece, RESETS) {
        return Ok(NO_EFFECT);
    }
    if starts(piece, &["set constraints"]) && piece.sql.trim_end().to_lowercase().ends_with(" immediate") {
        return Ok(CHECKED_AT_COMMIT);
    }
    let (name, value) = setting(&piece.sql);
    if is_listed(LIMITS, &name) {
        return Ok(OWN_LIMITS);
    }
    let known = WITHOUT_BEARING.iter().find(|(known, _)| *known == name);
    let is_without =
        |values: &[&str]| value.as_deref().is_none_or(|value| values.is_empty() || values.contains(&value));
    let is_unused_zone = name == "timezone" && !zone_matters;
    if is_unused_zone || known.is_some_and(|(_, values)| is_without(values)) {
        return Ok(NO_EFFECT);
    }
    let remedy = match name.as_str() {
        "search_path" => "qualify each name with its schema instead",
        "role" | "session" => {
            "let the agents' role own the objects that the file creates, or grant privileges afterwards"
        }
        "timezone" => {
            "write each time with its zone ('2020-01-01 10:00+00'), convert with AT TIME ZONE, \
             and remove this statement"
        }
        "constraints" => "declare the constraints that need it as DEFERRABLE INITIALLY DEFERRED",
        _ => "make its effect explicit in each statement, or set it for the role that the agents connect as",
    };
    Err(needs_session(piece, remedy))
}

/// Name and value of a setting; no value: it is reset. Both in lower case and without quotes around them.
fn setting(sql: &str) -> (String, Option<String>) {
    let tokens = tokens(Engine::Postgres, &sql.to_lowercase());
    let mut reader = Reader::new(&tokens);
    let unquoted = |text: String| text.trim_matches('\'').to_owned();
    if reader.is_word("select") && reader.skip_past("set_config") {
        let mut arguments = reader.group().into_iter().flat_map(Reader::items).map(|item| unquoted(item.text()));
        return (arguments.next().unwrap_or_default(), arguments.next());
    }
    reader.take(1);
    reader.one_of(&["session", "local"]);
    if reader.word("time zone") {
        return ("timezone".to_owned(), Some(reader.text()));
    }
    if reader.word("names") {
        return ("client_encoding".to_owned(), Some(unquoted(reader.text())));
    }
    // A name with a dot is the application's own.
    let name = reader.name().filter(|_| !reader.is_symbol(".")).unwrap_or_default();
    let has_value = (reader.symbol("=") || reader.word("to")) && !reader.is_word("default");
    (name, has_value.then(|| unquoted(reader.text())))
}

#[cfg(test)]
mod tests {
    use crate::script::tests::check;
    use lockstep_core::Engine::{Postgres, Sqlite};

    #[test]
    fn transactions_are_left_out() {
        for engine in [Postgres, Sqlite] {
            check(engine, "BEGIN; a; b; COMMIT;", "a; b | BEGIN; COMMIT");
            check(engine, "begin transaction; a; end transaction", "a | begin transaction; end transaction");
            check(engine, "a; BEGIN; b; COMMIT; BEGIN; c; COMMIT; d", "a; b; c; d | BEGIN; COMMIT; BEGIN; COMMIT");
            check(engine, "COMMIT; a; BEGIN; b; COMMIT; BEGIN", "a; b | COMMIT; BEGIN; COMMIT; BEGIN");
            check(engine, "a; COMMIT; b; commit", "a; b | COMMIT; commit");
            check(engine, "-- remark\nBEGIN;\na;\nCOMMIT;\n-- end", "a | BEGIN; COMMIT");
        }
        check(Postgres, "start transaction isolation level serializable; a; commit work", "a | start");
        check(Postgres, "SET lock_timeout='1s'; BEGIN; a; COMMIT;", "a | SET lock_timeout='1s'; BEGIN; COMMIT");
        check(
            Sqlite,
            "PRAGMA foreign_keys=off; BEGIN; a; COMMIT; PRAGMA foreign_keys=on",
            "PRAGMA foreign_keys=off; a; PRAGMA foreign_keys=on | BEGIN; COMMIT",
        );
    }

    #[test]
    fn any_other_transaction_is_refused_where_it_stands() {
        check(Sqlite, "BEGIN;\na;\nBEGIN;\nb;\nCOMMIT", "line 3: `BEGIN` cannot be part of");
        check(Postgres, "BEGIN; a; BEGIN; b; COMMIT; COMMIT", "a; b | BEGIN; BEGIN; COMMIT; COMMIT");
        check(
            Postgres,
            "BEGIN; LOCK TABLE t IN SHARE MODE; a; COMMIT",
            "a | BEGIN; LOCK TABLE t IN SHARE MODE; COMMIT",
        );
        check(Postgres, "BEGIN;\na", "line 1: `BEGIN` cannot be part of");
        check(Postgres, "a;\nEND", "line 2: `END` cannot be part of");
        check(Postgres, "BEGIN;\na;\nSAVEPOINT x;\nb;\nCOMMIT", "line 3: `SAVEPOINT x` cannot be part of");
        check(Postgres, "BEGIN;\na;\nROLLBACK", "line 3: `ROLLBACK` cannot be part of");
        check(Postgres, "a; COMMIT PREPARED 'x'", "line 1: `COMMIT PREPARED 'x'` cannot be part of");
    }

    #[test]
    fn settings_are_left_out_only_when_nothing_depends_on_them() {
        for text in [
            "SET lock_timeout = '2s'",
            "set local statement_timeout to 0",
            "SET SESSION lock_timeout TO DEFAULT",
            "RESET lock_timeout",
            "SET client_encoding = 'UTF8'",
            "SET standard_conforming_strings = on",
            "SELECT pg_catalog.set_config('search_path', '', false)",
            "SET search_path TO public",
            "SET default_table_access_method = heap",
            "SET timezone = 'UTC'",
            "SET SESSION TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE",
            "RESET timezone",
            "RESET ROLE",
            "SET ROLE NONE",
            "SET CONSTRAINTS \"b_a\" IMMEDIATE",
        ] {
            check(Postgres, &format!("{text}; a"), &format!("a | {text}"));
        }
        for (text, remedy) in [
            ("SET search_path = app", "qualify each name with its schema instead"),
            ("SET standard_conforming_strings = off", "make its effect explicit in each statement"),
            ("SET ROLE owner", "let the agents' role"),
            ("SET CONSTRAINTS ALL DEFERRED", "declare the constraints"),
            ("SET default_tablespace = fast", "make its effect explicit in each statement"),
            ("SET client_encoding = 'LATIN1'", "make its effect explicit in each statement"),
            ("SET TIME ZONE 'UTC'; UPDATE a SET b = c", "write each time with its zone"),
        ] {
            let setting = text.split(';').next().unwrap_or(text);
            let why = "would have to apply to later statements, but a session does not outlast a step";
            check(Postgres, &format!("{text}; a"), &format!("line 1: `{setting}` {why}: {remedy}"));
        }
    }

    #[test]
    fn directives_above_what_is_not_run_are_refused() {
        let text = "-- lockstep: irreversible\nBEGIN;\na;\nCOMMIT";
        check(Postgres, text, "line 1: the directive is above a statement that is not run");
    }
}
