//! How an ALTER TABLE is to be done, so that the server refuses instead of copying.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::{Draft, catalog_assertion};
use crate::fold::mysql::schema;
use crate::rules::mysql::column::types;
use crate::rules::mysql::dialect::{RuleContext, TableInfo, step};
use crate::rules::mysql::lock::Algorithm;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::row_versions::RowVersionCheck;
use lockstep_sql::mysql::text::quote;
use std::fmt::Display;

/// MySQL keeps so many forms of a table's rows at most, from 8.0.29 on: each column that comes or goes at once makes one.
const ROW_VERSIONS_MAX: u32 = 64;
const ROW_VERSIONS_MAX_SINCE_9_1: u32 = 255;

/// Forms that must be free before a step: its own, its revert's, and some of other statements.
const ROW_VERSIONS_FREE: u32 = 8;

impl RuleContext<'_> {
    /// ALTER TABLE with one clause.
    pub(crate) fn alter(&self, table: impl Display, clause: impl Display, algorithm: Algorithm) -> String {
        format!("ALTER TABLE {} {clause}, {}", quote(&table.to_string()), algorithm.sql(self.target.engine))
    }

    /// What a change of the catalog needs that MySQL does without `INSTANT`.
    pub(crate) fn catalog_only(&self) -> Algorithm {
        if self.is_mysql() { Algorithm::NoCopy } else { Algorithm::Instant }
    }

    /// `RENAME COLUMN` or `RENAME INDEX`, and the statement that reverts it.
    pub(crate) fn rename(&self, found: &TableInfo, what: &str, from: &str, to: &str) -> [String; 2] {
        let clause = |from, to| format!("RENAME {what} {} TO {}", quote(from), quote(to));
        [clause(from, to), clause(to, from)].map(|clause| self.alter(found, clause, self.catalog_only()))
    }

    /// A step that only changes the server's catalog with one clause, and with the other on a rollback.
    pub(crate) fn instant(&self, found: &TableInfo, name: String, phase: Phase, clauses: [String; 2]) -> Draft {
        let [forward, revert] = clauses.map(|clause| self.alter(found, clause, Algorithm::Instant));
        found.ddl(name, phase, forward, revert)
    }

    /// The same, when each rewrites the table online.
    pub(crate) fn rewrite(&self, found: &TableInfo, name: String, phase: Phase, clauses: [String; 2]) -> Draft {
        self.altering(found, name, phase, clauses, [Algorithm::Inplace; 2])
    }

    /// A step of one ALTER TABLE. Clauses and algorithms are those of the step and of its revert.
    pub(crate) fn altering(
        &self,
        found: &TableInfo,
        name: String,
        phase: Phase,
        [forward, revert]: [String; 2],
        [algorithm, back]: [Algorithm; 2],
    ) -> Draft {
        step(name, phase, self.alter(found, forward, algorithm), self.alter(found, revert, back))
            .holds(found, algorithm.mode())
            .goes_through(found.rows.filter(|_| algorithm != Algorithm::Instant))
    }

    /// True for a MySQL that may be older than 8.0.29.
    fn is_old_mysql(&self) -> bool {
        self.is_mysql() && self.target.version < 801 && self.catalog.mysql.patch < 29
    }

    /// True where `SELECT *` and an INSERT without a list of columns can do without a column: MySQL has this since 8.0.23.
    pub(crate) fn can_hide_columns(&self) -> bool {
        !self.is_old_mysql()
    }

    /// What a new column needs. An old MySQL adds one at the end only, without rewriting the table.
    pub(crate) fn adding_column(&self, is_placed: bool) -> Algorithm {
        if is_placed && self.is_old_mysql() { Algorithm::Inplace } else { Algorithm::Instant }
    }

    /// The statement that adds a column.
    pub(crate) fn add_column(&self, found: &TableInfo, new: &NewColumn) -> String {
        self.alter(found, new.adding(), self.adding_column(new.position.is_some()))
    }

    /// The statement that drops a column without an index. It rewrites the table wherever adding one in the middle does.
    pub(crate) fn drop_column(&self, found: &TableInfo, column: &str) -> String {
        let algorithm =
            if Options::of(&found.table).is_compressed { Algorithm::Inplace } else { self.adding_column(true) };
        self.alter(found, format!("DROP COLUMN {}", quote(column)), algorithm)
    }

    /// True where the server makes a column NOT NULL in a copy of the table only: MariaDB takes NULL in a `timestamp` for the present time.
    pub(crate) fn copies_for_not_null(&self, data_type: &str) -> bool {
        !self.is_mysql() && types::is_timestamp(data_type)
    }

    /// Refuses what would become NOT NULL so.
    pub(crate) fn refuse_copied_not_null(&self, shown: &str, data_type: &str) -> Result<(), Refused> {
        if self.copies_for_not_null(data_type) {
            Err(refusal!(TimestampNotNull { column: shown }))
        } else {
            Ok(())
        }
    }

    /// Refuses a column that comes or goes where writes would wait for it: MariaDB rewrites a table that has an index of a VIRTUAL column.
    pub(crate) fn refuse_beside_virtual_index(&self, found: &TableInfo) -> Result<(), Refused> {
        let is_virtual = |column: &Column| matches!(Attributes::of(column).generated, Some((_, false)));
        let is_on_one = |key: &Key| key.columns().iter().any(|name| found.column(name).is_ok_and(is_virtual));
        let key = schema::keys(&found.table)
            .find(is_on_one)
            .or_else(|| schema::hash_key(&found.table))
            .filter(|_| !self.is_mysql());
        key.map_or(Ok(()), |key| {
            Err(refusal!(IndexOnVirtualColumn {
                index: key.name,
                table: found,
                index_sql: quote(&key.name),
                table_sql: found.sql()
            }))
        })
    }

    /// Refuses a rewrite of the table during which writes would wait.
    pub(crate) fn refuse_blocking_rewrite(&self, found: &TableInfo) -> Result<(), Refused> {
        let key = schema::keys(&found.table).find(|key| key.kind == KeyKind::Fulltext);
        key.map_or(Ok(()), |key| Err(refusal!(RewriteWithFulltext { table: found, definition: key.written() })))
    }

    /// Refuses a new column where `ALGORITHM=INSTANT` would fail.
    pub(crate) fn refuse_unless_instant(&self, found: &TableInfo) -> Result<(), Refused> {
        if schema::keys(&found.table).any(|key| key.kind == KeyKind::Fulltext) {
            Err(refusal!(ColumnNeedsRebuild { table: found, cause: "has a full-text index" }))
        } else if Options::of(&found.table).is_compressed {
            Err(refusal!(ColumnNeedsRebuild { table: found, cause: "is compressed" }))
        } else {
            self.refuse_beside_virtual_index(found)
        }
    }

    /// A step that makes columns come or go at once is not begun where MySQL would refuse it half-way. MariaDB has no such limit.
    pub(crate) fn with_room_for_versions(&self, draft: Draft, table: &str) -> Draft {
        let is_plain = table.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
        if !self.is_mysql() || self.is_old_mysql() || !is_plain {
            return draft;
        }
        let most = if self.target.version < 901 { ROW_VERSIONS_MAX } else { ROW_VERSIONS_MAX_SINCE_9_1 };
        let query = RowVersionCheck { table, used_max: most - ROW_VERSIONS_FREE }.to_string();
        let name = format!("{table} has room for {ROW_VERSIONS_FREE} more row versions");
        draft.with_precondition(catalog_assertion(name, query))
    }

    /// What a person should know where the server cannot be asked.
    pub(crate) fn versions_hazard(&self, found: &TableInfo) -> Option<Hazard> {
        self.is_old_mysql()
            .then(|| hazard!(RowVersions { table: found, most: ROW_VERSIONS_MAX, table_sql: found.sql() }))
    }
}
