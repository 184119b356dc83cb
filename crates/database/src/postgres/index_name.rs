//! An index build whose name is taken must leave no trace in the ledger. Otherwise its revert would drop the older index of that name,
//! and a second attempt would take that index for its own.

use super::connect::meaning;
use super::doubt::{self, ConcurrentIndex};
use super::transaction::Run;
use crate::error::{Error, beginning};
use crate::job::Kind;
use lockstep_core::Engine;
use lockstep_sql::token::tokens;

/// The error of the first concurrent build that would fail on its name, if none of the statements has run yet.
pub(super) async fn taken(run: &Run<'_>, statements: &[String]) -> Result<Option<Error>, Error> {
    for (at, sql) in statements.iter().enumerate().filter(|_| run.job.kind == Kind::Forward) {
        let Some(index) = doubt::concurrent_index(sql).filter(|index| !index.if_not_exists) else { continue };
        let may_free_name = |earlier: &String| {
            let tokens = tokens(Engine::Postgres, earlier);
            tokens.iter().any(|token| token.is_word("drop") || token.is_word("rename"))
        };
        if !statements[..at].iter().any(may_free_name) && is_taken(run, &index).await? {
            return Ok(Some(Error::Statement {
                database: run.server.place.clone(),
                statement: beginning(sql),
                message: format!("relation \"{}\" already exists", index.name),
            }));
        }
    }
    Ok(None)
}

/// True when a relation has the name of the index, and is not the invalid leftover of a build.
pub(super) async fn is_taken(run: &Run<'_>, index: &ConcurrentIndex) -> Result<bool, Error> {
    let sql = "SELECT FROM pg_class c JOIN pg_class t ON t.relnamespace = c.relnamespace
               WHERE c.relname = $1 AND t.oid = to_regclass($2)
               AND NOT EXISTS (SELECT FROM pg_index WHERE indexrelid = c.oid AND indrelid = t.oid AND NOT indisvalid)";
    let found = run.client.query_opt(sql, &[&index.name, &index.table]).await;
    Ok(found.map_err(|error| meaning(&run.server.place, sql, &error))?.is_some())
}
