//! Becoming a member: the first agent bootstraps, all others ask to be let in.

use crate::consensus::{Inner, Running};
use crate::peers::Client;
use crate::{Error, JoinToken, Proposal, in_term};
use lockstep_core::message::JoinProblem;
use lockstep_core::node::Candidate;
use lockstep_core::{AgentId, Command, NodeId, Refusal, Reply, RequestId, token};
use lockstep_proto::v1;
use lockstep_storage::Identity;
use lockstep_tls::{Connector, PrivateKey, Trust};
use serde::{Deserialize, Serialize};
use sha2::Digest;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The id under which the first agent initialises Raft. Entries 0 and 1 are Raft's own, so no join can ever get it.
pub(crate) const FIRST_AGENT: AgentId = AgentId(1);
/// The private file with the request that an agent has sent and not seen answered.
const PENDING: &str = "join.json";
/// How often a request is passed on before somebody has to be the leader.
const HOPS_MAX: u32 = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// What a new agent asks, and the key that is to be certified. Kept until it is answered, so that a repeat is the same request.
#[derive(Serialize, Deserialize)]
struct Pending {
    request: JoinRequest,
    /// In PEM format.
    key: String,
}

/// What a new agent asks.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JoinRequest {
    candidate: Candidate,
    /// Only the leader turns it into the hash that the state holds.
    secret: String,
    replace: bool,
}

/// What it is told.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JoinAnswer {
    Joined(Joined),
    Refused(Refusal),
    /// Nobody decided; ask again.
    Later(String),
}

/// What makes an agent a member.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Joined {
    node: AgentId,
    cluster_id: String,
    /// PEM: its own, then that of the authority.
    certificates: String,
}

/// Makes a cluster with this agent as its first member; goes on where an interrupted call left off.
pub(crate) async fn bootstrap(
    inner: &Arc<Inner>,
    cluster_id: &str,
    candidate: Candidate,
    admin_token_hash: &str,
) -> Result<AgentId, Error> {
    let identity =
        Identity { cluster_id: cluster_id.to_owned(), node_id: FIRST_AGENT.0, name: candidate.agent.clone() };
    check_unused(inner, &identity)?;
    let first = lockstep_tls::Identity::node(cluster_id, FIRST_AGENT.0);
    inner.certificates.found(&first, &candidate.addresses, inner.config.authority_file.as_deref())?;
    inner.store.set_identity(&identity).await?;
    let running = inner.run_as(identity).await?;
    let member = (&candidate.addresses).into();
    if !running.raft.is_initialized().await.map_err(Error::stopped)? {
        let members = std::collections::BTreeMap::from([(FIRST_AGENT.0, member)]);
        running.raft.initialize(members).await.map_err(Error::stopped)?;
    }
    let agent_name = candidate.agent.clone();
    let (cluster_id, admin_token_hash) = (cluster_id.to_owned(), admin_token_hash.to_owned());
    let request = Some(RequestId(format!("bootstrap-{cluster_id}")));
    let command = Command::Bootstrap {
        cluster_id: cluster_id.clone(),
        node: NodeId(FIRST_AGENT.0),
        candidate,
        admin_token_hash,
    };
    let committed = inner.propose(Proposal { request, ..Proposal::of_agent(&agent_name, command) }).await?;
    match committed.result {
        Ok(_) => Ok(FIRST_AGENT),
        Err(Refusal::AlreadyBootstrapped { cluster_id: found }) if found == cluster_id => Ok(FIRST_AGENT),
        // Nothing but this cluster's bootstrap has that id: it was done, and what the agent tells of itself has changed since.
        Err(Refusal::RequestReused { .. }) => Ok(FIRST_AGENT),
        Err(refusal) => Err(refusal.into()),
    }
}

fn check_unused(inner: &Inner, wanted: &Identity) -> Result<(), Error> {
    match inner.store.identity() {
        Some(found) if found != *wanted => {
            Err(Error::OtherCluster { found: found.cluster_id, wanted: wanted.cluster_id.clone() })
        }
        _ => Ok(()),
    }
}

/// Asks the members at `via`, one after the other, until one gives an answer.
pub(crate) async fn join(
    inner: &Arc<Inner>,
    via: &[String],
    candidate: Candidate,
    token: &JoinToken,
    replace: bool,
) -> Result<AgentId, Error> {
    if let Some(identity) = inner.store.identity() {
        let node = AgentId(identity.node_id);
        inner.run_as(identity).await?;
        return Ok(node);
    }
    let name = candidate.agent.clone();
    let trust = Trust::fingerprint(token.authority);
    inner.peers.connect_with(Connector::to_join(trust, &token.cluster_id));
    let request = JoinRequest { candidate, secret: token.secret.clone(), replace };
    let (key, Joined { node, cluster_id, certificates }) = ask_in_cluster_format(inner, via, request).await?;
    let identity = Identity { cluster_id, node_id: node.0, name };
    inner.certificates.take(&key, &certificates)?;
    // Durable before the first Raft call: this id must never be lost or used twice.
    inner.store.set_identity(&identity).await?;
    inner.store.remove_secret(PENDING)?;
    inner.run_as(identity).await?;
    Ok(node)
}

/// A cluster of the oldest format admits only a candidate that names that format, so a refusal that names a format which this agent
/// reads is answered with it. Formats only rise, which ends the loop.
async fn ask_in_cluster_format(
    inner: &Inner,
    via: &[String],
    mut request: JoinRequest,
) -> Result<(PrivateKey, Joined), Error> {
    let format_max = request.candidate.command_format;
    loop {
        match ask_to_join(inner, via, request.clone()).await {
            Err(Error::Refused(Refusal::JoinRefused {
                problem: JoinProblem::OtherFormat { expected, .. },
                ..
            })) if expected <= format_max => {
                request.candidate.command_format = expected;
            }
            answer => return answer,
        }
    }
}

/// An answer to an earlier request may have been lost: that one is repeated first, or this agent could become two nodes.
async fn ask_to_join(inner: &Inner, via: &[String], request: JoinRequest) -> Result<(PrivateKey, Joined), Error> {
    let stored = inner.store.secret(PENDING)?;
    if let Some(pending) = stored.and_then(|stored| serde_json::from_str::<Pending>(&stored).ok()) {
        let key = PrivateKey::from_pem(&pending.key)?;
        match ask_until_answered(inner, via, &pending.request, &key.public()).await? {
            Err(refusal) if pending.request == request => return forget_pending(inner, refusal),
            Err(_) => {}
            Ok(joined) => return Ok((key, joined)),
        }
    }
    let key = PrivateKey::generate()?;
    let pending = Pending { request, key: key.to_pem() };
    inner.store.put_secret(PENDING, &serde_json::to_string(&pending).map_err(Error::stopped)?)?;
    match ask_until_answered(inner, via, &pending.request, &key.public()).await? {
        Ok(joined) => Ok((key, joined)),
        Err(refusal) => forget_pending(inner, refusal),
    }
}

/// What was refused may be corrected: the next request is a new one.
fn forget_pending<Never>(inner: &Inner, refusal: Refusal) -> Result<Never, Error> {
    inner.store.remove_secret(PENDING)?;
    Err(refusal.into())
}

async fn ask_until_answered(
    inner: &Inner,
    via: &[String],
    request: &JoinRequest,
    public_key: &[u8],
) -> Result<Result<Joined, Refusal>, Error> {
    let deadline = Instant::now() + inner.config.join_timeout;
    loop {
        let mut last = Error::Config { problem: "no member to join through is given".to_owned() };
        for address in via {
            match ask(inner, address, 0, request, public_key, 0).await {
                Ok(JoinAnswer::Later(reason)) => last = Error::Peer { address: address.clone(), reason },
                Ok(JoinAnswer::Joined(joined)) => return Ok(Ok(joined)),
                Ok(JoinAnswer::Refused(refusal)) => return Ok(Err(refusal)),
                Err(error) => last = error,
            }
        }
        if Instant::now() >= deadline || via.is_empty() {
            return Err(last);
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

async fn ask(
    inner: &Inner,
    address: &str,
    target: u64,
    request: &JoinRequest,
    public_key: &[u8],
    hops: u32,
) -> Result<JoinAnswer, Error> {
    let peer = |reason: String| Error::Peer { address: address.to_owned(), reason };
    let payload = serde_json::to_vec(request).map_err(Error::stopped)?.into();
    let public_key = public_key.to_vec().into();
    let message = v1::JoinClusterRequest { header: Some(inner.peers.header(target)), payload, hops, public_key };
    let call = |mut client: Client| async move { client.join_cluster(message).await };
    // The member called proposes with its own time-out; this one must not be shorter.
    let deadline = inner.config.request_timeout * 2;
    let answer =
        inner.peers.call(target, address, deadline, call).await.map_err(|error| peer(error.to_string()))?;
    serde_json::from_slice(&answer.payload).map_err(|error| peer(error.to_string()))
}

/// The member's side: decides when it leads, else passes the request on to the leader.
pub(crate) async fn answer(inner: &Arc<Inner>, request: JoinRequest, public_key: &[u8], hops: u32) -> JoinAnswer {
    let Ok(running) = inner.running() else { return JoinAnswer::Later("not a member".to_owned()) };
    let leader = running.leader();
    match leader {
        None => JoinAnswer::Later("no leader is known".to_owned()),
        Some(leader) if leader == running.identity.node_id => decide(inner, running, request, public_key).await,
        Some(_) if hops >= HOPS_MAX => JoinAnswer::Later("the leader is changing".to_owned()),
        Some(leader) => match inner.peer_address(leader) {
            None => JoinAnswer::Later(format!("the address of the leader, node {leader}, is unknown")),
            Some(address) => match ask(inner, &address, leader, &request, public_key, hops + 1).await {
                Ok(answer) => answer,
                Err(error) => JoinAnswer::Later(error.to_string()),
            },
        },
    }
}

fn key_hash(public_key: &[u8]) -> String {
    sha2::Sha256::digest(public_key).iter().map(|byte| format!("{byte:02x}")).collect()
}

async fn decide(inner: &Arc<Inner>, running: &Running, request: JoinRequest, public_key: &[u8]) -> JoinAnswer {
    let later = |reason: &dyn std::fmt::Display| JoinAnswer::Later(reason.to_string());
    let Some(term) = *inner.leadership.borrow() else { return later(&"the leader has just been elected") };
    if inner.certificates.authority().is_none() {
        return later(&"the leader has not yet received the key of the cluster's authority");
    }
    let JoinRequest { candidate, secret, replace } = request;
    let token_hash = token::hash(&secret);
    // Whoever repeats the request of another node, which all members can read in the log, has not its key.
    let request = RequestId(format!("join-{}", key_hash(public_key)));
    // Strangers must not fill the log. A request that was answered is answered again, whatever has become of its token.
    let now = inner.stamp();
    let checked = inner.replica.with_state(|state| match state.has_answered(&request) {
        true => Ok(None),
        false => state
            .check_join_token(&candidate.name, &token_hash, now)
            .map(|()| state.agent_named(&candidate.agent).map(|node| node.id.0)),
    });
    match checked {
        Err(refusal) => return JoinAnswer::Refused(refusal),
        Ok(Some(replaced)) if replace && running.hears_member(replaced) => {
            let name = &candidate.agent;
            return later(&format!("agent {name}, which is to be replaced, is still running: stop it first"));
        }
        Ok(_) => {}
    }
    let (agent_name, addresses) = (candidate.agent.clone(), candidate.addresses.clone());
    let command = Command::JoinNode { candidate, token_hash, replace };
    let proposal = Proposal { request: Some(request), ..Proposal::of_agent(&agent_name, command) };
    // Never passed on to another leader: agents accept a new node from nobody but itself.
    let committed = match in_term::propose(inner, term, proposal).await {
        Ok(committed) => committed,
        Err(error) => return later(&error),
    };
    match committed.result {
        Ok(Reply::Joined { node, cluster_id }) => {
            let identity = lockstep_tls::Identity::node(&cluster_id, node.0);
            match inner.certificates.issue(&identity, &addresses, public_key) {
                Ok(Some(certificates)) => {
                    JoinAnswer::Joined(Joined { node: AgentId(node.0), cluster_id, certificates })
                }
                Ok(None) => later(&"the leader has handed over the key of the cluster's authority"),
                Err(error) => later(&error),
            }
        }
        Ok(other) => later(&format!("unexpected reply {other:?}")),
        Err(refusal) => JoinAnswer::Refused(refusal),
    }
}
