//! Which databases an agent looks after: those of its settings, and the tenants that it finds on their servers.

mod server;

use super::duties::Surroundings;
use crate::{Config, config};
use futures_util::future::join_all;
use lockstep_core::change::Change;
use lockstep_core::tenant_schema::TenantSchema;
use lockstep_core::{AgentId, Command, NodeId};
use lockstep_database::{Database, Host};
pub(crate) use server::Server;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

/// Between two looks for new tenants while two releases may run.
const PAUSE_DURING_UPGRADE: Duration = Duration::from_secs(1);

/// That pause is at least so many times as long as the look, which takes longer on a large server.
const PAUSE_PER_LOOK: u32 = 20;

/// If the settings name more databases on one server, the first becomes the host of the others.
const UNHOSTED_MAX: usize = 8;

/// A database to look after.
#[derive(Clone, PartialEq)]
pub(super) struct Wanted {
    /// With the name of its node. A tenant that was found has its host's data source name.
    pub(super) settings: config::Database,
    /// Set for a tenant.
    pub(super) server: Option<Arc<Server>>,
    /// False when the settings name it.
    pub(super) is_found: bool,
    /// How often it was dropped and created again between two looks.
    pub(super) generation: u32,
}

impl Wanted {
    /// The database of the node `name`, if that is a tenant.
    pub(super) fn tenant(&self, name: &str) -> Option<Result<Arc<dyn Database>, lockstep_database::Error>> {
        let host = &self.server.as_ref()?.host;
        Some(if self.is_found { host.tenant_named(name) } else { host.tenant(&self.settings.dsn) })
    }

    /// Set for a tenant that is a schema.
    pub(super) fn tenant_schema(&self) -> Option<TenantSchema> {
        let host = &self.server.as_ref()?.settings;
        Some(TenantSchema { host: host.name.clone()?, template: host.template_schema.clone()? })
    }
}

/// All databases, by the names of their nodes.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Listing {
    pub(super) wanted: BTreeMap<String, Wanted>,
    /// Why some cannot be looked after, by a description that is no node's name.
    pub(super) problems: BTreeMap<String, String>,
    /// True until each server has listed its tenants once.
    pub(super) is_partial: bool,
    tenant_counts: Vec<(Arc<Server>, usize)>,
}

impl Listing {
    pub(super) fn tenants_on(&self, server: &Arc<Server>) -> usize {
        self.tenant_counts.iter().find(|(known, _)| known == server).map_or(0, |(_, count)| *count)
    }
}

/// What follows from the settings alone.
#[derive(Default)]
struct Configured {
    config: Option<Arc<Config>>,
    wanted: BTreeMap<String, Wanted>,
    servers: Vec<Arc<Server>>,
    /// The server and name of each database.
    places: BTreeSet<(String, String)>,
}

pub(crate) struct Fleet {
    agent: AgentId,
    around: Arc<Surroundings>,
    configured: Mutex<Configured>,
    pub(super) listing: watch::Sender<Listing>,
}

impl Fleet {
    pub(super) fn new(agent: AgentId, around: Arc<Surroundings>) -> Self {
        let mut configured = Configured::default();
        configured.update(&around.config.borrow());
        Self { agent, around, listing: watch::Sender::new(configured.listing()), configured: configured.into() }
    }

    /// Runs for as long as the agent.
    pub(super) async fn watch(self: Arc<Self>) {
        let mut configs = self.around.config.clone();
        loop {
            let (mut interval, begun) = (configs.borrow_and_update().clients.interval, Instant::now());
            self.refresh().await;
            // Until a new tenant has joined, it serves only the release that has built it.
            if self.around.consensus.with_state(|state| state.unfinished_changes().any(Change::is_upgrade)) {
                interval = interval.min(PAUSE_DURING_UPGRADE.max(begun.elapsed() * PAUSE_PER_LOOK));
            }
            if let Ok(Err(_)) = tokio::time::timeout(interval, configs.changed()).await {
                return;
            }
        }
    }

    /// Looks for new and dropped tenants now. Returns the servers.
    pub(crate) async fn refresh(&self) -> Vec<Arc<Server>> {
        let mut configured = self.configured.lock().await;
        let config = Arc::clone(&self.around.config.borrow());
        configured.update(&config);
        let are_all_read = join_all(configured.servers.iter().map(|server| server.look()))
            .await
            .into_iter()
            .all(|is_read| is_read);

        let listing = configured.listing();
        // The database may have moved to the server that does not answer.
        if are_all_read {
            self.remove_dropped(&configured.servers, &listing).await;
        }
        self.around.databases.store(listing.wanted.len(), Ordering::Relaxed);
        self.listing.send_if_modified(|known| std::mem::replace(known, listing) != *known);
        configured.servers.clone()
    }

    /// None connects before it is used, and none keeps a connection.
    pub(crate) fn tenants(&self) -> Vec<(String, Arc<dyn Database>)> {
        let tenant = |(name, wanted): (&String, &Wanted)| Some((name.clone(), wanted.tenant(name)?.ok()?));
        self.listing.borrow().wanted.iter().filter_map(tenant).collect()
    }

    async fn remove_dropped(&self, servers: &[Arc<Server>], listing: &Listing) {
        let unlisted: Vec<(NodeId, String)> = self.around.consensus.with_state(|state| {
            let unlisted = state.nodes_of(self.agent).filter(|node| !listing.wanted.contains_key(&node.name));
            unlisted.map(|node| (node.id, node.name.clone())).collect()
        });
        for (node, name) in unlisted {
            if join_all(servers.iter().map(|server| server.has_dropped(&name))).await.contains(&true) {
                match self.around.propose_and_await(Command::ReportDropped { node }).await {
                    Ok(_) => tracing::info!(node = name, "its database was dropped"),
                    Err(error) => tracing::debug!(node = name, %error, "the node of a dropped database stays"),
                }
            }
        }
    }
}

impl Configured {
    /// Servers whose settings are the same stay, and so their tenants go on working.
    fn update(&mut self, config: &Arc<Config>) {
        if self.config.replace(Arc::clone(config)).is_some_and(|known| Arc::ptr_eq(&known, config)) {
            return;
        }
        let before = std::mem::take(&mut self.servers);
        let host = |database: &config::Database| {
            Host::new(database.engine, &database.dsn, &config.database_options(database)).ok()
        };
        let hosts = Vec::from_iter(config.database.iter().map(host));
        self.places = hosts
            .iter()
            .flatten()
            .map(Host::place)
            .map(|(server, name)| (server.to_owned(), name.to_owned()))
            .collect();
        self.wanted.clear();

        for (database, host) in config.database.iter().zip(hosts) {
            let mut wanted =
                Wanted { settings: config.named(database), server: None, is_found: false, generation: 0 };
            if let Some(host) = host.filter(|_| database.can_share_server()) {
                let (address, _) = host.place();
                let is_crowded =
                    self.places.iter().filter(|(other, _)| other == address).nth(UNHOSTED_MAX).is_some();
                let earlier = self.servers.iter().find(|server| server.address() == address);
                wanted.server = earlier.filter(|_| is_crowded && !database.finds_tenants()).cloned();
                if wanted.server.is_none() && (is_crowded || database.finds_tenants()) {
                    let known = before.iter().find(|server| server.settings == wanted.settings).cloned();
                    self.servers
                        .push(known.unwrap_or_else(|| Server::new(config, wanted.settings.clone(), host).into()));
                }
            }
            wanted.settings = wanted.settings.without_tenants();
            self.wanted.insert(config.node_name(database).to_owned(), wanted);
        }
    }

    fn listing(&self) -> Listing {
        let mut listing = Listing { wanted: self.wanted.clone(), ..Listing::default() };
        for server in &self.servers {
            let (address, host) = (server.address(), server.settings.name.as_deref().unwrap_or_default());
            listing.problems.extend(server.problem().map(|problem| (format!("* (tenants of {host})"), problem)));
            listing.is_partial |= server.has_unknown_tenants();
            for (name, tenant) in server.tenants() {
                let place = (address.clone(), name);
                if self.places.contains(&place) {
                    continue;
                }
                let (_, name) = place;
                let problem = if !lockstep_core::node::is_name(&name) {
                    format!("the name of a node has {}", lockstep_core::node::NAME_RULE)
                } else if self.servers.iter().any(|other| other.has(&name) && other.address() != address) {
                    // A tenant is moving, and only its operator knows which of the two is in use.
                    "another server has a tenant of that name; drop one of them".to_owned()
                } else if let Entry::Vacant(free) = listing.wanted.entry(name.clone()) {
                    free.insert(tenant);
                    continue;
                } else {
                    "the agent has another database of that name".to_owned()
                };
                listing.problems.insert(format!("{name:?} (tenant of {host})"), problem);
            }
            let count = listing.wanted.values().filter(|wanted| wanted.server.as_ref() == Some(server)).count();
            listing.tenant_counts.push((Arc::clone(server), count));
        }
        listing
    }
}
