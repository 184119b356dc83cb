//! What the next move of the cluster waits for: who, why, since when, and what can be done about it.

use crate::advice::{Advice, RemedyCommand};
use crate::ids::{ChangeId, NodeId, SessionId, Timestamp, Version};
use serde::{Deserialize, Serialize};

/// Who or what a gate waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Blocker {
    pub subject: Subject,
    /// Its name, as an operator types it.
    pub name: String,
    /// Why it holds the gate.
    pub reason: String,
    /// What an operator can do.
    pub remedy: String,
    /// True for a node that has reported no problem, and has just not finished yet.
    pub is_at_work: bool,
    pub since: Timestamp,
    /// `reason`, for programs. `None` from an agent that reports no cause, or one that this release does not know.
    #[serde(default)]
    pub cause: Option<CauseKind>,
    /// The commands in `remedy`, for programs.
    #[serde(default)]
    pub remedies: Vec<RemedyCommand>,
}

impl Blocker {
    /// Replaces what an operator can do.
    pub fn advise(&mut self, advice: impl Into<Advice>) {
        Advice { text: self.remedy, commands: self.remedies } = advice.into();
    }
}

/// Why a blocker holds its gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CauseKind {
    /// A step needs an operator's approval.
    Approval,
    /// The old column or table is kept for the retention time.
    Retention,
    /// A hidden column or table is kept for the retention time.
    Housekeeping,
    /// An operator has paused the change.
    Paused,
    /// Another change goes first.
    Behind,
    /// The cluster has no active node.
    NoActiveNode,
    /// A node's schema differs from the expected one.
    Drifted,
    /// A node is quarantined.
    Quarantined,
    /// A node replaces another one, and is catching up.
    Replacing,
    /// A node has not reported whether it is ready.
    NotReported,
    /// A node reports an obstacle, such as a lock or rows that violate a precondition.
    NotReady,
    /// The step soaks on its canary.
    Soaking,
    /// A node has not executed the step yet.
    NotExecuted,
    /// A node fails to execute the step, and keeps trying.
    CannotExecute,
    /// The step or its revert has not reached a replica.
    NotReplicated,
    /// A node has not reverted the step yet.
    NotReverted,
    /// A node fails to revert the step, and keeps trying.
    CannotRevert,
    /// A node has not written its ledger yet.
    NotRecorded,
    /// A node fails to write its ledger, and keeps trying.
    CannotRecord,
    /// A node's agent is silent, or was left behind by a recovery.
    AgentUnreachable,
    /// A node's agent no longer has its database in its configuration.
    NotConfigured,
    /// A node's database does not answer.
    DatabaseUnavailable,
    /// A session cannot run with the step.
    IncompatibleSession,
    /// A session has not acknowledged a version or its revert.
    NotAcknowledged,
    /// A session is being evicted.
    Evicting,
    /// A session carries on without a lease.
    SilentSession,
    /// A release cannot run with the step.
    IncompatibleRelease,
    /// A connection belongs to no known release.
    UnknownConnection,
    /// A change that the release needs has not been submitted.
    NotSubmitted,
    /// A change that the release needs is not in effect on every node.
    NotInEffect,
    /// A change would break the release, which does not know it or all of its files.
    BreaksRelease,
    /// The cluster has not proved its nodes' schemas since a recovery.
    Unproved,
    /// A job has not run on a node's database.
    Job,
}

/// The kind of a blocker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "id", rename_all = "snake_case")]
pub enum Subject {
    Node(NodeId),
    Session(SessionId),
    /// A release of an application.
    Release,
    /// Database connections that belong to no known release.
    Connection,
    /// A person: an approval or a hold.
    Operator(ChangeId),
    /// Another change, whose turn is before this one's.
    Change(ChangeId),
    /// The time for which this change keeps what it is about to take away.
    Time(ChangeId),
    /// The cluster itself, e.g. it has no active node.
    Cluster,
}

/// What one change waits for now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gate {
    /// The change whose step waits.
    pub change: ChangeId,
    pub change_name: String,
    /// Position of the step.
    pub step: usize,
    pub step_name: String,
    /// The version that it makes; `None` before it has one.
    pub version: Option<Version>,
    /// What it is trying to leave: `queued`, `awaiting_approval`, or the name of a [`crate::in_flight::Stage`].
    pub stage: String,
    /// Since when it is there.
    pub since: Timestamp,
    /// From when on it is to be shown as BLOCKED.
    pub blocked_at: Timestamp,
    /// Whom it waits for; never empty while it waits.
    pub blockers: Vec<Blocker>,
}
