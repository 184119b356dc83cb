//! SQLite as the shared strategies see it, and what its rules ask of the catalog.

use crate::draft::{Impact, Revert, Stall, step};
use crate::name::quote;
use crate::rules::dialect::Dialect;
use crate::rules::prelude::*;
use crate::rules::rule;
use crate::rules::sqlite::table::definition::{self, References};
use crate::rules::sqlite::text::{Token, mentions, tokens};
use std::collections::BTreeMap;
use std::fmt;

/// The lock of everything that writes: SQLite locks the file, not a table.
pub(crate) const LOCK: Mode =
    Mode { name: "RESERVED", blocks: "writes to the whole file", stall: Stall::Throughout };

/// The dialect.
#[derive(Clone)]
pub(crate) struct Sqlite;

pub(crate) type Rule<'a> = rule::Rule<'a, Sqlite>;
pub(crate) type Found = rule::Found<Sqlite>;

impl Dialect for Sqlite {
    type Name = String;
    const ENGINE: Engine = Engine::Sqlite;
    const DDL_LOCK: Mode = LOCK;
    const ROW_LOCK: Mode = LOCK;
    const BATCH_ROWS_MAX: u32 = 1_000;

    fn rename_table(from: &String, to: &String) -> String {
        renaming(from, to)
    }

    fn batch_key(table: &Table) -> Option<Vec<String>> {
        definition::key(table)
    }

    fn no_column(table: &String, column: &str) -> Refused {
        refusal!(NotAColumn(table, column))
    }

    fn no_batch_key(table: &String) -> Refused {
        refusal!(NoPrimaryKey(table))
    }
}

impl Found {
    /// Refuses a table of which nothing is known.
    pub(crate) fn must_be_known(&self, why: &str) -> Result<(), Refused> {
        if self.is_known { Ok(()) } else { Err(refusal!(NotInCatalog(format!("table `{self}`"), why))) }
    }

    pub(crate) fn drop_column(&self, column: &str) -> String {
        format!("ALTER TABLE {} DROP COLUMN {}", self.sql(), quote(column))
    }

    pub(crate) fn rename_column(&self, from: &str, to: &str) -> String {
        format!("ALTER TABLE {} RENAME COLUMN {} TO {}", self.sql(), quote(from), quote(to))
    }

    /// Statements in one transaction; no lock counts on a table that nobody uses yet.
    pub(crate) fn step(&self, name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
        step(name, phase, forward, revert).holds_all((!self.is_new).then_some(self), LOCK)
    }
}

/// The entry of this name: SQLite compares names without regard to the case of ASCII letters.
pub(crate) fn named<'a, T>(all: &'a BTreeMap<String, T>, name: &str) -> Option<(&'a String, &'a T)> {
    all.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))
}

/// The table's column of this name.
pub(crate) fn column_of<'a>(table: &'a Table, name: &str) -> Option<&'a Column> {
    table.columns.iter().find(|known| known.name.eq_ignore_ascii_case(name))
}

/// The table of this name, as far as it is known.
pub(crate) fn find(rule: &Rule<'_>, name: &str) -> Option<Found> {
    let name = named(&rule.catalog.schema.tables, name).map_or(name, |(known, _)| known).to_owned();
    match rule.catalog.table(&name) {
        Known::Absent => None,
        Known::Unknown => Some(Found::unknown(name)),
        Known::Table(_) => Some(rule.assumed(name)),
    }
}

/// True when a table or view is known to have this name.
pub(crate) fn is_taken(catalog: &Catalog, name: &str) -> bool {
    named(&catalog.schema.tables, name).is_some() || object(catalog, "view", name).is_some()
}

/// The table of this name; refused when there is none.
pub(crate) fn table(rule: &Rule<'_>, name: &str) -> Result<Found, Refused> {
    find(rule, name).ok_or_else(|| {
        let is_view = object(rule.catalog, "view", name).is_some();
        let what = if is_view { "is a view, not a table" } else { "is not there" };
        refusal!(NotATable(name, what))
    })
}

/// An object that is no table: its name as the catalog has it, and its definition.
pub(crate) fn object<'a>(catalog: &'a Catalog, kind: &str, name: &str) -> Option<(&'a String, &'a String)> {
    named(catalog.schema.objects.get(kind)?, name)
}

/// Tables and views that a text names: what it touches.
pub(crate) fn touched(catalog: &Catalog, text: &[Token]) -> Vec<String> {
    let views = catalog.objects("view").map(|(name, _)| name);
    catalog.schema.tables.keys().chain(views).filter(|name| mentions(text, name)).cloned().collect()
}

/// A view or trigger that depends on something.
pub(crate) struct User<'a> {
    /// As the catalog has it.
    pub(crate) kind: &'a str,
    pub(crate) name: &'a str,
}

impl Display for User<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} `{}`", self.kind, self.name)
    }
}

/// Views and triggers whose text names all of these; triggers of `except` aside.
pub(crate) fn users_of<'a>(catalog: &'a Catalog, names: &[&str], except: Option<&str>) -> Vec<User<'a>> {
    let objects = catalog.schema.objects.iter().map(|(kind, all)| (kind.as_str(), all));
    let is_excepted = |table: &str| except.is_some_and(|except| except.eq_ignore_ascii_case(table));
    let tables = catalog.schema.tables.iter().filter(|(table, _)| !is_excepted(table));
    let kinds = objects.chain(tables.map(|(_, known)| ("trigger", &known.triggers)));
    let all =
        kinds.flat_map(|(kind, all)| all.iter().map(move |(name, text)| (User { kind, name }, tokens(text))));
    all.filter(|(_, text)| names.iter().all(|name| mentions(text, name))).map(|(user, _)| user).collect()
}

/// Tables with a foreign key that points at this one, itself aside.
pub(crate) fn children(catalog: &Catalog, parent: &str) -> Vec<String> {
    let points_here = |table: &Table| References::all(table).any(|key| key.is_at(parent));
    let others = catalog.schema.tables.iter().filter(|(name, _)| !name.eq_ignore_ascii_case(parent));
    others.filter(|(_, table)| points_here(table)).map(|(name, _)| name.clone()).collect()
}

/// The executor takes no step that drops a table unless every foreign key points at a row: said before it is tried.
pub(crate) fn without_orphans(draft: Draft) -> Draft {
    draft.only_if(
        "every foreign key points at a row",
        "SELECT \"table\", rowid, parent FROM pragma_foreign_key_check".to_owned(),
    )
}

/// What a statement as written would cost on a table.
pub(crate) fn cost(found: &Found, scans: bool, rewrites: bool) -> Impact {
    let locks = if found.is_new { Vec::new() } else { LOCK.on(found).locks };
    Impact { locks, scans, rewrites, rows_estimate: found.rows }
}

/// Clients may write and read a new name from here on; none has to yet. `to` and `from` follow the verbs in the reasons.
pub(crate) fn offers(name: &str, [to, from]: [&str; 2]) -> [Draft; 2] {
    [(Phase::SwitchWrites, "write", to), (Phase::SwitchReads, "read", from)].map(|(phase, verb, preposition)| {
        let step = Draft::traceless(format!("{verb} {name}"), phase, Action::Nothing).role(Role::Switch);
        step.why(format!("Clients may {verb} {preposition}the new name from here on."))
    })
}

/// The statement that renames a table.
pub(crate) fn renaming(from: &str, to: &str) -> String {
    format!("ALTER TABLE {} RENAME TO {}", quote(from), quote(to))
}

/// Drafts that touch these tables.
pub(crate) fn drafts(steps: Vec<Draft>, touches: Vec<String>) -> Drafts {
    Drafts { steps, touches, ..Drafts::default() }
}

/// What existing rows of a column are to get, by directive.
pub(crate) fn backfill_of<'a>(statement: &'a Statement, column: &str) -> Option<&'a str> {
    statement.backfill_where(|named| matches!(tokens(named).as_slice(), [token] if token.names(column)))
}
