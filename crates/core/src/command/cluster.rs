//! The cluster itself: bootstrap, join tokens, joining.

use super::Reply;
use crate::event::Event;
use crate::ids::{NodeId, Timestamp, Version};
use crate::node::{Candidate, NAME_RULE, Node, Role, Status};
use crate::objects::listed;
use crate::position::Position;
use crate::refusal::Refusal;
use crate::state::{Cluster, Context, State};

pub(super) fn bootstrap(
    state: &mut State,
    context: &mut Context<'_>,
    cluster_id: &str,
    node: NodeId,
    candidate: &Candidate,
    admin_token_hash: &str,
) -> Result<Reply, Refusal> {
    context.require_agent("bootstrap a cluster")?;
    if let Some(cluster) = &state.cluster {
        return Err(Refusal::AlreadyBootstrapped { cluster_id: cluster.id.clone() });
    }
    require_name(candidate)?;
    if candidate.version != Version::BASELINE {
        return Err(foreign_ledger(candidate));
    }
    if candidate.role == Role::Replica {
        let reason = "a replica executes nothing, and the first node has nobody to follow";
        return Err(refuse(candidate, reason, "bootstrap the cluster with the agent of its primary"));
    }
    // Ids of later nodes are later log indexes: this one must be out of their way.
    if node.0 > context.index.0 {
        let reason = format!("its id {node} would be given again at log index {node}");
        return Err(refuse(candidate, &reason, "bootstrap with an id that is not above the log's present index"));
    }
    state.cluster = Some(Cluster {
        id: cluster_id.to_owned(),
        engine: candidate.engine,
        command_format: candidate.command_format,
        created_at: context.at,
    });
    state.objects = candidate.objects.clone();
    add(state, context, node, candidate, Status::Active);
    super::token::add_first(state, context, admin_token_hash);
    context.record(state, format!("bootstrap cluster {cluster_id}"), "", Vec::new());
    context.events.push(Event::Bootstrapped);
    Ok(Reply::Joined { node, cluster_id: cluster_id.to_owned() })
}

pub(super) fn issue_join_token(
    state: &mut State,
    context: &mut Context<'_>,
    token_hash: &str,
    expires_at: Timestamp,
) -> Result<Reply, Refusal> {
    context.require(super::Role::Admin, "issue a join token")?;
    let now = context.at;
    state.join_tokens.retain(|_, expiry| *expiry >= now);
    if state.join_tokens.len() >= JOIN_TOKENS_MAX {
        return Err(Refusal::InvalidToken {
            name: "join token".to_owned(),
            problem: format!("{JOIN_TOKENS_MAX} are valid already; wait until some have expired"),
        });
    }
    state.join_tokens.insert(token_hash.to_owned(), expires_at);
    context.record(state, "issue a join token".to_owned(), "", Vec::new());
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
    let replaced = require_free_name(state, candidate, replace)?;
    require_own_database(state, candidate, replaced)?;
    require_known_ledger(state, candidate, replaced.is_some())?;
    let holds_gates = replaced.and_then(|id| state.nodes.get(&id)).is_some_and(Node::counts);
    if let Some(replaced) = replaced {
        super::node::forget(state, context, replaced);
    }
    let node = NodeId(context.index.0);
    add(state, context, node, candidate, Status::CatchingUp { since: context.at, holds_gates });
    let place = replaced.map(|id| format!(" in place of #{id}")).unwrap_or_default();
    context.record(state, format!("node {} joins as #{node}{place}", candidate.name), "", Vec::new());
    Ok(Reply::Joined { node, cluster_id })
}

fn add(state: &mut State, context: &mut Context<'_>, id: NodeId, candidate: &Candidate, status: Status) {
    let node = Node {
        id,
        name: candidate.name.clone(),
        role: candidate.role,
        addresses: candidate.addresses.clone(),
        database_id: candidate.database_id.clone(),
        status,
        position: position_of(state, candidate).unwrap_or_default(),
        fingerprint: candidate.objects.fingerprint(),
        drift: None,
        joined_at: context.at,
    };
    state.nodes.insert(id, node);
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
        let refuse = |reason: &str| Refusal::JoinRefused {
            node: node.to_owned(),
            reason: reason.to_owned(),
            remedy: "get a new one with `lockstep cluster join-token`".to_owned(),
            compare_with: None,
        };
        match self.join_tokens.get(token_hash) {
            Some(expires_at) if *expires_at >= at => Ok(()),
            Some(_) => Err(refuse("its join token has expired")),
            None => Err(refuse("the cluster has not issued its join token")),
        }
    }
}

/// Join tokens that may be valid at once.
const JOIN_TOKENS_MAX: usize = 1_000;

fn require_name(candidate: &Candidate) -> Result<(), Refusal> {
    if crate::node::is_name(&candidate.name) {
        return Ok(());
    }
    Err(refuse(candidate, &format!("a name has {NAME_RULE}"), "set another `name` in its configuration"))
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
    if candidate.command_format != cluster.command_format {
        let reason = format!(
            "its program applies command format {} and the cluster writes {}",
            candidate.command_format, cluster.command_format
        );
        return Err(refuse(
            candidate,
            &reason,
            "install the release that the other agents run; to upgrade the cluster, see docs/guide/upgrade.md",
        ));
    }
    Ok(cluster.id.clone())
}

fn require_free_name(state: &State, candidate: &Candidate, replace: bool) -> Result<Option<NodeId>, Refusal> {
    match (state.node_named(&candidate.name), replace) {
        (None, _) => Ok(None),
        (Some(node), true) if node.database_id == candidate.database_id => Ok(Some(node.id)),
        (Some(node), true) => Err(refuse(
            candidate,
            &format!("node #{} has that name, and looks after another database", node.id),
            &format!(
                "choose another name; or, if that database is lost for good: lockstep node remove {} --force --reason ..., then start this agent again",
                node.name
            ),
        )),
        (Some(node), false) => Err(refuse(
            candidate,
            &format!("node #{} has that name", node.id),
            "choose another name, or join with `replace = true` if that node's data directory is lost for good",
        )),
    }
}

fn require_own_database(state: &State, candidate: &Candidate, replaced: Option<NodeId>) -> Result<(), Refusal> {
    let is_its = |node: &&Node| node.database_id == candidate.database_id && Some(node.id) != replaced;
    // Replicas have the ledger of their primary, and its id with it.
    let primary = state.nodes.values().filter(|node| node.role == Role::Primary).find(is_its);
    match (candidate.role, primary) {
        (Role::Primary, None) | (Role::Replica, Some(_)) => Ok(()),
        (Role::Replica, None) => Err(refuse(
            candidate,
            "the primary that it follows is no node of this cluster",
            "let the agent of its primary join first",
        )),
        (Role::Primary, Some(node)) => Err(refuse(
            candidate,
            &format!("its database is already served by node {}", node.name),
            "one database has one agent: give this one a database of its own, or remove that node first",
        )),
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
    let differing = state.unexplained(&candidate.objects, &position, &candidate.claimed);
    // A database that was a member before may have drift, as it could then.
    if differing.is_empty() || replaces {
        return Ok(());
    }
    let fits = |node: &&Node| node.is_active() && node.drift.is_none() && node.position == position;
    Err(Refusal::JoinRefused {
        node: candidate.name.clone(),
        reason: format!(
            "at version {position} its schema differs from the cluster's in {}",
            listed(differing.keys())
        ),
        remedy: "make its schema equal to that of the other nodes at that version, then start the agent again"
            .to_owned(),
        compare_with: state.nodes.values().find(fits).map(|node| node.addresses.client.clone()),
    })
}

fn foreign_ledger(candidate: &Candidate) -> Refusal {
    refuse(
        candidate,
        &format!(
            "its database's ledger is at version {}, which is not in this cluster's version log",
            candidate.version
        ),
        "restore the database that belongs to this cluster, or point the agent at another one",
    )
}

fn refuse(candidate: &Candidate, reason: &str, remedy: &str) -> Refusal {
    Refusal::JoinRefused {
        node: candidate.name.clone(),
        reason: reason.to_owned(),
        remedy: remedy.to_owned(),
        compare_with: None,
    }
}
