//! The databases of an agent: each becomes a node if it is none yet, and gets a reconciler. One that fails holds up no other.

use super::built_tenant::Sighting;
use super::clients::Watcher;
use super::duties::Surroundings;
use super::fleet::{Listing, Wanted};
use super::incarnation::{self, Incarnation};
use super::memory::Memory;
use crate::soft::{NodeReport, Teller};
use crate::{Config, Error};
use lockstep_core::node::Addresses;
use lockstep_core::{Engine, NodeId};
use lockstep_database::{Database, Owner, Pooler};
use lockstep_executor::{Ended, Reconciler, Repeated, Slots};
use lockstep_storage::{Identity, Store};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// Between two attempts to read the cluster's state, and the shortest pause after a database could not join. That pause
/// grows while the database does not change.
const PAUSE: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(30);

const REMOVED: &str = "an administrator removed it; it joins again when its agent is restarted";

pub(super) struct Databases {
    /// As at the agent's start.
    pub(super) config: Config,
    pub(super) identity: Identity,
    pub(super) addresses: Addresses,
    pub(super) store: Store,
    pub(super) around: Arc<Surroundings>,
    pub(super) listing: watch::Receiver<Listing>,
    pub(super) teller: Teller,
    pub(super) slots: Arc<Slots>,
    pub(super) memory: Arc<Memory>,
    pub(super) joining: Semaphore,
    /// Cancelled: work stops at its next boundary.
    pub(super) stop: CancellationToken,
}

/// A database that the agent looks after. One that an administrator has removed stays listed, so that a reload does not bring it back.
#[derive(Clone)]
struct Listed {
    wanted: Arc<Wanted>,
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
        let (mut listing, mut listed, mut tasks) = (this.listing.clone(), BTreeMap::new(), JoinSet::new());
        // Also without a node: the others may still need this agent's vote to let it go.
        while !(this.stop.is_cancelled() && tasks.is_empty()) {
            let is_running = !this.stop.is_cancelled();
            if is_running {
                for Listed { wanted, stop, .. } in this.update(&mut listed, &listing.borrow_and_update()) {
                    let first = first.take_if(|_| {
                        this.config.node_name(&wanted.settings) == this.config.node_name(&this.config.database[0])
                    });
                    tasks.spawn(Arc::clone(&this).look_after(wanted, stop, first));
                }
            }
            let ended = tokio::select! {
                Some(ended) = tasks.join_next() => ended,
                Ok(()) = listing.changed(), if is_running => continue,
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

    /// Stops the databases that are no longer wanted, and returns those to start. A database with new settings starts once its old
    /// reconciler has ended.
    fn update(&self, listed: &mut BTreeMap<String, Listed>, listing: &Listing) -> Vec<Listed> {
        listed.retain(|name, database| {
            if listing.wanted.get(name) != Some(&*database.wanted) {
                database.stop.cancel();
            }
            !(database.stop.is_cancelled() && database.has_ended)
        });
        let mut new = Vec::new();
        for (name, wanted) in &listing.wanted {
            if let Entry::Vacant(entry) = listed.entry(name.clone()) {
                new.push(
                    entry
                        .insert(Listed {
                            wanted: wanted.clone().into(),
                            stop: self.stop.child_token(),
                            has_ended: false,
                        })
                        .clone(),
                );
            }
        }
        self.teller.list(listed.keys().chain(listing.problems.keys()), listing.is_partial);
        for (name, problem) in &listing.problems {
            self.teller.of(name).tell(|told| told.join_problem = Some(problem.clone()));
        }
        new
    }

    /// Returns the node's name once it is stopped or removed. `first` is set for the agent's first database.
    async fn look_after(
        self: Arc<Self>,
        wanted: Arc<Wanted>,
        stop: CancellationToken,
        first: Option<Arc<dyn Database>>,
    ) -> Result<String, Error> {
        let (name, is_first) = (self.config.node_name(&wanted.settings), first.is_some());
        let Some((node, database, pooler)) = stop.run_until_cancelled(Box::pin(self.join(&wanted, first))).await
        else {
            return Ok(name.to_owned());
        };
        let incarnation = Incarnation::new(&self.config, &self.store, &database);
        let (around, mut clients) = (Arc::clone(&self.around), self.config.clients.clone());
        // Clients connect to the host, which watches them for all its schemas.
        clients.watch &= wanted.tenant_schema().is_none();
        let has_clients = wanted.settings.engine != Engine::Sqlite && wanted.tenant_schema().is_none();
        let watcher = Arc::new(Watcher::new(node, Arc::clone(&database), pooler, around, clients, is_first));
        // Boxed, so that thousands of tenants have no room for what they never run.
        let ended = tokio::select! {
            ended = self.reconciler(node, &wanted, database, Arc::clone(&watcher)).run(stop) => ended,
            never = async { Box::pin(watcher.run()).await }, if has_clients => match never {},
            error = async { Box::pin(incarnation.contradicted()).await }, if is_first => return Err(error),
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

    /// Tries until the database is a node of this agent.
    async fn join(
        &self,
        wanted: &Wanted,
        mut database: Option<Arc<dyn Database>>,
    ) -> (NodeId, Arc<dyn Database>, Option<Pooler>) {
        let (name, mut sighting, mut failures) =
            (self.config.node_name(&wanted.settings), Sighting::new(), Repeated::default());
        loop {
            let attempt = async {
                let database = match database.take().map(Ok).or_else(|| wanted.tenant(name)) {
                    Some(database) => database?,
                    None => self.config.connect(&wanted.settings)?,
                };
                let pooler = wanted.settings.pooler()?;
                Ok::<_, Error>((self.try_join(wanted, &*database, &mut sighting).await?, database, pooler))
            };
            let joined = attempt.await;
            self.teller.of(name).tell(|told| {
                told.join_problem = joined.as_ref().err().map(ToString::to_string);
                told.repair = match &joined {
                    Err(Error::SchemaDiffers { repair, .. }) => repair.clone(),
                    _ => Vec::new(),
                };
            });
            match joined {
                Ok(joined) => return joined,
                Err(Error::StillBeingBuilt) => {}
                Err(error) if failures.is_due(Instant::now()) => {
                    tracing::warn!(node = name, %error, "the database cannot join; trying again")
                }
                Err(_) => {}
            }
            tokio::time::sleep((sighting.since.elapsed() / 4).clamp(PAUSE, PAUSE_MAX)).await;
        }
    }

    fn reconciler(
        &self,
        node: NodeId,
        wanted: &Wanted,
        database: Arc<dyn Database>,
        clients: Arc<Watcher>,
    ) -> Reconciler {
        let (name, config) = (self.config.node_name(&wanted.settings), self.around.config.borrow().clone());
        let mut settings = match &wanted.server {
            Some(server) => config.tenant_settings(self.listing.borrow().tenants_on(server)),
            None => config.executor_settings(),
        };
        // The template has no clients, and cannot be copied while a probe is connected.
        settings.probe.take_if(|_| wanted.settings.tenant_template == wanted.settings.name);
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
            slots: Arc::clone(wanted.server.as_ref().map_or(&self.slots, |server| &server.slots)),
            settings,
        }
    }
}
