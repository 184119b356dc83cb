//! Canaries: a step runs on one node first and soaks there. The untouched nodes are the control group.

use crate::ids::NodeId;
use crate::limits::{Breach, Kind};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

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

/// A step that only its canary may execute so far.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    /// The canary.
    pub node: NodeId,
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
    /// The first reading of the canary that exceeds twice the median of the other nodes, plus noise.
    pub(crate) fn breach(&self) -> Option<Breach> {
        let failures = self.excess(FAILURES_TOLERATED, |observed| Some(observed.probe_failures));
        let failures = failures.map(|excess| (Kind::ClientFailures, "the canary's probe", excess));
        let mut readings = COMPARED.into_iter().filter_map(|(kind, noise)| {
            Some((kind, "the canary", self.excess(noise, |observed| observed.means.get(&kind).copied())?))
        });
        let (reading, of, (value, limit)) = failures.or_else(|| readings.next())?;
        Some(Breach { reading, of: of.to_owned(), value, limit })
    }

    /// The canary's value and its limit, if it is over it.
    fn excess(&self, noise: u64, read: impl Fn(&Observation) -> Option<u64>) -> Option<(u64, u64)> {
        let value = read(self.observations.get(&self.node)?)?;
        let others = self.observations.iter().filter(|(id, _)| **id != self.node);
        let mut others: Vec<u64> = others.filter_map(|(_, observed)| read(observed)).collect();
        others.sort_unstable();
        let limit = others.get(others.len() / 2)?.saturating_mul(2).saturating_add(noise);
        (value > limit).then_some((value, limit))
    }
}
