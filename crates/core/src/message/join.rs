//! Why a node may not join.

use crate::ids::{NodeId, Version};
use crate::node::NAME_RULE;
use crate::objects::listed;
use crate::position::Position;
use derive_more::Display;
use serde::{Deserialize, Serialize};

/// The reason, and the remedy.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum JoinProblem {
    #[display("its join token has expired; get a new one with `lockstep cluster join-token`")]
    TokenExpired,
    #[display("the cluster has not issued its join token; get a new one with `lockstep cluster join-token`")]
    TokenUnknown,
    #[display("a name has {NAME_RULE}; set another `name` in its configuration")]
    BadName,
    #[display(
        "its program applies command format {found} and the cluster writes {expected}; install the release that the other \
         agents run; to upgrade the cluster, see docs/operate/update.md"
    )]
    OtherFormat { found: u32, expected: u32 },
    #[display(
        "a replica executes nothing, and the first node has nobody to follow; bootstrap the cluster with the agent of its \
         primary"
    )]
    FirstIsReplica,
    #[display(
        "its id {id} would be given again at log index {id}; bootstrap with an id that is not above the log's present index"
    )]
    IdAhead { id: NodeId },
    #[display(
        "node #{id} has that name; choose another name, or join with `replace = true` if that node's data directory is lost for \
         good"
    )]
    NameTaken { id: NodeId },
    #[display(
        "node #{id} has that name, and looks after another database; choose another name; or, if that database is lost for \
         good: lockstep node remove {node} --force --reason ..., then start this agent again"
    )]
    OtherDatabase { id: NodeId, node: String },
    #[display(
        "agent {agent} has a node of that name; choose another name, or to move that node here, first: lockstep node remove \
         {node} --reason ..."
    )]
    OtherAgent { agent: String, node: String },
    #[display(
        "an agent is already called {agent}; choose another name, or to replace that agent, list one of its databases first and \
         set `cluster.replace = true`"
    )]
    AgentNameTaken { agent: String },
    #[display("its agent has the maximum number of nodes; start another agent")]
    AgentFull,
    #[display(
        "the primary that it follows is not a node of this cluster; let the agent of its primary join first"
    )]
    PrimaryUnknown,
    #[display(
        "its database is already served by node {node}; remove that node first, or if this is a copy, give it an id of its own \
         (docs/fleets/tenants.md)"
    )]
    DatabaseTaken { node: String },
    #[display(
        "its database's ledger is at version {version}, which is not in this cluster's version log; restore the database that \
         belongs to this cluster, or point the agent at another one"
    )]
    ForeignLedger { version: Version },
    /// `compare_with`: the client address of an agent whose node has the expected schema.
    #[display(
        "at version {position} its schema differs from the cluster's in {}; make its schema equal to that of the other nodes at \
         that version, then start the agent again",
        listed(objects)
    )]
    SchemaDiffers { position: Position, objects: Vec<String>, compare_with: Option<String> },
}
