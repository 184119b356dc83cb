//! A statement of MariaDB, MySQL or SQLite, as it would read if one of its tables had another name.

use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::token::{tokens, verbatim};

const BEFORE_TABLE: [&str; 6] = ["from", "into", "join", "references", "table", "update"];

/// `None` if the statement has the name `to`, or has `from` where it may mean a column, an alias or a key.
pub(crate) fn replaced(
    engine: Engine,
    statement: &ScriptStatement,
    from: &str,
    to: &str,
) -> Option<ScriptStatement> {
    let written = tokens(engine, &statement.sql);
    let mut renamed = written.clone();
    for (at, token) in written.iter().enumerate().skip(1) {
        if token.names(from) {
            let follows = |word: &str| written[at - 1].is_word(word);
            let precedes = |symbol: &str| written.get(at + 1).is_some_and(|next| next.is_symbol(symbol));
            let is_table = precedes(".")
                || (follows("on") && written[..at].iter().any(|one| one.is_word("index")))
                || (BEFORE_TABLE.into_iter().any(follows) && !precedes("="));
            renamed[at] = is_table.then(|| token.renamed(to))?;
        } else if token.names(to) {
            return None;
        }
    }
    Some(statement.with_sql(engine, &verbatim(&renamed)))
}
