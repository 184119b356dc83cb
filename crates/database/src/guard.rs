//! What a [guard](lockstep_sql::guard) that finds a problem becomes: [`Error::Blocked`].

use crate::error::Error;

/// Fails when a guard's query has a first row: a problem and its remedy.
pub(crate) fn verdict(database: &str, row: Option<(String, String)>) -> Result<(), Error> {
    row.map_or(Ok(()), |(problem, remedy)| Err(Error::Blocked { database: database.to_owned(), problem, remedy }))
}
