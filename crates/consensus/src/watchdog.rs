//! Finds out that this node was removed, or that others have moved. Nobody calls a removed node any more, so it has to ask.

use crate::consensus::{Inner, Running};
use crate::{moving, status};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often a node that suspects something asks around.
const ASK_INTERVAL: Duration = Duration::from_millis(500);

/// Runs until consensus stops or the node is known to be removed.
pub(crate) async fn run(inner: Arc<Inner>, running: Arc<Running>) {
    let mut leader_seen = Instant::now();
    loop {
        tokio::time::sleep(ASK_INTERVAL).await;
        if running.leader().is_some() {
            leader_seen = Instant::now();
        }
        if inner.is_removed(running.identity.node_id) {
            inner.peers.removed().send_replace(true);
        }
        if *inner.peers.removed().borrow() {
            let (node, cluster) = (running.identity.node_id, &running.identity.cluster_id);
            tracing::warn!(node, %cluster, "this node has been removed from the cluster");
            return;
        }
        let alone = leader_seen.elapsed() > inner.config.election_timeout_max * 2;
        if alone || is_leaving(&inner, &running) || misses_a_member(&inner, &running) {
            moving::find_members(&inner, running.identity.node_id).await;
        }
    }
}

/// True on a leader that a member does not answer. A member that moved cannot always tell the leader: the leader may have moved, or
/// joined, while it was away. Whoever it did find at its configured addresses knows where it is.
fn misses_a_member(inner: &Inner, running: &Running) -> bool {
    let silent = |ago: Option<Duration>| ago.is_none_or(|ago| ago > inner.config.election_timeout_max * 2);
    status::of(running).peers.iter().any(|peer| silent(peer.last_contact))
}

/// True when the state here shows the removal already; the Raft group may still need this node's vote for it.
fn is_leaving(inner: &Inner, running: &Running) -> bool {
    let me = lockstep_core::AgentId(running.identity.node_id);
    inner.replica.with_state(|state| state.cluster().is_some() && !state.agents().contains_key(&me))
}
