//! MariaDB and MySQL as the shared strategies see them, and how their rules look a table up.

use crate::draft::{Draft, Mode, Revert, Sql};
use crate::fold::mysql::schema;
use crate::rules::dialect::Dialect;
use crate::rules::mysql::lock::{EXCLUSIVE, ROWS};
use crate::rules::rule;
use crate::wording::Refused;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::text::{quote, same};
use std::fmt::Display;

#[derive(Clone)]
pub(crate) struct Mysql;

pub(crate) type RuleContext<'a> = rule::RuleContext<'a, Mysql>;
pub(crate) type TableInfo = rule::TableInfo<Mysql>;

impl Dialect for Mysql {
    type Name = String;
    const ENGINE: Engine = Engine::Mysql;
    const DDL_LOCK: Mode = EXCLUSIVE;
    const ROW_LOCK: Mode = ROWS;

    fn ddl(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
        step(name, phase, forward, revert)
    }

    fn batch_key(table: &Table) -> Option<Vec<String>> {
        let unique = schema::keys(table).filter(|key| key.is_unique() && key.is_of_whole_columns());
        let filled = || unique.map(|key| key.columns()).find(|key| schema::are_not_null(table, key));
        schema::primary_key(table).map(<[String]>::to_vec).or_else(filled)
    }
}

impl RuleContext<'_> {
    /// What existing rows of a column are to get, by directive.
    pub(crate) fn backfill_of(&self, column: &str) -> Option<&str> {
        self.statement.backfill_where(|named| same(&lockstep_sql::unquoted(named), column))
    }

    /// A table of which facts are needed.
    pub(crate) fn found(&self, name: &str) -> Result<TableInfo, Refused> {
        self.known(name.to_owned())
    }

    /// False for MariaDB.
    pub(crate) fn is_mysql(&self) -> bool {
        self.target.engine == Engine::Mysql
    }
}

/// A name in a directive without its quotes.
pub(crate) fn bare(written: &str) -> &str {
    written.trim_matches(['`', '"'])
}

/// A step whose statements run one by one.
pub(crate) fn step(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
    Draft { joins: true, ..Draft::autocommit(name, phase, forward, revert) }
}

/// The statement that renames a table.
pub(crate) fn renaming(from: &str, to: &str) -> String {
    format!("RENAME TABLE {} TO {}", quote(from), quote(to))
}
