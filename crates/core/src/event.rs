//! What an applied command changed, for watchers and logs. Events are derived, never stored.

use crate::ids::{ChangeId, NodeId, SessionId, Version};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Event {
    /// The cluster exists.
    Bootstrapped,
    /// A node is a member; it catches up before it counts.
    NodeJoined { node: NodeId },
    /// A node counts from now on.
    NodeActivated { node: NodeId },
    /// A node has objects that differ from the expected schema, or other ones than before.
    NodeDrifted { node: NodeId },
    /// A node has the expected schema again.
    NodeRepaired { node: NodeId },
    /// A node's ledger lacks versions, or contradicts the log.
    NodeQuarantined { node: NodeId },
    /// No step waits for a node any more.
    NodeParked {
        /// Id of the node.
        node: NodeId,
    },
    /// A node counts again once it has caught up.
    NodeUnparked {
        /// Id of the node.
        node: NodeId,
    },
    /// A node is no member any more.
    NodeRemoved { node: NodeId },
    /// A change was accepted.
    ChangeSubmitted { change: ChangeId },
    /// Something about a change moved that is not a stage of a step: approval, hold, cancellation, rollback.
    ChangeUpdated { change: ChangeId },
    /// A step entered a stage or a final status.
    StepMoved {
        change: ChangeId,
        /// Position of the step.
        step: usize,
        /// The version that it makes.
        version: Version,
        /// The stage or status, as operators read it.
        to: String,
    },
    /// A node reported on the step in flight.
    NodeReported { node: NodeId, version: Version },
    /// Clients are told to use a version, or to step back from one.
    Announced {
        /// The newest version that they may use now.
        version: Version,
    },
    /// A client has a lease.
    SessionOpened { session: SessionId },
    /// A client acknowledged what was announced.
    SessionAcknowledged { session: SessionId, version: Version },
    /// A session that had carried on after its lease ran out has a lease again.
    SessionResumed { session: SessionId },
    /// An operator evicts a session; it is gone when its lease has expired.
    SessionEvicting { session: SessionId },
    /// A lease is over.
    SessionGone { session: SessionId },
}
