//! A database whose adapter, and so its connections, exist only during a visit or a call.

use super::{Adapter, ByDatabase, Host};
use crate::census::Census;
use crate::copy_support::CopyObstacles;
use crate::ledger::Row;
use crate::statistics::Statement;
use crate::{
    Blueprint, CatalogMark, Control, DataSource, Database, Error, Grant, Health, Job, Ledger, Limits, Owner,
    Probe, ReplayPosition, Sizes, Survey, Volume,
};
use lockstep_core::footprint::Scope;
use lockstep_core::in_flight::{Measurement, Obstacle};
use lockstep_core::progress::Progress;
use lockstep_core::{Engine, Schema, Step, Version};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// How old the server's health may be during a visit, and otherwise.
const HEALTH_AGE_MAX: Duration = Duration::from_millis(400);
const IDLE_HEALTH_AGE_MAX: Duration = Duration::from_secs(2);

/// A failed login counts against its health for so long. A reconciler that needs the database tries again sooner.
const FAILURE_AGE_MAX: Duration = Duration::from_secs(60);

/// PostgreSQL gives up dropping or copying a database after 5 s.
const GIVE_WAY_AFTER: Duration = Duration::from_secs(1);
const GIVE_WAY_TIMES: u32 = 4;

/// See [`Database::visit`].
#[derive(Default)]
pub struct Visit {
    _adapter: Option<Arc<dyn Adapter>>,
}

pub(super) struct Tenant {
    host: Arc<Host>,
    source: DataSource,
    /// Set when it is a schema of the host.
    schema: Option<String>,
    place: String,
    name: String,
    user: String,
    state: Mutex<State>,
}

struct State {
    adapter: Weak<dyn Adapter>,
    owner: Option<Owner>,
    failed_login: Option<(Instant, String)>,
}

impl std::fmt::Debug for Tenant {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Tenant").field("place", &self.place).finish_non_exhaustive()
    }
}

impl Tenant {
    pub(super) fn new(host: Arc<Host>, source: &DataSource, schema: Option<&str>) -> Result<Self, Error> {
        let first = host.adapter_of(source, schema)?;
        Ok(Self {
            host,
            source: source.clone(),
            schema: schema.map(str::to_owned),
            place: first.place().to_owned(),
            name: first.name().to_owned(),
            user: first.user().to_owned(),
            state: Mutex::new(State { adapter: Arc::downgrade(&first), owner: None, failed_login: None }),
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn open(&self) -> Result<Arc<dyn Adapter>, Error> {
        let mut state = self.state();
        let open = state
            .adapter
            .upgrade()
            .map_or_else(|| self.host.adapter_of(&self.source, self.schema.as_deref()), Ok)?;
        state.adapter = Arc::downgrade(&open);
        Ok(open)
    }

    fn owner(&self) -> Result<Owner, Error> {
        self.state().owner.clone().ok_or_else(|| Error::NotClaimed { database: self.place.clone() })
    }

    /// Any call may open a second connection. While the database is being dropped or copied, that one waits for the statement,
    /// which waits for the first to close.
    async fn giving_way<T>(&self, call: impl Future<Output = T>) -> T {
        let mut call = std::pin::pin!(call);
        // Another call may still be using the first one.
        for _ in 0..GIVE_WAY_TIMES {
            if let Ok(answer) = tokio::time::timeout(GIVE_WAY_AFTER, &mut call).await {
                return answer;
            }
            self.state().adapter.upgrade().iter().for_each(|adapter| adapter.close_idle());
        }
        call.await
    }

    async fn read_health(&self) -> Result<Health, String> {
        let (server, is_visited) = (&self.host.adapter, self.state().adapter.strong_count() > 0);
        let read = async {
            let health = server.health().await;
            let sessions = if health.reachable { server.sessions().await? } else { ByDatabase::new() };
            Ok((health, sessions))
        };
        let age_max = if is_visited { HEALTH_AGE_MAX } else { IDLE_HEALTH_AGE_MAX };
        let (of_server, sessions) =
            &*self.host.health.get((), age_max, read).await.map_err(|error| error.to_string())?;
        let failed_login = self.state().failed_login.clone().filter(|(at, _)| at.elapsed() < FAILURE_AGE_MAX);
        if let Some(problem) = of_server.problem.clone().or(failed_login.map(|(_, problem)| problem)) {
            return Err(problem);
        }
        // It is newer than the reading, or accepts no connections.
        let Some(own) = sessions.get(&self.name) else {
            return Ok(self.open().map_err(|error| error.to_string())?.health().await);
        };
        Ok(Health {
            sessions_running: own.sessions_running,
            sessions_waiting_on_locks: own.sessions_waiting_on_locks,
            // The cores that further sessions of a backfill would use are those of all tenants.
            sessions_lately: None,
            oldest_transaction_ms: None,
            ..of_server.clone()
        })
    }
}

#[async_trait::async_trait]
impl Database for Tenant {
    fn engine(&self) -> Engine {
        self.host.adapter.engine()
    }

    fn place(&self) -> &str {
        &self.place
    }

    fn visit(&self) -> Visit {
        Visit { _adapter: self.open().ok() }
    }

    async fn claim(&self, owner: &Owner) -> Result<Ledger, Error> {
        let adapter = self.open()?;
        let is_own = |known: &Owner| known.cluster_id == owner.cluster_id && known.node_name == owner.node_name;
        let ledger = match adapter.ledger().await {
            Ok(ledger) if is_own(&ledger.owner) => self.giving_way(adapter.protect()).await.map(|()| ledger)?,
            _ => self.giving_way(adapter.claim(owner)).await?,
        };
        self.state().owner = Some(owner.clone());
        Ok(ledger)
    }

    async fn ledger(&self) -> Result<Ledger, Error> {
        let ledger = self.giving_way(self.open()?.ledger()).await;
        let failure = ledger
            .as_ref()
            .err()
            .filter(|error| matches!(error, Error::Unreachable { .. } | Error::Refused { .. }));
        self.state().failed_login = failure.map(|error| (Instant::now(), error.to_string()));
        ledger
    }

    async fn forget_version(&self, version: Version) -> Result<(), Error> {
        let adapter = self.open()?;
        self.giving_way(adapter.claim(&self.owner()?)).await?;
        adapter.forget_version(version).await
    }

    async fn preflight(&self, step: &Step, limits: &Limits) -> Vec<Obstacle> {
        match self.open() {
            Ok(adapter) => self.giving_way(adapter.preflight(step, limits)).await,
            Err(error) => vec![crate::preflight::failed_look(&error)],
        }
    }

    async fn survey(&self, floor: Version, scope: &Scope, step: Option<&Step>) -> Option<Survey> {
        let survey = self.giving_way(self.open().ok()?.survey(floor, scope, step)).await?;
        self.state().failed_login = None;
        Some(survey)
    }

    async fn execute(
        &self,
        job: &Job,
        progress: &watch::Sender<Progress>,
        control: &Control,
    ) -> Result<Measurement, Error> {
        self.giving_way(self.open()?.claim_and_execute(&self.owner()?, job, progress, control)).await
    }

    async fn census(&self) -> Result<Census, Error> {
        let read = self.host.adapter.census_of_server();
        Ok(self.host.census.get((), Duration::ZERO, read).await?.of(&self.name, &self.user))
    }

    async fn statements(&self, words: &[String]) -> Result<Vec<Statement>, Error> {
        let read = self.host.adapter.statements_of_server(words);
        let statements = self.host.statements.get(words.to_vec(), Duration::ZERO, read).await?;
        Ok(statements.get(&self.name).cloned().unwrap_or_default())
    }

    async fn health(&self) -> Health {
        self.read_health().await.unwrap_or_else(|problem| Health { problem: Some(problem), ..Health::default() })
    }

    fn reconnections(&self) -> u64 {
        self.host.adapter.reconnections()
    }

    /// The server's log has the work of all tenants, and looking at the files costs more than most steps.
    async fn volume(&self) -> Result<Volume, Error> {
        Ok(Volume::default())
    }

    async fn follow(&self, owner: &Owner) -> Result<Ledger, Error> {
        self.giving_way(self.open()?.follow(owner)).await
    }

    async fn raise_incarnation(&self, owner: &Owner, to: u64) -> Result<Ledger, Error> {
        self.giving_way(self.open()?.raise_incarnation(owner, to)).await
    }

    async fn ledger_rows(&self, after: Version, rows_max: u32) -> Result<Vec<Row>, Error> {
        self.giving_way(self.open()?.ledger_rows(after, rows_max)).await
    }

    async fn schema(&self) -> Result<Schema, Error> {
        self.giving_way(self.open()?.schema()).await
    }

    async fn schema_within(&self, scope: &Scope) -> Result<Schema, Error> {
        self.giving_way(self.open()?.schema_within(scope)).await
    }

    async fn catalog_mark(&self) -> Result<CatalogMark, Error> {
        self.giving_way(self.open()?.catalog_mark()).await
    }

    async fn written_since(&self, mark: CatalogMark) -> Result<Option<Vec<String>>, Error> {
        self.giving_way(self.open()?.written_since(mark)).await
    }

    async fn blueprint(&self) -> Result<Blueprint, Error> {
        self.giving_way(self.open()?.blueprint()).await
    }

    async fn sizes(&self, tables: Option<&[String]>) -> Result<Sizes, Error> {
        self.giving_way(self.open()?.sizes(tables)).await
    }

    async fn copy_rows(&self, tables: &[String], rows_max: u64, to: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.giving_way(self.open()?.copy_rows(tables, rows_max, to)).await
    }

    async fn copy_obstacles(&self) -> Result<CopyObstacles, Error> {
        self.giving_way(self.open()?.copy_obstacles()).await
    }

    async fn missing_grants(&self) -> Result<Vec<Grant>, Error> {
        self.giving_way(self.open()?.missing_grants()).await
    }

    async fn text_rows(&self, query: &str) -> Result<Vec<Vec<Option<String>>>, Error> {
        self.giving_way(self.open()?.text_rows(query)).await
    }

    async fn probe(&self, probe: &Probe) -> Result<Duration, Error> {
        self.giving_way(self.open()?.probe(probe)).await
    }

    async fn is_working(&self, version: Option<Version>) -> Result<bool, Error> {
        self.giving_way(self.open()?.is_working(version)).await
    }

    async fn replay_positions(&self) -> Result<Vec<ReplayPosition>, Error> {
        self.host.adapter.replay_positions().await
    }
}
