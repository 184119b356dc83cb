//! The loops that do what is owed: one for the node, and one for each step in flight.
//!
//! A loop is woken by the applied state, by its own work, and by a clock only where nothing else would tell: another look of a node
//! that is not ready, retries, replication, drift. Futures are polled in a fixed order, so that a simulation can be repeated.

mod attempts;
mod early_preflight;
mod job;
mod liveness;
mod look;
mod own_indexes;
mod parallelism;
mod pause;
mod preflight;
mod rate;
mod recovered;
mod report;
mod running;
mod setback;
mod shared;
mod slot;
mod soak;
mod standbys;
mod subscription;
mod survey;
mod tenant_schema;
mod work;

use crate::duty::Lane;
use crate::monitor::{Monitor, before_any_reading};
use crate::settings::Settings;
use crate::slots::Slots;
use crate::surroundings::look;
use crate::surroundings::{ClientWatch, Neighbours, ProgressSink, Reporter, SchemaMemory, StateSource};
use futures_util::future::{FutureExt as _, join_all, select_all};
use lockstep_core::NodeId;
use lockstep_database::{Database, Owner};
use running::Running;
pub(crate) use shared::Shared;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

/// Does what one node owes, in its database, and reports.
pub struct Reconciler {
    /// The node; must be the one in `owner`.
    pub node: NodeId,
    /// In whose name the database is claimed.
    pub owner: Owner,
    /// The node's database.
    pub database: Arc<dyn Database>,
    /// The replicated state.
    pub source: Arc<dyn StateSource>,
    /// The way into the log.
    pub reporter: Arc<dyn Reporter>,
    /// What other agents tell of themselves.
    pub neighbours: Arc<dyn Neighbours>,
    /// Who uses the database.
    pub clients: Arc<dyn ClientWatch>,
    /// Where progress and health are shown.
    pub sink: Arc<dyn ProgressSink>,
    /// Where the definitions of the expected objects are kept.
    pub memory: Arc<dyn SchemaMemory>,
    /// Shared with the other nodes of its agent.
    pub slots: Arc<Slots>,
    /// How long it waits for what.
    pub settings: Settings,
}

/// Why [`Reconciler::run`] returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// It was asked to.
    Shutdown,
    /// The node is no member of the cluster any more.
    Removed,
}

impl Reconciler {
    /// Runs until `shutdown` is cancelled or the node is removed. Work that is running then stops at its next boundary, and the
    /// next run goes on from there. Errors of the database or the cluster are shown and retried, never returned.
    ///
    /// The returned future may be dropped at any time, as if the process had crashed.
    pub fn run(self, shutdown: CancellationToken) -> impl Future<Output = Ended> {
        let recall = || Arc::new(self.memory.recall().into());
        let definitions = match self.settings.is_tenant {
            true => Arc::clone(self.slots.tenants_definitions.get_or_init(recall)),
            false => recall(),
        };
        let shared = Arc::new(Shared::new(before_any_reading(&self.settings), definitions));
        let parts = Arc::new(self);
        let monitor = Monitor { parts: Arc::clone(&parts), shared: Arc::clone(&shared) };
        // An `async fn` would keep room for `self` twice, for each tenant.
        async move {
            tokio::select! {
                biased;
                () = run_lanes(&parts, &shared, &shutdown) => {}
                never = monitor.run() => match never {},
            }
            if shutdown.is_cancelled() { Ended::Shutdown } else { Ended::Removed }
        }
    }
}

/// Starts a lane for each step that comes into flight, until the node's own lane has ended and the others have followed.
async fn run_lanes(parts: &Arc<Reconciler>, shared: &Arc<Shared>, shutdown: &CancellationToken) {
    let start =
        |lane| Box::new(Running::new(Arc::clone(parts), Arc::clone(shared), lane, shutdown.clone())).run().boxed();
    let (mut applied, mut started) = (parts.source.applied(), BTreeSet::new());
    let mut lanes = vec![start(Lane::Node)];
    parts.sink.progress(Vec::new());
    loop {
        applied.mark_unchanged();
        let in_flight: BTreeSet<_> =
            look(parts.source.as_ref(), |state| state.flights().map(|flight| flight.version).collect());
        lanes.extend(in_flight.difference(&started).map(|version| start(Lane::Step(*version))));
        started = in_flight;
        let (ended, index) = tokio::select! {
            biased;
            (ended, index, _) = select_all(&mut lanes) => (ended, index),
            Ok(()) = applied.changed() => continue,
        };
        drop(lanes.remove(index));
        if ended == Lane::Node {
            break;
        }
    }
    join_all(lanes).await;
}
