//! Which objects were created or altered lately. Each row of the catalog has the id of the transaction that wrote it.

use super::Postgres;
use super::clients::rows;
use super::schemas::Visible;
use crate::{CatalogMark, Error};

/// Rows have only 32 bits of an id, so the age of an older mark is unknown.
const TRANSACTIONS_MAX: i64 = 1_000_000_000;

/// The oldest transaction that is still running.
pub(super) async fn mark(database: &Postgres) -> Result<CatalogMark, Error> {
    Ok(CatalogMark(rows(database, "SELECT txid_snapshot_xmin(txid_current_snapshot())").await?[0].get(0)))
}

pub(super) async fn since(
    database: &Postgres,
    CatalogMark(then): CatalogMark,
) -> Result<Option<Vec<String>>, Error> {
    if !(0..TRANSACTIONS_MAX).contains(&(mark(database).await?.0 - then)) {
        return Ok(None);
    }
    let is_new = format!("age(xmin) <= (SELECT age('{}'::xid))", then as u32);
    let schemas = Visible::to(&database.server).ids();
    // An index counts as its table, and a check of a domain as the domain.
    let sql = format!(
        "SELECT coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = c.oid), oid)::regclass::text FROM pg_class c
            WHERE relnamespace = ANY ({schemas}) AND ({is_new} OR oid IN (SELECT inhrelid FROM pg_inherits WHERE {is_new}))
         UNION SELECT oid::regtype::text FROM pg_type WHERE typtype IN ('d', 'e', 'r') AND typnamespace = ANY ({schemas})
            AND ({is_new} OR oid IN (SELECT contypid FROM pg_constraint WHERE contypid > 0 AND {is_new}))
         UNION SELECT oid::regprocedure::text FROM pg_proc WHERE pronamespace = ANY ({schemas}) AND {is_new}"
    );
    Ok(Some(rows(database, &sql).await?.iter().map(|row| row.get(0)).collect()))
}
