//! PostgreSQL 13 and later.
//!
//! Four kinds of connections: one is kept for the claim (a session advisory lock lives as long as its connection), one is
//! shared for short reads, one belongs to the probe, and each introspection, preflight and execution has its own, which is kept briefly for the next. Locks of applications' tables are
//! waited for shortly and often, never long: everything queues behind a waiting `ALTER TABLE`.
//!
//! Deliberately absent: connection poolers that share a server's sessions (they break session locks; see [`pooler`]).

mod analyze;
mod as_written;
mod backfill;
pub(crate) mod blueprint;
mod claim;
mod clients;
mod commits;
mod connect;
mod doubt;
mod execute;
mod facts;
mod health;
mod here;
mod index_name;
mod introspect;
mod kept;
mod ledger;
mod liveness;
mod lock_mode;
mod logical;
mod lookout;
mod one_by_one;
mod pages;
mod partitions;
mod pipeline;
mod pooler;
mod preflight;
mod prepared;
pub(crate) mod printed;
mod probe;
mod protection;
pub(crate) mod provider;
mod reader;
mod rights;
mod sample;
mod schemas;
mod sizes;
mod small_index;
mod standbys;
mod substeps;
mod survey;
mod template;
mod tenants;
mod tls;
mod transaction;
mod watchdog;
mod written;

use crate::blueprint::Blueprint;
use crate::census::Census;
use crate::control::Control;
use crate::database::{CatalogMark, Database, ReplayPosition};
use crate::error::Error;
use crate::grant::Grant;
use crate::health::Health;
use crate::job::Job;
use crate::ledger::{Ledger, Owner, Row};
use crate::preflight::Limits;
use crate::probe::Probe;
use crate::sizes::Sizes;
use crate::spare::Spare;
use crate::statistics::Statement;
use crate::survey::Survey;
use crate::tenants::Reach;
use crate::volume::Volume;
pub use clients::Pooler;
use connect::APPLICATION_NAME;
pub use connect::ignored_libpq_variables;
pub(crate) use connect::{Server, meaning};
use lockstep_core::facts::Facts;
use lockstep_core::footprint::Scope;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use logical::subscriber::{self, Subscription};
use reader::{LedgerReader, Reader};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio_postgres::{Client, SimpleQueryMessage};

pub(crate) struct Postgres {
    server: Server,
    claim: Mutex<Option<claim::Claim>>,
    reader: Reader,
    /// For the probe. `None` after one that was not answered in time.
    prober: Mutex<Option<Client>>,
    introspection: Spare<introspect::Session>,
    /// Shared by a host and its tenants' schemas.
    surveys: Arc<survey::Queue>,
    /// On a logical subscriber, the hash of the last step that passed its trial.
    tried_step: Mutex<Option<String>>,
}

impl std::fmt::Debug for Postgres {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Postgres").field("place", &self.server.place).finish_non_exhaustive()
    }
}

impl Postgres {
    pub(crate) fn new(source: &crate::DataSource, options: &crate::Options) -> Result<Self, Error> {
        Server::of(source, APPLICATION_NAME, options).map(Self::on)
    }

    fn on(server: Server) -> Self {
        Self {
            server,
            claim: Mutex::new(None),
            reader: Reader::default(),
            prober: Mutex::new(None),
            introspection: Spare::default(),
            surveys: Arc::default(),
            tried_step: Mutex::new(None),
        }
    }

    async fn reader(&self) -> Result<Arc<Client>, Error> {
        let pooled = self.server.tenant.as_ref().and_then(|_| self.server.watcher.take());
        match pooled.filter(|client| !client.is_closed()) {
            Some(client) => Ok(client),
            None => self.reader.client(&self.server).await,
        }
    }

    /// A connection for reading the ledger. A tenant uses that of its steps: a server process with cold caches costs more than most steps.
    async fn ledger_reader(&self) -> Result<LedgerReader, Error> {
        match self.server.is_tenant() {
            true => self.server.acquire_for_own().await.map(|connection| LedgerReader::OfSteps(connection.into())),
            false => self.reader().await.map(LedgerReader::Shared),
        }
    }

    fn release_ledger_reader(&self, reader: LedgerReader) {
        if let LedgerReader::OfSteps(connection) = reader {
            self.server.release_unchanged(*connection);
        }
    }

    /// Passes a reader that has answered on to the next tenant of the database.
    fn release_reader(&self, reader: Arc<Client>) {
        if self.server.tenant.is_some() {
            self.reader.discard();
            self.server.watcher.keep(reader);
        }
    }
}

#[async_trait::async_trait]
impl Database for Postgres {
    fn engine(&self) -> Engine {
        Engine::Postgres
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
        ledger::raise_incarnation(&self.server, &self.server.connect_for_own().await?, owner, to).await
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        let reader = self.ledger_reader().await?;
        let ledger = ledger::read_alone(&self.server, reader.client()).await;
        self.release_ledger_reader(reader);
        ledger
    }

    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<Row>, Error> {
        let reader = self.ledger_reader().await?;
        let rows = ledger::rows_after(&self.server, reader.client(), after, rows_max).await;
        self.release_ledger_reader(reader);
        rows
    }

    async fn forget_version(&self, version: Version) -> Result<(), Error> {
        claim::check(self).await?;
        ledger::forget(&self.server, &self.server.connect_for_own().await?, version).await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        introspect::schema(&self.server, &self.introspection).await
    }

    async fn schema_within(&self, scope: &Scope) -> Result<Schema, Error> {
        introspect::schema_within(&self.server, scope).await
    }

    async fn schema_with_facts(&self) -> Result<(Schema, Facts), Error> {
        introspect::schema_with_facts(&self.server, &self.introspection).await
    }

    async fn catalog_mark(&self) -> Result<CatalogMark, Error> {
        written::mark(self).await
    }

    async fn written_since(&self, mark: CatalogMark) -> Result<Option<Vec<String>>, Error> {
        written::since(self, mark).await
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        blueprint::read(&self.server).await
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        sizes::read(&self.server, tables).await
    }

    async fn volume(&self) -> Result<Volume, Error> {
        // It would look at the files of all tenants.
        if self.server.options.host_schemas.is_some() {
            return Ok(Volume::default());
        }
        sizes::volume(&self.server.place, &*self.reader().await?).await
    }

    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error> {
        sample::copy(&self.server, tables, rows_max, to).await
    }

    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        rights::missing(&self.server, &*self.reader().await?, None).await
    }

    async fn missing_grants(&self) -> Result<Vec<Grant>, Error> {
        let reader = self.reader().await?;
        let grants = match (&self.server.tenant, &self.server.options.host_schemas) {
            (Some(tenant), Some(host)) => {
                schemas::rights::missing(
                    &self.server,
                    &reader,
                    schemas::Renaming { template: &host.template, tenant },
                )
                .await
            }
            _ => rights::missing_at_first(&self.server, &reader).await,
        };
        self.release_reader(reader);
        grants
    }

    async fn text_rows(&self, query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        let messages = self.reader().await?.simple_query(query).await;
        Ok(texts(&messages.map_err(|error| meaning(&self.server.place, query, &error))?))
    }

    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        schemas::preflight(&self.server, step, limits).await
    }

    async fn survey(&self, floor: Version, scope: &Scope, step: Option<&Step>) -> Option<Survey> {
        survey::read(self, floor, scope, step).await
    }

    async fn replica_preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        subscriber::obstacles(self, step, limits).await
    }

    async fn sync_subscription(&self, is_caught_up: bool) -> Result<Option<Obstacle>, Error> {
        let Some(subscription) = Subscription::of(&self.server) else { return Ok(None) };
        subscription.sync(&*self.reader().await?, is_caught_up).await
    }

    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        claim::check(self).await?;
        schemas::execute(&self.server, job, progress, control).await
    }

    async fn probe(&self, probe: &Probe) -> Result<Duration, Error> {
        probe::run(self, probe).await
    }

    async fn census(&self) -> Result<Census, Error> {
        clients::own_census(self).await
    }

    async fn statements(&self, words: &[String]) -> Result<Vec<Statement>, Error> {
        let mut statements =
            Vec::from_iter(clients::statements(self, words, Reach::Database).await?.into_values().flatten());
        let template = self.server.options.host_schemas.as_ref().map(|host| &host.template);
        statements.iter_mut().for_each(|statement| statement.template_schema = template.cloned());
        Ok(statements)
    }

    async fn health(&self) -> Health {
        self.reader.discard_unless_answered(health::read(self)).await
    }

    async fn is_working(&self, version: Option<Version>) -> Result<bool, Error> {
        liveness::is_working(self, version).await
    }

    fn reconnections(&self) -> u64 {
        self.reader.reconnections()
    }

    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        standbys::positions(&self.server, &*self.reader().await?).await
    }
}

/// The rows of an answer.
fn texts(messages: &[SimpleQueryMessage]) -> crate::kept::Rows {
    let texts = |message: &SimpleQueryMessage| match message {
        SimpleQueryMessage::Row(row) => Some((0..row.len()).map(|at| row.get(at).map(str::to_owned)).collect()),
        _ => None,
    };
    messages.iter().filter_map(texts).collect()
}
