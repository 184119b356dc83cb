//! MariaDB 10.5 and later, MySQL 8.0 and later. A server that dies in the middle of a definition finishes or undoes it from MariaDB
//! 10.6 on; before, the table may be damaged.
//!
//! Four kinds of connections: one is kept for the claim (a named lock lives as long as its connection), one is kept for short
//! reads, one belongs to the probe, and each introspection, preflight and execution has its own. An execution has a second one that watches it.
//!
//! Statements that define something commit by themselves here. How such a statement has its effect exactly once stands in
//! [`one_by_one`]; everything else shares a transaction with its ledger row.
//!
//! An agent's sessions set what statements depend on: `sql_mode` is the engine's own default (so `||` is OR), the time zone
//! is UTC, names and texts are utf8mb4, foreign keys and unique keys are checked, nothing is cut short by time limits. Jobs run
//! under READ COMMITTED, unless the binary log holds statements.
//!
//! Deliberately absent: proxies that share connections between sessions, or split reads from writes (they break named locks; see
//! [`proxy`]), other databases of the same server.

mod analyze;
mod as_written;
mod backfill;
mod blueprint;
mod claim;
mod clients;
mod connect;
mod counter;
mod definer;
mod digests;
mod doubt;
mod engines;
mod execute;
mod gap;
mod health;
mod introspect;
mod kept;
mod kept_partitions;
mod key;
mod ledger;
mod liveness;
mod log_copy;
mod lookout;
mod older_snapshots;
mod one_by_one;
mod open_transactions;
mod portable;
mod preflight;
mod printed;
mod probe;
mod proxy;
mod rights;
mod sample;
mod sessions;
mod sizes;
mod sql;
mod statement;
mod table_lock;
mod template;
mod tenants;
mod tls;
mod transaction;
mod under_lock;
mod watchdog;
mod zero_dates;

use crate::blueprint::Blueprint;
use crate::census::Census;
use crate::control::Control;
use crate::copy_support::CopyObstacles;
use crate::database::{Database, ReplayPosition};
use crate::error::Error;
use crate::grant::Grant;
use crate::health::Health;
use crate::job::Job;
use crate::ledger::{Ledger, Owner, Row};
use crate::preflight::Limits;
use crate::probe::Probe;
use crate::sizes::Sizes;
use crate::statistics::Statement;
use crate::tenants::Reach;
use crate::volume::Volume;
pub(crate) use connect::{Server, code, meaning};
use lockstep_core::facts::Facts;
use lockstep_core::footprint::Scope;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
pub(crate) use sql::without_database;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{Mutex, watch};

/// The adapter for MariaDB and MySQL.
pub(crate) struct Mysql {
    server: Server,
    claim: Mutex<Option<claim::Claim>>,
    /// For short reads. `None` while one is going on, after one that was dropped half-way, and after one that failed.
    reader: Mutex<Option<Conn>>,
    /// The agent's grants when the reader was opened.
    reader_grants: Mutex<Vec<String>>,
    readers_opened: AtomicU64,
    /// For the probe. `None` after one that was not answered in time.
    prober: Mutex<Option<Conn>>,
}

impl std::fmt::Debug for Mysql {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Mysql").field("place", &self.server.place).finish_non_exhaustive()
    }
}

impl Mysql {
    pub(crate) fn new(
        engine: Engine,
        source: &crate::DataSource,
        options: &crate::Options,
    ) -> Result<Self, Error> {
        let server = Server::of(engine, source, options)?;
        Ok(Self {
            server,
            claim: Mutex::new(None),
            reader: Mutex::new(None),
            reader_grants: Mutex::default(),
            readers_opened: AtomicU64::new(0),
            prober: Mutex::new(None),
        })
    }

    /// The kept connection, or another when it was lost.
    async fn take_reader(&self, kept: &mut Option<Conn>) -> Result<Conn, Error> {
        use mysql_async::prelude::Queryable as _;
        if let Some(mut connection) = kept.take()
            && connection.ping().await.is_ok()
        {
            return Ok(connection);
        }
        let (mut connection, _) = self.server.connect().await?;
        *self.reader_grants.lock().await = health::grants(&mut connection).await;
        self.readers_opened.fetch_add(1, Ordering::Relaxed);
        Ok(connection)
    }
}

#[async_trait::async_trait]
impl Database for Mysql {
    fn engine(&self) -> Engine {
        self.server.engine
    }

    fn place(&self) -> &str {
        &self.server.place
    }

    async fn claim(&self, owner: &Owner) -> Result<Ledger, Error> {
        claim::claim(self, owner).await
    }

    async fn follow(&self, owner: &Owner) -> Result<Ledger, Error> {
        claim::follow(self, owner).await
    }

    async fn raise_incarnation(&self, owner: &Owner, to: u64) -> Result<Ledger, Error> {
        ledger::raise_incarnation(&self.server.place, &mut self.server.connect().await?.0, owner, to).await
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let ledger = ledger::read(&self.server.place, &mut connection).await;
        *kept = Some(connection);
        ledger
    }

    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<Row>, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let rows = ledger::rows_after(&self.server.place, &mut connection, after, rows_max).await;
        *kept = Some(connection);
        rows
    }

    async fn forget_version(&self, version: Version) -> Result<(), Error> {
        claim::check(self).await?;
        ledger::forget(&self.server.place, &mut self.server.connect().await?.0, version).await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        introspect::schema(&self.server).await
    }

    async fn schema_with_facts(&self) -> Result<(Schema, Facts), Error> {
        introspect::schema_with_facts(&self.server).await
    }

    async fn schema_within(&self, scope: &Scope) -> Result<Schema, Error> {
        introspect::schema_within(&self.server, scope).await
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        blueprint::read(&self.server, blueprint::Extent::Portable).await
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        sizes::read(&self.server, tables).await
    }

    async fn volume(&self) -> Result<Volume, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let volume = sizes::volume(&self.server, &mut connection).await;
        *kept = Some(connection);
        volume
    }

    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error> {
        sample::copy(&self.server, tables, rows_max, to).await
    }

    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let rights = rights::read(&self.server, &mut connection).await;
        *kept = Some(connection);
        Ok(rights?.missing)
    }

    async fn missing_grants(&self) -> Result<Vec<Grant>, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let grants = rights::missing_grants(&self.server, &mut connection).await;
        *kept = Some(connection);
        grants
    }

    async fn copy_obstacles(&self) -> Result<CopyObstacles, Error> {
        // An open connection keeps the global rights that it began with.
        let (mut connection, _) = self.server.connect().await?;
        Ok(CopyObstacles {
            by_log: log_copy::support::obstacle(&self.server, &mut connection).await?,
            by_triggers: rights::obstacle_to_triggers(&self.server, &mut connection).await?,
        })
    }

    async fn text_rows(&self, query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        let mut kept = self.reader.lock().await;
        let mut connection = self.take_reader(&mut kept).await?;
        let rows = connection.query::<mysql_async::Row, _>(query).await;
        *kept = Some(connection);
        rows.map(texts).map_err(|error| meaning(&self.server.place, query, &error))
    }

    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        preflight::preflight(&self.server, step, limits).await
    }

    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        claim::check(self).await?;
        execute::execute(&self.server, job, progress, control).await
    }

    async fn probe(&self, probe: &Probe) -> Result<Duration, Error> {
        probe::run(self, probe).await
    }

    async fn census(&self) -> Result<Census, Error> {
        Ok(clients::census(self).await?.of(self.server.database(), self.server.user()))
    }

    async fn statements(&self, words: &[String]) -> Result<Vec<Statement>, Error> {
        Ok(clients::statements(self, words, Reach::Database).await?.into_values().flatten().collect())
    }

    async fn health(&self) -> Health {
        health::read(self).await
    }

    async fn is_working(&self, version: Option<Version>) -> Result<bool, Error> {
        liveness::is_working(self, version).await
    }

    fn reconnections(&self) -> u64 {
        self.readers_opened.load(Ordering::Relaxed).saturating_sub(1)
    }

    /// Only a replica knows how far it is.
    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        Ok(Vec::new())
    }
}

/// The rows of a query without parameters, for which the server sends every value as text.
fn texts(rows: Vec<mysql_async::Row>) -> crate::kept::Rows {
    let text = |value| match value {
        mysql_async::Value::Bytes(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
        _ => None,
    };
    rows.into_iter().map(|row| row.unwrap().into_iter().map(text).collect()).collect()
}
