//! The steps in flight, and what has been reported of them.

use crate::ids::{ChangeId, LogIndex, NodeId, SessionId, Timestamp, Version};
use crate::limits::Breach;
use crate::message::Reason;
use crate::objects::{Delta, listed};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A step in flight. A change has one at most.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InFlight {
    pub change: ChangeId,
    /// Its position in the change.
    pub step: usize,
    /// The version that it makes.
    pub version: Version,
    /// See [`crate::version::Entry::base`].
    pub base: Version,
    /// When its present stage began.
    pub since: Timestamp,
    /// How far it is.
    pub stage: Stage,
    /// Log index at which nodes were last told to try again at once: by an operator, or because their readiness was dropped. 0 if never.
    #[serde(default, skip_serializing_if = "LogIndex::is_none")]
    pub hurried_at: LogIndex,
    /// The newest announcement that concerns it: clients must acknowledge this one or a later one. 0 if there was none.
    #[serde(default, skip_serializing_if = "LogIndex::is_none")]
    pub announced_at: LogIndex,
}

/// How far the step in flight is. What a stage needs to resume lives in its variant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Stage {
    Preparing {
        /// The newest report of each node.
        reports: BTreeMap<NodeId, Preparation>,
    },
    /// Confirmed: nodes execute.
    Executing {
        /// Log index of the confirmation: the fence under which nodes execute.
        confirm: LogIndex,
        /// Nodes that executed, with what it cost.
        executed: BTreeMap<NodeId, Measurement>,
        /// Nodes that could not execute a step that has no revert, with the newest error; they go on trying.
        failures: BTreeMap<NodeId, Failure>,
    },
    /// All nodes hold the version; clients are told.
    Settling {
        /// As in Executing.
        confirm: LogIndex,
        /// Live sessions that have not acknowledged yet.
        owing: BTreeSet<SessionId>,
    },
    /// Being undone: first clients step back, then nodes revert; or, when an operator accepts what is there, only write that down.
    Reverting {
        /// Log index of this decision: the fence under which nodes revert.
        fence: LogIndex,
        reason: RevertReason,
        /// Live sessions that were told of the version and have not acknowledged the one before.
        owing: BTreeSet<SessionId>,
        /// Nodes whose database does not hold the version (any more).
        reverted: BTreeSet<NodeId>,
        /// Nodes that could not revert, with the newest error; they go on trying.
        failures: BTreeMap<NodeId, Failure>,
    },
}

impl Stage {
    /// As operators read it.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Preparing { .. } => "preparing",
            Self::Executing { .. } => "executing",
            Self::Settling { .. } => "settling",
            Self::Reverting { .. } if self.is_accepting() => "accepting",
            Self::Reverting { .. } => "reverting",
        }
    }

    /// True when databases may hold something of the step.
    #[must_use]
    pub fn is_confirmed(&self) -> bool {
        !matches!(self, Self::Preparing { .. })
    }

    /// True when the step waits for this session's acknowledgement.
    #[must_use]
    pub fn awaits(&self, session: SessionId) -> bool {
        matches!(self, Self::Settling { owing, .. } | Self::Reverting { owing, .. } if owing.contains(&session))
    }

    /// True when the step ends with every database as it is.
    #[must_use]
    pub fn is_accepting(&self) -> bool {
        matches!(self, Self::Reverting { reason: RevertReason::Accepted { .. }, .. })
    }
}

/// A node's answer to preflight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Preparation {
    /// It could execute now.
    Ready,
    /// It could not, and tries again by itself.
    NotReady {
        /// What stands in the way. At least one.
        obstacles: Vec<Obstacle>,
        /// When it first said so without interruption.
        since: Timestamp,
    },
}

/// Something on one database that stands in the way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Obstacle {
    /// What sort of obstacle it is.
    pub kind: ObstacleKind,
    /// What, where, who, with names and numbers.
    pub message: String,
    /// What an operator can do about it.
    pub remedy: String,
}

/// What decisions about an [`Obstacle`] go by.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ObstacleKind {
    /// A transaction holds a lock that the step needs.
    LockHeld,
    /// Rows or objects break a precondition.
    Violations,
    /// The database rejects a statement.
    Statement,
    /// The agent lacks a right.
    Permission,
    /// The database takes no writes.
    ReadOnly,
    /// The database cannot be used.
    Unreachable,
    /// Another change has altered what this one was planned on. Nothing removes this obstacle.
    Outdated,
    /// Clients still use what the step removes.
    InUse,
}

/// A node's report that it executed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Execution {
    /// The objects that the step changed, as they are now.
    pub changed: Delta,
    pub measurement: Measurement,
}

/// What an execution cost on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measurement {
    /// Of all its statements, without waits for locks. For a backfill: from the first batch to the last.
    pub duration_ms: u64,
    /// Waiting for locks, over all attempts.
    pub lock_wait_ms: u64,
    /// Attempts, the one that succeeded included.
    pub attempts: u32,
    /// Rows written or read by the step.
    pub rows: u64,
    /// Batches of a backfill; 0 for other actions.
    pub batches: u64,
    /// Largest number of sessions seen waiting behind the step.
    pub blocked_sessions_max: u32,
    /// Bytes written to the server's log meanwhile, also by others. 0: not known.
    #[serde(default, skip_serializing_if = "crate::change::is_zero")]
    pub log_bytes: u64,
    /// Bytes by which the database's files grew meanwhile. 0: not at all, or not known.
    #[serde(default, skip_serializing_if = "crate::change::is_zero")]
    pub disk_bytes: u64,
}

/// A node's report that something did not work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// What failed, with names, and what to do.
    pub message: Reason,
    pub at: Timestamp,
}

/// Why a step is undone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum RevertReason {
    /// An operator cancelled it.
    Cancelled { by: String, reason: String },
    /// It could be neither executed nor reverted, and an operator accepts every database as it is.
    Accepted { by: String, reason: String },
    /// It failed on a node.
    Failed {
        /// The node's name.
        node: String,
        message: String,
    },
    /// Its plan was made for a schema that another change has altered since.
    Outdated {
        /// The node that noticed.
        node: String,
        message: String,
    },
    /// A node's schema after the step is not what the other nodes have.
    Diverged {
        /// The node's name.
        node: String,
        /// The objects that differ.
        objects: Vec<String>,
    },
    /// A reading was beyond its threshold on a node.
    Breached {
        /// The node's name.
        node: String,
        breach: Breach,
    },
}

impl std::fmt::Display for RevertReason {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Cancelled { by, reason } => write!(formatter, "cancelled by {by}: {reason}"),
            Self::Accepted { by, reason } => write!(formatter, "accepted as it is by {by}: {reason}"),
            Self::Failed { node, message } | Self::Outdated { node, message } => {
                write!(formatter, "failed on {node}: {message}")
            }
            Self::Diverged { node, objects } => {
                write!(formatter, "on {node}, it did not give the expected definition of {}", listed(objects))
            }
            Self::Breached { node, breach } => write!(formatter, "on {node}, {breach}"),
        }
    }
}
