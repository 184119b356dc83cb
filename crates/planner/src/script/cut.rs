//! Where one statement ends and the next begins: knows quotes, dollar quotes, comments, and bodies between BEGIN and END.

use super::Error;
use super::body::depth_after;
use super::directive::{allowed, is_job, is_moment};
use super::limits::{Exceeded, NESTING_MAX, STATEMENT_BYTES_MAX, STATEMENTS_MAX};
use lockstep_core::Engine;
use lockstep_sql::{Kind, is_mysql};
use std::borrow::Cow;

/// One statement, and the comments right above it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Piece<'a> {
    /// Without the semicolon, comments inside kept.
    pub(super) sql: Cow<'a, str>,
    /// Of its first word, counted from 1.
    pub(super) line: usize,
    /// Line comments above it with no empty line between, without their dashes, and their lines.
    pub(super) comments: Vec<(usize, String)>,
}

impl Piece<'_> {
    /// An error that quotes the statement, followed by the problem.
    pub(super) fn error(&self, problem: &str) -> Error {
        let sql = self.sql.split_whitespace().collect::<Vec<_>>().join(" ");
        Error { line: self.line, problem: format!("`{sql}` {problem}") }
    }
}

/// Stands for a job wherever the statements of a file are run as they are.
const JOB_SQL: &str = "SELECT 1";

pub(super) fn cut(engine: Engine, text: &str) -> Result<Vec<Piece<'_>>, Error> {
    let mut cutter = Cutter { engine, text, at: 0, line: 1, delimiter: ";" };
    let mut pieces = Vec::new();
    while let Some(piece) = cutter.piece()? {
        if pieces.len() == STATEMENTS_MAX {
            return Err(Exceeded::Statements.at(piece.line));
        }
        pieces.push(piece);
    }
    Ok(pieces)
}

/// Drizzle cuts its files at this mark, and sends each part by itself.
const DRIZZLE_BREAKPOINT: &str = "--> statement-breakpoint";

/// White space to an engine. Other white space of Unicode is part of a statement, which the engine will not take.
const BLANK: [char; 6] = [' ', '\t', '\r', '\n', '\u{b}', '\u{c}'];

struct Cutter<'a> {
    engine: Engine,
    text: &'a str,
    at: usize,
    line: usize,
    /// What ends a statement: the client of MySQL and MariaDB takes another one on a line `DELIMITER ...`.
    delimiter: &'a str,
}

impl<'a> Cutter<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn advance(&mut self, bytes: usize) {
        self.line += self.text[self.at..self.at + bytes].matches('\n').count();
        self.at += bytes;
    }

    fn error(&self, problem: String) -> Error {
        Error { line: self.line, problem }
    }

    fn piece(&mut self) -> Result<Option<Piece<'a>>, Error> {
        let mut comments = self.comments_above()?;
        while !ends_with_job(&comments) && is_mysql(self.engine) && self.takes_delimiter()? {
            comments = self.comments_above()?;
        }
        if let Some(job) = comments.pop_if(|(_, text)| is_job(text)) {
            let (mut kept, others): (Vec<_>, Vec<_>) =
                comments.into_iter().partition(|(line, text)| allowed(*line, text).is_some() || is_moment(text));
            refuse_directives(&others)?;
            let line = job.0;
            kept.push(job);
            return Ok(Some(Piece { sql: JOB_SQL.into(), line, comments: kept }));
        }
        if self.rest().is_empty() {
            return refuse_directives(&comments).map(|()| None);
        }
        if self.engine == Engine::Sqlite && self.rest().starts_with('.') {
            return Err(self.not_sql("the sqlite3 shell"));
        }
        let (start, line) = (self.at, self.line);
        let mut words: Vec<String> = Vec::new();
        let (mut depth, mut open_brackets) = (0_usize, 0_usize);
        while let Some(piece) = lockstep_sql::first(self.engine, self.rest()) {
            // As for psql. The actions of a rule stand in brackets.
            let is_inside = depth > 0 || (open_brackets > 0 && self.engine == Engine::Postgres);
            if (!is_inside && self.rest().starts_with(self.delimiter)) || self.begins_end_of_statement() {
                break;
            }
            match piece.kind {
                Kind::Word => {
                    // `END$$` is a word and the end of the statement.
                    let length = piece.text.find(self.delimiter).filter(|at| depth == 0 && *at > 0);
                    let word = piece.text[..length.unwrap_or(piece.text.len())].to_ascii_lowercase();
                    // A column may be called `begin` or `end`.
                    let may_be_keyword = open_brackets == 0 && !self.text[start..self.at].ends_with('.');
                    self.advance(word.len());
                    if self.delimiter == ";" && may_be_keyword {
                        depth = depth_after(self.engine, depth, &words, &word);
                    }
                    words.push(word);
                }
                Kind::Comment if self.line_comment().map(comment_text).is_some_and(is_job) => {
                    return Err(self
                        .error("the job is inside a statement: end the statement above it with `;`".to_owned()));
                }
                // No operator and no name has one outside of quotes.
                Kind::Symbol if piece.text == "\\" => {
                    return Err(self.not_sql(if is_mysql(self.engine) { "the mysql client" } else { "psql" }));
                }
                _ => self.skip(piece)?,
            }
            open_brackets =
                (open_brackets + usize::from(piece.text == "(")).saturating_sub(usize::from(piece.text == ")"));
            if open_brackets > NESTING_MAX {
                return Err(Exceeded::Nesting.at(self.line));
            }
            if self.at - start > STATEMENT_BYTES_MAX {
                return Err(Exceeded::StatementBytes.at(line));
            }
        }
        let sql = self.text[start..self.at].trim_end_matches(BLANK);
        if open_brackets > 0 && self.engine == Engine::Postgres {
            return Err(Error {
                line,
                problem: "a bracket of the statement that begins here is not closed".to_owned(),
            });
        }
        let is_copy = words.first().is_some_and(|first| first == "copy");
        if is_copy && words.windows(2).any(|pair| pair == ["from", "stdin"]) {
            let problem = "COPY ... FROM stdin reads rows from the file itself: write them as INSERT";
            return Err(Error { line, problem: problem.to_owned() });
        }
        if self.rest().starts_with(self.delimiter) {
            self.advance(self.delimiter.len());
        }
        Ok(Some(Piece { sql: Cow::Borrowed(sql), line, comments }))
    }

    /// Skips white space, comments and lone semicolons; gives the line comments that stand right above what follows.
    fn comments_above(&mut self) -> Result<Vec<(usize, String)>, Error> {
        let mut comments: Vec<(usize, String)> = Vec::new();
        loop {
            let blank = self.blank_or_delimiters();
            if self.rest()[..blank].matches('\n').count() > 1 {
                refuse_directives(&comments)?;
                comments.clear();
            }
            self.advance(blank);
            let rest = self.rest();
            // `pg_dump` writes these around a dump, to keep `psql` from running commands in it. They do not affect the schema.
            let is_fence = rest.starts_with("\\restrict ") || rest.starts_with("\\unrestrict ");
            // Before a statement, the mysql client needs no space behind the dashes.
            let dashed = || if rest.starts_with("--") { rest.lines().next() } else { None };
            if let Some(comment) = self.line_comment().or_else(dashed) {
                let text = comment_text(comment);
                if super::skip_reason(text).is_none() {
                    comments.push((self.line, text.to_owned()));
                }
                self.advance(comment.len());
                if is_job(text) {
                    return Ok(comments);
                }
            } else if self.engine == Engine::Postgres && is_fence {
                self.advance(rest.find('\n').unwrap_or(rest.len()));
            } else if let Some(comment) = self.comment()
                && super::executable::inside(self.engine, rest).is_none()
            {
                self.skip(comment)?;
            } else {
                return Ok(comments);
            }
        }
    }

    /// Skips a piece, which must be closed.
    fn skip(&mut self, piece: lockstep_sql::Piece<'_>) -> Result<(), Error> {
        if piece.is_closed {
            self.advance(piece.text.len());
            return Ok(());
        }
        let what = match piece.kind {
            Kind::Comment => "comment",
            Kind::Name => "name",
            _ => "string",
        };
        Err(self.error(format!("the {what} that begins here is not closed")))
    }

    /// The length of the white space and stray delimiters that begin here.
    fn blank_or_delimiters(&self) -> usize {
        let mut rest = self.rest().trim_start_matches(BLANK);
        while let Some(after) = rest.strip_prefix(self.delimiter) {
            rest = after.trim_start_matches(BLANK);
        }
        self.rest().len() - rest.len()
    }

    /// Takes a line `DELIMITER ...`, if one begins here.
    fn takes_delimiter(&mut self) -> Result<bool, Error> {
        // A whole file may be one line, so the end of the line is not looked for before each statement.
        if !self.rest().get(.."delimiter".len()).is_some_and(|word| word.eq_ignore_ascii_case("delimiter")) {
            return Ok(false);
        }
        let line = self.rest().lines().next().unwrap_or_default();
        let said = line.split_once(BLANK).filter(|(word, _)| word.eq_ignore_ascii_case("delimiter"));
        let Some((_, delimiter)) = said else { return Ok(false) };
        let delimiter = delimiter.split(BLANK).find(|word| !word.is_empty());
        self.delimiter = delimiter.ok_or_else(|| self.error("`DELIMITER` names no delimiter".to_owned()))?;
        self.advance(line.len());
        Ok(true)
    }

    /// True for `-- +goose StatementEnd`, `+migrate` and Drizzle's mark: the statement is over, with or without a semicolon.
    fn begins_end_of_statement(&self) -> bool {
        let mark =
            self.line_comment().and_then(|comment| comment.trim_start_matches('-').trim().strip_prefix('+'));
        mark.is_some_and(|mark| mark.to_ascii_lowercase().ends_with(" statementend"))
            || self.rest().starts_with(DRIZZLE_BREAKPOINT)
    }

    /// The comment that begins here.
    fn comment(&self) -> Option<lockstep_sql::Piece<'a>> {
        lockstep_sql::first(self.engine, self.rest()).filter(|piece| piece.kind == Kind::Comment)
    }

    fn line_comment(&self) -> Option<&'a str> {
        self.comment().map(|comment| comment.text).filter(|text| !text.starts_with("/*"))
    }

    /// The error for a command of a shell that begins here.
    fn not_sql(&self, shell: &str) -> Error {
        let command = self.rest().split(char::is_whitespace).next().unwrap_or_default();
        self.error(format!("`{command}` is a command of {shell}, not SQL: remove it"))
    }
}

fn comment_text(comment: &str) -> &str {
    comment.trim_start_matches(['-', '#']).trim()
}

fn ends_with_job(comments: &[(usize, String)]) -> bool {
    comments.last().is_some_and(|(_, text)| is_job(text))
}

/// The line of the first directive.
pub(super) fn directive_line(comments: &[(usize, String)]) -> Option<usize> {
    comments.iter().find(|(_, text)| super::directive::text(text).is_some()).map(|(line, _)| *line)
}

/// Fails if there is a directive among comments that no statement follows.
fn refuse_directives(comments: &[(usize, String)]) -> Result<(), Error> {
    let problem = "no statement follows the directive: put it directly above its statement";
    directive_line(comments).map_or(Ok(()), |line| Err(Error { line, problem: problem.to_owned() }))
}

#[cfg(test)]
mod tests {
    use super::cut;
    use lockstep_core::Engine::{self, Mariadb, Mysql, Postgres, Sqlite};
    use proptest::prelude::*;

    /// Text as found in migrations, and text as nobody would write it.
    fn text() -> impl Strategy<Value = String> {
        let separators = [";", ";\n", "\n", "\r\n", "\n\n", " ", "(", ")"];
        let quotes = ["'", "''", "\"", "`", "[", "]", "$$", "$a$", "$1", "E'", "\\"];
        let comments = ["--", "-- x\n", "/*", "*/", "#", "/*!50003 ", "/*M!100100 "];
        let words = ["begin", "begin atomic", "end", "end if", "case", "select", "a", "ü"];
        let routines = ["create trigger", "create function", "create procedure"];
        let common = prop::sample::select([&separators[..], &quotes, &comments, &words, &routines].concat());
        prop::collection::vec(prop_oneof![8 => common.prop_map(str::to_owned), 1 => ".{0,4}"], 0..40)
            .prop_map(|parts| parts.concat())
    }

    fn engine() -> impl Strategy<Value = Engine> {
        prop::sample::select(vec![Postgres, Sqlite, Mariadb, Mysql])
    }

    #[test]
    fn drizzles_mark_ends_a_statement_and_needs_no_space() {
        let text = "SELECT 1;--> statement-breakpoint\nSELECT 2\n--> statement-breakpoint\r\n--note\nSELECT '--> statement-breakpoint';";
        for engine in [Postgres, Sqlite, Mariadb, Mysql] {
            let statements = Vec::from_iter(cut(engine, text).unwrap().into_iter().map(|piece| piece.sql));
            assert_eq!(statements, ["SELECT 1", "SELECT 2", "SELECT '--> statement-breakpoint'"], "{engine}");
        }
    }

    proptest! {
        /// Pieces stand in the text in their order, on the lines that they claim, and between them is nothing that runs.
        #[test]
        fn cutting_loses_nothing(text in text(), engine in engine()) {
            if let Ok(pieces) = cut(engine, &text) {
                let mut end = 0;
                for piece in &pieces {
                    let start = piece.sql.as_ptr() as usize - text.as_ptr() as usize;
                    prop_assert!(start >= end && !piece.sql.is_empty());
                    prop_assert_eq!(cut(engine, &text[end..start]), Ok(Vec::new()), "between pieces");
                    prop_assert_eq!(piece.line, text[..start].matches('\n').count() + 1);
                    end = start + piece.sql.len();
                }
                prop_assert_eq!(cut(engine, &text[end..]), Ok(Vec::new()), "after the last piece");
            }
        }

        /// Whatever stands in a file, it is read or refused.
        #[test]
        fn reading_never_panics(text in prop_oneof![text(), any::<String>()], engine in engine()) {
            let _ = crate::script::parse(engine, &text);
        }

        /// A piece is one statement: cut again it is itself.
        #[test]
        fn a_piece_is_one_piece(text in text(), engine in engine()) {
            // To MySQL two dashes begin a comment where the text ends behind them, too.
            for piece in cut(engine, &text).unwrap_or_default().iter().filter(|piece| !piece.sql.ends_with("--")) {
                let again = cut(engine, &piece.sql).unwrap();
                prop_assert_eq!(again.iter().map(|piece| &piece.sql).collect::<Vec<_>>(), vec![&piece.sql]);
            }
        }
    }

    fn check(engine: Engine, text: &str, expected: &[&str]) {
        let show = |piece: &super::Piece<'_>| {
            let comments: String = piece.comments.iter().map(|(_, text)| format!(" [{text}]")).collect();
            format!("{}: {}{comments}", piece.line, piece.sql.replace('\n', "~"))
        };
        let shown: Vec<String> = cut(engine, text).unwrap().iter().map(show).collect();
        assert_eq!(shown, expected, "{text}");
    }

    #[test]
    fn statements_end_at_semicolons_that_are_not_inside_of_something() {
        check(Postgres, "a; b\n;\n\nc", &["1: a", "1: b", "4: c"]);
        check(Postgres, "a ';' \";\" b; c", &["1: a ';' \";\" b", "1: c"]);
        check(Postgres, "a E'\\';' b; c", &["1: a E'\\';' b", "1: c"]);
        check(Postgres, "a $$;$$ $x$ ; $$ $x$; b", &["1: a $$;$$ $x$ ; $$ $x$", "1: b"]);
        check(Postgres, "a /* ; /* ; */ ; */; b -- ;\nc", &["1: a /* ; /* ; */ ; */", "1: b -- ;~c"]);
        check(Postgres, "select a$1; b", &["1: select a$1", "1: b"]);
        check(Sqlite, "a [;] `;`; b", &["1: a [;] `;`", "1: b"]);
        check(Postgres, "a DO INSTEAD (b; c (d)); e", &["1: a DO INSTEAD (b; c (d))", "1: e"]);
    }

    #[test]
    fn mysql_and_mariadb_have_quotes_comments_and_delimiters_of_their_own() {
        for engine in [Mysql, Mariadb] {
            check(engine, "a '\\';' \"\\\";\" `;``;`; b", &["1: a '\\';' \"\\\";\" `;``;`", "1: b"]);
            check(engine, "a # ;\n; b -- ;\n; c--1; d", &["1: a # ;", "2: b -- ;", "3: c--1", "3: d"]);
            check(engine, "# near\n-- lockstep: x\na", &["3: a [near] [lockstep: x]"]);
            check(
                engine,
                "a;\nDELIMITER //\ncreate trigger t begin a; b; end//\ndelimiter ;\nc; d",
                &["1: a", "3: create trigger t begin a; b; end", "5: c", "5: d"],
            );
            check(engine, "delimiter $$\na; b $$\n\nc $$", &["2: a; b", "4: c"]);
            check(
                engine,
                "/*!40101 SET a */;\n/* no */ b /*!50003 ; */; c",
                &["1: /*!40101 SET a */", "2: b /*!50003 ; */", "2: c"],
            );
            let trigger = "create trigger t after insert on a for each row begin if x then case y when 1 then z; end case; \
                elseif (x) then set a = case when b then c end; end if; while d do e; end while; end";
            check(engine, &format!("{trigger}; f"), &[&format!("1: {trigger}"), "1: f"]);
            check(engine, "create table event (begin int); b", &["1: create table event (begin int)", "1: b"]);
        }
    }

    #[test]
    fn bodies_are_kept_whole() {
        let trigger = "CREATE TRIGGER t AFTER INSERT ON a BEGIN SELECT CASE WHEN 1 THEN 2 END; SELECT 1; END";
        let function = "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; SELECT 2; END";
        for (engine, whole) in [
            (Sqlite, trigger),
            (Postgres, function),
            (Sqlite, "CREATE TRIGGER t AFTER INSERT ON a BEGIN SELECT NEW.end; SELECT 1; END"),
            (Sqlite, "CREATE TABLE a (trigger text, begin int)"),
            (Postgres, "CREATE TRIGGER t BEFORE UPDATE OF begin ON a EXECUTE FUNCTION f()"),
        ] {
            check(engine, &format!("{whole}; b"), &[&format!("1: {whole}"), "1: b"]);
        }
        check(Postgres, "BEGIN; a; END; b", &["1: BEGIN", "1: a", "1: END", "1: b"]);
    }

    #[test]
    fn comments_right_above_belong_to_the_statement() {
        check(
            Postgres,
            "-- far\n\n-- near\n-- lockstep: x\na;\n-- own\nb",
            &["5: a [near] [lockstep: x]", "7: b [own]"],
        );
    }

    #[test]
    fn line_ends_of_every_kind_are_line_ends() {
        check(Postgres, "-- far\r\n\r\n-- near\r\na;\r\nb", &["4: a [near]", "5: b"]);
        check(Postgres, "a -- ;\rb; c", &["1: a -- ;\rb", "1: c"]);
        check(Postgres, "/* only */ -- comments\n", &[]);
    }

    fn refused(engine: Engine, text: &str, expected: &str) {
        let error = cut(engine, text).unwrap_err().to_string();
        assert!(error.contains(expected), "{text}\n{error}");
    }

    #[test]
    fn what_is_no_sql_is_named() {
        refused(Postgres, "a;\n\\set x 1\nb", "line 2: `\\set` is a command of psql");
        refused(Postgres, "select 1 \\gexec", "line 1: `\\gexec` is a command of psql");
        refused(Sqlite, "a;\n.mode csv\n", "line 2: `.mode` is a command of the sqlite3 shell");
        refused(Postgres, "COPY a (b) FROM stdin;\n1'\n\\.\n", "line 1: COPY ... FROM stdin");
        check(Postgres, "\\restrict x\na;\n\n\\unrestrict x\n", &["2: a"]);
        check(Postgres, "select '\\d', \"\\d\"", &["1: select '\\d', \"\\d\""]);
    }

    #[test]
    fn what_is_not_closed_is_named() {
        refused(Postgres, "a;\n'b", "line 2: the string that begins here is not closed");
        refused(Postgres, "a;\nb (c;\nd;", "line 2: a bracket of the statement that begins here is not closed");
        refused(Postgres, "a /* b", "line 1: the comment that begins here is not closed");
        refused(Postgres, "a $x$ b $y$", "line 1: the string that begins here is not closed");
        refused(Postgres, "a;\n-- lockstep: backfill a = 1\n", "line 2: no statement follows the directive");
        refused(Postgres, "-- lockstep: backfill a = 1\n\na", "line 1: no statement follows the directive");
    }
}
