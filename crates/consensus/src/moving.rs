//! An agent that came back at other addresses. The leader calls it where it was, so that nobody tells it who leads; it has to ask
//! the others itself. When all have moved at once there is no leader, and nobody is where the others think: then they find each
//! other at the addresses that are configured ([`find_members`]).

use crate::consensus::Inner;
use crate::peers::WHOEVER;
use crate::propose::{self, Outcome};
use crate::{Committed, Error, Proposal};
use lockstep_core::node::Addresses;
use lockstep_core::{AgentId, Command};
use lockstep_proto::v1;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Tells the cluster where this agent is now.
pub(crate) async fn move_to(inner: &Arc<Inner>, addresses: Addresses) -> Result<Committed, Error> {
    let running = inner.running()?;
    inner.peers.move_to(&addresses.peer);
    let node = AgentId(running.identity.node_id);
    let proposal = Proposal::of_agent(&running.identity.name, Command::MoveAgent { agent: node, addresses });
    if running.leader().is_some() {
        return inner.propose(proposal).await;
    }
    inner.check_member()?;
    let bytes = propose::encode(&proposal, inner.config.command_bytes_max)?;
    // The membership is in the log; the state may not have been read back yet.
    let mut others: BTreeSet<u64> =
        running.look(|metrics| metrics.membership_config.membership().nodes().map(|(id, _)| *id).collect());
    others.extend(inner.replica.with_state(|state| state.agents().keys().map(|id| id.0).collect::<Vec<_>>()));
    others.remove(&node.0);
    for other in others {
        // Whoever does not lead says so, and nothing is done.
        if let Some(Outcome::Committed(committed)) =
            propose::forward(inner, other, vec![bytes.clone()]).await.pop()
        {
            return Ok(committed);
        }
    }
    Err(inner.no_quorum())
}

/// How long an agent may take to say who it is.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// Asks all members, where they are believed to be, and whoever is at the configured addresses, who they are and where others have
/// moved; tells them where this agent is. A member that knows of this node's removal refuses the call and says so.
pub(crate) async fn find_members(inner: &Inner, me: u64) {
    let others = inner.member_ids().into_iter().filter(|member| *member != me);
    let known = others.filter_map(|member| Some((member, inner.peer_address(member)?)));
    let configured = inner.config.known_addresses.iter().map(|address| (WHOEVER, address.clone()));
    let asked = known.chain(configured).map(|(target, address)| ask(inner, me, target, address));
    futures_util::future::join_all(asked).await;
}

async fn ask(inner: &Inner, me: u64, target: u64, address: String) {
    let peer_address = inner.peers.own_address().unwrap_or_default();
    let request = v1::FindMembersRequest { header: Some(inner.peers.header(target)), peer_address };
    let call = |mut client: crate::peers::Client| async move { client.find_members(request).await };
    // After a recovery, one that has another id than before knows of this node's removal.
    let answer = match inner.peers.call(WHOEVER, &address, ASK_TIMEOUT, call).await {
        Ok(answer) => answer,
        Err(error) => return tracing::debug!(%address, %error, "asked for the other members"),
    };
    if answer.node_id != me {
        inner.hear_move(answer.node_id, &address);
    }
    for member in answer.moved.into_iter().filter(|member| member.node_id != me) {
        inner.hear_of_move(member.node_id, &member.peer_address);
    }
}
