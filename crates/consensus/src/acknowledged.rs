//! What members have acknowledged to this agent while it leads, told back to them with each append. A member whose data directory was
//! restored from an older copy learns so that it has forgotten something, before its vote can lose it for all.

use crate::consensus::Inner;
use crate::raft::Vote;
use lockstep_core::{AgentId, LogIndex};
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// By member, the last entry that it holds. What an earlier leader was told may have been replaced since.
#[derive(Default)]
pub(crate) struct Acknowledged {
    members: Mutex<HashMap<u64, (Vote, u64)>>,
}

impl Acknowledged {
    pub(crate) fn note(&self, member: u64, leader: Vote, index: u64) {
        let mut members = self.members();
        let known = members.entry(member).or_insert((leader, index));
        *known = if known.0 == leader { (leader, known.1.max(index)) } else { (leader, index) };
    }

    /// 0 if the member has acknowledged nothing to this leader.
    pub(crate) fn by(&self, member: u64, leader: &Vote) -> u64 {
        self.members().get(&member).filter(|(to, _)| to == leader).map_or(0, |(_, index)| *index)
    }

    fn members(&self) -> MutexGuard<'_, HashMap<u64, (Vote, u64)>> {
        // Plain values: no half-done change matters.
        self.members.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The log here lacks entries that it held before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forgotten {
    /// The leader that remembers.
    pub leader: AgentId,
    /// The last entry that this agent acknowledged to it.
    pub acknowledged: LogIndex,
    /// The last entry that it holds.
    pub held: LogIndex,
}

impl Inner {
    /// Compares what the leader remembers with the log here. On a contradiction this agent takes no further part.
    pub(crate) fn check_remembered(&self, leader: u64, acknowledged: u64) -> Result<(), Forgotten> {
        let bounds = self.store.log_bounds();
        let held = bounds.last.or(bounds.last_purged.map(|(index, _)| index)).unwrap_or(0);
        if acknowledged <= held {
            return Ok(());
        }
        let forgotten =
            Forgotten { leader: AgentId(leader), acknowledged: LogIndex(acknowledged), held: LogIndex(held) };
        self.forgotten.send_replace(Some(forgotten.clone()));
        if let Ok(running) = self.running() {
            running.raft.runtime_config().elect(false);
        }
        Err(forgotten)
    }
}
