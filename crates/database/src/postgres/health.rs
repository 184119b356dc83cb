//! What the server tells of its health.

use super::Postgres;
use super::connect::meaning;
use super::logical::subscriber::Subscription;
use super::standbys;
use crate::error::Error;
use crate::health::{Health, Volume, Writes};
use std::path::Path;
use std::time::Instant;

/// What the agent's role may not see of others is NULL: they may be clients, at work.
/// A standby that has replayed all that it received is not behind, however long ago the last transaction was; but only as long as
/// it receives: one that is cut off from its primary does not know what it lacks. A database is read-only if the agent's next session would be.
const SQL: &str = "
SELECT
    CASE WHEN NOT pg_is_in_recovery() THEN NULL
         WHEN pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn()
             AND EXISTS (SELECT FROM pg_stat_wal_receiver WHERE pid IS NOT NULL) THEN 0
         ELSE (extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) * 1000)::bigint END,
    count(*) FILTER (WHERE state = 'active'),
    count(*) FILTER (WHERE wait_event_type = 'Lock'),
    (extract(epoch FROM clock_timestamp() - min(xact_start)) * 1000)::bigint,
    (SELECT setting FROM pg_settings WHERE name = 'data_directory' AND
        (inet_client_addr() IS NULL OR inet_client_addr() = inet_server_addr())),
    count(*) FILTER (WHERE coalesce(state = 'active' OR state_change > clock_timestamp() - interval '1 s', true)),
    CASE WHEN NOT pg_is_in_recovery() AND NOT coalesce((
        SELECT option_value FROM pg_db_role_setting, pg_options_to_table(setconfig) WHERE option_name = 'default_transaction_read_only'
            AND setdatabase IN (0, (SELECT oid FROM pg_database d WHERE d.datname = current_database()))
            AND setrole IN (0, quote_ident(session_user)::regrole::oid) ORDER BY setrole DESC, setdatabase DESC LIMIT 1
    ), current_setting('default_transaction_read_only'))::boolean THEN extract(epoch FROM pg_postmaster_start_time())::text END
FROM pg_stat_activity
WHERE datname = current_database() AND coalesce(backend_type, 'client backend') = 'client backend' AND pid <> pg_backend_pid()
    AND application_name <> current_setting('application_name')";

pub(super) async fn read(database: &Postgres) -> Health {
    if let Some(problem) = database.server.login_problem().await {
        return Health { problem: Some(problem), ..Health::default() };
    }
    let started = Instant::now();
    match ask(database).await {
        Ok(health) => {
            Health { latency_us: u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX), ..health }
        }
        Err(error) => Health { problem: Some(error.to_string()), ..Health::default() },
    }
}

async fn ask(database: &Postgres) -> Result<Health, Error> {
    let reader = database.reader().await?;
    let row = reader.query_one(SQL, &[]).await.map_err(|error| meaning(&database.server.place, SQL, &error))?;
    let milliseconds = |column: usize| row.get::<_, Option<i64>>(column).map(|ms| u64::try_from(ms).unwrap_or(0));
    let count = |column: usize| u32::try_from(row.get::<_, i64>(column)).ok();
    let health = Health {
        reachable: true,
        writes: Writes::of(row.get(6)),
        replication_lag_ms: milliseconds(0),
        sessions_running: count(1),
        sessions_lately: count(5),
        sessions_waiting_on_locks: count(2),
        oldest_transaction_ms: milliseconds(3),
        standbys: standbys::read(&database.server, &reader).await?,
        volume: row.get::<_, Option<&str>>(4).and_then(|directory| Volume::of(Path::new(directory))),
        ..Health::default()
    };
    match Subscription::of(&database.server) {
        Some(subscription) => subscription.correct(&reader, health).await,
        None => Ok(health),
    }
}
