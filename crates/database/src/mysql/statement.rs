//! What a statement is: whether it can be part of a transaction, and whether it may be part of a step at all.

use super::sql::tokens;
use super::under_lock::Section;
use crate::error::{Error, beginning};
use lockstep_core::Engine;
use lockstep_sql::Piece;
use lockstep_sql::guard::Form;
use lockstep_sql::log_copy::Call;

/// First words of what can be rolled back.
const TRANSACTIONAL: [&str; 15] = [
    "select", "insert", "update", "delete", "replace", "with", "do", "set", "load", "values", "table", "show",
    "explain", "describe", "desc",
];

/// First words of what commits by itself, and either shows in the schema or is harmless when it is done twice.
const COMMITTING: [&str; 14] = [
    "alter", "create", "drop", "rename", "analyze", "optimize", "repair", "check", "checksum", "flush", "cache",
    "grant", "revoke", "install",
];

/// First words of what ends or changes the session that is Lockstep's.
const CONTROL: [&str; 13] = [
    "begin",
    "start",
    "commit",
    "end",
    "rollback",
    "abort",
    "savepoint",
    "release",
    "deallocate",
    "xa",
    "lock",
    "unlock",
    "use",
];

/// First words of what runs statements that are not seen here. Any of them may commit.
const HIDING: [&str; 9] = ["call", "execute", "prepare", "if", "case", "loop", "while", "repeat", "for"];

/// First words, and the second where one is given, of what commits although [`TRANSACTIONAL`] has its first word.
const COMMITTING_ALL_THE_SAME: [[&str; 2]; 3] = [["set", "password"], ["set", "default"], ["load", "index"]];

/// True when the statement can share a transaction with its ledger row.
pub(super) fn is_transactional(sql: &str) -> bool {
    let tokens = tokens(sql);
    let tokens = behind_set_statement(&tokens);
    let first = tokens.iter().find(|token| token.text != "(");
    first.is_some_and(|first| is_one_of(first, &TRANSACTIONAL))
        && !COMMITTING_ALL_THE_SAME.iter().any(|words| begins(tokens, words))
}

/// The [guards](lockstep_sql::guard) that the statements begin with.
pub(super) fn leading_guards(statements: &[String]) -> &[String] {
    &statements[..statements.iter().take_while(|sql| Form::of(Engine::Mysql, sql) == Some(Form::Query)).count()]
}

fn is_one_of(token: &Piece<'_>, words: &[&str]) -> bool {
    words.iter().any(|word| token.is_word(word))
}

fn begins(tokens: &[Piece<'_>], words: &[&str]) -> bool {
    tokens.len() >= words.len() && tokens.iter().zip(words).all(|(token, word)| token.is_word(word))
}

/// What `SET STATEMENT variable = value FOR` of MariaDB stands before: that is what is done.
pub(super) fn behind_set_statement<'a, 'b>(tokens: &'b [Piece<'a>]) -> &'b [Piece<'a>] {
    let is_one = begins(tokens, &["set", "statement"]);
    let at = tokens.iter().position(|token| is_one && token.is_word("for"));
    at.map_or(tokens, |at| &tokens[at + 1..])
}

/// Refuses what is not one statement, what is Lockstep's own to say, and what leaves no trace by which it could be told after a
/// crash whether it was done.
///
/// # Errors
///
/// [`Error::InvalidAction`] with the first such statement.
pub(super) fn check(step: &str, statements: &[String]) -> Result<(), Error> {
    let mut unlock_at = None;
    for (at, statement) in statements.iter().enumerate() {
        if let Some(section) = Section::at(&statements[at..]) {
            unlock_at = Some(at + section.len() - 1);
        } else if unlock_at != Some(at)
            && Call::parse(statement).is_none()
            && lockstep_sql::kept::Call::parse(lockstep_core::Engine::Mysql, statement).is_none()
            && let Some(reason) = problem(&tokens(statement))
        {
            let reason = format!("`{}` {reason}", beginning(statement));
            return Err(Error::InvalidAction { step: step.to_owned(), reason });
        }
    }
    Ok(())
}

fn problem(tokens: &[Piece<'_>]) -> Option<&'static str> {
    let tokens = behind_set_statement(tokens);
    let first = tokens.iter().find(|token| token.text != "(")?;
    if is_repeatable_block(tokens) {
        return None;
    }
    if is_one_of(first, &HIDING) || begins(tokens, &["begin", "not", "atomic"]) {
        return Some(
            "runs statements that may commit by themselves, so that after a crash it could take effect in part or twice; \
             write these statements out, each as a statement of the step",
        );
    }
    if is_one_of(first, &CONTROL) {
        return Some("controls the session or the transaction, which are Lockstep's; leave it out");
    }
    if first.is_word("set") && tokens.iter().any(|token| token.is_word("autocommit")) {
        return Some("controls the transaction, which is Lockstep's; leave it out");
    }
    if first.text == "/" {
        return Some("begins with a comment that is a statement; write it without");
    }
    if is_several(tokens) {
        return Some("is more than one statement; write each by itself");
    }
    untraceable(first, tokens)
}

/// A block of MariaDB that may be run again after a crash: it deletes in batches until no row is left, or sets the counter of a table.
fn is_repeatable_block(tokens: &[Piece<'_>]) -> bool {
    const UNTIL_NONE_IS_LEFT: [&str; 11] =
        [";", "until", "row_count", "(", ")", "=", "0", "end", "repeat", ";", "end"];
    if !begins(tokens, &["begin", "not", "atomic"]) {
        return false;
    }
    let ends = |words: &[&str]| {
        let start = tokens.len().saturating_sub(words.len());
        tokens[start..].iter().zip(words).all(|(token, word)| token.text.eq_ignore_ascii_case(word))
    };
    if begins(&tokens[3..], &["repeat", "delete"]) {
        return ends(&UNTIL_NONE_IS_LEFT) && tokens.iter().filter(|token| token.text == ";").count() == 2;
    }
    let Some(run) = tokens.iter().position(|token| token.is_word("execute")) else { return false };
    let looks = tokens[3..run].split(|token| token.text == ";").filter(|statement| !statement.is_empty());
    let texts = Vec::from_iter(tokens[run..].iter().map(|token| token.text));
    let sets_counter = begins(&tokens[run..], &["execute", "immediate", "concat"])
        && matches!(texts[3..], ["(", text, ",", _, ")", ";", _]
            if text.starts_with("'ALTER TABLE ") && text.ends_with(" AUTO_INCREMENT = '"))
        && matches!(tokens[run + 6].kind, lockstep_sql::Kind::Word | lockstep_sql::Kind::Number);
    sets_counter && looks.into_iter().all(|look| is_one_of(&look[0], &["declare", "select"]))
}

/// True for what sets the session, which a crash ends: it is set again before a step goes on.
pub(super) fn is_session_setting(sql: &str) -> bool {
    let tokens = tokens(sql);
    let is_other = |token: &Piece<'_>| is_one_of(token, &["global", "persist", "persist_only", "statement"]);
    begins(&tokens, &["set"]) && is_transactional(sql) && !tokens.get(1).is_some_and(is_other)
}

/// True for a statement that may build an index or a table, and loses that work if it does not get its lock at the end.
pub(super) fn may_build(sql: &str) -> bool {
    let tokens = tokens(sql);
    let tokens = behind_set_statement(&tokens);
    let has_algorithm =
        |name| tokens.windows(3).any(|three| three[0].is_word("algorithm") && three[2].is_word(name));
    let is_instant = has_algorithm("instant") || has_algorithm("nocopy") && !has_words(tokens, &["add"]);
    // Between the verb and the noun: ONLINE, IGNORE, OR REPLACE, UNIQUE.
    let does = |verb, noun| begins(tokens, &[verb]) && tokens.iter().take(5).any(|token| token.is_word(noun));
    !is_instant && (does("alter", "table") || does("create", "index") || does("optimize", "table"))
}

/// Why it could not be told after a crash whether the statement was done, where doing it twice would do harm.
fn untraceable(first: &Piece<'_>, tokens: &[Piece<'_>]) -> Option<&'static str> {
    if first.is_word("truncate") || first.is_word("alter") && has_words(tokens, &["truncate", "partition"]) {
        return Some(
            "could be repeated after a crash, and would then remove rows that were written meanwhile; write DELETE FROM instead",
        );
    }
    if ["table", "sequence"].iter().any(|kind| begins(tokens, &["create", "or", "replace", kind])) {
        return Some(
            "could be repeated after a crash, and would then remove what was written meanwhile; write DROP and CREATE, each as \
             a statement of the step",
        );
    }
    if begins(tokens, &["alter", "sequence"]) && tokens.iter().any(|token| token.is_word("restart")) {
        return Some(
            "could be repeated after a crash, and would then give numbers twice; write DO SETVAL(...) instead",
        );
    }
    if begins(tokens, &["create", "temporary"]) {
        return Some("makes a table that is gone after a crash, when the step goes on; make it without TEMPORARY");
    }
    if first.is_word("alter") && has_words(tokens, &["exchange", "partition"]) {
        return Some("exchanges a partition, after which nothing tells that it was done; rename tables instead");
    }
    if first.is_word("rename") && is_permutation(tokens) {
        return Some(
            "exchanges the names of tables, after which nothing tells that it was done; use a name of its own",
        );
    }
    if first.is_word("analyze") && !tokens[1..].iter().take(2).any(|token| token.is_word("table")) {
        return Some("runs the statement that it analyses, and commits it; write that statement alone");
    }
    if has_words(tokens, &["into", "outfile"]) || has_words(tokens, &["into", "dumpfile"]) {
        return Some("writes a file that no transaction takes back; do it by hand");
    }
    let is_known = is_one_of(first, &TRANSACTIONAL) || is_one_of(first, &COMMITTING);
    (!is_known)
        .then_some("leaves no trace by which it could be told after a crash that it was done; do it by hand")
}

fn has_words(tokens: &[Piece<'_>], words: &[&str]) -> bool {
    tokens.windows(words.len()).any(|window| window.iter().zip(words).all(|(token, word)| token.is_word(word)))
}

/// True when something follows a semicolon. The body of a routine has semicolons of its own, and ends with END.
pub(super) fn is_several(tokens: &[Piece<'_>]) -> bool {
    let end = tokens.iter().rposition(|token| token.text != ";").map_or(0, |last| last + 1);
    let tokens = &tokens[..end];
    let joined = tokens.iter().any(|token| token.text == ";");
    if !joined || !has_body(tokens) {
        return joined;
    }
    // END, or END and the label of the block.
    let mut last = tokens.iter().rev();
    let (one, two) = (last.next(), last.next());
    !(one.is_some_and(|token| token.is_word("end")) || two.is_some_and(|token| token.is_word("end")))
}

fn has_body(tokens: &[Piece<'_>]) -> bool {
    const KINDS: [&str; 5] = ["trigger", "procedure", "function", "event", "package"];
    let begins = tokens.first().is_some_and(|first| first.is_word("create") || first.is_word("alter"));
    // Between the two: OR REPLACE, AGGREGATE, a definer.
    let head = &tokens[..tokens.len().min(12)];
    begins && head.iter().any(|token| KINDS.iter().any(|kind| token.is_word(kind)))
}

/// True when the tables have the same names afterwards.
fn is_permutation(tokens: &[Piece<'_>]) -> bool {
    let pairs: Vec<String> = tokens
        .split(|token| {
            token.text == "," || token.is_word("to") || token.is_word("table") || token.is_word("tables")
        })
        .skip(1)
        .map(|name| name.iter().map(|token| token.text.trim_matches('`')).collect())
        .collect();
    let mut sources: Vec<&String> = pairs.iter().step_by(2).collect();
    let mut targets: Vec<&String> = pairs.iter().skip(1).step_by(2).collect();
    sources.sort();
    targets.sort();
    sources == targets
}

/// `DROP TABLE a, b` as `DROP TABLE IF EXISTS a, b`: each table is dropped for itself, so some may have gone already. `None` for what
/// drops no list.
pub(super) fn drop_what_is_left(sql: &str) -> Option<String> {
    let tokens = tokens(sql);
    let [first, second, third, ..] = tokens.as_slice() else { return None };
    let is_list = tokens.iter().any(|token| token.text == ",");
    let drops = first.is_word("drop") && (second.is_word("table") || second.is_word("view"));
    if !drops || !is_list || third.is_word("if") {
        return None;
    }
    let rest = tokens[2..].iter().map(|token| token.text).collect::<Vec<_>>().join(" ");
    Some(format!("DROP {} IF EXISTS {rest}", second.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_reads_a_table_may_build() {
        for (sql, expected) in [
            ("ALTER TABLE t ADD KEY k (a), ALGORITHM=NOCOPY, LOCK=NONE", true),
            ("ALTER ONLINE TABLE t MODIFY a int NOT NULL", true),
            ("SET STATEMENT sql_mode = '' FOR CREATE OR REPLACE UNIQUE INDEX k ON t (a)", true),
            ("ALTER TABLE t DROP INDEX k, ALGORITHM=NOCOPY, LOCK=NONE", false),
            ("ALTER TABLE t ADD a int, ALGORITHM=INSTANT", false),
            ("CREATE OR REPLACE VIEW v AS SELECT 1", false),
            ("RENAME TABLE a TO b", false),
        ] {
            assert_eq!(may_build(sql), expected, "{sql}");
        }
    }

    #[test]
    fn what_a_step_may_not_say_is_refused() {
        for (sql, wanted) in [
            ("COMMIT", Some("controls")),
            (" /* x */ rollback to a", Some("controls")),
            ("/*! COMMIT */", Some("comment that is a statement")),
            ("SET SESSION autocommit = 0", Some("controls")),
            ("USE other", Some("controls")),
            ("UPDATE t SET a = 1; DELETE FROM t", Some("more than one")),
            ("UPDATE t SET a = ';'; -- done", None),
            ("CREATE TABLE commit_log (a int)", None),
            ("CREATE TRIGGER x BEFORE INSERT ON t FOR EACH ROW BEGIN SET new.a = 1; SET new.b = 2; END;", None),
            (
                "SET STATEMENT sql_mode = '' FOR CREATE TRIGGER x AFTER INSERT ON t FOR EACH ROW BEGIN SET @a = 1; END",
                None,
            ),
            ("SET STATEMENT sql_mode = '' FOR COMMIT", Some("controls")),
            ("CREATE PROCEDURE p() this: BEGIN SELECT 1; END this", None),
            ("CALL p()", Some("write these statements out")),
            ("SET STATEMENT max_statement_time = 1 FOR CALL p()", Some("write these statements out")),
            ("EXECUTE IMMEDIATE 'COMMIT'", Some("write these statements out")),
            (
                "BEGIN NOT ATOMIC ALTER TABLE t ADD a int; ALTER TABLE t ADD b int; END",
                Some("write these statements out"),
            ),
            ("IF 1 THEN ALTER TABLE t ADD a int; END IF", Some("write these statements out")),
            ("again: LOOP DELETE FROM t; END LOOP", Some("more than one")),
            ("BEGIN", Some("controls")),
            (
                "BEGIN NOT ATOMIC REPEAT DELETE FROM t WHERE a = 1 LIMIT 9; UNTIL ROW_COUNT() = 0 END REPEAT; END",
                None,
            ),
            ("BEGIN NOT ATOMIC DELETE FROM t LIMIT 9; END", Some("write these statements out")),
            (
                "BEGIN NOT ATOMIC DECLARE n int; SELECT 5 INTO n; EXECUTE IMMEDIATE CONCAT('ALTER TABLE t AUTO_INCREMENT = ', n); END",
                None,
            ),
            (
                "BEGIN NOT ATOMIC UPDATE t SET a = a + 1; EXECUTE IMMEDIATE CONCAT('ALTER TABLE t AUTO_INCREMENT = ', n); END",
                Some("write these statements out"),
            ),
            ("TRUNCATE t", Some("DELETE FROM")),
            ("ALTER TABLE t TRUNCATE PARTITION p", Some("DELETE FROM")),
            ("CREATE OR REPLACE TABLE t (a int)", Some("DROP and CREATE")),
            ("CREATE OR REPLACE VIEW v AS SELECT 1", None),
            ("ALTER SEQUENCE s RESTART 5", Some("SETVAL")),
            ("CREATE TEMPORARY TABLE t (a int)", Some("without TEMPORARY")),
            ("ANALYZE FORMAT=JSON UPDATE t SET a = a + 1", Some("runs the statement")),
            ("ANALYZE TABLE t", None),
            ("ANALYZE LOCAL TABLE t", None),
            ("SELECT a INTO OUTFILE '/tmp/a' FROM t", Some("writes a file")),
            ("STOP SLAVE", Some("leaves no trace")),
            ("(SELECT 1)", None),
            (
                "CREATE TRIGGER x BEFORE INSERT ON t FOR EACH ROW SET new.a = 1; DROP TABLE t",
                Some("more than one"),
            ),
            ("ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE t", Some("exchanges a partition")),
            ("RENAME TABLE a TO b, b TO c", None),
            ("RENAME TABLE a TO `x y`, b TO a, `x y` TO b", Some("exchanges the names")),
            ("RENAME TABLE s.a TO s.b", None),
        ] {
            let found = problem(&tokens(sql));
            let fits = match (found, wanted) {
                (None, None) => true,
                (Some(found), Some(wanted)) => found.contains(wanted),
                _ => false,
            };
            assert!(fits, "{sql}: {found:?}");
        }
    }

    #[test]
    fn knows_what_commits_by_itself() {
        for (sql, transactional) in [
            ("UPDATE t SET a = 1", true),
            ("SET @a = 1", true),
            ("SET STATEMENT foreign_key_checks = 0 FOR ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES b (c)", false),
            ("SET STATEMENT sql_mode = '' FOR UPDATE t SET a = 1", true),
            ("(SELECT 1)", true),
            ("WITH x AS (SELECT 1) SELECT * FROM x", true),
            ("ALTER TABLE t ADD a int", false),
            ("SET PASSWORD = 'x'", false),
            ("ANALYZE TABLE t", false),
        ] {
            assert_eq!(is_transactional(sql), transactional, "{sql}");
        }
    }

    #[test]
    fn lists_of_what_is_dropped_are_found() {
        let left = |sql: &str| drop_what_is_left(sql);
        assert_eq!(left("drop table a, `b c`").as_deref(), Some("DROP table IF EXISTS a , `b c`"));
        assert_eq!(left("DROP TABLE a"), None);
        assert_eq!(left("DROP TABLE IF EXISTS a, b"), None);
        assert_eq!(left("DROP INDEX a ON t"), None);
    }
}
