//! Guards: checks that a step repeats among its own statements. One that finds a problem gives [`Error::Blocked`].
//!
//! On PostgreSQL a guard is a block that raises [`SQLSTATE`], with the problem as its message and the remedy as its hint. Elsewhere it is a
//! query whose first column is called `lockstep_problem`; each row is a problem and its remedy.

use crate::error::Error;
use crate::statement;
use lockstep_core::Engine;

/// What a guard raises on PostgreSQL.
pub(crate) const SQLSTATE: &str = "LS001";

/// True for a guard of MariaDB, MySQL or SQLite.
pub(crate) fn is_query(engine: Engine, sql: &str) -> bool {
    let tokens = statement::tokens(engine, sql);
    statement::begins(&tokens, &["select"])
        && tokens.windows(2).any(|pair| statement::begins(pair, &["as", "lockstep_problem"]))
}

/// True for a precondition of any engine that is the query of a guard: its rows may be reported.
pub(crate) fn names_problem(query: &str) -> bool {
    query.contains(" AS lockstep_problem, ")
}

/// Fails when a guard's query has a first row.
pub(crate) fn verdict(database: &str, row: Option<(String, String)>) -> Result<(), Error> {
    row.map_or(Ok(()), |(problem, remedy)| Err(Error::Blocked { database: database.to_owned(), problem, remedy }))
}
