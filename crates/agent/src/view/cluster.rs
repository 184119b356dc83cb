//! The cluster as this agent sees it.

use super::Surroundings;
use super::gate::gates;
use super::member::{LEFT_BEHIND, REJOIN, member};
use lockstep_core::advice::{Advice, RemedyCommand, RemedyKind};
use lockstep_core::change::{self, StepStatus};
use lockstep_core::in_flight::RevertReason;
use lockstep_core::message::Remedy;
use lockstep_core::node::{Node, Status};
use lockstep_core::notice::Outbox;
use lockstep_core::progress::Activity;
use lockstep_core::{AgentId, State, advice};
use lockstep_proto::view::{ClusterFormat, ClusterStatus, Health, Member, Warning};
use lockstep_rollout::Cluster;
use std::collections::{BTreeMap, BTreeSet};

/// The status; `None` before there is a cluster.
pub(crate) fn status(state: &State, around: &Surroundings) -> Option<ClusterStatus> {
    let cluster = state.cluster()?;
    let members = members(state, around);
    let raft = around.status.as_ref();
    let mut status = ClusterStatus {
        cluster_id: cluster.id.clone(),
        engine: cluster.engine,
        leader: raft.and_then(|status| status.leader),
        term: raft.map_or(0, |status| status.term),
        this_agent: raft.map_or(AgentId(0), |status| status.me),
        this_program_version: crate::PROGRAM_VERSION.to_owned(),
        warnings: Vec::new(),
        members,
        settled: state.settled(),
        announced_version: state.announced(),
        history_digest: state.history_digest().to_owned(),
        revision: state.applied(),
        version_spread: state.spread() as u64,
        sessions: state.sessions().len() as u64,
        gates: gates(state, around),
        format: raft.map(|status| cluster_format(state, &status.formats)),
    };
    let of_state = quarantined(state)
        .chain(parked(state))
        .chain(drifted(state))
        .chain(reverted(state))
        .chain(left_behind(state));
    let of_agents = warnings(state, around, &status.agents().collect::<Vec<_>>());
    status.warnings = of_agents.into_iter().chain(stuck(state, around)).chain(of_state).collect();
    Some(status)
}

/// What plans depend on, without the schema; `None` before there is a cluster.
pub(crate) fn for_planning(state: &State, around: &Surroundings) -> Option<Cluster> {
    let (status, releases) = (status(state, around)?, super::release::Releases::of(state));
    let giving_way = state.unfinished_changes().filter(|change| change.gives_way());
    Some(Cluster {
        id: status.cluster_id,
        format: state.format(),
        engine: status.engine,
        node_count: status.members.len(),
        has_subscribers: status.members.iter().any(|member| member.node.subscriber.is_some()),
        has_own_indexes: status.members.iter().any(|member| !member.node.own_indexes.is_empty()),
        warnings: status.warnings,
        changes: super::change::summaries(state),
        giving_way: giving_way.map(|change| change.name.clone()).collect(),
        releases: state.releases().iter().rev().map(|release| releases.show(release)).collect(),
        connections: super::release::connections(state).connections,
        catalog: None,
    })
}

/// `reported`: the newest format that each agent reads.
pub(super) fn cluster_format(state: &State, reported: &BTreeMap<AgentId, u32>) -> ClusterFormat {
    let current = state.format();
    let reads = |agent: AgentId| reported.get(&agent).map_or(current, |format| current.max(*format));
    let newest = state.agents().keys().copied().map(reads).fold(current, u32::max);
    ClusterFormat { current, newest, blocked_by: state.agents_to_upgrade(|agent| reads(agent) == newest) }
}

/// All members, by name.
pub(crate) fn members(state: &State, around: &Surroundings) -> Vec<Member> {
    let mut nodes: Vec<&Node> = state.nodes().values().collect();
    nodes.sort_by(|a, b| a.name.cmp(&b.name));
    let member = |node: &Node| match state.is_left_behind(node.agent_id) {
        true => Member {
            health: Health::Unreachable,
            health_message: format!("{LEFT_BEHIND}; {REJOIN}"),
            ..member(state, node, around)
        },
        false => member(state, node, around),
    };
    nodes.into_iter().map(member).collect()
}

/// The kinds of warnings.
pub(crate) const WARNINGS: [&str; 13] = [
    "catching_up",
    "not_joined",
    "consensus",
    "clock",
    "unreachable",
    "version_skew",
    "plaintext",
    "quarantined",
    "drift",
    "reverted",
    "left_behind",
    "delivery",
    "parked",
];

/// `members`: one for each agent.
fn warnings(state: &State, around: &Surroundings, members: &[&Member]) -> Vec<Warning> {
    let stopped = around.status.as_ref().and_then(|status| status.stopped.as_ref());
    let mut warnings: Vec<Warning> = stopped
        .map(|reason| warning("consensus", reason, "fix the cause and restart this agent"))
        .into_iter()
        .chain(around.clock_warning.as_ref().map(|text| clock("this machine", text)))
        .collect();
    for member in members {
        let told = around.heard.get(&member.agent.id).map(|heard| &heard.told);
        let is_me = around.status.as_ref().is_some_and(|status| status.me == member.agent.id);
        let text = told.and_then(|told| told.clock_warning.as_ref()).filter(|_| !is_me);
        warnings.extend(text.map(|text| clock(&format!("agent {}", member.agent.name), text)));
        for (name, node) in told.into_iter().flat_map(|told| &told.nodes) {
            let Some(problem) = &node.join_problem else { continue };
            let message = match state.node_named(name) {
                Some(node) if node.agent_id == member.agent.id => {
                    format!("the agent cannot use the database of node {name}: {problem}")
                }
                Some(_) => format!(
                    "agent {} lists database {name}, but another agent has the node of that name",
                    member.agent.name
                ),
                None => format!("{name} is not a node and gets no changes: {problem}"),
            };
            let remedy =
                format!("fix that, or have the settings of agent {} no longer select it", member.agent.name);
            let mut remedy = Advice::from(remedy);
            if state.node_named(name).is_none() && lockstep_core::node::is_name(name) {
                remedy = remedy.then("; see ").then(RemedyKind::RepairNode.of(name));
            }
            remedy.commands.extend(node.repair.iter().map(|sql| RemedyCommand {
                kind: RemedyKind::RepairDatabase,
                target: name.clone(),
                command: sql.clone(),
            }));
            warnings.push(warning("not_joined", &message, remedy));
        }
        if member.health == Health::Unreachable {
            let message = format!("{}: {}", member.agent.name, member.health_message);
            let is_left_behind = state.is_left_behind(member.agent.id);
            let remedy = if is_left_behind { REJOIN } else { "start its agent, or fix the network to it" };
            warnings.push(warning("unreachable", &message, remedy));
        }
    }
    warnings.extend(version_skew(around, members));
    warnings.extend(plaintext(around, members));
    warnings.extend(undelivered(state, around));
    warnings
}

/// Databases that may lack what a release needs, although its changes have settled. Only their names: applications may ask.
pub(crate) fn uncovered(state: &State, around: &Surroundings) -> Vec<Warning> {
    let of_members = around.heard.iter().filter(|(agent, _)| state.agents().contains_key(agent));
    let not_joined = of_members.flat_map(|(agent, heard)| {
        let joined: BTreeSet<&String> = state.nodes_of(*agent).map(|node| &node.name).collect();
        heard.told.nodes.keys().filter(move |name| !joined.contains(name))
    });
    let names = |holds: &dyn Fn(&Node) -> bool| {
        Vec::from_iter(state.nodes().values().filter(|node| holds(node)).map(|node| node.name.as_str())).join(", ")
    };
    let behind = |is_parked: bool| names(&|node| !node.counts() && node.parking.is_some() == is_parked);
    let is_quarantined = |node: &Node| matches!(node.status, Status::Quarantined { .. });
    let is_incomplete = |node: &Node| node.drift.as_ref().is_some_and(|drift| drift.may_lack_any(state.objects()));
    let kinds = [
        (
            "not_joined",
            "have not joined, and get no changes",
            Vec::from_iter(not_joined.map(String::as_str)).join(", "),
        ),
        ("catching_up", "are still catching up", behind(false)),
        ("parked", "are parked", behind(true)),
        ("quarantined", "are quarantined", names(&is_quarantined)),
        ("drift", "have missing or altered objects", names(&is_incomplete)),
    ];
    let found = kinds.into_iter().filter(|(.., names)| !names.is_empty());
    let warn = |(kind, what, names)| {
        let remedy = advice!(
            "send them no requests until they have the expected schema: ",
            RemedyKind::ShowStatus.command()
        );
        warning(kind, &format!("this answer does not cover databases that {what}: {names}"), remedy)
    };
    found.map(warn).collect()
}

/// Changes that were reverted without an order since the newest one was submitted: nothing waits, and yet somebody must look.
fn reverted(state: &State) -> impl Iterator<Item = Warning> + '_ {
    let submitted_at = state.changes().values().next_back().map(|change| change.submitted_at);
    state.changes().values().filter_map(move |change| {
        let (step, reason) = change.steps.iter().rev().find_map(|record| match &record.status {
            StepStatus::Reverted { reason, at, .. } if Some(*at) >= submitted_at => {
                Some((&record.step.name, reason))
            }
            _ => None,
        })?;
        if matches!(reason, RevertReason::Cancelled { .. }) || change.status(false) != change::Status::Reverted {
            return None;
        }
        let name = &change.name;
        let has_failed_rollback = change.left_to_undo().next().is_some();
        let message = match has_failed_rollback {
            true => format!("the rollback of change {name} failed at step {step}: {reason}"),
            false => format!("change {name} was reverted at step {step}: {reason}"),
        };
        let remedy = match reason {
            RevertReason::Outdated { .. } => {
                advice!("rename its file, then: ", RemedyKind::ApplyChange.command().with("FILE"))
            }
            _ if has_failed_rollback => after_failed_rollback(name),
            _ => advice!("fix that, then: ", RemedyKind::RetryChange.of(name)),
        };
        Some(warning("reverted", &message, remedy))
    })
}

fn after_failed_rollback(name: &str) -> Advice {
    let (retry, resume) = (RemedyKind::RetryChange.of(name), RemedyKind::ResumeChange.of(name));
    advice!(
        "to continue the rollback, fix the cause, then: ",
        retry,
        "; to keep the change instead (data that the rollback has dropped stays lost): ",
        resume
    )
}

/// Nodes with objects that block the changes that use them.
fn drifted(state: &State) -> impl Iterator<Item = Warning> + '_ {
    let of = |node: &Node| {
        Some(warning("drift", &format!("{} has {}", node.name, node.drift.as_ref()?), state.repair(node).advice()))
    };
    state.nodes().values().filter_map(of)
}

/// Changes that were stopped half-way: what had settled by then is still there.
fn left_behind(state: &State) -> impl Iterator<Item = Warning> + '_ {
    let stopped = state.changes().values().filter(|change| {
        matches!(change.status(false), change::Status::Cancelled | change::Status::Reverted)
            && change.is_in_effect()
    });
    stopped.map(|change| {
        let name = &change.name;
        let settled = change.planned().filter(|index| change.settled_version(*index).is_some()).count();
        let total = change.planned().count();
        let message = match change.left_to_undo().next() {
            Some(_) => {
                format!("change {name} has {settled} of {total} steps still in effect: its rollback failed")
            }
            None => format!("change {name} has ended after {settled} of {total} steps, which are still in effect"),
        };
        let is_for_good =
            |index| change.settled_version(index).is_some() && change.steps[index].step.blocks_rollback();
        let remedy = match change.left_to_undo().next() {
            Some(_) => after_failed_rollback(name),
            None if change.planned().any(is_for_good) => {
                advice!("one of them cannot be reverted, so finish it: ", RemedyKind::RetryChange.of(name))
            }
            None => advice!(
                RemedyKind::RollBackChange.of(name).with_reason(),
                " removes them; ",
                RemedyKind::RetryChange.of(name),
                " goes on"
            ),
        };
        warning("left_behind", &message, remedy)
    })
}

/// Nodes that fail to catch up. No gate waits for a new node, so no blocker would name it.
fn stuck<'a>(state: &'a State, around: &'a Surroundings) -> impl Iterator<Item = Warning> + 'a {
    state.nodes().values().filter(|node| !node.is_active()).filter_map(|node| {
        let work = around.told_of(node)?.work.iter().find(|work| work.activity == Activity::CatchingUp)?;
        let message = format!("{} cannot run version {}: {}", node.name, work.version?, work.last_error.as_ref()?);
        let remedy = match super::job::awaited_by(state, work) {
            Some(job) => advice!("send it no requests until it is active; ", Remedy::RunJob { job }.advice()),
            None => "fix that in its database, and send it no requests until it is active".into(),
        };
        Some(warning("catching_up", &message, remedy))
    })
}

/// Nodes that no change waits for.
fn parked(state: &State) -> impl Iterator<Item = Warning> + '_ {
    state.nodes().values().filter_map(|node| {
        let (name, parking) = (&node.name, node.parking.as_ref()?);
        let remedy = match parking.is_automatic {
            true => {
                advice!("it counts again once it is reachable and has caught up: ", RemedyKind::ShowNode.of(name))
            }
            false => advice!("when it should count again: ", RemedyKind::UnparkNode.of(name)),
        };
        Some(warning("parked", &format!("{name} was parked by {}: {}", parking.by, parking.reason), remedy))
    })
}

/// Nodes that the next change will wait for.
fn quarantined(state: &State) -> impl Iterator<Item = Warning> + '_ {
    state.nodes().values().filter_map(|node| match &node.status {
        Status::Quarantined { reason, .. } => {
            Some(warning("quarantined", &format!("{}: {reason}", node.name), RemedyKind::ShowNode.of(&node.name)))
        }
        _ => None,
    })
}

fn clock(whose: &str, text: &str) -> Warning {
    let remedy = advice!(
        "correct the machine's clock (NTP); if the clocks are correct and the cluster's time is ahead: ",
        RemedyKind::RepairClock.command().with_reason()
    );
    warning("clock", &format!("{whose}: {text}"), remedy)
}

/// Agents of several releases side by side: fine during an upgrade, a nuisance if it stays so.
fn version_skew(around: &Surroundings, members: &[&Member]) -> Option<Warning> {
    let release_of = |member: &Member| {
        let release = &around.heard.get(&member.agent.id)?.told.program_version;
        (!release.is_empty()).then(|| (member.agent.name.clone(), release.clone()))
    };
    let releases: Vec<(String, String)> = members.iter().copied().filter_map(release_of).collect();
    let (_, first) = releases.first()?;
    if releases.iter().all(|(_, release)| release == first) {
        return None;
    }
    let list: Vec<String> = releases.iter().map(|(name, release)| format!("{name} {release}")).collect();
    let message = format!("agents run different releases: {}", list.join(", "));
    Some(warning("version_skew", &message, "finish the upgrade: one agent after the other"))
}

fn plaintext(around: &Surroundings, members: &[&Member]) -> Option<Warning> {
    let accepts =
        |member: &&Member| around.heard.get(&member.agent.id).is_some_and(|heard| heard.told.accepts_plaintext);
    let names: Vec<&str> =
        members.iter().copied().filter(accepts).map(|member| member.agent.name.as_str()).collect();
    if names.is_empty() {
        return None;
    }
    let message = format!("unencrypted connections from other machines are accepted by {}", names.join(", "));
    Some(warning("plaintext", &message, "remove `security.plaintext` from their configuration and restart them"))
}

/// Receivers of notifications and traces that the leader fails to deliver to.
fn undelivered(state: &State, around: &Surroundings) -> Vec<Warning> {
    let leader = around.status.as_ref().and_then(|status| status.leader);
    let leader = leader.and_then(|id| Some((state.agents().get(&id)?, around.heard.get(&id)?)));
    let Some((agent, heard)) = leader else { return Vec::new() };
    let problems = heard.told.delivery_problems.iter().filter_map(|(channel, problem)| {
        let (Outbox { pending, dropped, .. }, section) =
            (state.outbox(*channel)?, crate::config::section_of(*channel));
        let message = format!(
            "agent {} cannot deliver to `{section}.url`: {problem} (events pending: {}, dropped: {dropped})",
            agent.name,
            pending.len()
        );
        Some(warning("delivery", &message, format!("fix the receiver, or `[{section}]` on every agent")))
    });
    problems.collect()
}

fn warning(kind: &str, message: &str, remedy: impl Into<Advice>) -> Warning {
    debug_assert!(WARNINGS.contains(&kind), "{kind}");
    Warning::new(kind, message, remedy)
}
