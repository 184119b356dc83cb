//! SQLite as the shared strategies see it, and what its rules ask of the catalog.

use crate::draft::{Draft, Drafts, Mode, Revert, Sql, Stall, assertion, step};
use crate::fold::sqlite::lookup::table_name;
use crate::name::{is_helper, quote};
use crate::rules::dialect::Dialect;
use crate::rules::rule;
use crate::rules::sqlite::table::definition::{implies_key, plain_columns};
use crate::script::{Directive, ScriptStatement};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::object::IndexKey;
use lockstep_sql::sqlite::text::is_column;
use std::fmt::Display;

/// The lock of everything that writes: SQLite locks the file, not a table.
pub(crate) const LOCK: Mode =
    Mode { name: "RESERVED", blocks: "writes to the whole file", stall: Stall::Throughout };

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
        let no_orphans = assertion("every foreign key references an existing row", orphans);
        self.ddl(name, Phase::Contract, forward, revert).with_precondition(no_orphans)
    }
}

impl RuleContext<'_> {
    /// The table of this name, as far as it is known; refused when there is none.
    pub(crate) fn table(&self, name: &str) -> Result<TableInfo, Refused> {
        let name = table_name(self.catalog, name)?;
        if !self.has_table(&name) {
            return Ok(TableInfo::unknown(name));
        }
        let found = self.assumed(name);
        Ok(TableInfo { table: self.catalog.as_written(&found.name, found.table), ..found })
    }

    /// What existing rows of a column are to get, by directive.
    pub(crate) fn backfill_of(&self, column: &str) -> Option<&str> {
        self.statement.backfill_where(|named| is_column(named, column))
    }
}

/// A later statement that may be planned together with an earlier one: `None` if it is opaque, or cannot be read.
pub(crate) fn unless_opaque(later: &ScriptStatement) -> Option<Statement> {
    later.sqlite().filter(|_| !later.says(&Directive::Opaque)).cloned()
}
