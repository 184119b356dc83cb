//! What the finished statements of a file have left in their session, and whether the rest needs it.
//!
//! It goes by words, also within strings, bodies and the database's own code: a needless question is better than a variable that silently reads as NULL.

use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::session::is_setting;
use lockstep_sql::token::{Token, opened};
use std::collections::BTreeSet;

/// Functions that report on the session's earlier statements.
const OF_EARLIER_STATEMENTS: [&str; 6] =
    ["currval", "lastval", "last_insert_id", "last_insert_rowid", "found_rows", "row_count"];

/// What follows `SET` where a routine of MySQL changes the session.
const MYSQL_SETTINGS: [&str; 6] =
    ["session", "names", "sql_mode", "time_zone", "foreign_key_checks", "unique_checks"];

/// Stands for the settings that cannot be repeated. Any statement may depend on them.
const SETTINGS: &str = "the settings that code has made";

/// A routine or trigger of the database.
pub(crate) struct Code {
    /// By which a statement reaches it: that of the routine, or of the trigger's table.
    pub(crate) name: String,
    /// `None`: the agent may not read it.
    pub(crate) text: Option<String>,
}

/// The statements that give a new session the same settings.
pub(super) fn settings(engine: Engine, done: &[String]) -> Vec<&String> {
    follow(engine, done, &[]).0
}

/// The position of the first statement after `done` that needs something which a new session lacks, and its name.
pub(super) fn first_missing(
    engine: Engine,
    statements: &[String],
    done: usize,
    code: &[Code],
) -> Option<(usize, String)> {
    let mut lost = follow(engine, &statements[..done], code).1;
    if lost.contains(SETTINGS) && done < statements.len() {
        return Some((done, SETTINGS.to_owned()));
    }
    for (position, sql) in statements.iter().enumerate().skip(done) {
        let mut words = words(sql);
        let created = created(&words).map(|at| words.remove(at));
        words.extend(
            reached(&words, code).into_iter().flatten().flat_map(self::words).filter(|word| is_variable(word)),
        );
        if let Some(name) = words.iter().find(|word| lost.contains(*word)) {
            return Some((position, name.clone()));
        }
        let inserts = words.first().is_some_and(|verb| verb == "insert");
        let is_renewed = |name: &String| inserts && OF_EARLIER_STATEMENTS.contains(&name.as_str());
        lost.retain(|name| Some(name) != created.as_ref() && !is_renewed(name));
    }
    None
}

/// Returns the settings that can be repeated, and the names of all else that the statements leave in the session.
fn follow<'a>(engine: Engine, done: &'a [String], code: &[Code]) -> (Vec<&'a String>, BTreeSet<String>) {
    let (mut settings, mut lost) = (Vec::new(), BTreeSet::new());
    for sql in done {
        let words = words(sql);
        let variables = Vec::from_iter(words.iter().filter(|word| is_variable(word)).cloned());
        let is_constant = variables.is_empty() || !sql.contains('(');
        if is_setting(engine, sql) && is_constant && !words.iter().any(|word| lost.contains(word)) {
            settings.push(sql);
        } else {
            lost.extend(OF_EARLIER_STATEMENTS.map(str::to_owned));
            lost.extend(left_by(engine, sql));
        }
        for text in reached(&words, code) {
            lost.extend(
                text.map_or_else(|| vec![SETTINGS.to_owned()], |text| left_by(engine, &format!("; {text}"))),
            );
        }
    }
    lost.extend(has_replaced_called_routine(done).then(|| SETTINGS.to_owned()));
    (settings, lost)
}

/// What a text may leave in the session. It may assign any variable that it names.
fn left_by(engine: Engine, text: &str) -> Vec<String> {
    let words = words(text);
    let names = words.iter().filter(|word| is_variable(word)).chain(created(&words).map(|at| &words[at]));
    names.cloned().chain(may_change_settings(engine, text).then(|| SETTINGS.to_owned())).collect()
}

/// The texts of the code that a statement with these words may run, also through other code.
fn reached<'a>(words: &[String], code: &'a [Code]) -> Vec<Option<&'a str>> {
    let (mut names, mut rest, mut texts) = (BTreeSet::from_iter(words.to_vec()), Vec::from_iter(code), Vec::new());
    while let Some(at) = rest.iter().position(|one| self::words(&one.name).iter().all(|word| names.contains(word)))
    {
        let text = rest.swap_remove(at).text.as_deref();
        names.extend(self::words(text.unwrap_or_default()));
        texts.push(text);
    }
    texts
}

/// True when the statements call a routine that they have not created, and then drop or replace it. Its text is gone.
fn has_replaced_called_routine(done: &[String]) -> bool {
    let (mut called, mut defined) = (BTreeSet::new(), BTreeSet::new());
    done.iter().any(|sql| {
        let head = words(sql.split('(').next().unwrap_or_default());
        let is_definition = head.first().is_some_and(|verb| verb == "create" || verb == "drop")
            && head.iter().any(|word| word == "function" || word == "procedure");
        match head.iter().rfind(|word| *word != "cascade").filter(|_| is_definition) {
            Some(name) => defined.insert(name.clone()) && called.contains(name),
            None => {
                called.extend(words(sql));
                false
            }
        }
    })
}

/// True when a call, a body or a string of the statement may set something for the session.
fn may_change_settings(engine: Engine, sql: &str) -> bool {
    let tokens = opened(engine, sql);
    let is_any = |token: &Token, list: &[&str]| list.contains(&token.text.to_lowercase().as_str());
    let sets = |three: &[Token]| match engine {
        Engine::Postgres => {
            (three[0].kind == Kind::Text || is_any(&three[0], &[";", "begin", "then", "else", "loop"]))
                && is_any(&three[1], &["set", "reset"])
                && !is_any(&three[2], &["local", "constraints"])
        }
        // A routine sets its own variables in the same way.
        _ => {
            is_any(&three[1], &["set"]) && (three[2].text.starts_with("@@") || is_any(&three[2], &MYSQL_SETTINGS))
        }
    };
    tokens.iter().any(|token| token.is_word("set_config")) || tokens.windows(3).any(sets)
}

fn words(sql: &str) -> Vec<String> {
    let words = sql.split(|character: char| !character.is_alphanumeric() && !"_@".contains(character));
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn is_variable(word: &str) -> bool {
    word.strip_prefix('@').is_some_and(|name| !name.is_empty() && !name.starts_with('@'))
}

/// The position of the variable, prepared statement, cursor or temporary table that a statement creates.
fn created(words: &[String]) -> Option<usize> {
    let is_any = |at: usize, list: &[&str]| words.get(at).is_some_and(|word| list.contains(&word.as_str()));
    if is_any(0, &["prepare", "declare"]) || (is_any(0, &["set"]) && is_variable(words.get(1)?)) {
        return words.get(1).map(|_| 1);
    }
    let is_temporary = |at: &usize| {
        is_any(*at, &["temp", "temporary", "pg_temp"])
            && is_any(at - 1, &["create", "replace", "global", "local", "into", "table", "exists"])
    };
    let keyword = (1..words.len()).find(is_temporary).filter(|_| !is_any(0, &["drop", "insert"]))?;
    (keyword + 1..words.len()).find(|at| !is_any(*at, &["table", "view", "sequence", "if", "not", "exists"]))
}

#[cfg(test)]
mod tests {
    use super::{Code, first_missing, settings};
    use lockstep_core::Engine::{Mysql, Postgres};

    fn statements(text: &str) -> Vec<String> {
        text.split("; ").map(str::to_owned).collect()
    }

    #[test]
    fn the_rest_needs_a_session_only_for_what_it_does_not_create_again() {
        for (done, rest, expected) in [
            ("CREATE TEMPORARY TABLE IF NOT EXISTS `Kept` (a int)", "DROP TABLE t; DROP TABLE kept", Some("kept")),
            ("SELECT max(a) INTO @top FROM t", "UPDATE t SET a = @top", Some("@top")),
            ("SET @now = now(); SET @copy = @now", "UPDATE t SET a = @copy", Some("@copy")),
            ("SET @s = if(1, 'a', 'b'); PREPARE p FROM @s", "EXECUTE p", Some("p")),
            ("SET @n = (SELECT 1)", "SET @n = @n + 1", Some("@n")),
            ("INSERT INTO t VALUES ()", "INSERT INTO u VALUES (last_insert_id())", Some("last_insert_id")),
            ("DROP TABLE a", "INSERT INTO t VALUES (); INSERT INTO u VALUES (last_insert_id())", None),
            ("SET @s = if(1, 'a', 'b'); PREPARE p FROM @s", "SET @s = 'c'; PREPARE p FROM @s; EXECUTE p", None),
            ("SET @old = @@foreign_key_checks; DROP TABLE a", "SET foreign_key_checks = @old", None),
        ] {
            let found = first_missing(Mysql, &statements(&format!("{done}; {rest}")), statements(done).len(), &[]);
            assert_eq!(found.map(|(_, name)| name).as_deref(), expected, "{done} | {rest}");
        }
    }

    #[test]
    fn the_rest_needs_what_code_has_set() {
        for (engine, done, is_lost) in [
            (Postgres, "DO $$ BEGIN PERFORM set_config('DateStyle', 'SQL, DMY', false); END $$", true),
            (Postgres, "DO $$ BEGIN EXECUTE 'SET timezone = 1'; END $$", true),
            (Postgres, "SELECT set_config('my.cut', (SELECT max(a) FROM t), false)", true),
            (Postgres, "DO $$ BEGIN SET LOCAL timezone = 1; UPDATE t SET a = 1; END $$", false),
            (Postgres, "SELECT set_config('DateStyle', 'SQL', false)", false),
            (Mysql, "CREATE PROCEDURE p() BEGIN SET time_zone = '+01:00'; END", true),
            (Mysql, "CREATE PROCEDURE p() BEGIN SET @@sql_mode = ''; END", true),
            (Mysql, "CREATE PROCEDURE p() BEGIN DECLARE a int; SET a = 1; END", false),
        ] {
            let found = first_missing(engine, &[done.to_owned(), "DELETE FROM t".to_owned()], 1, &[]);
            assert_eq!(found.is_some(), is_lost, "{done}");
        }
    }

    #[test]
    fn the_rest_needs_what_the_code_of_the_database_has_left() {
        let code = [
            ("Inner", Some("SET time_zone = '+01:00'")),
            ("outer", Some("BEGIN CALL inner(); END")),
            ("logged", Some("SET @last = NEW.id")),
            ("reads", Some("UPDATE t SET a = @last")),
            ("harmless", Some("UPDATE t SET a = 1")),
            ("hidden", None),
        ];
        let code = code.map(|(name, text)| Code { name: name.to_owned(), text: text.map(str::to_owned) });
        for (done, rest, is_lost) in [
            ("CALL outer()", "DELETE FROM t", true),
            ("CALL hidden()", "DELETE FROM t", true),
            ("CALL harmless()", "DELETE FROM t", false),
            ("INSERT INTO logged VALUES ()", "CALL reads()", true),
            ("INSERT INTO logged VALUES ()", "DELETE FROM t", false),
            ("CALL gone(); DROP PROCEDURE IF EXISTS app.gone", "DELETE FROM t", true),
            ("CREATE PROCEDURE own() DELETE FROM t; CALL own(); DROP PROCEDURE own", "DELETE FROM t", false),
        ] {
            let found =
                first_missing(Mysql, &statements(&format!("{done}; {rest}")), statements(done).len(), &code);
            assert_eq!(found.is_some(), is_lost, "{done} | {rest}");
        }
    }

    #[test]
    fn only_settings_with_the_same_result_are_repeated() {
        let done = statements(
            "SET NAMES utf8; SET @a = 1; SET @b = rand(); SET @c = @b; DELETE FROM t; SET GLOBAL x = 1",
        );
        assert_eq!(settings(Mysql, &done), ["SET NAMES utf8", "SET @a = 1"]);
    }
}
