//! Watches who uses a node's database, so that steps also wait for applications that hold no session.

mod connections;
mod renames;
mod statements;

use super::duties::Surroundings;
use crate::config;
use lockstep_core::blocker::Blocker;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::{ChangeId, Command, NodeId, Version};
use lockstep_database::{Database, Pooler};
use lockstep_executor::{ClientWatch, Repeated};
use lockstep_proto::view::who;
use lockstep_rehearsal::Options;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

/// A look that takes longer has failed.
const LOOK_TIME_MAX: Duration = Duration::from_secs(30);

/// For the trial of statements on a copy.
const TRIAL_TIME_MAX: Duration = Duration::from_secs(60);

/// Statement statistics cost more to read, so only one of this many looks reads them.
const LOOKS_PER_STATISTICS: u32 = 12;

pub(super) struct Watcher {
    node: NodeId,
    database: Arc<dyn Database>,
    pooler: Option<Pooler>,
    around: Arc<Surroundings>,
    settings: config::Clients,
    /// True for one node of an agent: a copy takes a server of its own.
    tries_statements: bool,
    connections: Mutex<connections::Tracker>,
    statements: Mutex<statements::Tracker>,
}

impl Watcher {
    pub(super) fn new(
        node: NodeId,
        database: Arc<dyn Database>,
        pooler: Option<Pooler>,
        around: Arc<Surroundings>,
        settings: config::Clients,
        tries_statements: bool,
    ) -> Self {
        let statements = Mutex::new(around.consensus.with_state(statements::Tracker::new));
        let connections = Mutex::new(connections::Tracker::new(settings.interval));
        Self { node, database, pooler, around, settings, tries_statements, connections, statements }
    }

    /// Runs for as long as the node's reconciler.
    pub(super) async fn run(&self) -> ! {
        let mut failures = Repeated::default();
        loop {
            if let Err(error) = self.look().await
                && failures.is_due(Instant::now())
            {
                tracing::warn!(database = self.database.place(), error, "cannot tell who is connected");
            }
            self.read_statistics(self.settings.interval * LOOKS_PER_STATISTICS).await;
            // Tenants that look at the same moment share one reading of their server.
            let passed = self.around.started.elapsed().as_nanos() % self.settings.interval.as_nanos();
            tokio::time::sleep(self.settings.interval - Duration::from_nanos(passed as u64)).await;
        }
    }

    /// Brings what the cluster knows of this node's connections up to date.
    async fn look(&self) -> Result<(), String> {
        let mut tracker = self.connections.lock().await;
        let consensus = &self.around.consensus;
        let news = if self.settings.watch {
            let census = timeout(LOOK_TIME_MAX, self.census()).await.map_err(|_| "no answer".to_owned())?;
            let census = census.map_err(|error| error.to_string())?;
            consensus.with_state(|state| {
                let rule = |login: &_| connections::Rule::of(state, login, self.settings.gone_after);
                tracker.observe(&connections::known(state, self.node), census, rule, Instant::now())
            })
        } else {
            consensus.with_state(|state| connections::all_gone(state, self.node))
        };
        if !news.is_empty() {
            let report = self.around.send_report(Command::ReportConnections { node: self.node, news }).await;
            // The next look compares with the state.
            consensus
                .wait_applied(report.map_err(|error| error.to_string())?)
                .await
                .map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    async fn census(&self) -> Result<lockstep_database::census::Census, lockstep_database::Error> {
        let mut census = self.database.census().await?;
        if let Some(pooler) = &self.pooler {
            pooler.correct(&mut census.logins, &*self.database).await?;
        }
        Ok(census)
    }

    /// Prepares the statements that still run on a copy, after each remaining step of a change. Without a copy, their words decide alone.
    async fn try_statements(&self, tracker: &mut statements::Tracker, change: ChangeId) {
        let (ids, texts): (Vec<_>, Vec<_>) = tracker.untried(self.database.engine(), change).into_iter().unzip();
        if ids.is_empty() {
            return;
        }
        let steps = self.around.consensus.with_state(|state| {
            let records = state.changes().get(&change).into_iter().flat_map(|change| &change.steps);
            Vec::from_iter(records.filter(|record| record.is_unfinished()).map(|record| record.step.clone()))
        });
        let source = self.around.config.borrow().shadow.dsn.clone();
        let tried = async {
            let shadow = match source {
                Some(source) => Some(source.current().await.map_err(|problem| problem.to_string())?),
                None => None,
            };
            let options = Options {
                node: &self.around.agent_name,
                shadow: shadow.as_deref(),
                sample_rows: 0,
                prelude: &[],
                duration_max: TRIAL_TIME_MAX,
            };
            lockstep_rehearsal::try_statements(&*self.database, &steps, &texts, options)
                .await
                .map_err(|error| error.to_string())
        };
        let broken = tried.await.unwrap_or_else(|error| {
            tracing::warn!(
                database = self.database.place(),
                error,
                "the application's statements are not tried on a copy"
            );
            vec![None; ids.len()]
        });
        ids.iter().zip(broken).for_each(|(id, broken)| tracker.record_trial(change, id, broken));
    }

    /// Unless they were read within `age_max`. What cannot be read blocks nothing new, and lifts no block.
    async fn read_statistics(&self, age_max: Duration) {
        let mut tracker = self.statements.lock().await;
        let consensus = &self.around.consensus;
        let words = consensus.with_state(|state| tracker.words_due(state, age_max, Instant::now()));
        if self.settings.watch
            && !words.is_empty()
            && let Ok(Ok(found)) = timeout(LOOK_TIME_MAX, self.database.statements(&words)).await
        {
            consensus.with_state(|state| tracker.observe(state, found, Instant::now()));
        }
    }
}

#[async_trait::async_trait]
impl ClientWatch for Watcher {
    async fn obstacles(&self, version: Version) -> Vec<Obstacle> {
        let consensus = &self.around.consensus;
        let step = consensus.with_state(|state| {
            let flight = state.flight(version)?;
            let record = &state.changes()[&flight.change].steps[flight.step];
            let is_breaking = record.requires_understanding();
            (record.awaits_clients() || record.is_rollback()).then_some((flight.change, is_breaking))
        });
        let Some((change, is_breaking)) = step else {
            // The step may rename a table: its entries in the statistics must be known before.
            self.read_statistics(self.settings.interval * LOOKS_PER_STATISTICS).await;
            return Vec::new();
        };
        if let (Err(error), true) = (self.look().await, is_breaking) {
            return vec![Obstacle {
                kind: ObstacleKind::Unreachable,
                message: format!("cannot tell who is connected: {error}"),
                remedy: "fix what it says; the agent looks again by itself".to_owned(),
            }];
        }
        // Before the confirmation, the gate waits for clients by itself.
        let latecomers = consensus.with_state(|state| {
            Some(state.latecomers(state.flight(version).filter(|flight| flight.stage.is_confirmed())?, self.node))
        });
        if let Some(latecomers) = latecomers {
            let obstacle = |blocker: Blocker| Obstacle {
                kind: ObstacleKind::InUse,
                message: format!("{}: {}", who(&blocker), blocker.reason),
                remedy: blocker.remedy,
            };
            return latecomers.into_iter().map(obstacle).collect();
        }
        if !is_breaking {
            return Vec::new();
        }
        self.read_statistics(Duration::ZERO).await;
        let mut tracker = self.statements.lock().await;
        if self.tries_statements {
            self.try_statements(&mut tracker, change).await;
        }
        consensus.with_state(|state| tracker.obstacles(state, change, self.settings.gone_after, Instant::now()))
    }
}
