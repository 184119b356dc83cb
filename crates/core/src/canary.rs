//! Canaries: a step runs on one node first and soaks there. The untouched nodes are the control group.

use crate::ids::NodeId;
use crate::in_flight::Measurement;
use crate::limits::{Breach, Kind};
use crate::node::Node;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How the steps of a change are tried on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Canary {
    /// The name of a primary node. `None`, or if it is not active: the first active primary by name.
    pub node: Option<String>,
    /// How long the nodes are observed after it has executed a step, in milliseconds.
    pub soak_ms: u64,
    /// If it does worse than the others: true pauses the change, false reverts the step.
    pub pauses: bool,
}

impl Canary {
    /// The soak time unless somebody sets another one: a minute.
    pub const SOAK_DEFAULT_MS: u64 = 60_000;
}

/// A step that only its canary, or one more wave, may execute so far.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    /// The canary, or the first node of the wave.
    pub node: NodeId,
    /// The other nodes of the wave.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub others: BTreeSet<NodeId>,
    /// The number of the wave, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wave: Option<usize>,
    /// What the nodes have observed since it executed the step.
    pub observations: BTreeMap<NodeId, Observation>,
}

/// What a node observed during a soak.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    /// The mean of each reading, in the unit of its kind.
    pub means: BTreeMap<Kind, u64>,
    /// How many probes and health checks failed.
    pub probe_failures: u64,
}

/// The readings that are compared, each with a difference that counts as noise.
const COMPARED: [(Kind, u64); 3] =
    [(Kind::ProbeP99, 20_000), (Kind::LockWaiters, 2), (Kind::ReplicationLag, 1_000_000)];

/// Failed probes that count as noise.
const FAILURES_TOLERATED: u64 = 2;

impl Trial {
    /// True for the canary, or a node of the wave.
    #[must_use]
    pub fn includes(&self, node: NodeId) -> bool {
        self.node == node || self.others.contains(&node)
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = &NodeId> {
        std::iter::once(&self.node).chain(&self.others)
    }

    /// True once all its nodes have executed the step.
    #[must_use]
    pub fn is_soaking(&self, executed: &BTreeMap<NodeId, Measurement>) -> bool {
        // Each node asks, and the newest ones tend to execute last.
        self.others.iter().rev().chain([&self.node]).all(|node| executed.contains_key(node))
    }

    /// True for a node whose observation is missing. Those of earlier waves are no control group.
    #[must_use]
    pub fn awaits(&self, node: &Node, executed: &BTreeMap<NodeId, Measurement>) -> bool {
        let is_of_earlier_wave = self.wave.is_some() && !self.includes(node.id) && executed.contains_key(&node.id);
        node.is_primary() && !is_of_earlier_wave && !self.observations.contains_key(&node.id)
    }

    /// The wave goes on without a node, unless that is its only one.
    pub(crate) fn leave(&mut self, node: NodeId) {
        if self.includes(node) && !self.others.is_empty() {
            self.observations.remove(&node);
            if !self.others.remove(&node) {
                self.node = self.others.pop_first().unwrap_or(node);
            }
        }
    }

    /// The first reading that exceeds twice that of the other nodes, plus noise; and the node that had it.
    pub(crate) fn breach(&self) -> Option<(NodeId, Breach)> {
        let tried = self.wave.map_or_else(|| "the canary".to_owned(), |wave| format!("wave {wave}"));
        let failures = self.excess(FAILURES_TOLERATED, |observed| Some(observed.probe_failures));
        let failures = failures.map(|excess| (Kind::ClientFailures, format!("{tried}'s probe"), excess));
        let mut readings = COMPARED.into_iter().filter_map(|(kind, noise)| {
            Some((kind, tried.clone(), self.excess(noise, |observed| observed.means.get(&kind).copied())?))
        });
        let (reading, of, (node, value, limit)) = failures.or_else(|| readings.next())?;
        Some((node, Breach { reading, of, value, limit }))
    }

    /// A node, its value and the limit that it exceeds. One node is compared with the median. Several are compared at the 90th percentile of
    /// both groups: the worst of a hundred is noise, and their median hides a third that suffers.
    fn excess(&self, noise: u64, read: impl Fn(&Observation) -> Option<u64>) -> Option<(NodeId, u64, u64)> {
        let percentile = if self.others.is_empty() { 50 } else { 90 };
        let of_group = |is_tried: bool| {
            let group = self.observations.iter().filter(|(id, _)| self.includes(**id) == is_tried);
            let mut values = Vec::from_iter(group.filter_map(|(id, observed)| Some((read(observed)?, *id))));
            values.sort_unstable();
            values.get(values.len() * percentile / 100).copied()
        };
        let ((value, node), (control, _)) = (of_group(true)?, of_group(false)?);
        let limit = control.saturating_mul(2).saturating_add(noise);
        (value > limit).then_some((node, value, limit))
    }
}
