//! Notices that one of the agent's replicas was promoted. Deliberately absent: promoting one, and choosing between two servers that
//! both take writes.

use super::duties::Surroundings;
use crate::view::{self, member::outage};
use lockstep_core::node::Node;
use lockstep_core::{Command, NodeId, State};
use lockstep_database::health::Writes;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// The primary's agent may follow the fail-over by itself within this time.
const SETTLED_AFTER: Duration = Duration::from_secs(5);

/// A replica that takes writes beside its primary for so long was split off, and never takes its place.
const SPLIT_AFTER: Duration = Duration::from_secs(60);

/// The primary of a replica that takes writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Primary {
    /// It is unreachable, or read-only.
    Gone,
    /// Its agent is connected to the replica's server.
    SameServer,
    /// It takes writes too, or may.
    Alive,
}

/// What was seen of a primary, and since when.
#[derive(Clone, Copy)]
struct Seen(Primary, Instant);

impl Seen {
    fn update(&mut self, primary: Primary) {
        let is_split = self.0 == Primary::Alive && self.1.elapsed() >= SPLIT_AFTER;
        if self.0 != primary && !(is_split && primary == Primary::Gone) {
            *self = Self(primary, Instant::now());
        }
    }

    fn command(self, state: &State, replica: &Node) -> Option<Command> {
        match self.0 {
            _ if self.1.elapsed() < SETTLED_AFTER => None,
            Primary::Gone => {
                state.replaceable_primary(replica).map(|_| Command::ReportPromoted { node: replica.id })
            }
            Primary::SameServer if replica.parking.is_none() && state.parking_problem(replica, None).is_none() => {
                let reason =
                    format!("it was promoted, and is the database of node {}", state.primary_of(replica)?.name);
                Some(Command::ParkNode { node: replica.name.clone(), reason, percent_max: Some(100) })
            }
            Primary::SameServer | Primary::Alive => None,
        }
    }
}

/// Runs for as long as the agent.
pub(super) async fn watch_replicas(around: Arc<Surroundings>) {
    let mut history = BTreeMap::new();
    loop {
        tokio::time::sleep(LOOK_INTERVAL).await;
        let promoted = promoted(&around);
        history.retain(|node, _| promoted.contains_key(node));
        for (node, primary) in promoted {
            let seen = history.entry(node).or_insert_with(|| Seen(primary, Instant::now()));
            seen.update(primary);
            let command = around.consensus.with_state(|state| {
                seen.command(state, state.nodes().get(&node)?).filter(|command| state.can_log(command))
            });
            if let Some(command) = command
                && let Err(error) = around.propose_and_await(command).await
            {
                tracing::debug!(%node, %error, "the promotion is not recorded yet");
            }
        }
    }
}

/// The agent's replicas that take writes and follow nobody.
fn promoted(around: &Surroundings) -> BTreeMap<NodeId, Primary> {
    let replicas: Vec<Node> = around.consensus.with_state(|state| {
        let own = state.agent_named(&around.agent_name).into_iter().flat_map(|agent| state.nodes_of(agent.id));
        own.filter(|node| !node.is_primary()).cloned().collect()
    });
    if replicas.is_empty() {
        return BTreeMap::new();
    }
    let known = view::Surroundings::gather(&around.consensus, &around.leases);
    let judge = |replica: &Node| {
        let own = known.told_of(replica)?;
        (matches!(own.writes, Writes::Accepted { .. }) && own.replication_lag_ms.is_none()).then_some(())?;
        let primary = around.consensus.with_state(|state| state.primary_of(replica).cloned())?;
        Some(match known.told_of(&primary).map(|told| &told.writes) {
            _ if outage(&primary, &known).is_some() => Primary::Gone,
            Some(Writes::Refused) => Primary::Gone,
            Some(writes) if *writes == own.writes => Primary::SameServer,
            _ => Primary::Alive,
        })
    };
    replicas.iter().filter_map(|replica| Some((replica.id, judge(replica)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::{Instant, Primary, SPLIT_AFTER, Seen};

    #[tokio::test(start_paused = true)]
    async fn a_replica_that_was_split_off_never_takes_over() {
        for (both_write_for, expected) in [(SPLIT_AFTER / 2, Primary::Gone), (SPLIT_AFTER, Primary::Alive)] {
            let mut seen = Seen(Primary::Alive, Instant::now());
            tokio::time::sleep(both_write_for).await;
            seen.update(Primary::Gone);
            assert_eq!(seen.0, expected);
        }
    }
}
