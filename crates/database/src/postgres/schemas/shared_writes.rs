//! A tenant's step runs once for each tenant, so it must not write a shared table. The planner cannot see into opaque statements,
//! `revert` directives or plan files, but the transaction's locks show what it wrote.

use crate::error::Error;
use crate::postgres::commits::is_planned_loop;
use crate::postgres::here::Here;
use crate::statement::begins;
use lockstep_core::Engine;
use lockstep_sql::token::tokens;
use tokio_postgres::types::Type;

/// `TRUNCATE` takes the second lock. A trigger of the tenant's own tables may write anywhere, as it does for the application.
const WRITTEN_ELSEWHERE: &str = "
    WITH written AS MATERIALIZED (
        SELECT c.oid, nspname, relname FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid = ANY (ARRAY(SELECT relation FROM pg_catalog.pg_locks
            WHERE pid = pg_catalog.pg_backend_pid() AND mode IN ('RowExclusiveLock', 'ShareLock'))))
    SELECT pg_catalog.format('%I.%I', nspname, relname) FROM written WHERE nspname NOT IN ($1, 'lockstep', 'pg_catalog')
        AND NOT EXISTS (SELECT FROM written own JOIN pg_catalog.pg_trigger ON tgrelid = own.oid
            WHERE own.nspname = $1 AND NOT tgisinternal AND tgname !~ '^~?lockstep_')
    LIMIT 1";

/// True when [`refuse`] must look at a transaction with this statement.
pub(in crate::postgres) fn are_possible(here: &Here<'_>, sql: &str) -> bool {
    super::renaming(here.server, here.job.part.as_ref()).is_some() && {
        let tokens = tokens(Engine::Postgres, sql);
        let defines =
            ["alter", "create", "drop", "comment", "grant", "revoke"].iter().any(|word| begins(&tokens, &[word]));
        !defines && !is_planned_loop(&tokens)
    }
}

/// Fails if the open transaction of a tenant's step has written outside the tenant's schema.
pub(in crate::postgres) async fn refuse(here: &Here<'_>) -> Result<(), Error> {
    let Some(renaming) = super::renaming(here.server, here.job.part.as_ref()) else { return Ok(()) };
    let found = here.client.query_typed_opt(WRITTEN_ELSEWHERE, &[(&renaming.tenant, Type::NAME)]).await;
    let Some(row) = found.map_err(|error| here.meaning("looking for shared writes", &error))? else {
        return Ok(());
    };
    Err(Error::InvalidAction {
        step: here.job.step_name.clone(),
        reason: format!(
            "it would write the shared table {} once for each tenant; put the statement after SET search_path = public, or use a job",
            row.get::<_, &str>(0)
        ),
    })
}
