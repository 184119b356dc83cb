//! A file of SQL, cut into statements, each with the directives that stand right above it.

mod body;
mod cut;
mod directive;
mod executable;
mod header;
pub mod limits;
mod line;
mod session;
mod session_mysql;
mod statement;
mod time_zone;

pub(crate) use directive::skip_reason;
pub use directive::{Directive, Moment};
pub(crate) use header::has_directive as asks_to_run_as_written;
pub use line::Line;
pub use session::LeftOut;
pub(crate) use session::search_path;
pub use statement::{Kind, ScriptStatement};

use header::Header;
use lockstep_core::Engine;
use std::borrow::Cow;
use std::sync::Arc;

/// The stack of a thread that plans: enough for the deepest syntax tree, also in a build without optimisation.
pub const STACK_BYTES: usize = 128 * 1024 * 1024;

/// The text cannot be read as a list of statements.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct Error {
    /// Counted from 1.
    pub line: usize,
    /// What is wrong, and what to write instead.
    pub problem: String,
}

/// What a file says.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Script {
    /// What is to be done, in order.
    pub statements: Vec<ScriptStatement>,
    /// What is not run: the transaction around the whole, settings that nothing depends on.
    pub left_out: Vec<LeftOut>,
    /// Each `-- lockstep: skip`, as a sentence. Only known for a file of a folder.
    pub skips: Vec<String>,
    /// True: it has only white space.
    pub is_blank: bool,
    /// Set for a file that runs as written. Nothing is left out then.
    pub as_written: Option<AsWritten>,
}

/// What is known of a file that runs as written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AsWritten {
    /// The names in the `touches` at its top. Empty: it may touch anything.
    pub touches: Vec<String>,
}

/// Reads a file. A byte order mark before it is no part of it.
///
/// # Errors
///
/// Quotes or comments that are not closed, directives that do not exist or stand above nothing, commands of a shell, transactions
/// within the file, settings that later statements could depend on, a file beyond the [`limits`]. A statement that the parser does not know is no error here:
/// it is [`Kind::Opaque`].
pub fn parse(engine: Engine, text: &str) -> Result<Script, Error> {
    read(engine, text, None)
}

/// As [`parse`], as if the file had the directive `as-written`.
pub(crate) fn parse_as_written(engine: Engine, text: &str) -> Result<Script, Error> {
    read(engine, text, Some(AsWritten::default()))
}

fn read(engine: Engine, text: &str, as_written: Option<AsWritten>) -> Result<Script, Error> {
    if text.len() > limits::FILE_BYTES_MAX {
        return Err(limits::Exceeded::FileBytes.at(1));
    }
    let text = &*with_line_feeds(text.trim_prefix('\u{feff}'));
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() + 1;
        return Err(Error {
            line,
            problem: "the line contains a NUL character: is the file UTF-8 text?".to_owned(),
        });
    }
    let header = Header::read(engine, text)?;
    let as_written = header.as_ref().map(|header| AsWritten { touches: header.touches.clone() }).or(as_written);
    let mut pieces = cut::cut(engine, header.as_ref().map_or(text, |header| &header.rest))?;
    directive::refuse_misplaced(engine, text, &pieces)?;
    for piece in &mut pieces {
        piece.sql = executable::unwrapped(engine, &piece.sql).into();
    }
    pieces.retain(|piece| !piece.sql.is_empty());
    if lockstep_sql::is_mysql(engine) && as_written.is_none() {
        pieces = session_mysql::join_dynamic_sql(&pieces);
    }
    limits::check_tables(engine, &pieces)?;
    let time_zone = session::named_zone(engine, &pieces).map(Arc::from);
    let (pieces, left_out) = match as_written {
        Some(_) => (session::keep_all(engine, pieces), Vec::new()),
        None => session::leave_out(engine, pieces)?,
    };
    let statement = |kept: &session::Kept<'_>| {
        Ok(ScriptStatement {
            time_zone: time_zone.clone(),
            has_public_path: kept.has_public_path,
            ..ScriptStatement::of(engine, &kept.piece)?
        })
    };
    let statements = pieces.iter().map(statement).collect::<Result<_, Error>>()?;
    Ok(Script { statements, left_out, skips: Vec::new(), is_blank: text.trim().is_empty(), as_written })
}

/// A statement as written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text {
    /// The directives right above it, without their dashes.
    pub directives: Vec<String>,
    /// Without the semicolon.
    pub sql: String,
}

/// For showing a statement on one line, where a `--` would swallow the rest.
#[must_use]
pub fn without_comments(engine: Engine, sql: &str) -> String {
    let pieces = lockstep_sql::pieces(engine, sql);
    pieces.map(|piece| if piece.kind == lockstep_sql::Kind::Comment { " " } else { piece.text }).collect()
}

/// Cuts a text into statements. Unlike [`parse`], it leaves none out.
///
/// # Errors
///
/// Quotes or comments that are not closed, commands of a shell, a text beyond the [`limits`].
pub fn split(engine: Engine, text: &str) -> Result<Vec<Text>, Error> {
    let text = text.trim_prefix('\u{feff}');
    let header = Header::read(engine, text)?;
    let pieces = cut::cut(engine, header.as_ref().map_or(text, |header| &header.rest))?;
    let texts = pieces.into_iter().map(|piece| {
        let comments = piece.comments.into_iter().map(|(_, comment)| comment);
        Text {
            directives: comments.filter(|comment| directive::text(comment).is_some()).collect(),
            sql: executable::unwrapped(engine, &piece.sql),
        }
    });
    Ok(texts.filter(|text| !text.sql.is_empty()).collect())
}

/// Gives line feeds to a text whose lines end with a bare carriage return. To most servers, its first comment would never end.
pub(crate) fn with_line_feeds(text: &str) -> Cow<'_, str> {
    let has_comment = ["--", "#"].iter().any(|mark| text.contains(mark));
    if has_comment && !text.trim_end().contains('\n') { text.replace('\r', "\n").into() } else { text.into() }
}

#[cfg(test)]
mod tests {
    use super::parse;
    use lockstep_core::Engine;

    /// What is kept, then what is left out, or the error.
    pub(super) fn check(engine: Engine, text: &str, expected: &str) {
        let shown = match parse(engine, text) {
            Ok(script) => {
                let kept: Vec<_> = script.statements.iter().map(|statement| statement.sql.as_str()).collect();
                let left_out: Vec<_> = script.left_out.iter().map(|left_out| left_out.sql.as_str()).collect();
                format!("{} | {}", kept.join("; "), left_out.join("; "))
            }
            Err(error) => error.to_string(),
        };
        assert!(shown.starts_with(expected), "{text}\n     got: {shown}\nexpected: {expected}");
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_the_first_statement() {
        let script = parse(Engine::Postgres, "\u{feff}SELECT 1").unwrap();
        assert_eq!(script.statements[0].sql, "SELECT 1");
        assert_eq!(script.statements[0].line.number, 1);
    }

    #[test]
    fn a_backfill_of_another_column_is_refused() {
        let above = |column: &str| {
            format!("-- remark\n-- lockstep: backfill {column} = 1\nALTER TABLE t ADD COLUMN Email text")
        };
        assert!(parse(Engine::Postgres, &above("email")).is_ok());
        assert!(parse(Engine::Postgres, &above("\"Email\"")).is_ok());
        check(Engine::Postgres, &above("emial"), "line 2: the directive is about column emial, which");
    }

    #[test]
    fn a_conversion_without_a_type_change_of_its_own_is_refused() {
        let directives = "-- lockstep: as x using a back x\n-- lockstep: as y using b back y\n";
        for (engine, first, second) in [
            (Engine::Postgres, "ALTER a TYPE text", "ALTER b TYPE text"),
            (Engine::Mysql, "MODIFY a text", "MODIFY b text"),
        ] {
            assert!(parse(engine, &format!("{directives}ALTER TABLE t {first}, {second}")).is_ok());
            let apart = format!("{directives}ALTER TABLE t {first}; ALTER TABLE t {second}");
            check(engine, &apart, "line 1: the statement has 2 `as` directives");
        }
    }

    #[test]
    fn a_directive_cannot_reach_into_its_statement() {
        let read =
            |value| parse(Engine::Sqlite, &format!("-- lockstep: backfill a = {value}\nALTER TABLE t ADD a"));
        assert!(read("coalesce(b, ', )')").is_ok());
        for value in ["1, b = NULL", "1), b = (NULL", "1 --", "'", "1; DELETE FROM t"] {
            assert!(read(value).unwrap_err().problem.contains("is not one expression"), "{value}");
        }
    }

    #[test]
    fn no_directive_is_ignored() {
        let add = "ALTER TABLE t ADD a int";
        for spelling in ["Lockstep:", "lockstep :"] {
            let script = parse(Engine::Postgres, &format!("-- {spelling} backfill a = 1\n{add}")).unwrap();
            assert_eq!(script.statements[0].directives.len(), 1, "{spelling}");
        }
        for text in [
            &format!("\n/* lockstep: backfill a = 1 */\n{add}"),
            "ALTER TABLE t\n-- lockstep: backfill a = 1\nADD a int",
            "ALTER TABLE t\nADD a int -- lockstep: backfill a = 1\n;",
        ] {
            check(Engine::Postgres, text, "line 2: the directive would be ignored here");
        }
    }

    #[test]
    fn a_job_stands_between_statements() {
        for (text, expected) in [
            ("DROP TABLE a;\r\n-- lockstep: job fill\r\nDROP TABLE b", "DROP TABLE a; SELECT 1; DROP TABLE b"),
            ("DROP TABLE a\n-- lockstep: job fill", "line 2: the job is inside a statement"),
            ("-- lockstep: irreversible\n-- lockstep: job fill", "line 1: no statement follows the directive"),
            ("-- lockstep: job fill the slugs", "line 1: `job fill the slugs` is not a directive"),
            ("-- lockstep: job $(fill)", "line 1: `job $(fill)` is not a directive"),
        ] {
            check(Engine::Postgres, text, expected);
        }
    }

    #[test]
    fn only_codes_of_hazards_can_be_allowed() {
        let script = parse(Engine::Sqlite, "-- lockstep: allow rows_lost, approval\nDROP TABLE a").unwrap();
        assert_eq!(script.statements[0].allowed, ["rows_lost", "approval"]);
        assert_eq!(script.statements[0].directives, []);
        let script = parse(Engine::Sqlite, "-- lockstep: allow job\n-- lockstep: job fill").unwrap();
        assert_eq!(script.statements[0].allowed, ["job"]);
        check(
            Engine::Sqlite,
            "\n-- lockstep: allow rows_lots\nDROP TABLE a",
            "line 2: `rows_lots` is not the code",
        );
        check(Engine::Sqlite, "-- lockstep: allow\nDROP TABLE a", "line 1: `allow` is not a directive");
    }

    #[test]
    fn text_that_is_no_text_is_named() {
        check(Engine::Postgres, "SELECT\n 1\0", "line 2: the line contains a NUL character");
    }
}
