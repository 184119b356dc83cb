//! Fresh statistics for what clients are about to read: autovacuum comes later, and an index on an expression does not bring it at all.
//!
//! This is no part of a step: a role that may not do it, or a lock that is not to be had, holds nobody up.

use super::connect::meaning;
use super::doubt::ConcurrentIndex;
use super::transaction::Run;

/// Analyses a table, given as SQL.
pub(super) async fn table(run: &Run<'_>, table: &str) {
    let sql = format!("ANALYZE {table}");
    let done = run.alone(async {
        run.client.batch_execute(&sql).await.map_err(|error| meaning(&run.server.place, &sql, &error))
    });
    if let Err(error) = done.await {
        tracing::info!(database = run.server.place, table, %error, "statistics are left to autovacuum");
    }
}

/// Analyses the table of a new index on an expression. Other indexes use the statistics of their columns.
pub(super) async fn index(run: &Run<'_>, index: &ConcurrentIndex) {
    // A table that was analysed while empty gets bad plans once it fills.
    let sql = "SELECT FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
               WHERE c.relname = $1 AND i.indrelid = to_regclass($2) AND i.indexprs IS NOT NULL AND c.reltuples > 0";
    if let Ok(Some(_)) = run.client.query_opt(sql, &[&index.name, &index.table]).await {
        table(run, &index.table).await;
    }
}
