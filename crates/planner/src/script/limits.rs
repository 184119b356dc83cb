//! How large a file may be. `docs/reference/limits.md` lists these limits for people.

use super::cut::Piece;
use lockstep_core::Engine;

/// Bytes of one file.
pub const FILE_BYTES_MAX: usize = 32 * MEBIBYTE;

/// Statements of one file, including those that are left out.
pub const STATEMENTS_MAX: usize = 50_000;

/// Tables that one file creates. Some rules look at every table for each statement.
pub const TABLES_MAX: usize = 10_000;

/// Bytes of one statement. `mysqldump` cuts its `INSERT`s at about 1 MiB.
pub const STATEMENT_BYTES_MAX: usize = 4 * MEBIBYTE;

/// Brackets that are open at one place of a statement. SQLite itself allows no deeper expression.
pub const NESTING_MAX: usize = 1_000;

const MEBIBYTE: usize = 1024 * 1024;

/// The limit that a file exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Exceeded {
    /// [`FILE_BYTES_MAX`]
    #[error("the file is larger than the limit of {} MiB: split it, and load rows from a client", FILE_BYTES_MAX / MEBIBYTE)]
    FileBytes,
    /// [`STATEMENTS_MAX`]
    #[error(
        "the file has more statements than the limit of {STATEMENTS_MAX}: split it, and load rows from a client"
    )]
    Statements,
    /// [`TABLES_MAX`]
    #[error("the file creates more tables than the limit of {TABLES_MAX}: split it")]
    Tables,
    /// [`STATEMENT_BYTES_MAX`]
    #[error("the statement is larger than the limit of {} MiB: split it", STATEMENT_BYTES_MAX / MEBIBYTE)]
    StatementBytes,
    /// [`NESTING_MAX`]
    #[error("brackets are nested deeper than the limit of {NESTING_MAX}: simplify the expression")]
    Nesting,
}

impl Exceeded {
    pub(super) fn at(self, line: usize) -> super::Error {
        super::Error { line, problem: self.to_string() }
    }
}

/// Fails at the first table beyond [`TABLES_MAX`].
pub(super) fn check_tables(engine: Engine, pieces: &[Piece<'_>]) -> Result<(), super::Error> {
    let creates_table = |piece: &&Piece<'_>| {
        // One word may stand between the two, such as UNLOGGED or VIRTUAL.
        let mut words = lockstep_sql::tokens(engine, &piece.sql).map(|token| token.text).take(3);
        words.next().is_some_and(|verb| verb.eq_ignore_ascii_case("create"))
            && words.any(|word| word.eq_ignore_ascii_case("table"))
    };
    let beyond = pieces.iter().filter(creates_table).nth(TABLES_MAX);
    beyond.map_or(Ok(()), |piece| Err(Exceeded::Tables.at(piece.line)))
}

#[cfg(test)]
mod tests {
    use super::{Exceeded, FILE_BYTES_MAX, NESTING_MAX, STATEMENT_BYTES_MAX, STATEMENTS_MAX, TABLES_MAX};
    use crate::script::parse;
    use lockstep_core::Engine;

    /// A text of the size `limit` is read, and the next larger one is refused.
    fn check(limit: usize, text: impl Fn(usize) -> String, expected: Exceeded, line: usize) {
        assert_eq!(parse(Engine::Mariadb, &text(limit)).err(), None);
        assert_eq!(parse(Engine::Mariadb, &text(limit + 1)).err(), Some(expected.at(line)));
    }

    #[test]
    fn the_number_of_statements_is_limited() {
        check(STATEMENTS_MAX, |count| "a;\n".repeat(count), Exceeded::Statements, STATEMENTS_MAX + 1);
    }

    #[test]
    fn the_number_of_tables_is_limited() {
        let text = |count| format!("DROP TABLE a;\n{}", "CREATE TABLE a (b int);\n".repeat(count));
        check(TABLES_MAX, text, Exceeded::Tables, TABLES_MAX + 2);
    }

    #[test]
    fn the_size_of_a_statement_is_limited() {
        let text = |bytes: usize| format!("a;\n'{}';", " ".repeat(bytes - 2));
        check(STATEMENT_BYTES_MAX, text, Exceeded::StatementBytes, 2);
    }

    #[test]
    fn nesting_is_limited() {
        let text = |depth| format!("a () '(';\nb {}{} ()", "(".repeat(depth), ")".repeat(depth));
        check(NESTING_MAX, text, Exceeded::Nesting, 2);
    }

    #[test]
    fn the_size_of_a_file_is_limited() {
        let error = parse(Engine::Mariadb, &" ".repeat(FILE_BYTES_MAX + 1)).unwrap_err();
        assert_eq!(error, Exceeded::FileBytes.at(1));
    }
}
