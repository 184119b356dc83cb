//! How large tables are, from what the server keeps already.

use super::connect::{Server, meaning};
use super::digests::first_row_without_digest;
use super::introspect::is_ours;
use super::preflight::cluster::cluster;
use super::sql::{literal, quote};
use super::{log_copy, sessions};
use crate::error::Error;
use crate::sizes::Sizes;
use crate::volume::Volume;
use lockstep_core::Engine;
use lockstep_core::facts::MysqlServer;
use lockstep_core::schema::Size;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;

/// An estimate of 0 is looked into, but nobody's DDL is waited for longer than this.
const LOCK_WAIT_TIMEOUT: &str = "SET SESSION lock_wait_timeout = 1";

/// MySQL keeps yesterday's figures otherwise.
const FRESH: &str = "SET SESSION information_schema_stats_expiry = 0";

const ROW_LOG: &str = "SELECT 1 FROM DUAL WHERE @@log_bin AND @@global.binlog_format = 'ROW'";

pub(super) async fn read(server: &Server, tables: Option<&[String]>) -> Result<Sizes, Error> {
    let (mut connection, release) = server.connect().await?;
    let failed = |error: mysql_async::Error| meaning(&server.place, "sizes", &error);
    connection.query_drop(LOCK_WAIT_TIMEOUT).await.map_err(failed)?;
    if release.engine == Engine::Mysql {
        connection.query_drop(FRESH).await.map_err(failed)?;
    }
    let sql = "SELECT TABLE_NAME, TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES
               WHERE TABLE_SCHEMA = DATABASE() AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')";
    // MariaDB opens every table unless the condition is an equality.
    let of_table = |table: &String| format!("{sql} AND TABLE_NAME = {}", literal(table));
    let mut rows: Vec<(String, Option<u64>, Option<u64>)> = Vec::new();
    for sql in tables.map_or_else(|| vec![sql.to_owned()], |tables| tables.iter().map(of_table).collect()) {
        rows.append(&mut connection.query(sql).await.map_err(failed)?);
    }
    let sessions = sessions::list(&mut connection).await.map_err(failed)?;
    let mysql = MysqlServer {
        patch: connection.server_version().2.into(),
        copies_by_log: !server.options.copies_by_triggers
            && log_copy::support::obstacle(server, &mut connection).await?.is_none(),
        has_log_readers: sessions
            .iter()
            .any(|session| session.command.starts_with("Binlog Dump") && session.user != server.user())
            || (release.engine == Engine::Mysql && cluster(server, &mut connection).await?.is_some()),
        has_row_log: connection.query_first::<u8, _>(ROW_LOG).await.map_err(failed)?.is_some(),
        always_copies: server.options.always_copies,
    };
    let mut sizes = Sizes { mysql, engine_version: release.version, ..Sizes::default() };
    for (table, rows, bytes) in rows.into_iter().filter(|(table, ..)| !is_ours(table)) {
        let Some(mut rows) = rows else { continue };
        if rows == 0 && !is_empty(&mut connection, &table).await {
            rows = 1;
        }
        sizes.tables.insert(table, Size { rows, bytes });
    }
    Ok(sizes)
}

/// The estimate lags behind. What cannot be read now counts as not empty.
async fn is_empty(connection: &mut Conn, table: &str) -> bool {
    let sql = format!("SELECT 1 FROM {} LIMIT 1", quote(table));
    matches!(first_row_without_digest(connection, &sql).await, Ok(None))
}

/// What InnoDB keeps.
pub(super) async fn volume(server: &Server, connection: &mut Conn) -> Result<Volume, Error> {
    let list = if server.engine == Engine::Mysql { "INNODB_TABLESPACES" } else { "INNODB_SYS_TABLESPACES" };
    let failed = |error: mysql_async::Error| meaning(&server.place, "volume", &error);
    let sql = "SHOW GLOBAL STATUS LIKE 'Innodb_os_log_written'";
    let log: Option<(String, u64)> = connection.query_first(sql).await.map_err(failed)?;
    // Files grow by several megabytes at a time.
    let sql = format!(
        "SELECT CAST(COALESCE(SUM(FILE_SIZE), 0) - (SELECT COALESCE(SUM(DATA_FREE), 0) FROM information_schema.TABLES
            WHERE TABLE_SCHEMA = DATABASE() AND ENGINE = 'InnoDB') AS SIGNED)
         FROM information_schema.{list} WHERE NAME LIKE CONCAT(DATABASE(), '/%')"
    );
    let disk: Option<i64> = connection.query_first(sql).await.map_err(failed)?;
    let disk = disk.and_then(|disk| u64::try_from(disk).ok());
    Ok(Volume { log: log.map(|(_, written)| written).unwrap_or_default(), disk: disk.unwrap_or_default() })
}
