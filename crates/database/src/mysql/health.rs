//! What the server tells of its health.

use super::Mysql;
use super::connect::{Server, meaning};
use super::open_transactions;
use crate::error::Error;
use crate::health::{Health, Volume, Writes};
use lockstep_core::Engine;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};
use std::path::Path;
use std::time::Instant;

/// Running, running within the last second, waiting; the agent's own, and readers of the binary log, left out.
fn sessions(engine: Engine, own: &str) -> String {
    let since_last = match engine {
        Engine::Mariadb => "TIME_MS < 1000",
        // It counts whole seconds.
        _ => "TIME = 0",
    };
    format!(
        "SELECT COALESCE(SUM(COMMAND <> 'Sleep'), 0), COALESCE(SUM(COMMAND <> 'Sleep' OR {since_last}), 0),
            COALESCE(SUM(STATE LIKE 'Waiting for%lock%'), 0)
        FROM information_schema.PROCESSLIST WHERE DB = DATABASE() AND ID NOT IN ({own})
            AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID')"
    )
}

/// Waits for rows show in no state of a session. Takes the PROCESS privilege to see those of others.
const ROW_WAITS: &str = "SELECT COUNT(*) FROM information_schema.INNODB_TRX t
    JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id
    WHERE t.trx_state = 'LOCK WAIT' AND p.DB = DATABASE() AND p.ID <> CONNECTION_ID()";

const WRITER: &str =
    "SELECT IF(@@GLOBAL.read_only OR @@GLOBAL.innodb_read_only, NULL, CONCAT(@@GLOBAL.server_id))";

pub(super) async fn read(database: &Mysql) -> Health {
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

async fn ask(database: &Mysql) -> Result<Health, Error> {
    let mut kept = database.reader.lock().await;
    let mut connection = database.take_reader(&mut kept).await?;
    let sql = sessions(database.server.engine, &database.server.own_connections());
    let sessions: Option<(u32, u32, u32)> =
        connection.query_first(&sql).await.map_err(|error| meaning(&database.server.place, &sql, &error))?;
    let row_waits: Option<u32> = optional(open_transactions::read(connection.query_first(ROW_WAITS)).await);
    let oldest: Option<Option<u64>> =
        optional(open_transactions::read(connection.query_first(open_transactions::oldest())).await);
    let (lag_ms, replication_problem) = replication(&database.server, &mut connection).await;
    let volume = volume(database, &mut connection).await;
    let writer = optional(connection.query_first(WRITER).await);
    // A global grant reaches new connections only.
    if grants(&mut connection).await == *database.reader_grants.lock().await {
        *kept = Some(connection);
    }
    Ok(Health {
        volume,
        reachable: true,
        writes: writer.map(Writes::of).unwrap_or_default(),
        replication_lag_ms: lag_ms,
        replication_problem,
        sessions_running: sessions.map(|(running, ..)| running),
        // Who may not see the waits of others does not see who is at work either.
        sessions_lately: row_waits.and(sessions).map(|(_, lately, _)| lately),
        sessions_waiting_on_locks: sessions.map(|(.., waiting)| waiting + row_waits.unwrap_or(0)),
        oldest_transaction_ms: oldest.flatten(),
        ..Health::default()
    })
}

pub(super) async fn grants(connection: &mut Conn) -> Vec<String> {
    connection.query("SHOW GRANTS").await.unwrap_or_default()
}

/// What the agent's user may not see is not told.
fn optional<T>(result: Result<Option<T>, mysql_async::Error>) -> Option<T> {
    result.ok().flatten()
}

/// How far its slowest channel is behind, in milliseconds, or why that is not known. Neither where it follows nobody.
async fn replication(server: &Server, connection: &mut Conn) -> (Option<u64>, Option<String>) {
    let (sql, words, right) = match server.engine {
        Engine::Mariadb => ("SHOW ALL SLAVES STATUS", ["Slave", "Master"], "REPLICA MONITOR"),
        _ => ("SHOW REPLICA STATUS", ["Replica", "Source"], "REPLICATION CLIENT"),
    };
    let [replica, primary] = words;
    let channels: Vec<Row> = match connection.query(sql).await {
        Ok(channels) => channels,
        Err(_) => {
            let problem = format!(
                "the agent's user may not read it: let an administrator run GRANT {right} ON *.* TO {}",
                server.user()
            );
            return (None, Some(problem));
        }
    };
    let behind = format!("Seconds_Behind_{primary}");
    let seconds = |row: &Row| row.get_opt::<Option<u64>, _>(behind.as_str()).and_then(Result::ok).flatten();
    let Some(stopped) = channels.iter().find(|row| seconds(row).is_none()) else {
        return (channels.iter().filter_map(seconds).max().map(|seconds| seconds.saturating_mul(1_000)), None);
    };
    let text = |column: &str| stopped.get_opt::<Option<String>, _>(column).and_then(Result::ok).flatten();
    let error = ["Last_SQL_Error", "Last_IO_Error"].into_iter().filter_map(text).find(|error| !error.is_empty());
    let because = error.map(|error| format!(": {error}")).unwrap_or_default();
    let start = format!("START {}", replica.to_uppercase());
    (None, Some(format!("replication is stopped{because}; run {start} on its server")))
}

/// The data directory's, when the server is on this machine: at the other end of a tunnel the same path is another disk.
async fn volume(database: &Mysql, connection: &mut Conn) -> Option<Volume> {
    if !database.server.is_local() {
        return None;
    }
    let there: Option<(String, String)> = optional(connection.query_first("SELECT @@datadir, @@hostname").await);
    let here = std::fs::read_to_string("/proc/sys/kernel/hostname").ok()?;
    let (directory, _) = there.filter(|(_, host)| host == here.trim())?;
    Volume::of(Path::new(&directory))
}
