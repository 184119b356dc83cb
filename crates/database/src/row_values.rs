//! Values of rows in what servers say. They stay in the database: messages go to logs, to the other agents and to everybody who may read a
//! change. Names of tables, columns, keys and constraints are kept.
//!
//! Not recognised, because only its author knows what it means: what the application's own triggers and functions raise.

use crate::error::beginning;
use lockstep_core::Engine;
use lockstep_sql::{Kind, Piece};

/// What is in the place of a value.
const CUT: &str = "…";

/// The pieces of another session's statement, without comments, and with `?` for each value.
///
/// A string with a backslash is the last piece: where it ends depends on that session's settings.
fn masked_pieces(engine: Engine, sql: &str) -> Vec<Piece<'_>> {
    let mut masked = Vec::<Piece<'_>>::new();
    for piece in lockstep_sql::pieces(engine, sql) {
        let is_parameter = masked.last().is_some_and(|last| last.text == "$");
        masked.push(match piece.kind {
            Kind::Comment => Piece { kind: Kind::Blank, text: " ", ..piece },
            Kind::Number if is_parameter => piece,
            Kind::Text | Kind::Number => Piece { text: "?", ..piece },
            Kind::Word if is_bare_value(&piece) => Piece { text: "?", ..piece },
            _ => piece,
        });
        if piece.kind == Kind::Text && piece.text.contains('\\') {
            break;
        }
    }
    masked
}

/// A boolean, or a number such as `1_000` or `0b11`.
fn is_bare_value(word: &Piece<'_>) -> bool {
    word.is_word("true") || word.is_word("false") || word.text.starts_with(|first: char| first.is_ascii_digit())
}

/// The beginning of another session's statement, without its values.
pub(crate) fn statement_without_values(engine: Engine, sql: &str) -> String {
    beginning(&String::from_iter(masked_pieces(engine, sql).iter().map(|piece| piece.text)))
}

/// What PostgreSQL says, by the class of its code: its details name values, and the messages of data exceptions quote them.
pub(crate) fn without_postgres_values(
    code: &str,
    message: &str,
    detail: Option<&str>,
) -> (String, Option<String>) {
    const DATA_EXCEPTION: &str = "22";
    const LIMIT_EXCEEDED: &str = "54";
    const CONSTRAINT_VIOLATION: &str = "23";
    const CHECK_OPTION_VIOLATION: &str = "44";
    const TOO_MANY_COLUMNS: &str = "54011";
    match code.get(..2).unwrap_or_default() {
        LIMIT_EXCEEDED if code == TOO_MANY_COLUMNS => (message.to_owned(), None),
        DATA_EXCEPTION | LIMIT_EXCEEDED => {
            // Servers quote in their own language.
            let is_quote = |character: char| "\"«»„“”「」『』".contains(character);
            let quoted = between(message, message.find(is_quote), message.rfind(is_quote));
            // Numbers, dates and bytes have no quotes.
            let is_value = |word: &str| {
                word.trim_start_matches(['-', '(', '[']).starts_with(|first: char| first.is_ascii_digit())
            };
            let words = quoted.split(' ').map(|word| if is_value(word) { CUT } else { word });
            (words.collect::<Vec<_>>().join(" "), None)
        }
        CONSTRAINT_VIOLATION | CHECK_OPTION_VIOLATION => {
            // `Key (mail)=(a@b) already exists.`
            let columns = detail.and_then(|detail| detail.split_once(")=("));
            (message.to_owned(), columns.map(|(columns, _)| format!("{columns})=({CUT})")))
        }
        _ => (message.to_owned(), detail.map(ToOwned::to_owned)),
    }
}

/// What MariaDB and MySQL say, by the number of the error.
pub(crate) fn without_mysql_values(code: u16, message: &str) -> String {
    /// Errors whose message quotes a value.
    const QUOTING: [u16; 15] =
        [1062, 1105, 1139, 1292, 1300, 1366, 1367, 1411, 1525, 1586, 1761, 1918, 1977, 3143, 3854];
    const NO_PARTITION: u16 = 1526;
    /// What follows a value; names follow only after it.
    const BEHIND: [&str; 8] = [
        "' for key ",
        "' for column ",
        "' for function ",
        "' would lead to ",
        "' from ",
        "' to ",
        "' when converting ",
        "' value found ",
    ];
    match code {
        NO_PARTITION => "Table has no partition for a value".to_owned(),
        code if QUOTING.contains(&code) => {
            let end = BEHIND.iter().filter_map(|behind| message.rfind(behind)).max();
            between(message, message.find('\''), end.or_else(|| message.rfind('\'')))
        }
        _ => message.to_owned(),
    }
}

/// The message without quoted texts that the statement does not say: they come from rows, e.g. by way of a cast to `regclass`.
pub(crate) fn only_said(message: &str, statement: &str) -> String {
    let statement = statement.to_lowercase();
    let is_said =
        |part: &str| part.split('.').all(|name| statement.contains(&name.trim_matches(['"', '`']).to_lowercase()));
    let is_quote = |character: char| "\"'«»„“”".contains(character);
    if message.matches(is_quote).count() % 2 == 1 && message.matches(is_quote).count() > 1 {
        // A value has a quote of its own, so nobody can tell where it ends.
        return between(message, message.find(is_quote), message.rfind(is_quote));
    }
    let mut shown = String::with_capacity(message.len());
    let (mut from, mut is_quoted) = (0, false);
    for (at, quote) in message.match_indices(is_quote).chain([(message.len(), "")]) {
        let part = &message[from..at];
        shown.push_str(if is_quoted && !is_said(part) { CUT } else { part });
        shown.push_str(quote);
        (from, is_quoted) = (at + quote.len(), !is_quoted);
    }
    shown
}

/// The text without what is between the characters at these places. Where there is no second one, the text was cut off.
fn between(text: &str, start: Option<usize>, end: Option<usize>) -> String {
    let Some(start) = start else { return text.to_owned() };
    let quote_length = text[start..].chars().next().map_or(0, char::len_utf8);
    let kept = &text[..start + quote_length];
    match end.filter(|end| *end > start) {
        Some(end) => format!("{kept}{CUT}{}", &text[end..]),
        None => format!("{kept}{CUT}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn postgres_keeps_names_and_loses_values() {
        let check = |code: &str, message: &str, detail: Option<&str>, expected: (&str, Option<&str>)| {
            let (message, detail) = without_postgres_values(code, message, detail);
            assert_eq!((message.as_str(), detail.as_deref()), expected);
        };
        check(
            "23505",
            "could not create unique index \"users_mail\"",
            Some("Key (mail)=(SECRET) is duplicated."),
            ("could not create unique index \"users_mail\"", Some("Key (mail)=(…)")),
        );
        let message = "null value in column \"mail\" of relation \"users\" violates not-null constraint";
        check("23502", message, Some("Failing row contains (SECRET, null)."), (message, None));
        for (message, expected) in [
            (
                "invalid input syntax for type integer: \"SEC\"RET\"",
                "invalid input syntax for type integer: \"…\"",
            ),
            ("value \"SECRET\" is out of range for type integer", "value \"…\" is out of range for type integer"),
            ("ungültige Eingabesyntax für Typ integer: »SECRET«", "ungültige Eingabesyntax für Typ integer: »…«"),
            ("invalid byte sequence for encoding \"UTF8\": 0xff", "invalid byte sequence for encoding \"…\": …"),
            ("date field value out of range: 424242-13-01", "date field value out of range: …"),
            ("index -4711 out of valid range, 0..2", "index … out of valid range, …"),
            ("value too long for type character varying(5)", "value too long for type character varying(5)"),
            ("division by zero", "division by zero"),
        ] {
            check("22P02", message, Some("Token \"SECRET\" is invalid."), (expected, None));
        }
        let detail = Some("view v depends on table t");
        check("2BP01", "cannot drop table t", detail, ("cannot drop table t", detail));
    }

    #[test]
    fn the_statement_of_another_session_keeps_names_and_loses_values() {
        for (engine, sql, expected) in [
            (
                Engine::Postgres,
                "UPDATE \"t\" SET a = 'SECRET', b = $1 WHERE c = 42",
                "UPDATE \"t\" SET a = ?, b = $1 WHERE c = ?",
            ),
            (Engine::Postgres, "SELECT $x$SECRET$x$, 1_000, true /* SECRET */ -- SECRET", "SELECT ?, ?, ?"),
            (Engine::Postgres, "SELECT 'the server has cut SECR", "SELECT ?"),
            (Engine::Postgres, r"SELECT 'it\'s SECRET'", "SELECT ?"),
            (Engine::Mysql, r"SELECT 'a\', 'SECRET'", "SELECT ?"),
            (
                Engine::Mysql,
                "SELECT \"SECRET\", 0xABC, x'AB' /*! 'SECRET' */ FROM `t` # SECRET",
                "SELECT ?, ?, x? FROM `t`",
            ),
        ] {
            assert_eq!(statement_without_values(engine, sql), expected);
        }
    }

    #[test]
    fn quoted_texts_that_the_statement_does_not_say_are_values() {
        for (message, expected) in [
            ("relation \"SECRET\" does not exist", "relation \"…\" does not exist"),
            ("relation \"public.users\" does not exist", "relation \"public.users\" does not exist"),
            ("bad JSON path: 'a''SECRET'", "bad JSON path: 'a''…'"),
            ("syntax error in tsquery: \"x\"b) SECRET\"", "syntax error in tsquery: \"…\""),
            ("no such function: f", "no such function: f"),
        ] {
            assert_eq!(only_said(message, "SELECT a FROM \"public\".\"users\""), expected);
        }
    }

    #[test]
    fn mysql_keeps_names_and_loses_values() {
        for (code, message, expected) in [
            (1062, "Duplicate entry 'SEC'RET' for key 'users.mail'", "Duplicate entry '…' for key 'users.mail'"),
            (1062, "Duplicate entry 'x' for key 'SECRET' for key 'mail'", "Duplicate entry '…' for key 'mail'"),
            (1062, "Doppelter Eintrag 'SECRET' für Schlüssel 'mail'", "Doppelter Eintrag '…'"),
            (
                1366,
                "Incorrect integer value: 'SECRET' for column `d`.`t`.`c` at row 1",
                "Incorrect integer value: '…' for column `d`.`t`.`c` at row 1",
            ),
            (1292, "Truncated incorrect DOUBLE value: 'SECRET'", "Truncated incorrect DOUBLE value: '…'"),
            (1292, "Truncated incorrect DOUBLE value: 'SECR", "Truncated incorrect DOUBLE value: '…"),
            (1526, "Table has no partition for value SECRET", "Table has no partition for a value"),
            (1105, "XPATH syntax error: '~SECRET'", "XPATH syntax error: '…'"),
            (1265, "Data truncated for column 'c' at row 1", "Data truncated for column 'c' at row 1"),
            (1146, "Table 'shop.users' doesn't exist", "Table 'shop.users' doesn't exist"),
        ] {
            assert_eq!(without_mysql_values(code, message), expected);
        }
    }
}
