//! The policy that parks unreachable nodes. The leader keeps the time, so a new leader counts from the beginning.

use super::duties::Surroundings;
use crate::view::{self, member::outage};
use lockstep_core::{Command, NodeId, text};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// Characters of a database's error that go into the audit log.
const PROBLEM_CHARS_MAX: usize = 300;

/// Runs for as long as the agent, unless the policy is off.
pub(super) async fn park_unreachable(around: Arc<Surroundings>) {
    let policy = around.config.borrow().parking.clone();
    let (Some(after), percent_max) = (policy.after, Some(policy.percent_max)) else { return };
    let mut down_since = BTreeMap::new();
    loop {
        tokio::time::sleep(LOOK_INTERVAL).await;
        let outages = outages(&around);
        down_since.retain(|node, _| outages.contains_key(node));
        for (id, problem) in outages {
            if down_since.entry(id).or_insert_with(Instant::now).elapsed() < after {
                continue;
            }
            let Some(node) = around.consensus.with_state(|state| {
                let node = state.nodes().get(&id).filter(|node| node.parking.is_none())?;
                state.parking_problem(node, percent_max).is_none().then(|| node.name.clone())
            }) else {
                continue;
            };
            let problem = text::cut(&text::escape(&problem, false).unwrap_or(problem), PROBLEM_CHARS_MAX);
            let reason = format!("unreachable for {}: {problem}", view::spoken(after));
            if let Err(error) = around.propose_and_await(Command::ParkNode { node, reason, percent_max }).await {
                tracing::debug!(node = %id, %error, "the node is not parked");
            }
        }
    }
}

/// Why each node that steps wait for is unreachable. Empty unless this agent leads.
fn outages(around: &Surroundings) -> BTreeMap<NodeId, String> {
    if around.consensus.leadership().borrow().is_none() {
        return BTreeMap::new();
    }
    let known = view::Surroundings::gather(&around.consensus, &around.leases);
    around.consensus.with_state(|state| {
        state
            .nodes()
            .values()
            .filter(|node| node.counts())
            .filter_map(|node| Some((node.id, outage(node, &known)?)))
            .collect()
    })
}
