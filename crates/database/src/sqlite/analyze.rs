//! Statistics for the indexes that a step builds, or brings along with the copy of a table. Only in a database that keeps statistics.
//!
//! They are gathered in the step's own transaction, because a connection reads them only when the schema changes.

use super::introspect::list;
use super::session::Here;
use crate::error::Error;
use crate::statement::quote;
use std::collections::BTreeSet;

/// Entries read of each index. The engine also counts the index's pages, which takes less than building it or dropping the old table.
const ANALYSIS_LIMIT: u32 = 2_000;

/// The indexes that had no statistics before a step.
pub(super) struct Unanalysed(BTreeSet<String>);

impl Unanalysed {
    /// `None` in a database that nobody has analysed.
    pub(super) fn find(here: &Here<'_>) -> Option<Self> {
        let sql = "SELECT name FROM sqlite_schema WHERE type = 'index' EXCEPT SELECT idx FROM sqlite_stat1";
        list(here, sql, (), |row| row.get(0)).ok().map(|names| Self(names.into_iter().collect()))
    }

    /// Analyses the indexes that have lacked statistics only since. Fails only if the engine has ended the transaction.
    pub(super) fn analyze_new(&self, here: &Here<'_>) -> Result<(), Error> {
        let Some(now) = Self::find(here) else { return Ok(()) };
        for index in now.0.difference(&self.0) {
            let sql = format!("PRAGMA analysis_limit = {ANALYSIS_LIMIT}; ANALYZE main.{}", quote(index));
            match here.connection.execute_batch(&sql).map_err(|error| here.meaning(&sql, &error)) {
                Ok(()) => {}
                Err(error) if here.connection.is_autocommit() => return Err(error),
                Err(error) => tracing::info!(database = here.place, index, %error, "an index has no statistics"),
            }
        }
        Ok(())
    }
}
