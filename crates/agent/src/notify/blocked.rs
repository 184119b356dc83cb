//! Finds blocked changes. The state knows which are past their deadline; only the leader knows the time, and whether a node that is
//! waited for is working or stuck.

use super::Leader;
use crate::view::Surroundings;
use crate::view::gate::advancing;
use lockstep_core::blocker::{Blocker, Subject};
use lockstep_core::notice::{Channel, Occasion};
use lockstep_core::{ChangeId, Command, State};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Deadlines are minutes.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);

/// How long an overdue change must be stuck, unless its deadline is shorter: a long backfill is throttled now and then.
const STUCK_MIN: Duration = Duration::from_secs(60);

pub(super) async fn watch(leader: &Leader<'_>) {
    let mut stuck_since = BTreeMap::new();
    loop {
        tokio::time::sleep(LOOK_INTERVAL).await;
        let before = std::mem::take(&mut stuck_since);
        for (change, deadline) in stuck(leader) {
            let since: Instant = before.get(&change).copied().unwrap_or_else(Instant::now);
            if since.elapsed() < STUCK_MIN.min(deadline) {
                stuck_since.insert(change, since);
            } else if let Err(error) = leader.propose(Command::RecordBlocked { change }).await {
                tracing::debug!(%error, "a change is blocked, but the cluster cannot be told yet");
            }
        }
    }
}

/// The overdue changes that are stuck now, with their deadlines.
fn stuck(leader: &Leader<'_>) -> Vec<(ChangeId, Duration)> {
    let now = leader.consensus.now();
    let overdue = leader.consensus.with_state(|state| {
        let outbox = state.outbox(Channel::Webhook);
        let is_wanted = outbox.is_some_and(|outbox| outbox.occasions.contains(&Occasion::Blocked));
        if is_wanted { state.overdue_changes(now) } else { Vec::new() }
    });
    if overdue.is_empty() {
        return Vec::new();
    }
    let around = leader.surroundings();
    let with_deadline = |change| {
        leader.consensus.with_state(|state| {
            let deadline = Duration::from_millis(state.changes()[&change].block_deadline_ms);
            is_stuck(state, change, &around).then_some((change, deadline))
        })
    };
    overdue.into_iter().filter_map(with_deadline).collect()
}

/// True when the change waits for something that a person has to look at.
pub(super) fn is_stuck(state: &State, change: ChangeId, around: &Surroundings) -> bool {
    let Some(gate) = state.gate_of(change) else { return false };
    let is_advancing = advancing(state, &gate, around);
    let needs_a_person = |blocker: &Blocker| match blocker.subject {
        Subject::Node(node) => !is_advancing(node),
        // An approval has its own event.
        Subject::Operator(_) => state.changes()[&change].is_held(),
        // If the other change is stuck, that is reported.
        Subject::Change(_) | Subject::Time(_) => false,
        Subject::Session(_) | Subject::Release | Subject::Connection | Subject::Cluster => true,
    };
    gate.blockers.iter().any(needs_a_person)
}
