//! A database in memory, with the real rules of the ledger. Its statements are `+table.column` and `-table.column`.

use super::{chance, delay};
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::schema::Column;
use lockstep_core::step::Action;
use lockstep_core::{Engine, Schema, Step, Version};
use lockstep_database::decision::{Decision, Found, decide};
use lockstep_database::ledger::{Row, State};
use lockstep_database::{
    Blueprint, Control, Database, Error, Health, Job, Kind, Ledger, Limits, Owner, Probe, ReplayPosition, Sizes,
    Volume,
};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::watch;

/// What survives a crash, and what a backup holds.
#[derive(Clone, Debug, Default)]
pub(super) struct Disk {
    pub(super) schema: Schema,
    pub(super) rows: BTreeMap<Version, Row>,
}

#[derive(Debug, Default)]
pub(super) struct Server {
    pub(super) disk: Disk,
    pub(super) backup: Disk,
    pub(super) was_restored: bool,
    pub(super) is_down: bool,
    /// True: statements fail now and then, and answers get lost.
    pub(super) is_flaky: bool,
}

#[derive(Debug)]
pub(super) struct Fake {
    pub(super) owner: Owner,
    pub(super) server: Mutex<Server>,
}

impl Disk {
    fn write(&mut self, job: &Job, state: State) {
        let Job { version, hash, step_name, kind, fence, .. } = job.clone();
        let (rows_done, rows_written, batches, updated_at_ms) = Default::default();
        let row = Row {
            version,
            hash,
            step_name,
            state,
            kind,
            fence,
            cursor: None,
            rows_done,
            rows_written,
            batches,
            updated_at_ms,
        };
        self.rows.insert(version, row);
    }

    /// Invariant 3: a statement finds its own effect only if the ledger says that it is in doubt.
    fn run(&mut self, statement: &str, is_in_doubt: bool) {
        let (adds, (table, name)) = (statement.starts_with('+'), statement[1..].split_once('.').unwrap());
        let columns = &mut self.schema.tables.get_mut(table).unwrap().columns;
        assert!(is_in_doubt || columns.iter().any(|column| column.name == name) != adds, "{statement} ran twice");
        columns.retain(|column| column.name != name);
        let (name, data_type) = (name.to_owned(), "text".to_owned());
        columns.extend(adds.then_some(Column {
            name,
            data_type,
            nullable: true,
            default: None,
            generated: None,
            options: Vec::new(),
        }));
    }
}

impl Fake {
    pub(super) fn server(&self) -> MutexGuard<'_, Server> {
        self.server.lock().unwrap()
    }

    /// One round trip. Much can happen on the way there, and on the way back.
    async fn call<T>(&self, work: impl FnOnce(&mut Disk) -> T) -> Result<T, Error> {
        delay().await;
        let answer = Some(self.server()).filter(|server| !server.is_down).map(|mut server| work(&mut server.disk));
        delay().await;
        let is_lost = self.server().is_flaky && chance(20);
        answer.filter(|_| !is_lost).ok_or_else(|| Error::Unreachable {
            database: self.place().to_owned(),
            reason: "simulated".to_owned(),
        })
    }

    /// Goes as far as one transaction does. Returns true when the job is done.
    fn advance(&self, disk: &mut Disk, job: &Job) -> Result<bool, Error> {
        let found = Found { base: disk.rows.get(&job.base).cloned(), row: disk.rows.get(&job.version).cloned() };
        let decision = decide(self.place(), job, found)?;
        let done = if job.kind == Kind::Forward { State::Executed } else { State::Reverted };
        let Action::Statements { statements, transactional } = &job.action else {
            disk.write(job, done);
            return Ok(true);
        };
        match decision {
            Decision::AlreadyDone => return Ok(true),
            Decision::RecordOnly => {}
            Decision::Run if !transactional => {
                disk.write(job, State::Claimed);
                if chance(2) {
                    disk.run(&statements[0], false);
                }
                return Ok(false);
            }
            decision => disk.run(&statements[0], decision != Decision::Run),
        }
        disk.write(job, done);
        Ok(true)
    }
}

#[async_trait::async_trait]
impl Database for Fake {
    fn engine(&self) -> Engine {
        Engine::Sqlite
    }

    fn place(&self) -> &str {
        &self.owner.node_name
    }

    async fn claim(&self, _: &Owner) -> Result<Ledger, Error> {
        self.ledger().await
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        self.call(|disk| {
            let head = disk.rows.values().rfind(|row| row.state == State::Executed);
            Ledger {
                database_id: format!("database of {}", self.place()),
                owner: self.owner.clone(),
                head: head.map(|row| row.version).unwrap_or_default(),
                head_hash: head.map(|row| row.hash.clone()).unwrap_or_default(),
                fence: disk.rows.values().map(|row| row.fence).max().unwrap_or_default(),
                incarnation: 0,
                claimed: disk.rows.values().find(|row| row.state == State::Claimed).cloned(),
            }
        })
        .await
    }

    async fn ledger_rows(&self, after: Version, _: u32) -> Result<Vec<Row>, Error> {
        self.call(|disk| disk.rows.values().filter(|row| row.version > after).cloned().collect()).await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        self.call(|disk| disk.schema.clone()).await
    }

    async fn execute(
        &self,
        job: &Job,
        _: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        let (database, what) = (self.place().to_owned(), job.step_name.clone());
        while !control.cancel.is_cancelled() {
            if self.server().is_flaky && chance(15) {
                return Err(Error::Statement { database, statement: what, message: "simulated".to_owned() });
            }
            if self.call(|disk| self.advance(disk, job)).await?? {
                return Ok(Measurement::default());
            }
        }
        Err(Error::Cancelled { database, what })
    }

    async fn preflight(&self, _: &Step, _: &Limits) -> Vec<Obstacle> {
        delay().await;
        Vec::new()
    }

    async fn health(&self) -> Health {
        Health { reachable: !self.server().is_down, ..Health::default() }
    }

    async fn is_working(&self, _: Option<Version>) -> Result<bool, Error> {
        Ok(!self.server().is_down)
    }

    fn reconnections(&self) -> u64 {
        0
    }

    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        Ok(Vec::new())
    }

    async fn volume(&self) -> Result<Volume, Error> {
        Ok(Volume::default())
    }

    async fn missing_rights(&self) -> Result<Vec<Obstacle>, Error> {
        Ok(Vec::new())
    }

    async fn follow(&self, _: &Owner) -> Result<Ledger, Error> {
        unreachable!("there are no replicas")
    }

    async fn forget_version(&self, _: Version) -> Result<(), Error> {
        unreachable!("the cluster is never recovered")
    }

    async fn probe(&self, _: &Probe) -> Result<Duration, Error> {
        unreachable!("no probe is configured")
    }

    async fn raise_incarnation(&self, _: &Owner, _: u64) -> Result<Ledger, Error> {
        unreachable!("no reconciler calls it")
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        unreachable!("no reconciler calls it")
    }

    async fn sizes(&self, _: Option<&[String]>) -> Result<Sizes, Error> {
        unreachable!("no reconciler calls it")
    }

    async fn copy_rows(&self, _: &[String], _: u64, _: &str) -> Result<BTreeMap<String, u64>, Error> {
        unreachable!("no reconciler calls it")
    }
}
