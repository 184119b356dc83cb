//! SQLite as the shared strategies see it, and what its rules ask of the catalog.

use crate::catalog::{Catalog, Known};
use crate::draft::{Draft, Drafts, Mode, Revert, Sql, Stall, assertion, step};
use crate::name::{is_helper, quote};
use crate::rules::dialect::Dialect;
use crate::rules::rule;
use crate::rules::sqlite::table::definition::{implies_key, plain_columns};
use crate::script::{self, Directive};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::object::IndexKey;
use lockstep_sql::sqlite::text::{is_column, mentions, tokens};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// The lock of everything that writes: SQLite locks the file, not a table.
pub(crate) const LOCK: Mode =
    Mode { name: "RESERVED", blocks: "writes to the whole file", stall: Stall::Throughout };

/// The dialect.
#[derive(Clone)]
pub(crate) struct Sqlite;

pub(crate) type RuleContext<'a> = rule::RuleContext<'a, Sqlite>;
pub(crate) type TableInfo = rule::TableInfo<Sqlite>;

impl Dialect for Sqlite {
    type Name = String;
    const ENGINE: Engine = Engine::Sqlite;
    const DDL_LOCK: Mode = LOCK;
    const ROW_LOCK: Mode = LOCK;
    const BATCH_ROWS_MAX: u32 = 1_000;

    fn no_batch_key(table: &String) -> Refused {
        refusal!(NoPrimaryKey { table })
    }
}

impl TableInfo {
    /// Refuses a table of which nothing is known.
    pub(crate) fn must_be_known(&self) -> Result<(), Refused> {
        if self.is_known { Ok(()) } else { Err(refusal!(UnknownTable { table: self })) }
    }

    pub(crate) fn drop_column(&self, column: &str) -> String {
        format!("ALTER TABLE {} DROP COLUMN {}", self.sql(), quote(column))
    }

    pub(crate) fn rename_column(&self, from: &str, to: &str) -> String {
        format!("ALTER TABLE {} RENAME COLUMN {} TO {}", self.sql(), quote(from), quote(to))
    }

    /// Adds the hazard of a new unique index, unless a key of the table implies it.
    pub(crate) fn with_unique_key(&self, drafts: Drafts, name: &str, key: &IndexKey) -> Drafts {
        let columns = plain_columns(key).unwrap_or_default();
        if implies_key(&self.table, &columns) {
            return drafts;
        }
        let key = if is_helper(name) { format!("{self} ({})", columns.join(", ")) } else { name.to_owned() };
        drafts.with_new_rule(hazard!(DuplicatesFail { key }), self, columns)
    }

    /// As [`Self::ddl`], but no lock counts on a table that nobody uses yet: steps on several of those can be one transaction.
    pub(crate) fn step(&self, name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
        step(name, phase, forward, revert).holds_all((!self.is_new).then_some(self), LOCK)
    }

    /// A step that drops a table. The executor takes none unless every foreign key points at a row: said before it is tried.
    pub(crate) fn contract(&self, name: impl Display, forward: impl Sql, revert: impl Revert) -> Draft {
        let orphans = "SELECT \"table\", rowid, parent FROM pragma_foreign_key_check".to_owned();
        let no_orphans = assertion("every foreign key points at a row", orphans);
        self.ddl(name, Phase::Contract, forward, revert).with_precondition(no_orphans)
    }
}

impl RuleContext<'_> {
    /// The table of this name, as far as it is known; refused when there is none.
    pub(crate) fn table(&self, name: &str) -> Result<TableInfo, Refused> {
        let name = named(&self.catalog.schema.tables, name).map_or(name, |(known, _)| known).to_owned();
        match self.catalog.table(&name) {
            Known::Table(_) => {
                let found = self.assumed(name);
                Ok(TableInfo { table: self.catalog.as_written(&found.name, found.table), ..found })
            }
            Known::Unknown => Ok(TableInfo::unknown(name)),
            Known::Absent if self.view(&name).is_some() => Err(refusal!(IsView { name })),
            Known::Absent => Err(refusal!(NoTable { table: name })),
        }
    }

    /// A view's name as the catalog has it, and its definition.
    pub(crate) fn view(&self, name: &str) -> Option<(&String, &String)> {
        named(self.catalog.schema.objects.get("view")?, name)
    }

    /// True when a table or view is known to have this name.
    pub(crate) fn is_taken(&self, name: &str) -> bool {
        named(&self.catalog.schema.tables, name).is_some() || self.view(name).is_some()
    }

    /// What existing rows of a column are to get, by directive.
    pub(crate) fn backfill_of(&self, column: &str) -> Option<&str> {
        self.statement.backfill_where(|named| is_column(named, column))
    }
}

/// The entry of this name: SQLite compares names without regard to the case of ASCII letters.
pub(crate) fn named<'a, T>(all: &'a BTreeMap<String, T>, name: &str) -> Option<(&'a String, &'a T)> {
    all.get_key_value(name).or_else(|| in_any_case(all, name))
}

/// Tries both cases of each letter, as long as some key begins so.
fn in_any_case<'a, T>(all: &'a BTreeMap<String, T>, name: &str) -> Option<(&'a String, &'a T)> {
    let begins_key =
        |start: &String| all.range::<String, _>(start..).next().is_some_and(|(key, _)| key.starts_with(start));
    let mut starts = BTreeSet::from([String::new()]);
    for letter in name.chars() {
        let cases = [letter.to_ascii_lowercase(), letter.to_ascii_uppercase()];
        let longer = starts.iter().flat_map(|start| cases.map(|case| format!("{start}{case}")));
        starts = longer.filter(begins_key).collect();
        if starts.is_empty() {
            return None;
        }
    }
    starts.iter().find_map(|key| all.get_key_value(key))
}

/// A later statement that may be planned together with an earlier one: `None` if it is opaque, or cannot be read.
pub(crate) fn unless_opaque(later: &script::Statement) -> Option<Statement> {
    later.sqlite().filter(|_| !later.says(&Directive::Opaque)).cloned()
}

/// A view or trigger whose text has all of these names, as a message shows it. `counts` is asked with its kind and name.
pub(crate) fn user_of(catalog: &Catalog, names: &[&str], counts: impl Fn(&str, &str) -> bool) -> Option<String> {
    let objects = catalog.schema.objects.iter().map(|(kind, all)| (kind.as_str(), all));
    let kinds = objects.chain(catalog.schema.tables.values().map(|table| ("trigger", &table.triggers)));
    let mut all = kinds.flat_map(|(kind, all)| all.iter().map(move |(name, text)| (kind, name, tokens(text))));
    let user = all.find(|(kind, name, text)| counts(kind, name) && names.iter().all(|name| mentions(text, name)));
    user.map(|(kind, name, _)| format!("{kind} {name}"))
}
