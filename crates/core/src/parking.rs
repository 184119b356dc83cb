//! Parked nodes: no step waits for them. They catch up by themselves, like a new node.

use crate::change::Change;
use crate::ids::{Timestamp, Version};
use crate::node::Node;
use crate::release::Release;
use crate::state::State;
use crate::version::Entry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Who parked a node, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parking {
    /// The operator, or the agent that applied the policy.
    pub by: String,
    pub reason: String,
    pub since: Timestamp,
    /// True: parked by the policy, until it has caught up. False: until an operator unparks it.
    pub is_automatic: bool,
}

impl State {
    /// True for a node that is still parked when it has caught up. A replica gets no step before its primary does.
    #[must_use]
    pub fn stays_parked(&self, node: &Node) -> bool {
        let is_parked_primary =
            |other: &Node| other.is_primary() && other.database_id == node.database_id && other.parking.is_some();
        node.parking.as_ref().is_some_and(|parking| {
            !parking.is_automatic || (!node.is_primary() && self.nodes.values().any(is_parked_primary))
        })
    }

    /// The versions that a node may have executed unreported when it was parked, until it has caught up.
    #[must_use]
    pub fn in_doubt(&self, node: &Node) -> Option<&BTreeSet<Version>> {
        self.versions_in_doubt.get(&node.id)
    }

    /// The first change because of which a release must not use this node, although it may use the active ones.
    #[must_use]
    pub fn change_awaited_by(&self, release: &Release, node: &Node) -> Option<&Change> {
        if node.is_active() {
            return None;
        }
        let needs = &release.declaration.compatibility.needs;
        let is_awaited = |entry: &&Entry| {
            let (change, record) = (&self.changes[&entry.change], self.record_of(entry));
            if !entry.is_effective() {
                return self.in_doubt(node).is_some_and(|versions| versions.contains(&entry.version));
            }
            let is_needed = match record.rollback_of {
                // Without it, the node lacks what an older release uses.
                Some(_) => change.undone_step(entry.step).is_some_and(|(_, undone)| {
                    node.position.holds(undone)
                        || self.in_doubt(node).is_some_and(|versions| versions.contains(&undone))
                }),
                None => !record.step.is_housekeeping && self.names_of(change).any(|name| needs.contains(name)),
            };
            is_needed && entry.is_settled() && !node.position.holds(entry.version)
        };
        self.log.iter().find(is_awaited).map(|entry| &self.changes[&entry.change])
    }
}
