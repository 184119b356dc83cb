//! Nodes and agents. A node is a database. An agent is a process and a member of the Raft group, and looks after one node or many.

use crate::drift::Drift;
use crate::engine::Engine;
use crate::ids::{AgentId, NodeId, Timestamp, Version};
use crate::objects::Objects;
use crate::parking::Parking;
use crate::position::Position;
use crate::tenant_schema::TenantSchema;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fmt;

/// Hash of an introspected schema, or of one of its objects, in lower-case hex. Equal definitions have equal fingerprints.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fingerprint(pub String);

impl Fingerprint {
    /// The first 64 bits of a SHA-256: it is only ever compared with another definition of the same object.
    pub(crate) fn of<'a>(texts: impl Iterator<Item = &'a String>) -> Self {
        let mut hasher = Sha256::new();
        for text in texts {
            // With their lengths, no two lists of texts run together into the same bytes.
            hasher.update((text.len() as u64).to_be_bytes());
            hasher.update(text);
        }
        Self(crate::version::hex(&hasher.finalize()[..8]))
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Twelve digits tell any two schemas of a cluster apart, and fit into a table.
        formatter.write_str(self.0.get(..12).unwrap_or(&self.0))
    }
}

/// What a database is to its replication group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Takes writes: steps are executed here.
    #[default]
    Primary,
    /// Receives writes by replication: executes nothing.
    Replica,
}

/// How much of its primary a replica receives by PostgreSQL's logical replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Subscriber {
    /// It has the cluster's schema, and can take its primary's place.
    Full,
    /// It lacks tables, columns or rows. Its schema is not compared.
    Partial,
}

/// What the name of a node must be, for messages.
pub const NAME_RULE: &str = "1 to 63 letters, digits, `_`, `-` or `.`";

/// True for what [`NAME_RULE`] says.
#[must_use]
pub fn is_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    (1..=63).contains(&name.len()) && name.bytes().all(is_plain)
}

/// Where an agent can be reached, each `host:port`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// For other agents.
    pub peer: String,
    /// For clients, people and programs.
    pub client: String,
}

/// How many nodes one agent may look after.
pub const NODES_PER_AGENT_MAX: usize = 12_000;

/// A member of the Raft group. It joins with its first node, and leaves with its last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Agent {
    /// Log index of its join.
    pub id: AgentId,
    /// Stable, and unique among agents.
    pub name: String,
    pub addresses: Addresses,
}

/// A database of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// Log index of its join.
    pub id: NodeId,
    /// Stable and unique; what operators type.
    pub name: String,
    /// What the database is.
    pub role: Role,
    /// Who looks after it.
    pub agent_id: AgentId,
    /// Written into the database when an agent first saw it; no two nodes may have the same.
    pub database_id: String,
    pub status: Status,
    /// The versions whose effect its database holds, as last reported.
    #[serde(flatten)]
    pub position: Position,
    /// Of its schema, according to its reports.
    pub fingerprint: Fingerprint,
    /// Its objects that differ from the expected schema. They block the changes that use them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drift: Option<Drift>,
    pub joined_at: Timestamp,
    /// `Some` while it is parked. Its status is then [`Status::CatchingUp`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parking: Option<Parking>,
    /// Names by which [waves](crate::wave) select it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub labels: BTreeSet<String>,
    /// Names of the indexes that only this node has. They are no drift.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub own_indexes: BTreeSet<String>,
    /// Set when it is one schema of a database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant_schema: Option<TenantSchema>,
    /// Set for a replica that is a logical subscriber. Needs format 17.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subscriber: Option<Subscriber>,
}

/// Whether a node counts in the gates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Status {
    /// Executes what it missed, one step after the other; does not count yet.
    CatchingUp {
        since: Timestamp,
        /// True: it took the place of a node whose database clients use, so no gate opens until it is active again.
        #[serde(default)]
        holds_gates: bool,
    },
    /// Counts: every gate waits for it.
    Active,
    /// Its ledger lacks versions, or contradicts the log. No step moves forward until it has caught up or is removed.
    Quarantined {
        /// What differs, for an operator.
        reason: String,
        since: Timestamp,
    },
}

impl Node {
    /// True when the gates wait for it.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.status == Status::Active
    }

    /// True when it executes steps itself.
    #[must_use]
    pub fn is_primary(&self) -> bool {
        self.role == Role::Primary
    }

    /// True for a [partial](Subscriber::Partial) subscriber.
    #[must_use]
    pub fn is_partial(&self) -> bool {
        self.subscriber == Some(Subscriber::Partial)
    }

    /// True when clients may be using its database: it is active, or it was and no gate opens before it is again.
    #[must_use]
    pub fn counts(&self) -> bool {
        !matches!(self.status, Status::CatchingUp { holds_gates: false, .. })
    }
}

/// What an agent tells of itself and its database when it asks to join.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidate {
    /// Stable and unique.
    pub name: String,
    /// Must be the cluster's.
    pub engine: Engine,
    /// What the database is.
    pub role: Role,
    /// The name of its agent.
    pub agent: String,
    /// Where its agent listens.
    pub addresses: Addresses,
    /// From the database's ledger.
    pub database_id: String,
    /// Newest executed version in the database's ledger; 0 if none.
    pub version: Version,
    /// [`crate::version::Entry::hash`] that the ledger recorded with that version; empty for 0.
    pub version_hash: String,
    /// Older versions that the ledger does not hold.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub gaps: BTreeSet<Version>,
    /// Versions that are half done.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub claimed: Vec<Version>,
    /// The schema as it is now.
    pub objects: Objects,
    /// A format that the agent reads: [`crate::command::FORMAT`], or the cluster's where the cluster accepts no newer one.
    pub command_format: u32,
    /// Set for a replica that is a logical subscriber. Needs format 17.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subscriber: Option<Subscriber>,
}
