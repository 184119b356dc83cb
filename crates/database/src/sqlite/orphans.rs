//! Rows whose foreign key points at nothing. A file as written may run without foreign keys, and must leave no such row.

use super::session::Here;
use crate::error::Error;
use lockstep_core::Engine;
use lockstep_sql::session::begins_with_any;
use std::collections::{BTreeMap, BTreeSet};

/// Beginnings of the statements that can leave an orphan.
const WRITES: [&str; 6] = ["insert", "replace", "update", "delete", "with", "drop table"];

/// The name of each trigger's table, and its text.
const TRIGGERS: &str = "SELECT tbl_name, sql FROM sqlite_schema WHERE type = 'trigger'";

/// The child and the parent of each foreign key.
const KEYS: &str = "SELECT DISTINCT m.name, k.\"table\" FROM sqlite_schema m, pragma_foreign_key_list(m.name) k WHERE m.type = 'table'";

/// The number of orphans, by the names of their table and of its parent.
#[derive(Default)]
pub(super) struct Orphans(BTreeMap<(String, String), i64>);

pub(super) fn can_leave_orphans(sql: &str) -> bool {
    begins_with_any(Engine::Sqlite, sql, &WRITES)
}

impl Orphans {
    /// Counts for the keys from and to the tables that the statements may write.
    pub(super) fn count(here: &Here<'_>, statements: &[String]) -> Result<Self, Error> {
        let written = written_tables(here, statements)?;
        let is_written = |table: &String| written.contains(&table.to_lowercase());
        let keys =
            pairs(here, KEYS)?.into_iter().filter(|(child, parent)| is_written(child) || is_written(parent));

        let mut orphans = BTreeMap::new();
        for child in BTreeSet::from_iter(keys.map(|(child, _)| child)) {
            let sql = "SELECT parent, count(*) FROM pragma_foreign_key_check(?1) GROUP BY parent";
            let counted = here.connection.prepare_cached(sql).and_then(|mut statement| {
                let rows = statement.query_map([&child], |row| Ok(((child.clone(), row.get(0)?), row.get(1)?)))?;
                rows.collect::<Result<Vec<_>, _>>()
            });
            match counted {
                // The parent has no such unique key, so nothing can be checked. The engine has no code for this, only the text.
                Err(error) if error.to_string().contains("foreign key mismatch") => {}
                counted => orphans.extend(here.own(counted)?),
            }
        }
        Ok(Self(orphans))
    }

    /// Fails if some key has more orphans than `before`.
    pub(super) fn refuse_new(&self, here: &Here<'_>, before: &Self) -> Result<(), Error> {
        let mut added = self.0.iter().map(|(key, rows)| (key, rows - before.0.get(key).unwrap_or(&0)));
        let Some(((child, parent), rows)) = added.find(|(_, rows)| *rows > 0) else { return Ok(()) };
        Err(Error::Blocked {
            database: here.place.to_owned(),
            problem: format!(
                "the file would leave orphans in {child}: {rows} of its rows would reference no row of {parent}"
            ),
            remedy: format!("delete or update those rows of {child} first, in the file or by hand"),
        })
    }
}

/// All names in the statements that write, and in the triggers that those may fire. In lower case.
fn written_tables(here: &Here<'_>, statements: &[String]) -> Result<BTreeSet<String>, Error> {
    let names = |sql: &String| {
        let tokens = lockstep_sql::tokens(Engine::Sqlite, sql);
        Vec::from_iter(tokens.map(|token| lockstep_sql::unquoted(token.text).to_lowercase()))
    };
    let mut written = BTreeSet::from_iter(statements.iter().filter(|sql| can_leave_orphans(sql)).flat_map(names));
    let mut triggers = pairs(here, TRIGGERS)?;
    while let Some(at) = triggers.iter().position(|(table, _)| written.contains(&table.to_lowercase())) {
        written.extend(names(&triggers.swap_remove(at).1));
    }
    Ok(written)
}

fn pairs(here: &Here<'_>, sql: &str) -> Result<Vec<(String, String)>, Error> {
    let mut statement = here.own(here.connection.prepare_cached(sql))?;
    here.own(statement.query_map((), |row| Ok((row.get(0)?, row.get(1)?))).and_then(Iterator::collect))
}
