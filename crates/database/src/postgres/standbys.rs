//! Which receivers of a server's log count as its standbys, their lag, and how far they have replayed.
//!
//! Left out are base backups, receivers that report no replay position (`pg_receivewal`, `pg_recvlogical`), and those that the operator
//! names. A primary cannot tell a delayed standby from one that has fallen behind, so a delayed one must be named.

use super::connect::{Server, meaning};
use crate::database::ReplayPosition;
use crate::error::Error;
use crate::health::Standby;
use lockstep_core::drift::matches;
use tokio_postgres::{Client, Row};

/// What an operator may call a receiver.
const NAMES: &str = "coalesce(nullif(application_name, ''), client_addr::text, 'pid ' || pid) AS name, host(client_addr) AS address,
    (SELECT min(slot_name::text) FROM pg_replication_slots WHERE active_pid = pid) AS slot";

/// A role without `pg_read_all_stats` gets names only, and NULL for the state.
const LAGS: &str = "state,
    (extract(epoch FROM replay_lag) * 1000)::bigint AS lag_ms,
    pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END,
        replay_lsn)::bigint AS bytes_behind
FROM pg_stat_replication WHERE state IS NULL OR (state <> 'backup' AND replay_lsn IS NOT NULL)";

/// No fail-over leads to a logical subscriber, and a role without `pg_monitor` sees no position.
const POSITIONS: &str =
    "(replay_lsn - '0/0')::bigint AS replayed, (pg_current_wal_flush_lsn() - '0/0')::bigint AS written
FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid
WHERE replay_lsn IS NOT NULL AND slot_type IS DISTINCT FROM 'logical' AND NOT pg_is_in_recovery()";

/// From this lag on, the delay may be intended.
const DELAYED_MS_MIN: u64 = 60_000;

/// The standbys that count, by name.
pub(super) async fn read(server: &Server, client: &Client) -> Result<Vec<Standby>, Error> {
    Ok(receivers(server, client, LAGS).await?.iter().map(standby).collect())
}

/// How far the physical standbys that count have replayed, by name.
pub(super) async fn positions(server: &Server, client: &Client) -> Result<Vec<ReplayPosition>, Error> {
    let position = |row: &Row| ReplayPosition {
        standby: name(row),
        replayed: row.get::<_, i64>("replayed").cast_unsigned(),
        written: row.get::<_, i64>("written").cast_unsigned(),
    };
    Ok(receivers(server, client, POSITIONS).await?.iter().map(position).collect())
}

/// Runs a query whose first columns are [`NAMES`].
async fn receivers(server: &Server, client: &Client, rest: &str) -> Result<Vec<Row>, Error> {
    let sql = format!("SELECT {NAMES}, {rest} ORDER BY 1");
    let mut rows = client.query(&sql, &[]).await.map_err(|error| meaning(&server.place, &sql, &error))?;
    rows.retain(|row| !is_ignored(server, row));
    Ok(rows)
}

fn name(row: &Row) -> String {
    format!("standby {}", row.get::<_, &str>("name"))
}

/// True when the operator has named it.
fn is_ignored(server: &Server, row: &Row) -> bool {
    let mut names =
        ["name", "address", "slot"].into_iter().filter_map(|column| row.get::<_, Option<&str>>(column));
    names.any(|name| server.options.ignored_standbys.iter().any(|pattern| matches(pattern, name)))
}

fn standby(row: &Row) -> Standby {
    let number = |column: &str| row.get::<_, Option<i64>>(column).map_or(0, |number| number.max(0).unsigned_abs());
    let lag_ms = number("lag_ms");
    let (lag_ms, note) = match row.get::<_, Option<&str>>("state") {
        Some("streaming") if lag_ms >= DELAYED_MS_MIN => {
            (Some(lag_ms), "if it is delayed on purpose, add it to throttle.ignore_standbys".to_owned())
        }
        Some("streaming") => (Some(lag_ms), String::new()),
        // While a standby catches up, the server measures the lag of what it has sent, which does not say how old that is.
        Some(state) => {
            (None, format!("it is not up to date: {state}, {} MiB behind", number("bytes_behind") >> 20))
        }
        None => (None, "the agent's role may not read it: GRANT pg_monitor to it".to_owned()),
    };
    Standby { name: name(row), lag_ms, note }
}
