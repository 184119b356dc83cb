//! A running agent.

use super::databases::Databases;
use super::duties::{self, Surroundings};
use super::incarnation::Incarnation;
use super::ports::Ports;
use super::{Fleet, admission, identity, parking, waking};
use crate::error::Evidence;
use crate::leases::{Agreed, Leases};
use crate::service::{Context, Hub, Own, server};
use crate::soft::Teller;
use crate::{Config, Error, config, notify, web};
use lockstep_consensus::{Clock, Consensus, SystemClock};
use lockstep_core::AgentId;
use lockstep_core::node::Addresses;
use lockstep_database::Database;
use lockstep_executor::Slots;
use lockstep_storage::{Identity, Store};
use lockstep_tls::{Limits, Plaintext, Port};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// A running agent, for programs that hold several, such as tests. [`crate::run`] is the usual way.
pub struct Agent {
    identity: Identity,
    addresses: Addresses,
    client_address: SocketAddr,
    management_address: SocketAddr,
    consensus: Consensus,
    /// As at its start.
    config: Config,
    /// With the databases of the newest reload.
    reloaded: watch::Sender<Arc<Config>>,
    services: Arc<Context>,
    /// Cancelled: the services end.
    stop: CancellationToken,
    /// Cancelled: the reconciler stops at its next boundary.
    stop_work: CancellationToken,
    server: JoinHandle<Result<(), tonic::transport::Error>>,
    databases: JoinHandle<Result<(), Error>>,
    /// Ended with the agent; nothing depends on how.
    others: Vec<JoinHandle<()>>,
}

impl Agent {
    /// Opens the data directory, takes the ports, becomes a member if it is none yet, and serves.
    ///
    /// At first start the first database must answer, because the cluster is told what it holds. An agent that is a member already
    /// serves without its database, and shows it as what the cluster waits for.
    ///
    /// # Errors
    ///
    /// [`Error`]; nothing stays open.
    pub async fn start(config: Config) -> Result<Self, Error> {
        Self::start_with_clock(config, Arc::new(SystemClock::default())).await
    }

    /// As [`Agent::start`], with another clock than the machine's: for tests of clocks that jump.
    ///
    /// # Errors
    ///
    /// As [`Agent::start`].
    pub async fn start_with_clock(config: Config, clock: Arc<dyn Clock>) -> Result<Self, Error> {
        Self::start_with(config, clock, Limits::default()).await
    }

    /// As [`Agent::start_with_clock`], with other limits of the client port: for tests that reach them.
    ///
    /// # Errors
    ///
    /// As [`Agent::start`].
    pub async fn start_with(config: Config, clock: Arc<dyn Clock>, limits: Limits) -> Result<Self, Error> {
        let store = identity::open(&config).await?;
        let ports = Ports::take(&config).await?;
        let addresses = config.advertised(ports.client_address, ports.peer_address)?;
        config.check_data_sources_of(&config.database[..1])?;
        let (database, own) = (config.connect(&config.database[0])?, Own::new(&config));
        let incarnation = Incarnation::new(&config, &store, &database);
        incarnation.check_at_start().await?;
        let Ports { client, peer, management, client_address, peer_address, management_address } = ports;
        let consensus = Consensus::start(settings(&config), store.clone(), peer, clock).await?;
        let identity =
            match admission::admit(&config, &store, &consensus, &database, &incarnation, &addresses).await {
                Ok(identity) => identity,
                Err(error) => {
                    let _ = consensus.shutdown().await;
                    return Err(error);
                }
            };
        tracing::info!(
            node = identity.node_id, name = identity.name, cluster = identity.cluster_id,
            client = %client_address, peer = %peer_address, management = %management_address,
            database = database.place(), "agent started"
        );
        let parts = Parts { config, identity, addresses, consensus, store, database, own };
        Ok(parts.serve(Listeners { client, client_address, management, management_address }, limits))
    }

    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Where it listens for clients.
    #[must_use]
    pub fn client_address(&self) -> SocketAddr {
        self.client_address
    }

    /// Where it has metrics, health checks and the dashboard.
    #[must_use]
    pub fn management_address(&self) -> SocketAddr {
        self.management_address
    }

    /// Where others are told to find it.
    #[must_use]
    pub fn addresses(&self) -> &Addresses {
        &self.addresses
    }

    /// Takes over the databases of a new configuration. Those that stay as they are go on working.
    ///
    /// # Errors
    ///
    /// When the first database is another one. Nothing has changed then.
    pub fn reload(&self, loaded: &Config) -> Result<(), Error> {
        let first = |config: &Config| self.config.named(&config.database[0]).without_tenants();
        if first(loaded) != first(&self.config) {
            let problem = "the first `[[database]]` has changed, which needs a restart".to_owned();
            return Err(config::Error::Contradiction { problem }.into());
        }
        let config = Config { database: loaded.database.clone(), ..self.config.clone() };
        self.services.own.set_databases(&config);
        if config != *loaded {
            tracing::warn!("settings outside of `[[database]]` have changed, and need a restart");
        }
        tracing::info!(databases = config.database.len(), "the settings were reloaded");
        self.reloaded.send_replace(config.into());
        Ok(())
    }

    /// Returns when the agent has to end by itself: its node was removed, or a part of it failed.
    ///
    /// # Errors
    ///
    /// Why it has to end.
    pub async fn ended(&mut self) -> Result<(), Error> {
        let mut removed = self.consensus.removed();
        tokio::select! {
            served = &mut self.server => Err(match served {
                Ok(Ok(())) => Error::Server("it closed".to_owned()),
                Ok(Err(error)) => Error::Server(error.to_string()),
                Err(error) => Error::Ended { part: "client port", reason: error.to_string() },
            }),
            done = &mut self.databases => match done {
                Ok(ended) => ended,
                Err(error) => Err(Error::Ended { part: "reconciler", reason: error.to_string() }),
            },
            _ = removed.wait_for(|removed| *removed) => Err(self.removed_error()),
            error = duties::wrong_engine(&self.consensus, self.config.database[0].engine) => Err(error),
            error = forgotten(&self.consensus, &self.config) => Err(error),
            error = failed(&self.consensus) => Err(error),
        }
    }

    fn removed_error(&self) -> Error {
        let Identity { node_id: node, cluster_id, .. } = self.identity.clone();
        lockstep_consensus::Error::Removed { node, cluster_id }.into()
    }

    /// Ends in order: health not serving and no new calls, leadership handed over, work stopped at a safe point, store closed.
    /// Whatever takes longer than the configured time-out is cut off; nothing is lost by it.
    pub async fn shutdown(mut self) {
        let limit = self.config.shutdown_timeout;
        if timeout(limit, self.close()).await.is_err() {
            tracing::warn!(?limit, "the orderly stop took too long; ending anyway");
        }
        self.server.abort();
        self.databases.abort();
        // What they hold is let go only once they have really ended: the next start needs the store and the database.
        if !self.server.is_finished() {
            let _ = self.server.await;
        }
        if !self.databases.is_finished() {
            let _ = self.databases.await;
        }
        for task in self.others {
            task.abort();
            let _ = task.await;
        }
        tracing::info!(node = self.identity.node_id, "agent stopped");
    }

    async fn close(&mut self) {
        tracing::info!(node = self.identity.node_id, "agent stops");
        self.stop.cancel();
        if let Err(error) = self.consensus.transfer_leadership().await {
            tracing::warn!(%error, "leadership is not handed over");
        }
        self.stop_work.cancel();
        if !self.databases.is_finished() {
            let _ = (&mut self.databases).await;
        }
        // Watches have been told to end; a client that holds its connection all the same cannot hold up the rest.
        if !self.server.is_finished() {
            let _ = timeout(CALLS_END_WITHIN, &mut self.server).await;
        }
        if let Err(error) = self.consensus.shutdown().await {
            tracing::warn!(%error, "consensus had stopped before");
        }
    }
}

/// How long open calls may hold up an orderly stop.
const CALLS_END_WITHIN: Duration = Duration::from_secs(2);

/// Waits until consensus has failed; it never recovers by itself.
async fn failed(consensus: &Consensus) -> Error {
    let mut failed = consensus.failed();
    let reason = failed.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone());
    let Some(reason) = reason else { return std::future::pending().await };
    lockstep_consensus::Error::Stopped { reason }.into()
}

/// Waits until the leader contradicts the data directory.
async fn forgotten(consensus: &Consensus, config: &Config) -> Error {
    let mut forgotten = consensus.forgotten();
    let found = forgotten.wait_for(Option::is_some).await.ok().and_then(|found| found.clone());
    let Some(found) = found else { return std::future::pending().await };
    Error::OlderDirectory { directory: config.data_dir.clone(), evidence: Evidence::Leader(found) }
}

fn settings(config: &Config) -> lockstep_consensus::Config {
    let raft = &config.raft;
    lockstep_consensus::Config {
        known_addresses: config.cluster.join.clone(),
        authority_file: config.security.authority_file.clone(),
        heartbeat_interval: raft.heartbeat_interval,
        election_timeout_min: raft.election_timeout_min,
        election_timeout_max: raft.election_timeout_max,
        voters_target: raft.voters_target,
        dead_voter_after: raft.dead_voter_after,
        snapshot_every_entries: raft.snapshot_every_entries,
        request_timeout: raft.request_timeout,
        join_timeout: raft.join_timeout,
        ..lockstep_consensus::Config::default()
    }
}

/// What a member consists of before it serves.
struct Parts {
    config: Config,
    identity: Identity,
    addresses: Addresses,
    consensus: Consensus,
    store: Store,
    database: Arc<dyn Database>,
    own: Own,
}

/// The ports that a member serves itself; the third one is that of consensus.
struct Listeners {
    client: TcpListener,
    client_address: SocketAddr,
    management: TcpListener,
    management_address: SocketAddr,
}

impl Parts {
    fn serve(self, listeners: Listeners, limits: Limits) -> Agent {
        let Listeners { client, client_address, management, management_address } = listeners;
        let Self { config, identity, addresses, consensus, store, database, own } = self;
        let (stop, stop_work) = (CancellationToken::new(), CancellationToken::new());
        let agent_name = identity.name.clone();
        let agreed = Agreed { consensus: consensus.clone(), agent_name: agent_name.clone() };
        let leases = Leases::new(Arc::new(agreed));
        consensus.answer_with(leases.answerer());
        let reloaded = watch::Sender::new(Arc::new(config.clone()));
        let (pending_reports, reports) = mpsc::unbounded_channel();
        let around = Arc::new(Surroundings {
            consensus: consensus.clone(),
            agent_name,
            applied: watch::Sender::default(),
            config: reloaded.subscribe(),
            started: tokio::time::Instant::now(),
            databases: config.database.len().into(),
            pending_reports,
            leases: leases.clone(),
        });
        let fleet = Arc::new(Fleet::new(AgentId(identity.node_id), Arc::clone(&around)));
        let hub = Arc::new(Hub::default());
        let context = Context::new(
            own,
            Arc::clone(&fleet),
            consensus.clone(),
            leases.clone(),
            Arc::clone(&hub),
            stop.clone(),
        );
        // Proposing and then waiting until it is applied here may each take the request time-out.
        let call_timeout = config.raft.request_timeout * 2 + Duration::from_secs(1);
        let plaintext = if config.security.plaintext { Plaintext::Everywhere } else { Plaintext::Loopback };
        let port = Port::Clients { plaintext };
        let context = Arc::new(context);
        consensus.answer_members_with(crate::service::usage::answerer(&context));
        let site = web::serve(Arc::clone(&context), config.data_dir.clone(), management);
        let server = tokio::spawn(server::serve(Arc::clone(&context), client, port, limits, call_timeout));
        let (teller, parallel) = (Teller::new(&config), config.parallel_databases_max as usize);
        let notify = notify::run(config.clone(), consensus.clone(), leases.clone(), teller.clone());
        let mut others = background(&identity, &addresses, &around, leases, hub);
        others.extend([
            tokio::spawn(site),
            tokio::spawn(notify),
            tokio::spawn(teller.clone().publish(consensus.clone())),
            tokio::spawn(Arc::clone(&around).wake_reconcilers()),
            tokio::spawn(Arc::clone(&around).send_batches(reports)),
            tokio::spawn(Arc::clone(&fleet).watch()),
        ]);
        let databases = Databases {
            config: config.clone(),
            identity: identity.clone(),
            addresses: addresses.clone(),
            store,
            around,
            listing: fleet.listing.subscribe(),
            teller,
            slots: Slots::new(parallel).into(),
            memory: super::memory::Memory::of(&config.data_dir).into(),
            joining: Semaphore::new(parallel),
            stop: stop_work.clone(),
        };
        Agent {
            identity,
            addresses,
            client_address,
            management_address,
            consensus,
            config,
            reloaded,
            services: context,
            stop,
            stop_work,
            server,
            databases: tokio::spawn(databases.run(database)),
            others,
        }
    }
}

fn background(
    identity: &Identity,
    addresses: &Addresses,
    around: &Arc<Surroundings>,
    leases: Leases,
    hub: Arc<Hub>,
) -> Vec<JoinHandle<()>> {
    let (agent, addresses) = (AgentId(identity.node_id), addresses.clone());
    let (for_hub, for_addresses) = (around.consensus.clone(), around.consensus.clone());
    vec![
        tokio::spawn(async move { leases.keep().await }),
        tokio::spawn(async move { hub.run(&for_hub).await }),
        tokio::spawn(async move { duties::announce_addresses(&for_addresses, agent, &addresses).await }),
        tokio::spawn(waking::wake(Arc::clone(around))),
        tokio::spawn(parking::park_unreachable(Arc::clone(around))),
        tokio::spawn(super::promotion::watch_replicas(Arc::clone(around))),
    ]
}
