//! Members that answer the leader and lack entries, but get no further.

use crate::raft::Metrics;
use lockstep_core::AgentId;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// By member that lacks entries: the last one that it holds, and since when.
#[derive(Default)]
pub(crate) struct Standstill(Mutex<BTreeMap<u64, (Option<u64>, Instant)>>);

impl Standstill {
    /// Called in each round of the leader.
    pub(crate) fn observe(&self, metrics: &Metrics) {
        let mut members = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let matched = metrics.replication.clone().unwrap_or_default();
        members.retain(|member, _| matched.contains_key(member));
        for (member, matched) in matched {
            let matched = matched.map(|id| id.index);
            let known = members.entry(member).or_insert((matched, Instant::now()));
            if known.0 != matched || matched == metrics.last_log_index {
                *known = (matched, Instant::now());
            }
        }
    }

    /// For how long the member has got no further.
    pub(crate) fn of(&self, member: AgentId) -> Duration {
        let members = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        members.get(&member.0).map_or(Duration::ZERO, |(_, since)| since.elapsed())
    }
}
