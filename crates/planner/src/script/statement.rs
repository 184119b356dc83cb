//! One statement: its text, its place, its directives, and what the parser makes of it.

use super::cut::{Piece, directive_line};
use super::{Directive, Error, Line, Moment, directive};
use crate::name::has_word;
use crate::wording::Refused;
use lockstep_core::Engine;
use lockstep_core::tenant_schema::Part;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::postgres::{ColumnChange, TableAction};
use lockstep_sql::token::{Reader, tokens};
use lockstep_sql::{mysql, postgres, sqlite, unquoted};
use std::sync::Arc;

/// The column of an `as` directive, and its expressions to and fro.
pub(crate) type Conversion<'a> = (&'a str, &'a str, &'a str);

/// A statement of a file.
#[derive(Clone, Debug, PartialEq)]
pub struct ScriptStatement {
    /// As written, without the semicolon.
    pub sql: String,
    /// Of its first word.
    pub line: Line,
    /// Among all statements that are planned together. A statement that is rewritten passes it on.
    pub(crate) position: usize,
    /// The position of the last later statement that has become a part of it.
    pub(crate) absorbed: Option<usize>,
    /// Those right above it.
    pub directives: Vec<Directive>,
    /// The codes that `-- lockstep: allow` accepts right above it.
    pub allowed: Vec<String>,
    pub kind: Kind,
    /// The `DO` block or call that has executed it on a copy of the schema.
    pub(crate) code: Option<Arc<str>>,
    /// The time zone that its file has set, as a literal.
    pub(crate) time_zone: Option<Arc<str>>,
    /// True: its file has set a search path without a tenant's schema.
    pub(crate) has_public_path: bool,
    /// True: if it is a DELETE, it waits for the old release to leave.
    pub(crate) deletes_late: bool,
    /// True: it gives a column the room that a later data statement or view needs, so it cannot wait for the finish.
    pub(crate) widens_early: bool,
    /// True: it drops a foreign key only for the sake of wider types, which wait for the finish.
    pub(crate) drops_key_late: bool,
    /// True: it is a DELETE or DROP TABLE of SQLite that carries out the actions of foreign keys.
    pub(crate) cascades: bool,
    /// True: it is an UPDATE that the planner has written for a conversion, so the application's triggers must not fire.
    pub(crate) only_converts: bool,
    /// True: it is a CREATE VIEW of SQLite that only gives a view of the same upgrade its last text.
    pub(crate) restates_view: bool,
    /// Set once its names are [resolved](crate::tenant_schemas).
    pub(crate) part: Option<Part>,
}

/// What the parser makes of a statement.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// A statement of PostgreSQL.
    Postgres(Box<postgres::Statement>),
    /// A statement of MariaDB or MySQL, or the reason why the text is none.
    Mysql(Arc<Result<mysql::Statement, mysql::Error>>),
    /// A statement of SQLite.
    Sqlite(Arc<sqlite::Statement>),
    /// The parser does not know it, and says this. Never planned by guess.
    Opaque(String),
}

impl ScriptStatement {
    pub(super) fn of(engine: Engine, piece: &Piece<'_>) -> Result<Self, Error> {
        let (mut directives, mut allowed) = (Vec::new(), Vec::new());
        for (line, text) in &piece.comments {
            match directive::allowed(*line, text) {
                Some(codes) => allowed.extend(codes?),
                None => directives.extend(Directive::read(engine, *line, text).transpose()?),
            }
        }
        // No statement is rewritten across a job.
        directives.extend(matches!(directives[..], [.., Directive::Job { .. }]).then_some(Directive::Opaque));
        let problems = directives.iter().filter_map(|directive| column_not_named(directive, &piece.sql));
        let expressions = directives.iter().flat_map(Directive::expressions);
        let mut problems = problems.chain(expressions.filter_map(|text| not_one_expression(engine, text)));
        let error = |problem| Error { line: directive_line(&piece.comments).unwrap_or(piece.line), problem };
        if let Some(problem) = problems.next() {
            return Err(error(problem));
        }
        let statement = Self {
            kind: parse(engine, &piece.sql),
            sql: piece.sql.to_string(),
            line: piece.line.into(),
            position: 0,
            absorbed: None,
            directives,
            allowed,
            code: None,
            time_zone: None,
            has_public_path: false,
            deletes_late: false,
            widens_early: false,
            drops_key_late: false,
            cascades: false,
            only_converts: false,
            restates_view: false,
            part: None,
        };
        statement.surplus_conversion().map_or(Ok(statement), |problem| Err(error(problem)))
    }

    /// With more `as` directives than type changes, a column could get the conversion that was meant for another.
    fn surplus_conversion(&self) -> Option<String> {
        let (directives, columns) = (self.conversions().count(), self.retyped_columns().len());
        (directives > columns.max(1)).then(|| {
            format!(
                "the statement has {directives} `as` directives, but fewer type changes: put each above its own"
            )
        })
    }

    /// Another statement in its place.
    pub(crate) fn with_sql(&self, engine: Engine, sql: &str) -> Self {
        Self { sql: sql.to_owned(), kind: parse(engine, sql), ..self.clone() }
    }

    /// What existing rows of a column are to get, by directive. `column` is unquoted.
    pub(crate) fn backfill_of(&self, column: &str) -> Option<&str> {
        self.backfill_where(|named| crate::name::same(named, column))
    }

    /// The same, for an engine that compares names in its own way.
    pub(crate) fn backfill_where(&self, is_meant: impl Fn(&str) -> bool) -> Option<&str> {
        self.directives.iter().find_map(|directive| match directive {
            Directive::Backfill { column, expression } if is_meant(column) => Some(expression.as_str()),
            _ => None,
        })
    }

    /// Its typed form, if it is a statement of PostgreSQL that could be read.
    pub(crate) fn parsed(&self) -> Option<&postgres::Statement> {
        if let Kind::Postgres(parsed) = &self.kind { Some(parsed) } else { None }
    }

    /// The same for MariaDB and MySQL.
    pub(crate) fn mysql(&self) -> Option<&mysql::Statement> {
        if let Kind::Mysql(parsed) = &self.kind { (**parsed).as_ref().ok() } else { None }
    }

    /// The same for SQLite.
    pub(crate) fn sqlite(&self) -> Option<&sqlite::Statement> {
        if let Kind::Sqlite(parsed) = &self.kind { Some(parsed) } else { None }
    }

    /// True for a `SELECT` or a call, whose functions may write rows.
    pub(crate) fn is_query(&self) -> bool {
        ["select", "with", "call", "do"].contains(&crate::name::first_word(&self.sql).as_str())
    }

    /// Its `as` directives.
    pub(crate) fn conversions(&self) -> impl Iterator<Item = Conversion<'_>> {
        self.directives.iter().filter_map(|directive| match directive {
            Directive::As { column, using, back } => Some((&**column, &**using, &**back)),
            _ => None,
        })
    }

    /// The `as` directive of a column whose type it changes. A directive belongs to the column that it is named after, or else to the
    /// one that its conversion reads. If that is not clear, the directives follow the order of the clauses.
    pub(crate) fn conversion_of(&self, column: &str) -> Option<Conversion<'_>> {
        let (mut columns, mut directives) = (self.retyped_columns(), Vec::from_iter(self.conversions()));
        while !columns.is_empty() && !directives.is_empty() {
            let pair = |fits: &dyn Fn(Conversion<'_>, &[&str; 2]) -> bool| {
                directives.iter().enumerate().find_map(|(at, directive)| {
                    let fitting =
                        Vec::from_iter((0..columns.len()).filter(|own| fits(*directive, &columns[*own])));
                    (fitting.len() == 1).then(|| (at, fitting[0]))
                })
            };
            let (directive, own) = pair(&|(name, ..), [_, new]| unquoted(name).eq_ignore_ascii_case(new))
                .or_else(|| pair(&|(_, using, _), [old, _]| has_word(using, old)))
                .unwrap_or_default();
            let (directive, [old, _]) = (directives.remove(directive), columns.remove(own));
            if old == column || (self.parsed().is_none() && old.eq_ignore_ascii_case(column)) {
                return Some(directive);
            }
        }
        None
    }

    /// The old and the new name of each column that it may give another type.
    fn retyped_columns(&self) -> Vec<[&str; 2]> {
        match (self.parsed(), self.mysql()) {
            (Some(postgres::Statement::AlterTable(alter)), _) => {
                Vec::from_iter(alter.actions.iter().filter_map(|action| match action {
                    TableAction::AlterColumn { column, change: ColumnChange::SetType { .. } } => {
                        Some([&**column; 2])
                    }
                    _ => None,
                }))
            }
            (_, Some(mysql::Statement::AlterTable(alter))) => {
                Vec::from_iter(alter.clauses.iter().filter_map(|clause| match clause {
                    Clause::Change { from, new, .. } => Some([&**from, &*new.name]),
                    _ => None,
                }))
            }
            _ => Vec::new(),
        }
    }

    /// What undoes it, by directive; empty when there is none.
    #[must_use]
    pub fn reverts(&self) -> Vec<String> {
        let revert = |directive: &Directive| match directive {
            Directive::Revert { statement } => Some(statement.clone()),
            _ => None,
        };
        self.directives.iter().filter_map(revert).collect()
    }

    /// What undoes it, by directive.
    pub(crate) fn directed_revert(&self) -> Option<Vec<String>> {
        Some(self.reverts()).filter(|reverts| !reverts.is_empty())
    }

    /// As [`Self::directed_revert`]; the refusal when no directive gives a revert or accepts that there is none.
    pub(crate) fn revert_or(&self, refusal: Refused) -> Result<Option<Vec<String>>, Refused> {
        let reverts = self.directed_revert();
        if reverts.is_some() || self.says(&Directive::Irreversible) { Ok(reverts) } else { Err(refusal) }
    }

    /// What it has to do with, by directive.
    pub(crate) fn touches(&self) -> Option<&[String]> {
        self.directives.iter().find_map(|directive| match directive {
            Directive::Touches { names } => Some(&names[..]),
            _ => None,
        })
    }

    /// The name and the tables of the job that it stands for.
    pub(crate) fn job(&self) -> Option<(&str, &[String])> {
        self.directives.iter().find_map(|directive| match directive {
            Directive::Job { name, tables } => Some((name.as_str(), &tables[..])),
            _ => None,
        })
    }

    /// When it runs, by directive.
    pub(crate) fn moment(&self) -> Option<Moment> {
        self.directives.iter().find_map(|directive| match directive {
            Directive::Run(moment) => Some(*moment),
            _ => None,
        })
    }

    /// True when it is planned together with the other files of a release.
    pub(crate) fn is_of_upgrade(&self) -> bool {
        self.line.file.is_some()
    }

    /// True when a directive says exactly this.
    pub(crate) fn says(&self, directive: &Directive) -> bool {
        self.directives.contains(directive)
    }
}

/// The problem with a backfill of a column that the statement says nothing of: mistyped, or above the wrong statement.
fn column_not_named(directive: &Directive, sql: &str) -> Option<String> {
    let Directive::Backfill { column, .. } = directive else { return None };
    let is_named = sql.to_lowercase().contains(&column.trim_matches(['"', '`']).to_lowercase());
    (!is_named)
        .then(|| format!("the directive is about column {column}, which the statement below it does not name"))
}

/// The problem with a text that would reach into the statement that it is pasted into, such as `1, password = NULL`.
fn not_one_expression(engine: Engine, text: &str) -> Option<String> {
    let tokens = tokens(engine, &format!("({text})"));
    let mut reader = Reader::new(&tokens);
    let is_one = reader.group().is_some_and(|inside| inside.items().len() == 1 && reader.is_empty())
        && !tokens.iter().any(|token| token.is_symbol(";") || token.gap.contains("/*"));
    (!is_one).then(|| format!("`{text}` is not one expression: check its brackets, quotes, commas and comments"))
}

fn parse(engine: Engine, sql: &str) -> Kind {
    match engine {
        Engine::Postgres => match postgres::parse(sql) {
            Ok(statement) => Kind::Postgres(Box::new(statement)),
            Err(error) => Kind::Opaque(error.to_string()),
        },
        Engine::Mariadb | Engine::Mysql => Kind::Mysql(Arc::new(mysql::parse(engine, sql))),
        Engine::Sqlite => {
            sqlite::parse(sql).map_or(Kind::Opaque(String::new()), |typed| Kind::Sqlite(Arc::new(typed)))
        }
    }
}
