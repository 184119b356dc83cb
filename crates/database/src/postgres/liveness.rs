//! Whether the server is working for the agent, as another connection sees it.

use super::Postgres;
use super::connect::meaning;
use crate::error::Error;
use lockstep_core::Version;
use std::time::Duration;
use tokio_postgres::Client;
use tokio_postgres::types::Type;

/// The sessions of a job share an advisory lock on this key (`work` in ASCII) and its version. It blocks nobody, and only names them.
const JOB_KEY: i32 = 0x776f_726b;

const NEW_CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// A job's session may be between two statements. Of other sessions only a long statement counts: readings are taken all the time.
/// Activity that the agent's role may not see counts as work.
const IS_WORKING: &str = "
SELECT EXISTS (
    SELECT FROM pg_stat_activity a
    LEFT JOIN pg_locks job ON job.pid = a.pid AND job.locktype = 'advisory' AND job.objsubid = 2 AND job.classid::bigint = $1::integer,
    LATERAL (SELECT coalesce(a.state NOT LIKE 'idle%' AND a.wait_event_type IS DISTINCT FROM 'Client', true)) s (is_running)
    WHERE a.datname = current_database() AND a.usename = session_user AND a.pid <> pg_backend_pid() AND CASE
        WHEN job.pid IS NOT NULL
            THEN job.objid::bigint = $2::bigint AND (s.is_running OR a.state_change > now() - interval '5 s')
        ELSE a.application_name = current_setting('application_name')
            AND s.is_running AND coalesce(a.query_start < now() - interval '1 s', true)
    END)";

/// Marks a session as one of the job of `version`, until it ends. Returns its process id.
pub(super) async fn mark(place: &str, session: &Client, version: Version) -> Result<i32, Error> {
    let sql =
        "SELECT pg_catalog.pg_backend_pid(), pg_catalog.pg_try_advisory_lock_shared($1, $2::bigint::integer)";
    let row =
        session.query_typed_one(sql, &[(&JOB_KEY, Type::INT4), (&version.0.cast_signed(), Type::INT8)]).await;
    Ok(row.map_err(|error| meaning(place, sql, &error))?.get(0))
}

/// Asks on a new connection, since the kept one may be dead too; or on the kept one, if the server admits no more.
pub(super) async fn is_working(database: &Postgres, version: Option<Version>) -> Result<bool, Error> {
    let place = &database.server.place;
    match tokio::time::timeout(NEW_CONNECTION_TIMEOUT, database.server.connect_for_own()).await {
        Ok(Ok(client)) => ask(place, &client, version).await,
        _ => ask(place, &*database.reader().await?, version).await,
    }
}

async fn ask(place: &str, client: &Client, version: Option<Version>) -> Result<bool, Error> {
    let row = client.query_one(IS_WORKING, &[&JOB_KEY, &version.map(|version| version.0.cast_signed())]).await;
    Ok(row.map_err(|error| meaning(place, "looking for the agent's sessions", &error))?.get(0))
}
