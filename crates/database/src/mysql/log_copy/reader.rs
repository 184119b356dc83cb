//! Reads the binary log as a replica does, and finds the changed rows of one table.

use super::compressed::{SizeCheck, Upcoming};
use super::logged_key::LoggedKey;
use super::support;
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::connect::{Server, code, meaning};
use crate::mysql::sql::tokens;
use crate::mysql::statement::{behind_set_statement, is_transactional};
use futures_util::StreamExt as _;
use lockstep_core::Engine;
use mysql_async::binlog::events::{AnonymousGtidEvent, Event, EventData, QueryEvent};
use mysql_async::prelude::Queryable as _;
use mysql_async::{BinlogStream, BinlogStreamRequest, Conn, IoError, Row};
use serde::{Deserialize, Serialize};
use std::io::ErrorKind;
use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Heartbeats let the server notice that the reader is gone. Without the capability, MariaDB rewrites its own kinds of events.
const SETTINGS: &str = "SET @master_heartbeat_period = 1000000000, @mariadb_slave_capability = 4";
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// One read ends after so many keys or so much time, so that the work can be saved, paused and cancelled.
const KEYS_MAX: usize = 50_000;
const READ_TIME_MAX: Duration = Duration::from_secs(2);

/// The server sends events of up to 1 GiB, from any database, whatever its `max_allowed_packet`. An event is held in memory, so a
/// larger one than this is a gap. So is a compressed transaction that unpacks to more.
const EVENT_BYTES_MAX: usize = 128 * 1024 * 1024;

/// The server cannot send the log from that position.
const NO_SUCH_POSITION: u16 = 1236;
/// Nor can it show the event there.
const NO_SUCH_EVENT: u16 = 1220;

/// MariaDB's compressed statements and rows.
const COMPRESSED_EVENTS: RangeInclusive<u8> = 165..=171;

/// A place between two statements in one server's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Position {
    server: String,
    file: String,
    offset: u64,
}

/// How a read ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    AtEnd,
    /// There is more.
    Partly,
    /// Each read ends so until the reader is closed.
    Gap(Gap),
}

/// Why the log does not show all changed rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Gap {
    #[error("this server's log does not have the position")]
    Position,
    #[error("the server has restarted")]
    Restart,
    #[error("a session logs statements instead of rows, or alters or truncates the table")]
    Statement,
    #[error("XA transactions commit later than they log their rows")]
    Xa,
    #[error("an event or a compressed transaction is too large, or not readable")]
    Unreadable,
}

pub(super) struct Reader {
    server: Server,
    table: String,
    copy: String,
    key: LoggedKey,
    stream: Option<BinlogStream>,
    /// False until the stream has described its format. Earlier events are read with their checksums.
    is_described: bool,
    /// The furthest end of an event in this file. Those within a compressed transaction have none of their own.
    offset: u64,
    is_within_compressed: bool,
    /// Set while the event at `offset` may be a compressed transaction whose size is not checked yet.
    upcoming: Option<Upcoming>,
    gap: Option<Gap>,
}

impl Reader {
    pub(super) fn new(server: &Server, table: &str, copy: &str, key: LoggedKey) -> Self {
        let (server, table, copy) =
            (server.with_packets_of(EVENT_BYTES_MAX), table.to_lowercase(), copy.to_lowercase());
        Self {
            server,
            table,
            copy,
            key,
            stream: None,
            is_described: false,
            offset: 0,
            is_within_compressed: false,
            upcoming: None,
            gap: None,
        }
    }

    pub(super) fn close(&mut self) {
        (self.stream, self.gap) = (None, None);
    }

    /// Where the log of this connection's server ends now.
    pub(super) async fn end(&mut self, connection: &mut Conn) -> Result<Position, Error> {
        let (engine, place) = (self.server.engine, &self.server.place);
        let name = if engine == Engine::Mysql {
            "@@server_uuid"
        } else {
            "CONCAT_WS(' ', @@server_id, @@hostname, @@port)"
        };
        let sql = support::show_end(engine, connection);
        let failed = |error| meaning(place, sql, &error);
        let server =
            connection.query_first(format!("SELECT CONCAT({name}, ' ', DATABASE())")).await.map_err(failed)?;
        let end: Option<Row> = connection.query_first(sql).await.map_err(failed)?;
        end.and_then(|end| Some(Position { server: server?, file: end.get(0)?, offset: end.get(1)? }))
            .ok_or_else(|| Error::Engine { database: place.clone(), reason: "the binary log is off".to_owned() })
    }

    /// Moves `position` towards `end`, and adds the keys of the rows that have changed on the way.
    pub(super) async fn read(
        &mut self,
        connection: &mut Conn,
        position: &mut Position,
        end: &Position,
        keys: &mut Vec<Key>,
    ) -> Result<Outcome, Error> {
        // The protocol has 32 bits for an offset.
        if position.server != end.server || u32::try_from(position.offset.max(end.offset)).is_err() {
            self.gap = Some(Gap::Position);
        }
        if self.stream.is_none() && self.gap.is_none() {
            self.open(position).await?;
        }
        let (began, mut sizes) = (Instant::now(), SizeCheck::new(connection, EVENT_BYTES_MAX as u64));
        loop {
            let (None, Some(stream)) = (self.gap, &mut self.stream) else {
                return Ok(Outcome::Gap(self.gap.unwrap_or(Gap::Position)));
            };
            if position.file == end.file && position.offset >= end.offset {
                return Ok(Outcome::AtEnd);
            } else if keys.len() >= KEYS_MAX || began.elapsed() > READ_TIME_MAX {
                return Ok(Outcome::Partly);
            }
            if let Some(upcoming) = self.upcoming {
                self.gap = match sizes.fits(upcoming, &position.file, self.offset).await {
                    Ok(fits) => (!fits).then_some(Gap::Unreadable),
                    Err(error) if code(&error) == Some(NO_SUCH_EVENT) => Some(Gap::Position),
                    Err(error) => return Err(meaning(&self.server.place, "reading the binary log", &error)),
                };
                self.upcoming = None;
                continue;
            }
            self.gap = match timeout(SILENCE_MAX, stream.next()).await {
                // A value that the driver panics on must not end the agent.
                Ok(Some(Ok(event))) => catch_unwind(AssertUnwindSafe(|| self.take(&event, position, keys)))
                    .unwrap_or(Err(Gap::Unreadable))
                    .err(),
                Ok(Some(Err(error))) if code(&error) == Some(NO_SUCH_POSITION) => Some(Gap::Position),
                Ok(Some(Err(error))) if is_undecodable(&error) => Some(Gap::Unreadable),
                Ok(Some(Err(error))) => return Err(meaning(&self.server.place, "reading the binary log", &error)),
                Ok(None) | Err(_) => return Err(self.lost("the server sends nothing")),
            };
        }
    }

    async fn open(&mut self, position: &Position) -> Result<(), Error> {
        let (mut connection, _) = self.server.connect().await?;
        let end = self.end(&mut connection).await?;
        if end.server != position.server {
            return Err(self.lost("another server answers"));
        }
        self.gap = (end.file == position.file && end.offset < position.offset).then_some(Gap::Position);
        let place = &self.server.place;
        let failed = |error| meaning(place, "reading the binary log", &error);
        connection.query_drop(SETTINGS).await.map_err(failed)?;
        // A reader with the id of a replica would disconnect that one.
        let request = BinlogStreamRequest::new(rand::random_range(1 << 31..u32::MAX));
        let request = request.with_filename(position.file.as_bytes()).with_pos(position.offset);
        self.stream = Some(connection.get_binlog_stream(request).await.map_err(failed)?);
        (self.is_described, self.is_within_compressed, self.offset) = (false, false, position.offset);
        self.upcoming = (self.server.engine == Engine::Mysql).then_some(Upcoming::UNKNOWN);
        Ok(())
    }

    fn lost(&self, reason: &str) -> Error {
        Error::ConnectionLost {
            database: self.server.place.clone(),
            what: "reading the binary log".to_owned(),
            reason: reason.to_owned(),
        }
    }

    fn take(&mut self, event: &Event, position: &mut Position, keys: &mut Vec<Key>) -> Result<(), Gap> {
        match event.read_data().map_err(|_| Gap::Unreadable)? {
            Some(EventData::HeartbeatEvent) => return Ok(()),
            Some(EventData::RotateEvent(rotation)) => {
                if self.is_described {
                    self.offset = rotation.position();
                    (position.file, position.offset) = (rotation.name().into_owned(), self.offset);
                }
                return Ok(());
            }
            // After a crash, the log may lack its last transactions.
            Some(EventData::FormatDescriptionEvent(format))
                if self.is_described && format.create_timestamp() != 0 =>
            {
                return Err(Gap::Restart);
            }
            Some(EventData::FormatDescriptionEvent(_)) => self.is_described = true,
            // Rows cannot be read without the map before them, so the position stays.
            Some(EventData::TableMapEvent(_)) => return Ok(()),
            Some(EventData::RowsEvent(rows)) => {
                let table = self.stream.as_ref().and_then(|stream| stream.get_tme(rows.table_id()));
                let table = table.ok_or(Gap::Unreadable)?;
                if table.table_name().to_lowercase() == self.table && self.is_own_database(&table.database_name())
                {
                    keys.extend(self.key.read(&rows, table).ok_or(Gap::Unreadable)?);
                }
                return Ok(());
            }
            Some(EventData::GtidEvent(next) | EventData::AnonymousGtidEvent(AnonymousGtidEvent(next))) => {
                self.upcoming = Some(Upcoming::of(&next));
            }
            Some(EventData::TransactionPayloadEvent(_)) => self.is_within_compressed = true,
            Some(EventData::XidEvent(_) | EventData::XaPrepareLogEvent(_)) => self.is_within_compressed = false,
            Some(EventData::QueryEvent(query)) => {
                self.check_statement(&query)?;
                self.is_within_compressed &= query.query() != "COMMIT";
            }
            Some(EventData::ExecuteLoadQueryEvent(_) | EventData::IncidentEvent(_)) => return Err(Gap::Statement),
            None if COMPRESSED_EVENTS.contains(&event.header().event_type_raw()) => return Err(Gap::Unreadable),
            _ => {}
        }
        self.offset = self.offset.max(event.header().log_pos().into());
        if !self.is_within_compressed {
            position.offset = self.offset;
        }
        Ok(())
    }

    /// A statement that writes rows may reach the table through a view, a trigger or a function.
    fn check_statement(&self, query: &QueryEvent<'_>) -> Result<(), Gap> {
        let sql = query.query();
        let all = tokens(&sql);
        let words = Vec::from_iter(
            behind_set_statement(&all).iter().map(|token| lockstep_sql::unquoted(token.text).to_lowercase()),
        );
        let is_here = self.is_own_database(&query.schema()) || words.iter().any(|word| self.is_own_database(word));
        match Vec::from_iter(words.iter().take(5).map(String::as_str))[..] {
            ["xa", "commit", ..] => Err(Gap::Xa),
            ["analyze" | "grant" | "revoke" | "savepoint" | "rollback", _, ..] => Ok(()),
            // The swap that made the copy a follower.
            ["rename", _, ..] if words.contains(&self.copy) => Ok(()),
            // An index or its column may have the table's name.
            ["alter", "table", table, "add" | "drop", "key"] if table == self.copy => Ok(()),
            _ if is_here && (words.contains(&self.table) || is_transactional(&sql)) => Err(Gap::Statement),
            _ => Ok(()),
        }
    }

    /// Some servers ignore case. A key too many does no harm.
    fn is_own_database(&self, name: &str) -> bool {
        name.to_lowercase() == self.server.database().to_lowercase()
    }
}

/// True when the driver has refused a packet or an event, and would do so again. The system reports no lost connection with these kinds.
fn is_undecodable(error: &mysql_async::Error) -> bool {
    let mysql_async::Error::Io(IoError::Io(error)) = error else { return false };
    matches!(error.kind(), ErrorKind::Other | ErrorKind::InvalidData)
}
