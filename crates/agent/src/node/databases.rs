//! The databases of an agent: each becomes a node if it is none yet, and gets a reconciler. One that fails holds up no other.

use super::admission;
use super::clients::Watcher;
use super::duties::Surroundings;
use super::incarnation::{self, Incarnation};
use super::memory::Memory;
use crate::soft::{NodeReport, Teller};
use crate::{Config, Error, config};
use lockstep_core::node::Addresses;
use lockstep_core::{AgentId, Command, Engine, NodeId, State};
use lockstep_database::{Database, Owner};
use lockstep_executor::{Ended, Reconciler, Repeated, Slots};
use lockstep_storage::{Identity, Store};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// Between two attempts to read the cluster's state, and the first pause after a database could not join.
const PAUSE: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(30);

const REMOVED: &str = "an administrator removed it; it joins again when its agent is restarted";

/// See the module.
pub(super) struct Databases {
    /// As at the agent's start.
    pub(super) config: Config,
    pub(super) identity: Identity,
    pub(super) addresses: Addresses,
    pub(super) store: Store,
    pub(super) around: Arc<Surroundings>,
    pub(super) teller: Teller,
    pub(super) slots: Arc<Slots>,
    pub(super) memory: Arc<Memory>,
    pub(super) joining: Semaphore,
    /// Cancelled: work stops at its next boundary.
    pub(super) stop: CancellationToken,
}

/// A database of the configuration. One that an administrator has removed stays listed, so that a reload does not bring it back.
#[derive(Clone)]
struct Listed {
    settings: config::Database,
    stop: CancellationToken,
    has_ended: bool,
}

impl Databases {
    /// Runs until it is stopped, or the agent has to end. `first` may already be claimed.
    pub(super) async fn run(self, first: Arc<dyn Database>) -> Result<(), Error> {
        // After a restart, the local state may not show yet which nodes this agent has.
        let caught_up = async {
            while self.around.consensus.read_barrier().await.is_err() {
                tokio::time::sleep(PAUSE).await;
            }
        };
        self.stop.run_until_cancelled(caught_up).await;
        let (this, mut first) = (Arc::new(self), Some(first));
        let (mut configs, mut listed, mut tasks) = (this.around.config.clone(), BTreeMap::new(), JoinSet::new());
        // Also without a node: the others may still need this agent's vote to let it go.
        while !(this.stop.is_cancelled() && tasks.is_empty()) {
            let is_running = !this.stop.is_cancelled();
            if is_running {
                let config = Arc::clone(&configs.borrow_and_update());
                for Listed { settings, stop, .. } in this.update(&mut listed, &config) {
                    tasks.spawn(Arc::clone(&this).look_after(settings, stop, first.take()));
                }
            }
            let ended = tokio::select! {
                Some(ended) = tasks.join_next() => ended,
                Ok(()) = configs.changed(), if is_running => continue,
                () = this.stop.cancelled(), if is_running => continue,
                else => break,
            };
            match ended.unwrap_or_else(|error| Err(Error::Ended { part: "reconciler", reason: error.to_string() }))
            {
                Ok(name) => listed.entry(name).and_modify(|database| database.has_ended = true),
                Err(error) => {
                    tasks.shutdown().await;
                    return Err(error);
                }
            };
        }
        Ok(())
    }

    /// Stops the databases that the configuration no longer has, and returns those to start, in its order. A database with new settings
    /// starts once its old reconciler has ended.
    fn update(&self, listed: &mut BTreeMap<String, Listed>, config: &Config) -> Vec<Listed> {
        let wanted =
            BTreeMap::from_iter(config.database.iter().map(|one| (config.node_name(one), config.named(one))));
        listed.retain(|name, database| {
            if wanted.get(name.as_str()) != Some(&database.settings) {
                database.stop.cancel();
            }
            !(database.stop.is_cancelled() && database.has_ended)
        });

        let mut new = Vec::new();
        for settings in config.database.iter() {
            if let Entry::Vacant(entry) = listed.entry(config.node_name(settings).to_owned()) {
                let database =
                    Listed { settings: config.named(settings), stop: self.stop.child_token(), has_ended: false };
                new.push(entry.insert(database).clone());
            }
        }
        self.teller.list(listed.keys());
        new
    }

    /// Returns the node's name once it is stopped or removed. `first` is set for the agent's first database.
    async fn look_after(
        self: Arc<Self>,
        settings: config::Database,
        stop: CancellationToken,
        first: Option<Arc<dyn Database>>,
    ) -> Result<String, Error> {
        let (name, is_first) = (self.config.node_name(&settings), first.is_some());
        let Some((node, database)) = stop.run_until_cancelled(self.join(&settings, first)).await else {
            return Ok(name.to_owned());
        };
        let incarnation = Incarnation::new(&self.config, &self.store, &database);
        let (around, clients) = (Arc::clone(&self.around), self.config.clients.clone());
        let watcher = Arc::new(Watcher::new(node, Arc::clone(&database), settings.pooler()?, around, clients));
        let ended = tokio::select! {
            ended = self.reconciler(node, name, database, Arc::clone(&watcher)).run(stop) => ended,
            never = watcher.run(), if settings.engine != Engine::Sqlite => match never {},
            error = incarnation.contradicted(), if is_first => return Err(error),
        };
        if ended == Ended::Removed {
            tracing::info!(node = name, "the node was removed");
            let removed = NodeReport { join_problem: Some(REMOVED.to_owned()), ..NodeReport::default() };
            self.teller.of(name).tell(|told| *told = removed);
            if is_first {
                // Another agent may count in that database from now on.
                incarnation::take_over(&self.store).await?;
            }
        }
        Ok(name.to_owned())
    }

    /// Tries until the database is a node of this agent. A failed attempt leaves it unclaimed: it may be another agent's.
    async fn join(
        &self,
        settings: &config::Database,
        mut database: Option<Arc<dyn Database>>,
    ) -> (NodeId, Arc<dyn Database>) {
        let (name, mut pause, mut failures) = (self.config.node_name(settings), PAUSE, Repeated::default());
        loop {
            let joined = self.try_join(settings, database.take()).await;
            self.teller.of(name).tell(|told| told.join_problem = joined.as_ref().err().map(ToString::to_string));
            match joined {
                Ok(joined) => return joined,
                Err(error) if failures.is_due(Instant::now()) => {
                    tracing::warn!(node = name, %error, "the database cannot join; trying again")
                }
                Err(_) => {}
            }
            tokio::time::sleep(pause).await;
            pause = PAUSE_MAX.min(pause * 2);
        }
    }

    async fn try_join(
        &self,
        settings: &config::Database,
        database: Option<Arc<dyn Database>>,
    ) -> Result<(NodeId, Arc<dyn Database>), Error> {
        let (consensus, agent) = (&self.around.consensus, AgentId(self.identity.node_id));
        let (name, database) =
            (self.config.node_name(settings), database.map_or_else(|| self.config.connect(settings), Ok)?);
        let known =
            consensus.with_state(|state| state.nodes_of(agent).find(|node| node.name == name).map(|node| node.id));
        if let Some(node) = known {
            return Ok((node, database));
        }
        let _permit = self.joining.acquire().await;
        let (mut candidate, _) =
            admission::candidate(&self.config, settings, &*database, &self.addresses, &self.identity.cluster_id)
                .await?;
        // A cluster of the oldest format admits no candidate that names a newer one.
        candidate.command_format = consensus.with_state(State::format);
        let refused = lockstep_consensus::Error::from;
        consensus.with_state(|state| state.check_new_node(agent, &candidate)).map_err(refused)?;
        let committed = self.around.propose(Command::AddNode { agent, candidate }).await?;
        committed.result.map_err(refused)?;
        Ok((NodeId(committed.index.0), database))
    }

    fn reconciler(
        &self,
        node: NodeId,
        name: &str,
        database: Arc<dyn Database>,
        clients: Arc<Watcher>,
    ) -> Reconciler {
        Reconciler {
            node,
            owner: Owner {
                cluster_id: self.identity.cluster_id.clone(),
                node_id: Some(node),
                node_name: name.to_owned(),
            },
            database,
            source: self.around.clone(),
            reporter: self.around.clone(),
            neighbours: self.around.clone(),
            clients,
            sink: Arc::new(self.teller.of(name)),
            memory: self.memory.clone(),
            slots: Arc::clone(&self.slots),
            settings: self.around.config.borrow().executor_settings(),
        }
    }
}
