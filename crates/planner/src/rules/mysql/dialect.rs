//! MariaDB and MySQL as the shared strategies see them, and how their rules look a table up.

use crate::name::backquote as q;
use crate::rules::mysql::lock::{EXCLUSIVE, ROWS};
use crate::rules::mysql::schema;
use crate::rules::mysql::text::same;
use crate::rules::prelude::*;
use crate::rules::rule;

/// The dialect.
#[derive(Clone)]
pub(crate) struct Mysql;

pub(crate) type Rule<'a> = rule::Rule<'a, Mysql>;
pub(crate) type Found = rule::Found<Mysql>;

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

impl Rule<'_> {
    /// What existing rows of a column are to get, by directive.
    pub(crate) fn backfill_of(&self, column: &str) -> Option<&str> {
        self.statement.backfill_where(|named| same(bare(named), column))
    }

    /// A table of which facts are needed.
    pub(crate) fn found(&self, name: &str) -> Result<Found, Refused> {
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

/// A table's name; its database's name before it is an error that says so.
pub(crate) fn table_name(reader: &mut Reader<'_>) -> Result<String, Refused> {
    let name = reader.name().ok_or(Unreadable)?;
    if !reader.symbol(".") {
        return Ok(name);
    }
    let table = reader.name().ok_or(Unreadable)?;
    Err(refusal!(NamesDatabase(name, table)))
}

/// One or more of them, with commas between.
pub(crate) fn table_names(reader: &mut Reader<'_>) -> Result<Vec<String>, Refused> {
    let mut names = vec![table_name(reader)?];
    while reader.symbol(",") {
        names.push(table_name(reader)?);
    }
    Ok(names)
}

/// A step whose statements run one by one.
pub(crate) fn step(name: impl Display, phase: Phase, forward: impl Sql, revert: impl Revert) -> Draft {
    Draft { joins: true, ..Draft::autocommit(name, phase, forward, revert) }
}

/// The statement that renames a table.
pub(crate) fn renaming(from: &str, to: &str) -> String {
    format!("RENAME TABLE {} TO {}", q(from), q(to))
}
