//! Generators: queries in a step whose rows are further statements, for the partitions or indexes that a node has when the step runs.
//!
//! As with a [guard](crate::guard), the SQL itself is the mark, and the mark never changes. An older agent runs the query and ignores its rows.

const HEAD: &str = "SELECT lockstep_statement FROM ";

/// A generator of the `statements`, which are expressions, for each row of `source`. They must be safe to repeat.
#[must_use]
pub fn query(source: &str, statements: &[String]) -> String {
    format!("{HEAD}({source}) AS part, pg_catalog.unnest(ARRAY[{}]) AS lockstep_statement", statements.join(", "))
}

/// True for a result of [`query`].
#[must_use]
pub fn is_generator(sql: &str) -> bool {
    sql.starts_with(HEAD)
}
