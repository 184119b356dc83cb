//! How an ALTER TABLE is to be done, so that the server refuses instead of copying.

use crate::rules::mysql::index::key::{Key, KeyKind};
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::{lock, schema};

/// What a clause needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Algorithm {
    /// Changes the server's catalog only.
    Instant,
    /// Builds or drops an index online; the table is not rewritten.
    NoCopy,
    /// Rewrites the table online.
    Inplace,
    /// Holds back writes while the table is rewritten. Never in what goes forward; a rollback may have no other way.
    Copy,
}

impl Algorithm {
    /// As it stands at the end of the statement.
    pub(crate) fn sql(self, target: Target) -> &'static str {
        match (self, target.engine) {
            (Self::Instant, _) => "ALGORITHM=INSTANT",
            (Self::NoCopy, Engine::Mariadb) => "ALGORITHM=NOCOPY, LOCK=NONE",
            (Self::NoCopy | Self::Inplace, _) => "ALGORITHM=INPLACE, LOCK=NONE",
            (Self::Copy, _) => "ALGORITHM=COPY",
        }
    }

    pub(crate) fn mode(self) -> Mode {
        match self {
            Self::Instant => lock::EXCLUSIVE,
            Self::NoCopy | Self::Inplace => lock::ONLINE,
            Self::Copy => lock::COPY,
        }
    }
}

impl Rule<'_> {
    /// ALTER TABLE with one clause.
    pub(crate) fn alter(&self, table: impl Display, clause: impl Display, algorithm: Algorithm) -> String {
        format!("ALTER TABLE {} {clause}, {}", q(&table.to_string()), algorithm.sql(self.target))
    }

    /// `RENAME COLUMN` or `RENAME INDEX`.
    pub(crate) fn rename(&self, found: &Found, what: &str, from: &str, to: &str) -> String {
        self.alter(found, format!("RENAME {what} {} TO {}", q(from), q(to)), catalog_only(self.target))
    }

    /// Sets or drops a column's default.
    pub(crate) fn set_default(&self, found: &Found, column: &str, default: Option<&str>) -> String {
        let change = default.map_or("DROP DEFAULT".to_owned(), |default| format!("SET DEFAULT {default}"));
        self.alter(found, format!("ALTER COLUMN {} {change}", q(column)), Algorithm::Instant)
    }

    /// A step that rewrites the table online with one clause, and with the other on a rollback.
    pub(crate) fn rewrite(&self, found: &Found, name: String, phase: Phase, clauses: [String; 2]) -> Draft {
        self.altering(found, name, phase, clauses, [Algorithm::Inplace; 2])
    }

    /// A step of one ALTER TABLE. Clauses and algorithms are those of the step and of its revert.
    pub(crate) fn altering(
        &self,
        found: &Found,
        name: String,
        phase: Phase,
        [forward, revert]: [String; 2],
        [algorithm, back]: [Algorithm; 2],
    ) -> Draft {
        step(name, phase, self.alter(found, forward, algorithm), self.alter(found, revert, back))
            .holds(found, algorithm.mode())
            .goes_through(found.rows.filter(|_| algorithm != Algorithm::Instant))
    }
}

/// True where the server makes a column NOT NULL in a copy of the table only: MariaDB takes NULL in a `timestamp` for the present time.
pub(crate) fn copies_for_not_null(target: Target, data_type: &str) -> bool {
    target.engine == Engine::Mariadb && data_type.starts_with("timestamp")
}

/// Refuses what would become NOT NULL so.
pub(crate) fn refuse_copied_not_null(target: Target, shown: &str, data_type: &str) -> Result<(), Refused> {
    if !copies_for_not_null(target, data_type) {
        return Ok(());
    }
    Err(refusal!(TimestampNotNull(shown)))
}

/// What a new column needs. MySQL before 8.0.29 adds one at the end only, without rewriting the table; versions are known to a tenth.
pub(crate) fn add_column(target: Target, is_placed: bool) -> Algorithm {
    let is_old_mysql = target.engine == Engine::Mysql && target.version < 801;
    if is_placed && is_old_mysql { Algorithm::Inplace } else { Algorithm::Instant }
}

/// Refuses a column that comes or goes where writes would wait for it: MariaDB rewrites a table that has an index of a VIRTUAL column.
pub(crate) fn refuse_beside_virtual_index(target: Target, found: &Found) -> Result<(), Refused> {
    let is_virtual = |column: &&Column| matches!(Attributes::of(column).generated, Some((_, false)));
    for column in found.table.columns.iter().filter(is_virtual).filter(|_| target.engine == Engine::Mariadb) {
        let mut indexes = found.table.indexes.iter();
        if let Some((name, _)) = indexes.find(|(_, index)| includes(&schema::columns_of(index), &column.name)) {
            return Err(refusal!(IndexOnVirtualColumn(name, found, q(name), found.sql())));
        }
    }
    Ok(())
}

/// MySQL keeps so many forms of a table's rows at most, from 8.0.29 on: each column that comes or goes at once makes one.
const ROW_VERSIONS_MAX: u32 = 64;

/// Forms that must be free before a step: its own, its revert's, and some of other statements.
const ROW_VERSIONS_FREE: u32 = 8;

/// A step that makes columns come or go at once is not begun where MySQL would refuse it half-way. MariaDB has no such limit.
pub(crate) fn with_room_for_versions(draft: Draft, target: Target, table: &str) -> Draft {
    let is_plain = table.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
    if target.engine != Engine::Mysql || target.version < 801 || !is_plain {
        return draft;
    }
    let query = format!(
        "SELECT CONCAT(TOTAL_ROW_VERSIONS, ' row versions in use') AS problem, 'ALTER TABLE {} FORCE' AS remedy FROM information_schema.INNODB_TABLES WHERE NAME = CONCAT(DATABASE(), '/', '{table}') AND \
         TOTAL_ROW_VERSIONS > {}",
        q(table),
        ROW_VERSIONS_MAX - ROW_VERSIONS_FREE
    );
    draft.only_if_catalog(format!("{table} has room for {ROW_VERSIONS_FREE} more row versions"), query)
}

/// What a person should know where the server cannot be asked.
pub(crate) fn versions_hazard(target: Target, table: &str) -> Option<Hazard> {
    let is_unknown = target.engine == Engine::Mysql && target.version < 801;
    is_unknown.then(|| hazard!(RowVersions(table, ROW_VERSIONS_MAX, q(table))))
}

/// What a change of the catalog needs that MySQL does without `INSTANT`.
pub(crate) fn catalog_only(target: Target) -> Algorithm {
    if target.engine == Engine::Mysql { Algorithm::NoCopy } else { Algorithm::Instant }
}

/// True when a key of this kind keeps others from writing while it is built.
pub(crate) fn blocks(kind: KeyKind) -> bool {
    matches!(kind, KeyKind::Fulltext | KeyKind::Spatial)
}

/// True when a key of MySQL has an expression among its parts: the server adds a hidden column for it, and others cannot write meanwhile.
pub(crate) fn is_of_expression(engine: Engine, key: &Key) -> bool {
    engine == Engine::Mysql && key.columns.iter().any(Option::is_none)
}

/// The statement that drops a column without an index.
pub(crate) fn dropped(rule: &Rule<'_>, found: &Found, column: &str) -> String {
    // It rewrites the table wherever adding a column in the middle does.
    rule.alter(found, format!("DROP COLUMN {}", q(column)), add_column(rule.target, true))
}
