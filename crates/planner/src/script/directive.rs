//! Directives: what a person tells the planner in a comment right above a statement.
//!
//! A directive is read as SQL of its engine. It is cut between tokens only, never inside a literal, a quoted name, a comment or brackets.

use super::{Error, executable};
use crate::wording::is_code_of_decision;
use lockstep_core::Engine;
use lockstep_core::step::HistoryKind;
use lockstep_sql::token::Reader;
use lockstep_sql::{Kind, Piece};

/// The directive that stands at the top of a file.
pub(super) const AS_WRITTEN: &str = "as-written";

const FORMS: &str = "
    backfill COLUMN = EXPRESSION           the value for existing rows
    as COLUMN using EXPRESSION back EXPRESSION   name of the new column, and how values are converted both ways
    revert STATEMENT                       the SQL that reverts the statement; several run in the order written
    irreversible                           accept that the statement cannot be reverted
    allow CODE, CODE                       accept these hazards of the statement
    run before                             a data statement: it runs before the deployment, and is not repeated
    run before and after                   the same, and it is repeated for all late rows, whichever release wrote them
    run after                              a data statement, job or index: it runs only when the old release has left
    copy                                   MariaDB, MySQL: change a copy of the table, and swap the two
    compatible                             both releases work with and without the statement
    opaque                                 run the statement unchanged, though the planner does not understand it
    as-written                             at the top of a file: run the whole file unchanged, without a rollback
    touches NAME, NAME                     tables and other objects that such a statement or file uses
    history COLUMN, COLUMN                 the INSERT records a migration in its tool's table, which has this key
    job NAME                               wait here until `lockstep change job NAME` has run on every database
    job NAME touches TABLE, TABLE          the same, for a job that uses only these tables
    skip REASON                            the code of a captured migration is left out here, on purpose";

/// What a comment says if it is a directive. Any other spelling of `lockstep:` counts before the name of a directive, and is prose otherwise.
pub(super) fn text(comment: &str) -> Option<&str> {
    let (head, text) = comment.split_once(':')?;
    let text = text.trim();
    (head == "lockstep" || (head.trim_end().eq_ignore_ascii_case("lockstep") && begins_with_name(text)))
        .then_some(text)
}

fn begins_with_name(text: &str) -> bool {
    let mut names = FORMS.lines().filter_map(|form| form.split_whitespace().next());
    text.split_whitespace().next().is_some_and(|word| names.any(|name| name.eq_ignore_ascii_case(word)))
}

/// Fails for a directive that would be ignored: one in a block comment, or in the middle of a statement.
pub(super) fn refuse_misplaced(
    engine: Engine,
    file: &str,
    statements: &[super::cut::Piece<'_>],
) -> Result<(), Error> {
    let first = |sql: &str, is_meant: fn(&str) -> bool| {
        let mut lines = 0;
        lockstep_sql::pieces(engine, sql).find_map(|piece| {
            let inside = piece.text.trim_start_matches(['-', '#', '/', '*']).trim_suffix("*/").trim();
            let is_directive = piece.kind == Kind::Comment && text(inside).is_some_and(begins_with_name);
            let found = (is_directive && is_meant(piece.text) && skip_reason(inside).is_none()).then_some(lines);
            lines += piece.text.matches('\n').count();
            found
        })
    };
    let in_block = first(file, |comment| comment.starts_with("/*")).map(|lines| lines + 1);
    let in_statement = || statements.iter().find_map(|piece| Some(piece.line + first(&piece.sql, |_| true)?));
    let problem = "the directive would be ignored here: write it as a `--` comment directly above its statement";
    in_block.or_else(in_statement).map_or(Ok(()), |line| Err(Error { line, problem: problem.to_owned() }))
}

/// The reason in a comment `lockstep: skip REASON`. Unlike the other directives, it belongs to no statement.
pub(crate) fn skip_reason(comment: &str) -> Option<&str> {
    let (verb, reason) = text(comment)?.split_once(char::is_whitespace)?;
    (verb == "skip").then(|| reason.trim())
}

/// True for a comment `lockstep: job ...`, which stands in the place of a statement.
pub(super) fn is_job(comment: &str) -> bool {
    text(comment).and_then(|text| text.split_whitespace().next()) == Some("job")
}

/// True for a comment `lockstep: run ...`, which may stand above a job.
pub(super) fn is_moment(comment: &str) -> bool {
    text(comment).and_then(|text| text.split_whitespace().next()) == Some("run")
}

/// The codes in a comment `lockstep: allow CODE, CODE`. It is no [`Directive`], so that it cannot change a plan.
pub(super) fn allowed(line: usize, comment: &str) -> Option<Result<Vec<String>, Error>> {
    let (verb, list) = text(comment)?.split_once(char::is_whitespace)?;
    let known = |code: &str| match is_code_of_decision(code) {
        true => Ok(code.to_owned()),
        false => {
            Err(Error { line, problem: format!("`{code}` is not the code of a hazard: the plan shows the codes") })
        }
    };
    (verb == "allow").then(|| list.split(',').map(str::trim).map(known).collect())
}

/// What a directive says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Directive {
    /// `backfill COLUMN = EXPRESSION`: the value for existing rows.
    Backfill {
        /// As written, quotes and all.
        column: String,
        /// SQL over the columns of the same row.
        expression: String,
    },
    /// `as COLUMN using EXPRESSION back EXPRESSION`: how the new form of a column is called and made.
    As {
        /// As written, quotes and all.
        column: String,
        /// From the old form to the new.
        using: String,
        /// From the new form to the old.
        back: String,
    },
    /// `revert STATEMENT`: what undoes the statement.
    Revert { statement: String },
    /// `irreversible`: accept that the statement cannot be reverted.
    Irreversible,
    /// `compatible`: both releases work with and without the statement.
    Compatible,
    /// `run before`, `run before and after`, `run after`: when the statement runs.
    Run(Moment),
    /// `copy`: an `ALTER TABLE` changes a copy of the table.
    Copy,
    /// `opaque`: the statement is run unchanged.
    Opaque,
    /// `touches NAME, NAME`: what an opaque statement has to do with; changes of anything else need not wait for it.
    Touches {
        /// As the catalog names them.
        names: Vec<String>,
    },
    /// `history [heads] COLUMN, COLUMN`: the statement records a migration in its tool's table.
    History {
        /// The columns that identify a migration, as the catalog names them.
        key: Vec<String>,
        /// What the table holds.
        kind: HistoryKind,
    },
    /// `job NAME [touches TABLE, TABLE]`: an operator's command runs here.
    Job {
        /// Name of the job.
        name: String,
        /// All tables that it reads or writes, as written. Empty: any.
        tables: Vec<String>,
    },
}

/// When a statement runs, relative to the deployment of its release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// Once, before it.
    Before,
    /// Before it, and again for all late rows.
    BeforeAndAfter,
    /// Once, when the old release has left.
    After,
}

impl Directive {
    /// Reads the comment; `None` when it is no directive.
    pub(super) fn read(engine: Engine, line: usize, comment: &str) -> Option<Result<Self, Error>> {
        let text = text(comment)?;
        let problem = || match text {
            AS_WRITTEN => format!("`{text}` belongs at the top of the file, above its first statement"),
            _ => format!("`{text}` is not a directive. The directives are:{FORMS}"),
        };
        Some(parse(engine, text).ok_or_else(|| Error { line, problem: problem() }))
    }

    /// The key and the kind of the table, if it is `history`.
    pub(crate) fn history(&self) -> Option<(&[String], HistoryKind)> {
        if let Self::History { key, kind } = self { Some((key, *kind)) } else { None }
    }

    /// The expressions that it has evaluated for each row.
    pub(crate) fn expressions(&self) -> Vec<&str> {
        match self {
            Self::Backfill { expression, .. } => vec![expression],
            Self::As { using, back, .. } => vec![using, back],
            _ => Vec::new(),
        }
    }
}

fn parse(engine: Engine, text: &str) -> Option<Directive> {
    let (verb, rest) = text.split_once(char::is_whitespace).map_or((text, ""), |(verb, rest)| (verb, rest.trim()));
    match verb {
        "backfill" => {
            let (column, expression) = name_first(rest)?;
            let expression = filled(expression.strip_prefix('=')?)?;
            Some(Directive::Backfill { column, expression })
        }
        "as" => {
            let (column, rest) = name_first(rest)?;
            let (using, back) = using_and_back(engine, rest)?;
            Some(Directive::As { column, using: filled(using)?, back: filled(back)? })
        }
        "revert" => Some(Directive::Revert { statement: filled(without_ending(engine, rest)?)? }),
        "irreversible" if rest.is_empty() => Some(Directive::Irreversible),
        "run" => match Vec::from_iter(rest.split_whitespace())[..] {
            ["before"] => Some(Directive::Run(Moment::Before)),
            ["before", "and", "after"] => Some(Directive::Run(Moment::BeforeAndAfter)),
            ["after"] => Some(Directive::Run(Moment::After)),
            _ => None,
        },
        "copy" if rest.is_empty() && lockstep_sql::is_mysql(engine) => Some(Directive::Copy),
        "compatible" if rest.is_empty() => Some(Directive::Compatible),
        "opaque" if rest.is_empty() => Some(Directive::Opaque),
        "touches" => {
            let names = names(engine, rest)?;
            (!names.is_empty()).then_some(Directive::Touches { names })
        }
        "history" => {
            let (kind, list) =
                rest.strip_prefix("heads ").map_or((HistoryKind::List, rest), |list| (HistoryKind::Heads, list));
            let tokens = lockstep_sql::token::tokens(engine, list);
            let column = |mut item: Reader<'_>| item.name().filter(|_| item.is_empty());
            let key: Vec<String> = Reader::new(&tokens).items().into_iter().map(column).collect::<Option<_>>()?;
            (!key.is_empty()).then_some(Directive::History { key, kind })
        }
        "job" => {
            let (name, tables) = match rest.split_once(char::is_whitespace) {
                None => (rest, Vec::new()),
                Some((name, more)) if let Some(Directive::Touches { names }) = parse(engine, more.trim()) => {
                    (name, names)
                }
                Some(_) => return None,
            };
            lockstep_core::job::is_name(name).then(|| Directive::Job { name: name.to_owned(), tables })
        }
        _ => None,
    }
}

/// A token and its place in a text.
struct Located<'a> {
    piece: Piece<'a>,
    start: usize,
    /// No bracket and no `CASE` is open around it.
    is_outermost: bool,
}

impl Located<'_> {
    fn end(&self) -> usize {
        self.start + self.piece.text.len()
    }

    /// True for this bare word or symbol.
    fn is(&self, text: &str) -> bool {
        self.piece.text.eq_ignore_ascii_case(text)
    }
}

/// The tokens of a text. `None`: a quote or a comment is not closed.
fn tokens(engine: Engine, text: &str) -> Option<Vec<Located<'_>>> {
    let (mut tokens, mut start, mut depth) = (Vec::new(), 0, 0_usize);
    for piece in lockstep_sql::pieces(engine, text) {
        let is_any = |words: [&str; 3]| words.iter().any(|word| piece.text.eq_ignore_ascii_case(word));
        depth = (depth + usize::from(is_any(["(", "[", "case"])))
            .saturating_sub(usize::from(is_any([")", "]", "end"])));
        match piece.kind {
            _ if !piece.is_closed => return None,
            Kind::Blank | Kind::Comment => {}
            _ => tokens.push(Located { piece, start, is_outermost: depth == 0 }),
        }
        start += piece.text.len();
    }
    Some(tokens)
}

/// The two expressions of `using EXPRESSION back EXPRESSION`. A column may be called `back`, too: the keyword is the one that follows
/// a complete expression.
fn using_and_back(engine: Engine, text: &str) -> Option<(&str, &str)> {
    const OPERATORS: [&str; 22] = [
        "and", "between", "binary", "collate", "div", "escape", "from", "glob", "ilike", "in", "interval", "is",
        "like", "match", "mod", "not", "or", "regexp", "rlike", "to", "xor", "zone",
    ];
    let tokens = tokens(engine, text)?;
    let (using, rest) = tokens.split_first().filter(|(first, _)| first.is("using"))?;
    let follows_operand = |pair: &&[Located<'_>]| {
        let is_operator = pair[0].piece.kind == Kind::Symbol && !pair[0].is(")") && !pair[0].is("]");
        pair[1].is("back") && pair[1].is_outermost && !is_operator
    };
    let candidates: Vec<&[Located<'_>]> = rest.windows(2).filter(follows_operand).collect();
    // Some of those words are also names of columns.
    let certain = candidates.iter().find(|pair| !OPERATORS.iter().any(|word| pair[0].is(word)));
    let back = &certain.or(candidates.first())?[1];
    Some((&text[using.end()..back.start], &text[back.end()..]))
}

/// A statement without the semicolons and comments at its end.
fn without_ending(engine: Engine, statement: &str) -> Option<&str> {
    let (mut end, mut at) = (0, 0);
    for piece in lockstep_sql::pieces(engine, statement) {
        at += piece.text.len();
        match piece.kind {
            _ if !piece.is_closed => return None,
            Kind::Blank => {}
            Kind::Comment if executable::inside(engine, piece.text).is_none() => {}
            Kind::Symbol if piece.text == ";" => {}
            _ => end = at,
        }
    }
    Some(&statement[..end])
}

/// A list of names, as the catalog has them: on PostgreSQL with their quotes.
fn names(engine: Engine, text: &str) -> Option<Vec<String>> {
    let name = |tokens: &[Located<'_>]| match tokens {
        [only] if only.piece.kind == Kind::Name && engine != Engine::Postgres => {
            Some(lockstep_sql::unquoted(only.piece.text))
        }
        _ => Some(text[tokens.first()?.start..tokens.last()?.end()].to_owned()),
    };
    Some(tokens(engine, text)?.split(|token| token.is(",") && token.is_outermost).filter_map(name).collect())
}

fn filled(text: &str) -> Option<String> {
    let text = text.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

/// A name, quoted or not, and what comes after it.
fn name_first(text: &str) -> Option<(String, &str)> {
    let end = if text.starts_with(['"', '`']) {
        // SQLite knows both kinds of quotes.
        lockstep_sql::first(Engine::Sqlite, text).filter(|name| name.is_closed)?.text.len()
    } else {
        text.find(|c: char| !(c.is_alphanumeric() || c == '_' || c == '$')).unwrap_or(text.len())
    };
    (end > 0).then(|| (text[..end].to_owned(), text[end..].trim_start()))
}

#[cfg(test)]
mod tests {
    use super::Directive;
    use lockstep_core::Engine::{self, Mariadb, Postgres, Sqlite};

    fn read(engine: Engine, directive: &str) -> Option<Directive> {
        Directive::read(engine, 1, &format!("lockstep: {directive}")).unwrap().ok()
    }

    #[test]
    fn a_conversion_is_cut_at_its_keyword_only() {
        for (engine, using, back) in [
            (Postgres, "state = 'back'", "CASE WHEN c THEN 'sent back to shop' END"),
            (Postgres, "a || $$ back $$", "c || E'\\' back '"),
            (Postgres, "\"way back when\"", "c + \"way back when\""),
            (Postgres, "a AT TIME ZONE back", "c"),
            (Postgres, "zone", "c"),
            (Mariadb, "concat(a, 'it\\'s back ')", "concat(c, \" back \", `go back x`)"),
            (Sqlite, "[a back b]", "c /* and back again */ + 1"),
            (Sqlite, "back", "back + 1"),
            (Sqlite, "a AND back", "c OR back OR d"),
            (Sqlite, "CASE back WHEN 1 THEN back END", "(SELECT 1 back FROM t)"),
        ] {
            let expected = Directive::As { column: "c".into(), using: using.into(), back: back.into() };
            assert_eq!(read(engine, &format!("as c using {using} back {back}")), Some(expected));
        }
        assert_eq!(read(Postgres, "as c using 'sent back to shop'"), None);
    }

    #[test]
    fn a_list_is_cut_at_its_commas_only() {
        for (engine, list, expected) in [
            (
                Postgres,
                "a, public.\"b,c\", f(int, text) -- and d, e",
                &["a", "public.\"b,c\"", "f(int, text)"][..],
            ),
            (Mariadb, "`a,b`, c /* d, e */", &["a,b", "c"]),
            (Sqlite, "[a,b],c,", &["a,b", "c"]),
        ] {
            let names = expected.iter().map(ToString::to_string).collect();
            assert_eq!(read(engine, &format!("touches {list}")), Some(Directive::Touches { names }));
        }
    }

    #[test]
    fn a_revert_ends_with_its_last_token() {
        for (written, expected) in [
            ("DROP TABLE a; -- don't keep it;", Some("DROP TABLE a")),
            ("UPDATE a SET b = '; -- ';;", Some("UPDATE a SET b = '; -- '")),
            ("ALTER TABLE a /*!50100 FORCE */;", Some("ALTER TABLE a /*!50100 FORCE */")),
            ("UPDATE a SET b = 'c;", None),
        ] {
            let expected = expected.map(|statement| Directive::Revert { statement: statement.into() });
            assert_eq!(read(Mariadb, &format!("revert {written}")), expected);
        }
    }

    #[test]
    fn directives_are_read_and_others_are_refused_with_the_list() {
        for (comment, expected) in [
            ("just a remark", "None"),
            ("lockstep: irreversible", "Irreversible"),
            ("lockstep: opaque", "Opaque"),
            ("Lockstep: opaque", "Opaque"),
            ("LOCKSTEP :opaque", "Opaque"),
            ("Lockstep: this is prose", "None"),
            ("Lockstep: Opaque", "is not a directive"),
            (
                "lockstep: backfill email = lower(name) || '@example.org'",
                "Backfill { column: \"email\", expression: \"lower(name) || '@example.org'\" }",
            ),
            ("lockstep: backfill \"e \"\"mail\" = 1", r#"column: "\"e \"\"mail\"""#),
            (
                "lockstep: as cents using (amount * 100)::bigint back (cents / 100.0)",
                "As { column: \"cents\", using: \"(amount * 100)::bigint\", back: \"(cents / 100.0)\" }",
            ),
            ("lockstep: revert DROP TABLE a;", "Revert { statement: \"DROP TABLE a\" }"),
            ("lockstep: backfil a = 1", "line 7: `backfil a = 1` is not a directive. The directives are:"),
            ("lockstep: backfill a =", "is not a directive"),
            ("lockstep: opaque please", "is not a directive"),
        ] {
            let shown = match Directive::read(Postgres, 7, comment) {
                None => "None".to_owned(),
                Some(Ok(directive)) => format!("{directive:?}"),
                Some(Err(error)) => error.to_string(),
            };
            assert!(shown.contains(expected), "{comment}\n got {shown}");
        }
    }
}
