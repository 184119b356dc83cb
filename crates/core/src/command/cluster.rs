//! The cluster itself: bootstrap, join tokens, joining.

use super::Reply;
use super::format::RuleChange;
use crate::event::Event;
use crate::ids::{AgentId, NodeId, Timestamp, Version};
use crate::message::{Action, Flaw, JoinProblem, Refusal};
use crate::node::{Agent, Candidate, NODES_PER_AGENT_MAX, Node, Role, Status, Subscriber, is_name};
use crate::objects::Objects;
use crate::position::Position;
use crate::state::{Cluster, Context, State};
use crate::tenant_schema::TenantSchema;
use std::collections::BTreeSet;

pub(super) fn bootstrap(
    state: &mut State,
    context: &mut Context<'_>,
    cluster_id: &str,
    node: NodeId,
    candidate: &Candidate,
    admin_token_hash: &str,
) -> Result<Reply, Refusal> {
    let action = Action::Bootstrap { cluster_id: cluster_id.to_owned() };
    context.require_agent(&action)?;
    if let Some(cluster) = &state.cluster {
        return Err(Refusal::AlreadyBootstrapped { cluster_id: cluster.id.clone() });
    }
    require_name(candidate)?;
    if candidate.version != Version::BASELINE {
        return Err(foreign_ledger(candidate));
    }
    if candidate.role == Role::Replica {
        return Err(refuse(candidate, JoinProblem::FirstIsReplica));
    }
    // Ids of later nodes are later log indexes: this one must be out of their way.
    if node.0 > context.index.0 {
        return Err(refuse(candidate, JoinProblem::IdAhead { id: node }));
    }
    state.cluster = Some(Cluster {
        id: cluster_id.to_owned(),
        engine: candidate.engine,
        command_format: candidate.command_format,
        created_at: context.at,
    });
    state.objects = candidate.objects.clone();
    let agent = add_agent(state, node, candidate);
    add(state, context, (agent, node), candidate, Status::Active);
    super::token::add_first(state, context, admin_token_hash);
    context.record(state, action, "", Vec::new());
    context.events.push(Event::Bootstrapped);
    Ok(Reply::Joined { node, cluster_id: cluster_id.to_owned() })
}

/// Does nothing once the cluster has a change or a second node: it may be a late repeat.
pub(super) fn extend_baseline(
    state: &mut State,
    context: &mut Context<'_>,
    objects: &Objects,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Report)?;
    if let [first] = Vec::from_iter(state.nodes.keys().copied())[..]
        && state.changes.is_empty()
        && state.adoptions.is_empty()
    {
        state.change_objects(context, &objects.delta_from(&Objects::default()));
        state.node_mut(first)?.fingerprint = state.objects.fingerprint();
    }
    Ok(Reply::Done)
}

pub(super) fn issue_join_token(
    state: &mut State,
    context: &mut Context<'_>,
    token_hash: &str,
    expires_at: Timestamp,
) -> Result<Reply, Refusal> {
    context.require(super::Role::Admin, &Action::IssueJoinToken)?;
    let now = context.at;
    state.join_tokens.retain(|_, expiry| *expiry >= now);
    if state.join_tokens.len() >= JOIN_TOKENS_MAX {
        return Err(Refusal::InvalidToken {
            name: "join token".to_owned(),
            problem: Flaw::TooManyJoinTokens { valid: JOIN_TOKENS_MAX },
        });
    }
    state.join_tokens.insert(token_hash.to_owned(), expires_at);
    context.record(state, Action::IssueJoinToken, "", Vec::new());
    Ok(Reply::Done)
}

pub(super) fn join(
    state: &mut State,
    context: &mut Context<'_>,
    candidate: &Candidate,
    token_hash: &str,
    replace: bool,
) -> Result<Reply, Refusal> {
    state.check_join_token(&candidate.name, token_hash, context.at)?;
    require_name(candidate)?;
    let cluster_id = require_fit(state, candidate)?;
    let replaced = require_free_name(state, candidate, replace)?.cloned();
    if replaced.is_none() && state.agent_named(&candidate.agent).is_some() {
        return Err(refuse(candidate, JoinProblem::AgentNameTaken { agent: candidate.agent.clone() }));
    }
    require_own_database(state, candidate, replaced.as_ref().map(|node| node.id))?;
    require_known_ledger(state, candidate, replaced.is_some())?;
    let (id, node) = (NodeId(context.index.0), candidate.name.clone());
    let agent = add_agent(state, id, candidate);
    let action = match &replaced {
        None => Action::AddNode { node, id },
        Some(replaced) => {
            super::node::forget(state, context, replaced.id);
            super::node::hand_over(state, context, replaced.agent_id, agent);
            Action::ReplaceNode { node, id, replaced: replaced.id }
        }
    };
    let status =
        Status::CatchingUp { since: context.at, holds_gates: replaced.as_ref().is_some_and(Node::counts) };
    add(state, context, (agent, id), candidate, status);
    context.record(state, action, "", Vec::new());
    Ok(Reply::Joined { node: id, cluster_id })
}

pub(super) fn add_node(
    state: &mut State,
    context: &mut Context<'_>,
    agent: AgentId,
    candidate: &Candidate,
) -> Result<Reply, Refusal> {
    let id = NodeId(context.index.0);
    let action = Action::AddNode { node: candidate.name.clone(), id };
    context.require_agent(&action)?;
    state.check_new_node(agent, candidate)?;
    let cluster_id = state.require_cluster()?.id.clone();
    add(state, context, (agent, id), candidate, Status::CatchingUp { since: context.at, holds_gates: false });
    context.record(state, action, "", Vec::new());
    Ok(Reply::Joined { node: id, cluster_id })
}

pub(super) fn add_schema(
    state: &mut State,
    context: &mut Context<'_>,
    agent: AgentId,
    candidate: &Candidate,
    schema: &TenantSchema,
) -> Result<Reply, Refusal> {
    state.require_node(&schema.host)?;
    let reply = add_node(state, context, agent, candidate)?;
    state.node_mut(NodeId(context.index.0))?.tenant_schema = Some(schema.clone());
    Ok(reply)
}

fn add_agent(state: &mut State, first: NodeId, candidate: &Candidate) -> AgentId {
    let id = AgentId(first.0);
    state.agents.insert(id, Agent { id, name: candidate.agent.clone(), addresses: candidate.addresses.clone() });
    id
}

fn add(
    state: &mut State,
    context: &mut Context<'_>,
    (agent_id, id): (AgentId, NodeId),
    candidate: &Candidate,
    status: Status,
) {
    let node = Node {
        id,
        name: candidate.name.clone(),
        role: candidate.role,
        agent_id,
        database_id: candidate.database_id.clone(),
        status,
        position: position_of(state, candidate).unwrap_or_default(),
        fingerprint: candidate.objects.fingerprint(),
        drift: None,
        joined_at: context.at,
        parking: None,
        labels: BTreeSet::new(),
        own_indexes: BTreeSet::new(),
        tenant_schema: None,
        subscriber: candidate.subscriber,
    };
    state.nodes.insert(node);
    context.events.push(Event::NodeJoined { node: id });
}

impl State {
    /// Whether a node of that name may join with that token. The leader asks before it writes anything: strangers must not fill the
    /// log.
    ///
    /// # Errors
    ///
    /// The refusal that the new node is to see.
    pub fn check_join_token(&self, node: &str, token_hash: &str, at: Timestamp) -> Result<(), Refusal> {
        let problem = match self.join_tokens.get(token_hash) {
            Some(expires_at) if *expires_at >= at => return Ok(()),
            Some(_) => JoinProblem::TokenExpired,
            None => JoinProblem::TokenUnknown,
        };
        Err(Refusal::JoinRefused { node: node.to_owned(), problem })
    }

    /// Whether an agent may add this node. It asks before it proposes: its retries must not fill the log.
    ///
    /// # Errors
    ///
    /// The refusal that [`super::Command::AddNode`] would get now.
    pub fn check_new_node(&self, agent: AgentId, candidate: &Candidate) -> Result<(), Refusal> {
        if !self.agents.contains_key(&agent) || self.is_left_behind(agent) {
            return Err(Refusal::UnknownAgent { name: candidate.agent.clone() });
        }
        let nodes_max = if self.follows(RuleChange::LargestAgents) {
            NODES_PER_AGENT_MAX
        } else if self.follows(RuleChange::LargerAgents) {
            2_500
        } else {
            1_000
        };
        if self.nodes.of_agent(agent).len() >= nodes_max {
            return Err(refuse(candidate, JoinProblem::AgentFull));
        }
        require_name(candidate)?;
        require_fit(self, candidate)?;
        require_free_name(self, candidate, false)?;
        require_own_database(self, candidate, None)?;
        require_known_ledger(self, candidate, false)
    }
}

/// Join tokens that may be valid at once.
const JOIN_TOKENS_MAX: usize = 1_000;

fn require_name(candidate: &Candidate) -> Result<(), Refusal> {
    if is_name(&candidate.name) && is_name(&candidate.agent) {
        return Ok(());
    }
    Err(refuse(candidate, JoinProblem::BadName))
}

fn require_fit(state: &State, candidate: &Candidate) -> Result<String, Refusal> {
    let cluster = state.require_cluster()?;
    if candidate.engine != cluster.engine {
        return Err(Refusal::WrongEngine {
            subject: candidate.name.clone(),
            found: candidate.engine,
            expected: cluster.engine,
        });
    }
    let (found, expected) = (candidate.command_format, cluster.command_format);
    let fits = if state.follows(RuleChange::NewerAgentsMayJoin) { found >= expected } else { found == expected };
    if !fits {
        return Err(refuse(candidate, JoinProblem::OtherFormat { found, expected }));
    }
    Ok(cluster.id.clone())
}

/// Returns the node that is replaced, if any.
fn require_free_name<'a>(
    state: &'a State,
    candidate: &Candidate,
    replace: bool,
) -> Result<Option<&'a Node>, Refusal> {
    let Some(known) = state.node_named(&candidate.name) else { return Ok(None) };
    let (id, node, agent) = (known.id, known.name.clone(), state.agents[&known.agent_id].name.clone());
    let problem = if agent != candidate.agent {
        JoinProblem::OtherAgent { agent, node }
    } else if !replace {
        JoinProblem::NameTaken { id }
    } else if known.database_id != candidate.database_id {
        JoinProblem::OtherDatabase { id, node }
    } else {
        return Ok(Some(known));
    };
    Err(refuse(candidate, problem))
}

fn require_own_database(state: &State, candidate: &Candidate, replaced: Option<NodeId>) -> Result<(), Refusal> {
    let is_its = |node: &&Node| node.is_primary() && Some(node.id) != replaced;
    // Replicas have the ledger of their primary, and its id with it.
    let primary = state.nodes_of_database(&candidate.database_id).find(is_its);
    match (candidate.role, primary) {
        (Role::Primary, None) | (Role::Replica, Some(_)) => Ok(()),
        (Role::Replica, None) => Err(refuse(candidate, JoinProblem::PrimaryUnknown)),
        (Role::Primary, Some(node)) => {
            Err(refuse(candidate, JoinProblem::DatabaseTaken { node: node.name.clone() }))
        }
    }
}

/// `None` when the version log does not have the newest version of its ledger.
fn position_of(state: &State, candidate: &Candidate) -> Option<Position> {
    if candidate.version == Version::BASELINE {
        return Some(Position::default());
    }
    let head = state.entry(candidate.version).filter(|entry| entry.hash == candidate.version_hash)?;
    Some(
        state.position(head.base, |entry| {
            entry.version <= head.version && !candidate.gaps.contains(&entry.version)
        }),
    )
}

fn require_known_ledger(state: &State, candidate: &Candidate, replaces: bool) -> Result<(), Refusal> {
    let Some(position) = position_of(state, candidate) else {
        // A database may hold versions that a recovered cluster does not know: its agent takes them out of the ledger once it has joined.
        return if state.recovered_at.is_none() { Err(foreign_ledger(candidate)) } else { Ok(()) };
    };
    let differing = match candidate.objects.is_summary() && state.follows(RuleChange::LargeSchemas) {
        true => candidate.objects.delta_from(&state.objects_at(&position).summary()),
        false => state.unexplained(&candidate.objects, &position, &candidate.claimed),
    };
    // A database that was a member before may have drift, as it could then.
    if differing.is_empty() || replaces || candidate.subscriber == Some(Subscriber::Partial) {
        return Ok(());
    }
    let fits =
        |node: &&Node| node.is_active() && !node.is_partial() && node.drift.is_none() && node.position == position;
    let compare_with =
        state.nodes.values().find(fits).map(|node| state.agents[&node.agent_id].addresses.client.clone());
    Err(refuse(
        candidate,
        JoinProblem::SchemaDiffers { position, objects: differing.into_keys().collect(), compare_with },
    ))
}

fn foreign_ledger(candidate: &Candidate) -> Refusal {
    refuse(candidate, JoinProblem::ForeignLedger { version: candidate.version })
}

fn refuse(candidate: &Candidate, problem: JoinProblem) -> Refusal {
    Refusal::JoinRefused { node: candidate.name.clone(), problem }
}
