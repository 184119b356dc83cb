//! What goes on beside the services for as long as the agent runs: the reconciler, and telling the cluster where this agent is.

use super::reports::Pending;
use crate::leases::Leases;
use crate::soft;
use crate::{Config, Error};
use async_trait::async_trait;
use lockstep_consensus::{Consensus, Proposal};
use lockstep_core::node::Addresses;
use lockstep_core::{AgentId, Command, Engine, LogIndex, NodeId, State};
use lockstep_executor::{Neighbours, Repeated, Replica, ReportError, Reporter, StateSource};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// Between two wake-ups of an agent's reconcilers: for each beyond the first, and in all.
const WAKE_PAUSE_EACH: Duration = Duration::from_millis(5);
const WAKE_PAUSE_MAX: Duration = Duration::from_secs(1);
/// Beyond that limit, the pause still grows so that waking them takes a fixed share of the time.
const WAKE_PAUSE_EACH_MIN: Duration = Duration::from_micros(500);

/// The reconciler's view of the cluster.
pub(super) struct Surroundings {
    pub(super) consensus: Consensus,
    pub(super) agent_name: String,
    /// Wakes the reconcilers; see [`Surroundings::wake_reconcilers`].
    pub(super) applied: watch::Sender<LogIndex>,
    pub(super) leases: Leases,
    /// With the databases of the newest reload.
    pub(super) config: watch::Receiver<Arc<Config>>,
    pub(super) started: Instant,
    /// How many databases the agent looks after.
    pub(super) databases: AtomicUsize,
    pub(super) pending_reports: mpsc::UnboundedSender<Pending>,
}

impl Surroundings {
    /// How many databases the agent has beside its first.
    pub(super) fn further_databases(&self) -> u32 {
        self.databases.load(Ordering::Relaxed) as u32 - 1
    }

    pub(super) async fn propose(
        &self,
        command: Command,
    ) -> Result<lockstep_consensus::Committed, lockstep_consensus::Error> {
        self.consensus.propose(Proposal::of_agent(&self.agent_name, command)).await
    }

    /// Fails if the command is refused, and otherwise returns once this agent's state shows it.
    pub(super) async fn propose_and_await(&self, command: Command) -> Result<LogIndex, lockstep_consensus::Error> {
        let committed = self.propose(command).await?;
        committed.result?;
        self.consensus.wait_applied(committed.index).await?;
        Ok(committed.index)
    }

    /// Passes on that the state has moved: at once when a step enters another stage or wave, otherwise less often the more reconcilers there
    /// are. Each report of each node would wake them all.
    pub(super) async fn wake_reconcilers(self: Arc<Self>) {
        let stages = || {
            self.consensus.with_state(|state| {
                let wave = |version| state.trial(version).map(|trial| trial.wave);
                Vec::from_iter(
                    state.flights().map(|flight| (flight.version, flight.stage.name(), wave(flight.version))),
                )
            })
        };
        let mut applied = self.consensus.applied();
        applied.mark_changed();
        while applied.changed().await.is_ok() {
            let index = *applied.borrow_and_update();
            let (before, mut meanwhile) = (stages(), applied.clone());
            self.applied.send_replace(index);
            let others = self.further_databases();
            let pause = WAKE_PAUSE_MAX.clamp(WAKE_PAUSE_EACH_MIN * others, WAKE_PAUSE_EACH * others);
            if !pause.is_zero() {
                let another_stage = async { while meanwhile.changed().await.is_ok() && stages() == before {} };
                let _ = tokio::time::timeout(pause, another_stage).await;
            }
        }
    }
}

#[async_trait]
impl StateSource for Surroundings {
    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.subscribe()
    }

    fn applied_promptly(&self) -> watch::Receiver<LogIndex> {
        self.consensus.applied()
    }

    fn with_state(&self, look: &mut dyn FnMut(&State)) {
        self.consensus.with_state(look);
    }

    async fn catch_up(&self) -> Result<(), String> {
        self.consensus.read_barrier().await.map(|_| ()).map_err(|error| error.to_string())
    }
}

#[async_trait]
impl Reporter for Surroundings {
    async fn report(&self, report: Command) -> Result<(), ReportError> {
        self.send_report(report).await.map(drop)
    }
}

impl Neighbours for Surroundings {
    fn replicas(&self, primary: NodeId) -> Vec<Replica> {
        let names = self.consensus.with_state(|state| {
            // A replica has the database id of its primary: that is replicated with the ledger.
            let own = state.nodes().get(&primary).map(|node| state.host_of(node).unwrap_or(node));
            let alike = own.into_iter().flat_map(|own| state.nodes_of_database(&own.database_id));
            let replicas = alike.filter(|node| !node.is_primary() && node.is_active());
            replicas.map(|node| (node.agent_id, node.name.clone())).collect::<Vec<_>>()
        });
        let replica = |(agent, name): (AgentId, String)| {
            let (age, told) = soft::of_node(&self.consensus, agent, &name).unzip();
            let told = told.unwrap_or_default();
            Replica { name, lag_ms: told.replication_lag_ms, problem: told.replication_problem, age }
        };
        names.into_iter().map(replica).collect()
    }

    fn client_failures(&self) -> BTreeMap<String, u64> {
        self.leases.failures()
    }
}

/// Before the cluster is told again where this agent is.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Keeps what the cluster believes of this agent's addresses right, for as long as the agent runs.
pub(super) async fn announce_addresses(consensus: &Consensus, agent: AgentId, addresses: &Addresses) {
    let mut applied = consensus.applied();
    let mut failures = Repeated::default();
    loop {
        applied.mark_unchanged();
        let known = consensus.with_state(|state| state.agents().get(&agent).map(|agent| agent.addresses.clone()));
        if known.as_ref() == Some(addresses) {
            if applied.changed().await.is_err() {
                return;
            }
            continue;
        }
        if known.is_none() {
            // Its state may not have been read back so far. If nobody calls it, because it is not where they think it is, it never will be.
            tokio::select! {
                changed = applied.changed() => match changed {
                    Ok(()) => continue,
                    Err(_) => return,
                },
                () = tokio::time::sleep(RETRY_PAUSE) => {}
            }
        }
        match consensus.move_to(addresses.clone()).await {
            Ok(committed) => {
                tracing::info!(%agent, peer = addresses.peer, client = addresses.client, "this agent has moved");
                // The answer may be here before the entry is.
                let _ = consensus.wait_applied(committed.index).await;
            }
            Err(error) => {
                if failures.is_due(Instant::now()) {
                    tracing::warn!(%agent, %error, "the cluster does not know yet where this agent is");
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }
}

/// Waits until the state tells that the configured engine is not the cluster's. Does not return when it is.
pub(super) async fn wrong_engine(consensus: &Consensus, configured: Engine) -> Error {
    let mut applied = consensus.applied();
    loop {
        let cluster =
            consensus.with_state(|state| state.cluster().map(|cluster| (cluster.id.clone(), cluster.engine)));
        match cluster {
            Some((cluster_id, expected)) if expected != configured => {
                return Error::WrongEngine { configured, cluster_id, expected };
            }
            Some(_) => std::future::pending().await,
            None => {}
        }
        if applied.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
