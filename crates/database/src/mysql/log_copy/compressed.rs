//! MySQL's compressed transactions, which any session can ask for. The driver unpacks a whole one before it returns the event, so the
//! reader must ask the server for its size beforehand.

use super::texts_of;
use crate::mysql::sql::literal;
use mysql_async::binlog::events::GtidEvent;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};

/// zstd stores at most 128 KiB in a block of 4 bytes.
const RATIO_MAX: u64 = 32 * 1024;

/// Since when the server has logged transactions without compressing any, in microseconds. No row if it has compressed one.
const UNCOMPRESSED_SINCE: &str = "SELECT CAST(MIN(UNIX_TIMESTAMP(FIRST_TRANSACTION_TIMESTAMP)) * 1000000 AS UNSIGNED)
    FROM performance_schema.binary_log_transaction_compression_stats WHERE LOG_TYPE = 'BINARY' HAVING MAX(COMPRESSION_TYPE <> 'NONE') = 0";

/// A transaction that the reader is about to receive.
#[derive(Clone, Copy)]
pub(super) struct Upcoming {
    unpacked_bytes_max: u64,
    committed_at_us: u64,
}

impl Upcoming {
    /// A stored position may lie just behind the event that announces a transaction.
    pub(super) const UNKNOWN: Self = Self { unpacked_bytes_max: u64::MAX, committed_at_us: 0 };

    pub(super) fn of(announcement: &GtidEvent) -> Self {
        Self {
            unpacked_bytes_max: announcement.tx_length().saturating_mul(RATIO_MAX),
            committed_at_us: announcement.immediate_commit_timestamp(),
        }
    }
}

/// Checks transactions that were logged before it was created.
pub(super) struct SizeCheck<'a> {
    connection: &'a mut Conn,
    bytes_max: u64,
    /// Read once. It spares a server without compression a query for each large transaction.
    uncompressed_since_us: Option<u64>,
}

impl<'a> SizeCheck<'a> {
    pub(super) fn new(connection: &'a mut Conn, bytes_max: u64) -> Self {
        Self { connection, bytes_max, uncompressed_since_us: None }
    }

    /// False if the event at this place of the log would unpack to more than the limit.
    pub(super) async fn fits(&mut self, upcoming: Upcoming, file: &str, offset: u64) -> mysql_async::Result<bool> {
        if upcoming.unpacked_bytes_max <= self.bytes_max
            || upcoming.committed_at_us >= self.uncompressed_since_us().await
        {
            return Ok(true);
        }
        let sql = format!("SHOW BINLOG EVENTS IN {} FROM {offset} LIMIT 1", literal(file));
        let event: Option<Row> = self.connection.query_first(sql).await?;
        Ok(match event.as_ref().map(texts_of).as_deref() {
            Some([_, _, kind, _, _, info]) if kind == "Transaction_payload" => {
                unpacked_bytes(info).is_some_and(|bytes| bytes <= self.bytes_max)
            }
            _ => true,
        })
    }

    /// Never, where the server has no such statistics.
    async fn uncompressed_since_us(&mut self) -> u64 {
        if self.uncompressed_since_us.is_none() {
            let since: Option<Option<u64>> =
                self.connection.query_first(UNCOMPRESSED_SINCE).await.unwrap_or_default();
            self.uncompressed_since_us = Some(since.flatten().unwrap_or(u64::MAX));
        }
        self.uncompressed_since_us.unwrap_or(u64::MAX)
    }
}

/// Reads `compression='ZSTD', decompressed_size=180000325 bytes`.
fn unpacked_bytes(info: &str) -> Option<u64> {
    info.split_once("decompressed_size=")?.1.split(' ').next()?.parse().ok()
}
