//! Soft state: what agents tell each other without agreeing on it. Lost with the process, and that is all right.

use crate::consensus::Inner;
use bytes::Bytes;
use lockstep_core::AgentId;
use lockstep_core::command::OLDEST_FORMAT;
use lockstep_proto::v1;
use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// Soft state is sent again after this even when it has not changed, to those who have come up meanwhile.
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);
/// For how long a reported format counts: one push may be lost.
const FORMAT_VALID_FOR: Duration = Duration::from_secs(12);
/// Deadline of one push.
const PUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// The newest that is known of each node, with the moment of its arrival here. It is decoded only where somebody looks at it.
pub type SoftState = BTreeMap<AgentId, (Instant, Bytes)>;

/// What this agent tells, and what it was told.
pub(crate) struct Soft {
    own: watch::Sender<Bytes>,
    known: Mutex<BTreeMap<AgentId, Received>>,
    arrived: watch::Sender<u64>,
}

struct Received {
    order: Order,
    at: Instant,
    format_max: u32,
    value: Bytes,
}

/// Which of two messages of one agent is newer.
#[derive(Clone, Copy)]
pub(crate) struct Order {
    /// Random; another one after each start. No clock: it may have been set back since.
    pub life: u64,
    /// Counts up within a life.
    pub sequence: u64,
}

impl Default for Soft {
    fn default() -> Self {
        Self { own: watch::Sender::default(), known: Mutex::default(), arrived: watch::Sender::new(0) }
    }
}

impl Soft {
    /// Sets what this agent tells.
    pub(crate) fn publish(&self, value: Bytes) {
        self.own.send_if_modified(|own| {
            let changed = *own != value;
            *own = value;
            changed
        });
    }

    /// Takes what another agent tells, unless something newer of it came first.
    pub(crate) fn received(&self, sender: AgentId, order: Order, format_max: u32, value: Bytes) {
        let mut known = self.known();
        let is_late = |newest: Order| newest.life == order.life && newest.sequence >= order.sequence;
        if known.get(&sender).is_some_and(|received| is_late(received.order)) {
            return;
        }
        known.insert(
            sender,
            Received { order, at: Instant::now(), format_max: format_max.max(OLDEST_FORMAT), value },
        );
        drop(known);
        self.arrived.send_modify(|count| *count += 1);
    }

    pub(crate) fn known_of(&self, is_member: impl Fn(AgentId) -> bool) -> SoftState {
        let mut known = self.known();
        known.retain(|node, _| is_member(*node));
        known.iter().map(|(node, received)| (*node, (received.at, received.value.clone()))).collect()
    }

    /// The newest format that each agent reads, of those that were heard from lately.
    pub(crate) fn formats(&self) -> BTreeMap<AgentId, u32> {
        let known = self.known();
        let fresh = known.iter().filter(|(_, received)| received.at.elapsed() < FORMAT_VALID_FOR);
        fresh.map(|(agent, received)| (*agent, received.format_max)).collect()
    }

    /// Counts what arrives.
    pub(crate) fn arrived(&self) -> watch::Receiver<u64> {
        self.arrived.subscribe()
    }

    fn known(&self) -> std::sync::MutexGuard<'_, BTreeMap<AgentId, Received>> {
        // Whole values are put in: a panic elsewhere leaves the map good.
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends this agent's soft state to all others when it has changed, at most once an interval.
pub(crate) async fn run_pushes(inner: Arc<Inner>) {
    let mut own = inner.soft.own.subscribe();
    let mut order = Order { life: RandomState::new().hash_one(()), sequence: 0 };
    loop {
        tokio::select! {
            () = inner.stop.cancelled() => return,
            changed = own.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(REPEAT_INTERVAL) => {}
        }
        let value = own.borrow_and_update().clone();
        order.sequence += 1;
        if let Ok(running) = inner.running() {
            let me = AgentId(running.identity.node_id);
            if !value.is_empty() {
                inner.soft.received(me, order, inner.config.format_max, value.clone());
            }
            push_to_all(&inner, me, order, &value).await;
        }
        tokio::select! {
            () = inner.stop.cancelled() => return,
            () = tokio::time::sleep(inner.config.soft_state_interval) => {}
        }
    }
}

async fn push_to_all(inner: &Inner, me: AgentId, order: Order, payload: &Bytes) {
    let others: Vec<(AgentId, String)> = inner.replica.with_state(|state| {
        let others = state.agents().values().filter(|node| node.id != me);
        others.map(|node| (node.id, inner.peers.address_of(node.id.0, node.addresses.peer.clone()))).collect()
    });
    let pushes = others.into_iter().map(|(node, address)| {
        let header = Some(inner.peers.header(node.0));
        let Order { life, sequence } = order;
        let format_max = inner.config.format_max;
        let request = v1::PushSoftStateRequest { header, payload: payload.clone(), sequence, life, format_max };
        async move {
            let call = |mut client: crate::peers::Client| async move { client.push_soft_state(request).await };
            if let Err(error) = inner.peers.call(node.0, &address, PUSH_TIMEOUT, call).await {
                tracing::debug!(%node, %error, "soft state not delivered");
            }
        }
    });
    futures_util::future::join_all(pushes).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Order = Order { life: 7, sequence: 1 };
    const SECOND: Order = Order { life: 7, sequence: 2 };

    #[test]
    fn what_arrives_late_does_not_undo_what_is_newer() {
        let soft = Soft::default();
        soft.received(AgentId(1), SECOND, 0, Bytes::from("newer"));
        soft.received(AgentId(1), FIRST, 0, Bytes::from("late"));
        assert_eq!(soft.known_of(|_| true)[&AgentId(1)].1, Bytes::from("newer"));
    }

    #[test]
    fn an_agent_is_heard_again_after_a_restart() {
        let soft = Soft::default();
        soft.received(AgentId(1), SECOND, 0, Bytes::from("before"));
        soft.received(AgentId(1), Order { life: 3, sequence: 1 }, 0, Bytes::from("after"));
        assert_eq!(soft.known_of(|_| true)[&AgentId(1)].1, Bytes::from("after"));
    }

    #[test]
    fn an_agent_that_went_back_to_a_release_that_reports_no_format_reads_the_oldest() {
        let soft = Soft::default();
        soft.received(AgentId(1), FIRST, 11, Bytes::new());
        assert_eq!(soft.formats()[&AgentId(1)], 11);
        soft.received(AgentId(1), Order { life: 3, sequence: 1 }, 0, Bytes::new());
        assert_eq!(soft.formats()[&AgentId(1)], 10);
    }

    #[test]
    fn nodes_that_are_gone_are_forgotten() {
        let soft = Soft::default();
        soft.received(AgentId(1), FIRST, 0, Bytes::from("1"));
        soft.received(AgentId(2), FIRST, 0, Bytes::from("2"));
        assert!(soft.known_of(|node| node == AgentId(2)).keys().eq([&AgentId(2)]));
    }
}
