//! A member with what is known of it outside the replicated state.

use super::Surroundings;
use super::progress::progress;
use crate::milliseconds;
use lockstep_consensus::Status;
use lockstep_core::node::{self, Node};
use lockstep_core::{AgentId, LogIndex, State};
use lockstep_proto::view::{Health, Member, RaftRole};
use std::time::Duration;

/// An agent that has not been heard from for so long is called unreachable. Agents tell something every 5 s at least; the leader
/// hears from every one with each heartbeat.
pub(crate) const SILENT_AFTER: Duration = Duration::from_secs(12);

pub(super) const LEFT_BEHIND: &str = "the cluster was recovered without it";
pub(super) const REJOIN: &str = "let it join again with an empty data directory and `cluster.replace = true`";

pub(super) const ONE_WAY: &str = "its agent answers calls, but its own calls do not reach this one";

/// True for an agent that answers the leader, and whose reports have stopped arriving there.
pub(super) fn is_one_way(agent: AgentId, around: &Surroundings) -> bool {
    let is_other = around.status.as_ref().is_some_and(|status| status.me != agent);
    let answers = silence(agent, around).is_some_and(|age| age <= SILENT_AFTER);
    is_other && answers && around.heard.get(&agent).is_some_and(|heard| heard.age > SILENT_AFTER)
}

/// The view of one member.
pub(crate) fn member(state: &State, node: &Node, around: &Surroundings) -> Member {
    let status = around.status.as_ref();
    let silence = silence(node.agent_id, around);
    let (health, health_message) = health(node, around, silence);
    Member {
        raft_role: status.and_then(|status| raft_role(status, node.agent_id)),
        is_leader: status.is_some_and(|status| status.leader == Some(node.agent_id)),
        health,
        health_message,
        last_seen_age_ms: silence.map(milliseconds),
        matched_index: status.and_then(|status| matched(status, node.agent_id)),
        progress: progress(node, around),
        replication_lag_ms: around.told_of(node).and_then(|told| told.replication_lag_ms),
        agent: state.agents()[&node.agent_id].clone(),
        node: node.clone(),
    }
}

fn raft_role(status: &Status, agent: AgentId) -> Option<RaftRole> {
    let is_member = status.voters.contains(&agent) || status.learners.contains(&agent);
    // One whose vote the others have not agreed on yet does not count if the leader fails now.
    let role = if status.settled_voters.contains(&agent) { RaftRole::Voter } else { RaftRole::Learner };
    is_member.then_some(role)
}

fn matched(status: &Status, agent: AgentId) -> Option<LogIndex> {
    if agent == status.me {
        return Some(status.last_log);
    }
    status.peers.iter().find(|peer| peer.node == agent).map(|peer| peer.matched)
}

/// How long nothing was heard of a member; `None` when this agent cannot know.
pub(crate) fn silence(agent: AgentId, around: &Surroundings) -> Option<Duration> {
    let status = around.status.as_ref();
    if status.is_some_and(|status| status.me == agent) {
        return Some(Duration::ZERO);
    }
    let told = around.heard.get(&agent).map(|heard| heard.age);
    let answered = status.and_then(|status| status.peers.iter().find(|peer| peer.node == agent)?.last_contact);
    told.into_iter().chain(answered).min()
}

fn health(node: &Node, around: &Surroundings, silence: Option<Duration>) -> (Health, String) {
    let is_leader_here = around.status.as_ref().is_some_and(|status| status.leader == Some(status.me));
    match silence {
        None if is_leader_here => (Health::Unreachable, "its agent has not answered this leader yet".to_owned()),
        None => (Health::Unknown, "the agent that answers has not heard from it; ask the leader's".to_owned()),
        Some(age) if age > SILENT_AFTER => {
            (Health::Unreachable, format!("its agent has not been heard from for {}", super::spoken(age)))
        }
        Some(_) => match complaint(node, around) {
            Some(complaint) => (Health::Degraded, complaint),
            None => (Health::Healthy, String::new()),
        },
    }
}

/// Why a node is unreachable, whether because of its agent or its database.
pub(crate) fn outage(node: &Node, around: &Surroundings) -> Option<String> {
    match health(node, around, silence(node.agent_id, around)) {
        (Health::Unreachable, problem) => Some(problem),
        _ if let Some(absence) = around.heard.get(&node.agent_id)?.absence(&node.name) => {
            Some(absence.to_string())
        }
        _ => around
            .told_of(node)
            .and_then(|told| told.database_problem.clone().or_else(|| told.join_problem.clone())),
    }
}

/// What a member that answers is not happy with.
fn complaint(node: &Node, around: &Surroundings) -> Option<String> {
    if let node::Status::Quarantined { reason, .. } = &node.status {
        let error =
            around.told_of(node).and_then(|told| told.work.iter().find_map(|work| work.last_error.as_ref()));
        let error = error.filter(|error| *error != reason).map(|error| format!("; last error: {error}"));
        return Some(format!("quarantined: {reason}{}", error.unwrap_or_default()));
    }
    let peer =
        around.status.as_ref().and_then(|status| status.peers.iter().find(|peer| peer.node == node.agent_id));
    if let Some(peer) = peer.filter(|peer| peer.stands_still_for > SILENT_AFTER) {
        return Some(format!(
            "its log has been stuck at index {} for {}, {} entries behind: see its agent's log; if it does not recover, let the \
             node join again with an empty data directory and `cluster.replace = true`",
            peer.matched,
            super::spoken(peer.stands_still_for),
            peer.lag_entries
        ));
    }
    if is_one_way(node.agent_id, around) {
        return Some(ONE_WAY.to_owned());
    }
    let heard = around.heard.get(&node.agent_id)?;
    if let Some(absence) = heard.absence(&node.name) {
        return Some(absence.to_string());
    }
    let told = around.told_of(node)?;
    let database =
        told.database_problem.as_ref().map(|problem| format!("its database does not answer: {problem}"));
    let work = told.work.iter().find_map(|work| work.last_error.clone());
    database
        .or(work)
        .or_else(|| node.drift.as_ref().map(ToString::to_string))
        .or_else(|| heard.told.clock_warning.clone())
}
