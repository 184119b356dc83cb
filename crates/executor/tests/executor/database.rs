//! A database that counts what is asked of it, and can break a promise.

use lockstep_core::footprint::Scope;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use lockstep_database::{
    Blueprint, Control, Database, Error, Health, Job, Ledger, Limits, Owner, Probe, ReplayPosition, Sizes, Survey,
    Volume, ledger,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;

/// What can be seen and broken of a [`Watched`] database from outside.
#[derive(Debug)]
pub(crate) struct Wires {
    pub(crate) preflights: watch::Sender<u64>,
    pub(crate) executions: watch::Sender<u64>,
    /// The job of this version hangs.
    pub(crate) stalls: watch::Sender<Option<Version>>,
    /// Whole schemas that were read so far.
    pub(crate) looks: watch::Sender<u64>,
    /// False: what was read of a schema is not told yet.
    pub(crate) tells_looks: watch::Sender<bool>,
    /// Looks at the size of its files so far.
    pub(crate) volumes: watch::Sender<u64>,
    /// Looks at the health so far.
    pub(crate) healths: watch::Sender<u64>,
    /// What the health is said to be.
    pub(crate) health: Mutex<Option<Health>>,
    /// What a probe is said to take.
    pub(crate) probe: Mutex<Duration>,
    /// The next execution takes effect, and its answer is lost.
    pub(crate) loses_next_answer: AtomicBool,
    /// Somebody has made a primary of it: it follows nobody any more.
    pub(crate) is_promoted: AtomicBool,
    /// It answers surveys, as a tenant of PostgreSQL does.
    pub(crate) has_surveys: AtomicBool,
    /// Its ledger cannot be read.
    pub(crate) is_down: AtomicBool,
    /// Its ledger is read, and no answer comes.
    pub(crate) is_silent: AtomicBool,
    /// What the server says when it is asked whether it works for the agent.
    pub(crate) is_working: AtomicBool,
    /// What happens to the next executions, one each.
    pub(crate) fates: Mutex<VecDeque<Fate>>,
    pub(crate) reconnections: AtomicU64,
    pub(crate) replay_positions: Mutex<Vec<ReplayPosition>>,
}

/// What happens to one execution.
#[derive(Clone, Debug)]
pub(crate) enum Fate {
    /// It finishes these batches, one a minute; then it loses its connection.
    LostAfterBatches(std::ops::Range<u64>),
    /// It runs one statement for so long; then it loses its connection.
    LostAfter(Duration),
    /// It runs one statement for so long; then it waits a minute for a lock, in vain.
    BusyAfter(Duration),
    /// It runs one statement for so long, and succeeds.
    DoneAfter(Duration),
    /// It reaches a standby that is not promoted yet.
    ReadOnly,
}

impl Fate {
    async fn befall(self, progress: &watch::Sender<Progress>) -> Result<(), Error> {
        const MINUTE: Duration = Duration::from_secs(60);
        let (database, what, reason) = ("db".to_owned(), "step".to_owned(), "the test says so".to_owned());
        match self {
            Self::LostAfterBatches(batches) => {
                for batch in batches {
                    tokio::time::sleep(MINUTE).await;
                    progress.send_modify(|progress| progress.batches = batch + 1);
                }
                Err(Error::ConnectionLost { database, what, reason })
            }
            Self::LostAfter(time) => {
                tokio::time::sleep(time).await;
                Err(Error::ConnectionLost { database, what, reason })
            }
            Self::BusyAfter(time) => {
                tokio::time::sleep(time + MINUTE).await;
                Err(Error::Busy { database, what, attempts: 30, waited_ms: 60_000 })
            }
            Self::DoneAfter(time) => {
                tokio::time::sleep(time).await;
                Ok(())
            }
            Self::ReadOnly => Err(Error::ReadOnly { database, reason, remedy: "promote it".to_owned() }),
        }
    }
}

impl Default for Wires {
    fn default() -> Self {
        let counter = || watch::channel(0).0;
        Self {
            preflights: counter(),
            executions: counter(),
            stalls: watch::Sender::default(),
            looks: counter(),
            tells_looks: watch::channel(true).0,
            volumes: counter(),
            healths: counter(),
            health: Mutex::default(),
            probe: Mutex::default(),
            loses_next_answer: AtomicBool::new(false),
            is_promoted: AtomicBool::new(false),
            has_surveys: AtomicBool::new(false),
            is_down: AtomicBool::new(false),
            is_silent: AtomicBool::new(false),
            is_working: AtomicBool::new(true),
            fates: Mutex::default(),
            reconnections: AtomicU64::new(0),
            replay_positions: Mutex::default(),
        }
    }
}

/// A database with wires.
#[derive(Debug)]
pub(crate) struct Watched {
    pub(crate) database: Arc<dyn Database>,
    pub(crate) wires: Arc<Wires>,
}

#[async_trait::async_trait]
impl Database for Watched {
    fn engine(&self) -> Engine {
        self.database.engine()
    }

    fn place(&self) -> &str {
        self.database.place()
    }

    async fn claim(&self, owner: &Owner) -> Result<Ledger, Error> {
        self.database.claim(owner).await
    }

    /// SQLite does not replicate: a test that needs it puts a copy in the database's place.
    async fn follow(&self, _owner: &Owner) -> Result<Ledger, Error> {
        if self.wires.is_promoted.load(Ordering::SeqCst) {
            let reason = "the test made it a primary".to_owned();
            return Err(Error::NotReplica { database: self.place().to_owned(), reason });
        }
        self.database.ledger().await
    }

    async fn raise_incarnation(&self, owner: &Owner, to: u64) -> Result<Ledger, Error> {
        self.database.raise_incarnation(owner, to).await
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        if self.wires.is_silent.load(Ordering::SeqCst) {
            return std::future::pending().await;
        }
        if self.wires.is_down.load(Ordering::SeqCst) {
            return Err(Error::Unreachable {
                database: self.place().to_owned(),
                reason: "the test says so".to_owned(),
            });
        }
        self.database.ledger().await
    }

    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<ledger::Row>, Error> {
        self.database.ledger_rows(after, rows_max).await
    }

    async fn forget_version(&self, version: Version) -> Result<(), Error> {
        self.database.forget_version(version).await
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        self.database.blueprint().await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        let schema = self.database.schema().await;
        self.wires.looks.send_modify(|count| *count += 1);
        let _ = self.wires.tells_looks.subscribe().wait_for(|tells| *tells).await;
        schema
    }

    async fn schema_within(&self, scope: &Scope) -> Result<Schema, Error> {
        match scope.names() {
            Some(_) => self.database.schema_within(scope).await,
            None => self.schema().await,
        }
    }

    async fn survey(&self, floor: Version, _: &Scope, step: Option<&Step>) -> Option<Survey> {
        if !self.wires.has_surveys.load(Ordering::SeqCst) {
            return None;
        }
        Some(Survey {
            database_id: self.ledger().await.ok()?.database_id,
            rows: self.ledger_rows(floor, u32::MAX).await.ok()?,
            schema: self.database.schema().await.ok()?,
            is_ready: step.is_some_and(|step| step.preconditions.is_empty()),
        })
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        self.database.sizes(tables).await
    }

    async fn volume(&self) -> Result<Volume, Error> {
        self.wires.volumes.send_modify(|count| *count += 1);
        self.database.volume().await
    }

    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.database.copy_rows(tables, rows_max, to).await
    }

    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        self.database.missing_rights().await
    }

    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        self.wires.preflights.send_modify(|count| *count += 1);
        self.database.preflight(step, limits).await
    }

    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        self.wires.executions.send_modify(|count| *count += 1);
        let _ = self.wires.stalls.subscribe().wait_for(|stalls| *stalls != Some(job.version)).await;
        let fate = self.wires.fates.lock().unwrap().pop_front();
        if let Some(fate) = fate {
            fate.befall(progress).await?;
        }
        let measurement = self.database.execute(job, progress, control).await?;
        if self.wires.loses_next_answer.swap(false, Ordering::SeqCst) {
            return Err(Error::Unknown {
                database: self.place().to_owned(),
                what: job.step_name.clone(),
                reason: "the test cut the wire".to_owned(),
            });
        }
        Ok(measurement)
    }

    async fn probe(&self, _: &Probe) -> Result<Duration, Error> {
        Ok(*self.wires.probe.lock().unwrap())
    }

    async fn is_working(&self, _: Option<Version>) -> Result<bool, Error> {
        if self.wires.is_silent.load(Ordering::SeqCst) {
            return std::future::pending().await;
        }
        Ok(self.wires.is_working.load(Ordering::SeqCst))
    }

    fn reconnections(&self) -> u64 {
        self.wires.reconnections.load(Ordering::SeqCst)
    }

    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        Ok(self.wires.replay_positions.lock().unwrap().clone())
    }

    async fn health(&self) -> Health {
        self.wires.healths.send_modify(|count| *count += 1);
        let scripted = self.wires.health.lock().unwrap().clone();
        match scripted {
            Some(health) => health,
            None => self.database.health().await,
        }
    }
}
