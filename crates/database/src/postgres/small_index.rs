//! A tenant builds the index of a tiny table in one transaction. A concurrent build takes several, and waits for every older snapshot of
//! the database, including those of the other tenants' builds.
//!
//! It never waits for its lock, and holds it for the lock timeout at most. If it fails, the index is built concurrently.

use super::here::Here;
use super::transaction::{Run, Work};
use super::{doubt, ledger};
use crate::decision::Decision;
use crate::error::Error;
use crate::ledger_update::OpenLedger as _;
use crate::retry::milliseconds;
use lockstep_core::Engine;
use tokio_postgres::types::Type;

/// Eight pages. Large values count too: the index may have to read them.
const IS_TINY: &str = "SELECT FROM pg_catalog.pg_class WHERE oid = pg_catalog.to_regclass($1) AND relkind = 'r'
    AND pg_catalog.pg_relation_size(oid) + coalesce(pg_catalog.pg_relation_size(reltoastrelid), 0) <= 65536";

/// True when the step is one concurrent build, and is done now.
pub(super) async fn try_build(run: &mut Run<'_>, statements: &[String]) -> Result<bool, Error> {
    let [sql] = statements else { return Ok(false) };
    let Some(index) = doubt::concurrent_index(sql).filter(|_| run.server.is_tenant()) else { return Ok(false) };
    run.go_on().await?;
    Ok(run.try_write(&Build { sql, table: &index.table }).await.unwrap_or(false))
}

struct Build<'a> {
    sql: &'a str,
    table: &'a str,
}

#[async_trait::async_trait]
impl Work for Build<'_> {
    type Output = bool;

    fn may_write_shared(&self, _here: &Here<'_>) -> bool {
        false
    }

    async fn run(&self, mut here: &Here<'_>) -> Result<bool, Error> {
        if !is_tiny(here, self.table).await? || here.decide().await? != Decision::Run {
            return Ok(false);
        }
        ledger::finish_with(here, &statements(here, self.sql, self.table)).await.map(|_| true)
    }
}

pub(super) async fn is_tiny(here: &Here<'_>, table: &str) -> Result<bool, Error> {
    let found = here.client.query_typed_opt(IS_TINY, &[(&table, Type::TEXT)]).await;
    Ok(found.map_err(|error| here.meaning(IS_TINY, &error))?.is_some())
}

/// The statements that replace the concurrent build `sql`.
pub(super) fn statements(here: &Here<'_>, sql: &str, table: &str) -> [String; 3] {
    [
        format!("SET LOCAL statement_timeout = {}", milliseconds(here.job.patience.lock_timeout)),
        format!("LOCK TABLE ONLY {table} IN SHARE MODE NOWAIT"),
        without_concurrently(sql),
    ]
}

pub(super) fn without_concurrently(sql: &str) -> String {
    let mut pieces = lockstep_sql::pieces(Engine::Postgres, sql).map(|piece| piece.text);
    let mut plain =
        String::from_iter(pieces.by_ref().take_while(|text| !text.eq_ignore_ascii_case("concurrently")));
    plain.extend(pieces);
    plain
}
