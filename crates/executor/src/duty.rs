//! What a node owes now: a pure function of the replicated state and the database's ledger.
//!
//! Nothing here remembers. After a restart, a lost connection or a new leader the same question has the same answer, so a crash
//! at any point is an ordinary event. Intent comes before effect: work is owed only under a decision that the local state has
//! applied, and that decision's log index is the fence of the work.
//!
//! Deliberately absent: fingerprints of the database (the loop looks at them before it acts), time, retries.

mod active;
pub(crate) mod detour;
mod job;
mod late;
pub(crate) mod mismatch;

use crate::ledger_view::LedgerView;
use lockstep_core::in_flight::Stage;
use lockstep_core::node::Node;
use lockstep_core::version::Entry;
use lockstep_core::{NodeId, Position, State, Version};
use lockstep_database::job::{Job, Kind};

/// What a node works on. Each lane has one duty at a time, and lanes do not wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lane {
    /// The node as a whole: catching up, and looking for drift.
    Node,
    /// One step in flight.
    Step(Version),
}

/// How urgently a node's schema is compared with the expected one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// It has no drift.
    Routine,
    Drifted,
    /// A change waits because of its drift.
    Blocking,
}

/// What a node owes in one lane.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "a lane has one at a time")]
pub enum Duty {
    /// Say whether the step could be executed here now.
    Preflight {
        /// The version in flight.
        version: Version,
    },
    /// Execute the step in flight: it is confirmed.
    Execute(Job),
    /// Observe the database while the step soaks on its canary, and report the readings.
    Observe {
        /// The version in flight.
        version: Version,
        /// The node that has executed it.
        canary: NodeId,
    },
    /// Revert the step in flight, or write down that it is not here and never will be.
    Revert(Job),
    /// Bring a database that is late, or that holds a version which the cluster has reverted, one version on.
    CatchUp(Job),
    /// A late database cannot go on until an operator's [job](lockstep_core::job) has run on it.
    AwaitJob {
        /// The version of the job's step.
        version: Version,
        /// Name of the job.
        name: String,
    },
    /// A replica: the effect comes by replication.
    AwaitReplication {
        /// Which version it waits for.
        version: Version,
        /// Whether it should appear or go.
        kind: Kind,
    },
    /// The database holds the version in flight, and the log does not know.
    ReportExecuted { version: Version },
    /// The database does not hold the version in flight (any more), and the log does not know.
    ReportReverted { version: Version },
    /// The node could count again.
    ReportCaughtUp {
        /// The versions that its ledger holds.
        position: Position,
    },
    /// Compare the schema with the expected one from time to time.
    CompareSchema(Pace),
    /// The database lost what the node had reported, e.g. it was restored from a backup.
    ReportLedgerMismatch { reason: String },
    /// The ledger holds versions of a history that the cluster has not gone on from: they are taken out of it.
    ForgetVersions { reason: String },
    /// The ledger contradicts the log. Nothing may be executed.
    Stop {
        /// What contradicts what, and what to do.
        reason: String,
    },
    /// The lane ends: its step is not in flight any more, or the node is no member.
    End,
    /// Nothing, until the state changes.
    Idle,
}

impl Duty {
    /// What is to be done in the database, if anything.
    #[must_use]
    pub fn job(&self) -> Option<&Job> {
        match self {
            Self::Execute(job) | Self::Revert(job) | Self::CatchUp(job) => Some(job),
            _ => None,
        }
    }
}

/// What `node` owes in a lane, given the replicated state as far as it is applied here and its database's ledger.
#[must_use]
pub fn duty(state: &State, node: NodeId, lane: Lane, ledger: &LedgerView) -> Duty {
    let step = match lane {
        Lane::Node => None,
        Lane::Step(version) => match state.flight(version).zip(state.entry(version)) {
            None => return Duty::End,
            step => step,
        },
    };
    let Some(node) = state.nodes().get(&node) else {
        let is_too_early = state.cluster().is_none() || state.applied().0 < node.0;
        return if is_too_early { Duty::Idle } else { Duty::End };
    };
    if step.is_some() && !node.is_active() {
        return Duty::Idle;
    }
    if let Some(reason) = mismatch::between(state, ledger) {
        // A replica's ledger follows that of its primary.
        let is_older = ledger.fence().0 < state.recovered_at().0 && node.is_primary();
        return if is_older && step.is_none() { Duty::ForgetVersions { reason } } else { Duty::Stop { reason } };
    }
    let place = Place { state, node, ledger };
    let owed = match step {
        Some((flight, entry)) => place.step(flight, entry),
        None if node.is_active() => place.active(),
        None => place.late(),
    };
    match owed.job().filter(|_| !node.is_primary()) {
        Some(job) => Duty::AwaitReplication { version: job.version, kind: job.kind },
        None => owed,
    }
}

/// What `node` presumably owes while its ledger has not been read: a confirmed step that it has not reported. Only good for counting
/// failed attempts; nothing is executed before the ledger is read.
pub(crate) fn presumed(state: &State, node: NodeId, lane: Lane) -> Option<Duty> {
    let Lane::Step(version) = lane else { return None };
    let node = state.nodes().get(&node).filter(|node| node.is_active() && node.is_primary())?;
    let Stage::Executing { confirm, executed, .. } = &state.flight(version)?.stage else { return None };
    let (place, entry) = (Place { state, node, ledger: &LedgerView::default() }, state.entry(version)?);
    (!executed.contains_key(&node.id)).then(|| place.execute(entry, *confirm))
}

/// Where a node stands: everything that a duty depends on.
struct Place<'a> {
    state: &'a State,
    node: &'a Node,
    ledger: &'a LedgerView,
}

impl Place<'_> {
    /// The versions that the database lacks although clients may use them, or the node has reported them.
    fn missing(&self) -> impl Iterator<Item = &Entry> {
        let is_due = |entry: &&Entry| match self.state.flight(entry.version).map(|flight| &flight.stage) {
            None => entry.is_settled(),
            Some(Stage::Executing { executed, .. }) => executed.contains_key(&self.node.id),
            Some(Stage::Settling { .. }) => true,
            Some(Stage::Preparing { .. } | Stage::Reverting { .. }) => false,
        };
        self.state
            .entries_after(self.ledger.floor)
            .iter()
            .filter(|entry| !self.ledger.holds(entry.version))
            .filter(is_due)
    }
}

fn stop(reason: String) -> Duty {
    Duty::Stop { reason }
}
