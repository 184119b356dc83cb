//! Data that rollbacks have kept.

use lockstep_core::kept::Cause;
use lockstep_core::release::ReleaseName;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The kept values of one table or column, from one rollback.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptData {
    /// Short, and unique in the cluster.
    pub id: String,
    /// The change that was rolled back.
    pub change: String,
    /// The table or column, e.g. `users.nick`.
    pub object: String,
    /// False: the object is a table.
    pub is_column: bool,
    /// The table that holds the values on each node.
    pub table: String,
    /// On all nodes together.
    pub rows: u64,
    /// The nodes that have rows.
    pub nodes: Vec<String>,
    /// Why the last attempt to restore them has left rows. Empty if there was none.
    pub causes: BTreeSet<Cause>,
    /// A release that has added the object again, and has not started since.
    pub offered_to: Option<ReleaseName>,
}

/// What the nodes have kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptList {
    /// Newest first.
    pub kept: Vec<KeptData>,
    /// The nodes that did not answer, and may have more.
    pub silent_nodes: Vec<String>,
}
