//! SQLite: one file, one writer at a time.
//!
//! All work runs on blocking threads. Introspection and other reads share a connection and take no write lock; what writes has a
//! connection of its own, begins with `BEGIN IMMEDIATE` under a short busy timeout and is tried again in a jittered rhythm, so that
//! applications in other processes go on.

pub(crate) mod abandoned;
mod analyze;
mod as_written;
mod backfill;
mod claim;
pub(crate) mod connect;
mod execute;
mod health;
mod introspect;
mod kept;
mod ledger;
mod normalise;
mod orphans;
mod preflight;
mod probe;
mod qualified_columns;
mod reader;
mod rights;
mod sample;
mod session;
mod sizes;

use crate::blueprint::Blueprint;
use crate::control::Control;
use crate::database::{Database, ReplayPosition};
use crate::error::Error;
use crate::health::Health;
use crate::job::Job;
use crate::ledger::{Ledger, Owner, Row};
use crate::preflight::Limits;
use crate::probe::Probe;
use crate::sizes::Sizes;
use crate::volume::Volume;
use connect::file_of;
use lockstep_core::facts::Facts;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use reader::Reader;
use rusqlite::types::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;
use tokio::sync::watch;

#[derive(Debug)]
pub(crate) struct Sqlite {
    file: PathBuf,
    place: String,
    claim: Mutex<Option<claim::Claim>>,
    reader: Reader,
    prober: Reader,
}

impl Sqlite {
    pub(crate) fn new(dsn: &str) -> Result<Self, Error> {
        let file = file_of(dsn)?;
        let (place, reader, prober) = (file.display().to_string(), Reader::default(), Reader::default());
        Ok(Self { file, place, claim: Mutex::new(None), reader, prober })
    }

    /// Reads on a connection that is kept for it.
    async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&session::Here<'_>) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        self.reader.read(self, work).await
    }

    async fn session(&self) -> Result<session::Session, Error> {
        session::Session::open(self.file.clone(), self.place.clone()).await
    }
}

#[async_trait::async_trait]
impl Database for Sqlite {
    fn engine(&self) -> Engine {
        Engine::Sqlite
    }

    fn place(&self) -> &str {
        &self.place
    }

    async fn claim(&self, owner: &Owner) -> Result<Ledger, Error> {
        claim::claim(self, owner).await
    }

    async fn follow(&self, _owner: &Owner) -> Result<Ledger, Error> {
        let reason = "SQLite does not replicate".to_owned();
        Err(Error::NotReplica { database: self.place.clone(), reason })
    }

    async fn raise_incarnation(&self, owner: &Owner, to: u64) -> Result<Ledger, Error> {
        let owner = owner.clone();
        claim::write(self, move |here| ledger::raise_incarnation(here, &owner, to)).await
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        self.read(ledger::read).await
    }

    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<Row>, Error> {
        self.read(move |here| ledger::rows_after(here, after, rows_max)).await
    }

    async fn forget_version(&self, version: Version) -> Result<(), Error> {
        claim::check(self)?;
        claim::write(self, move |here| ledger::forget(here, version)).await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        self.read(introspect::schema).await
    }

    async fn schema_with_facts(&self) -> Result<(Schema, Facts), Error> {
        self.read(introspect::schema_with_facts).await
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        self.read(introspect::blueprint).await
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        let mut sizes = self.read(sizes::read).await?;
        sizes.tables.retain(|name, _| tables.is_none_or(|asked| asked.contains(name)));
        Ok(sizes)
    }

    async fn volume(&self) -> Result<Volume, Error> {
        self.read(sizes::volume).await
    }

    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error> {
        sample::copy(self, tables, rows_max, to).await
    }

    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        Ok(rights::missing(self))
    }

    async fn text_rows(&self, query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        let query = query.to_owned();
        self.read(move |here| texts(here, &query)).await
    }

    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        preflight::preflight(self, step, limits).await
    }

    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        claim::check(self)?;
        execute::execute(self, job, progress, control).await
    }

    async fn probe(&self, probe: &Probe) -> Result<Duration, Error> {
        probe::run(self, probe).await
    }

    async fn health(&self) -> Health {
        health::read(self).await
    }

    async fn is_working(&self, _version: Option<Version>) -> Result<bool, Error> {
        Ok(true)
    }

    fn reconnections(&self) -> u64 {
        0
    }

    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        Ok(Vec::new())
    }
}

/// The rows of a query, with each value as text.
fn texts(here: &session::Here<'_>, query: &str) -> Result<crate::kept::Rows, Error> {
    let text = |value| match value {
        Value::Null | Value::Blob(_) => None,
        Value::Integer(number) => Some(number.to_string()),
        Value::Real(number) => Some(number.to_string()),
        Value::Text(text) => Some(text),
    };
    let rows = here.connection.prepare(query).and_then(|mut statement| {
        let columns = statement.column_count();
        statement.query_map((), |row| (0..columns).map(|at| row.get(at).map(text)).collect())?.collect()
    });
    rows.map_err(|error| here.meaning(query, &error))
}
