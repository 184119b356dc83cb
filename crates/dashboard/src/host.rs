//! What the dashboard needs of the agent that serves it.

use crate::{Refused, Sample};
use async_trait::async_trait;
use axum::http::Extensions;
use lockstep_core::change::{Change, Status};
use lockstep_core::command::Actor;
use lockstep_core::limits::Kind;
use lockstep_core::node::Node;
use lockstep_core::progress::Progress;
use lockstep_core::{Command, Reply, State, Timestamp};
use lockstep_proto::view::{ChangeSummary, ClusterStatus, Connections, Gate, Member, Release};
use std::collections::BTreeMap;
use tokio::sync::OwnedSemaphorePermit;

/// The agent that serves the dashboard.
#[async_trait]
pub trait Host: Send + Sync {
    /// Identifies a viewer by a request's extensions, which describe its connection, and its `Authorization` header. Refuses anybody else.
    async fn admit(
        &self,
        connection: &Extensions,
        authorization: Option<&str>,
    ) -> Result<Box<dyn Caller>, Refused>;

    /// A permit to work on one request. Refuses while the agent is overloaded or stopping.
    fn admit_call(&self) -> Result<OwnedSemaphorePermit, Refused>;

    /// Briefly waits for the newest state. False when the agent reaches no majority.
    async fn catch_up(&self) -> bool;

    /// Calls `look` once. The agent applies no command meanwhile.
    fn look(&self, look: Look<'_>);

    /// The cluster's present readings.
    fn sample(&self) -> Sample;
}

/// Reads the cluster at one moment.
pub type Look<'a> = Box<dyn FnOnce(&dyn Views) + 'a>;

/// Somebody whom the agent has admitted.
#[async_trait]
pub trait Caller: Send + Sync {
    /// Their name and role.
    fn actor(&self) -> &Actor;

    /// The hash of their token or certificate.
    fn token_hash(&self) -> &str;

    /// True when their connection uses TLS.
    fn is_encrypted(&self) -> bool;

    /// True when they may call the gRPC method with this path.
    fn may_call(&self, method: &str) -> bool;

    /// Proposes a command in their name. A repeated request id takes effect once.
    async fn propose(&self, request_id: String, command: Command) -> Result<Reply, Refused>;
}

/// The cluster at one moment, as the agent's services show it.
pub trait Views {
    /// The replicated state.
    fn state(&self) -> &State;

    /// The cluster's time.
    fn now(&self) -> Timestamp;

    /// `None` before the agent is a member.
    fn cluster(&self) -> Option<ClusterStatus>;

    fn members(&self) -> Vec<Member>;

    /// The state of a change as a whole.
    fn status(&self, change: &Change) -> Status;

    /// A change in one line.
    fn summary(&self, change: &Change) -> ChangeSummary;

    /// The blockers of a change; `None` once it has ended.
    fn gate(&self, change: &Change) -> Option<Gate>;

    /// All releases, oldest first.
    fn releases(&self) -> Vec<Release>;

    /// The database connections that nodes have seen lately.
    fn connections(&self) -> Vec<Connections>;

    /// The last report of a node, however old.
    fn report(&self, node: &Node) -> Option<Report<'_>>;

    /// True when the node's agent has not been heard lately.
    fn is_silent(&self, node: &Node) -> bool;
}

/// What an agent has reported of one node.
#[derive(Clone, Copy)]
pub struct Report<'a> {
    /// Its progress with each step in flight.
    pub work: &'a [Progress],
    /// Those of [`CHARTED`](crate::CHARTED) that its engine has.
    pub readings: &'a BTreeMap<Kind, u64>,
}
