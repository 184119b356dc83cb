//! How far standbys have replayed the server's log.

use super::connect::{Server, meaning};
use super::standbys::is_ignored;
use crate::database::ReplayPosition;
use crate::error::Error;
use tokio_postgres::{Client, Row};

/// Archivers and base backups have no replay position, and a role without `pg_monitor` sees none. No fail-over leads to a logical subscriber.
const SQL: &str = "
SELECT coalesce(nullif(application_name, ''), client_addr::text, 'pid ' || pid) AS name, host(client_addr) AS address,
    slot_name::text AS slot, (replay_lsn - '0/0')::bigint AS replayed, (pg_current_wal_flush_lsn() - '0/0')::bigint AS written
FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid
WHERE replay_lsn IS NOT NULL AND slot_type IS DISTINCT FROM 'logical' AND NOT pg_is_in_recovery()
ORDER BY 1";

pub(super) async fn positions(server: &Server, client: &Client) -> Result<Vec<ReplayPosition>, Error> {
    let rows = client.query(SQL, &[]).await.map_err(|error| meaning(&server.place, SQL, &error))?;
    Ok(rows.iter().filter(|row| !is_ignored(server, row)).map(position).collect())
}

fn position(row: &Row) -> ReplayPosition {
    ReplayPosition {
        standby: format!("standby {}", row.get::<_, &str>("name")),
        replayed: row.get::<_, i64>("replayed").cast_unsigned(),
        written: row.get::<_, i64>("written").cast_unsigned(),
    }
}
