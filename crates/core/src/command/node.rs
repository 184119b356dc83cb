//! Nodes: moving, leaving, catching up, quarantine.

use super::Reply;
use super::drift::set_drift;
use super::report::stale;
use crate::drift::Drift;
use crate::event::Event;
use crate::gate;
use crate::ids::NodeId;
use crate::in_flight::Stage;
use crate::node::{Addresses, Node, Role, Status};
use crate::position::Position;
use crate::refusal::Refusal;
use crate::state::{Context, State, require_reason};
use crate::version::Entry;

pub(super) fn move_to(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    addresses: &Addresses,
) -> Result<Reply, Refusal> {
    context.require_agent("move a node")?;
    state.node_mut(id)?.addresses = addresses.clone();
    Ok(Reply::Done)
}

pub(super) fn remove(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
    force: bool,
) -> Result<Reply, Refusal> {
    let action = format!("remove node {name}");
    context.require(super::Role::Admin, &action)?;
    require_reason(reason, &action)?;
    let node = state.node_named(name).ok_or_else(|| Refusal::UnknownNode { name: name.to_owned() })?;
    let id = node.id;
    let is_last =
        |kind: fn(&Node) -> bool| kind(node) && state.nodes.values().filter(|node| kind(node)).count() == 1;
    if is_last(Node::is_active) || is_last(Node::counts) {
        return Err(Refusal::WrongState {
            action: "remove node".to_owned(),
            subject: name.to_owned(),
            state: "nobody would be left to go on; let another node join and become active first".to_owned(),
        });
    }
    let holdouts = gate::node_holdouts(state, id).into_iter().chain(followers(state, id)).collect::<Vec<_>>();
    if !holdouts.is_empty() && !force {
        return Err(Refusal::NeedsForce { action, holdouts });
    }
    forget(state, context, id);
    context.record(state, action, reason, holdouts);
    Ok(Reply::Done)
}

/// The replicas of a primary: without it nothing reaches them any more.
fn followers(state: &State, id: NodeId) -> impl Iterator<Item = String> {
    let primary = state.nodes.get(&id).filter(|node| node.role == Role::Primary);
    let follows = move |node: &&Node| {
        node.role == Role::Replica && primary.is_some_and(|primary| primary.database_id == node.database_id)
    };
    state.nodes.values().filter(follows).map(|node| format!("{} (its replica)", node.name))
}

/// Takes the node out of the cluster and out of everything that waits for it.
pub(super) fn forget(state: &mut State, context: &mut Context<'_>, id: NodeId) {
    state.nodes.remove(&id);
    for flight in state.flights.values_mut() {
        match &mut flight.stage {
            Stage::Preparing { reports } => {
                reports.remove(&id);
            }
            Stage::Executing { executed, failures, .. } => {
                executed.remove(&id);
                failures.remove(&id);
            }
            Stage::Reverting { reverted, failures, .. } => {
                reverted.remove(&id);
                failures.remove(&id);
            }
            Stage::Settling { .. } => {}
        }
    }
    context.events.push(Event::NodeRemoved { node: id });
}

pub(super) fn report_caught_up(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    position: &Position,
    drift: &Drift,
) -> Result<Reply, Refusal> {
    context.require_agent("report for a node")?;
    let node = state.node(id)?;
    if node.is_active() {
        return Ok(Reply::Done);
    }
    if let Some(problem) = state.activation_problem(position) {
        return Err(stale(node.name.clone(), position.version, &problem));
    }
    let position = state.position(state.version, |entry| entry.is_effective() && position.holds(entry.version));
    for (version, flight) in &mut state.flights {
        match &mut flight.stage {
            Stage::Executing { executed, .. }
                if position.holds(*version) && state.patches.contains_key(version) =>
            {
                executed.entry(id).or_default();
            }
            // It may have been restored from a backup: what it executed before is not there any more.
            Stage::Executing { executed, .. } => {
                executed.remove(&id);
            }
            Stage::Preparing { .. } | Stage::Settling { .. } | Stage::Reverting { .. } => {}
        }
    }
    let node = state.node_mut(id)?;
    (node.position, node.status) = (position, Status::Active);
    context.events.push(Event::NodeActivated { node: id });
    set_drift(state, context, id, drift.clone());
    Ok(Reply::Done)
}

impl State {
    /// Why a node at this position cannot become active now: it would widen the spread, or pull a version from under clients.
    fn activation_problem(&self, position: &Position) -> Option<String> {
        let named = position.beyond.iter().chain([&position.version]).filter(|version| version.0 > 0);
        if let Some(void) =
            named.into_iter().find(|version| !self.entry(**version).is_some_and(Entry::is_effective))
        {
            return Some(format!("no database may hold version {void}"));
        }
        self.entries_after(self.version.min(position.version)).iter().find_map(|entry| {
            let (version, holds) = (entry.version, position.holds(entry.version));
            match self.flight(version).map(|flight| &flight.stage) {
                Some(Stage::Reverting { owing, .. }) if !owing.is_empty() => Some(format!(
                    "no node can become active until clients have stepped back from version {version}"
                )),
                Some(Stage::Preparing { .. } | Stage::Reverting { .. }) => {
                    holds.then(|| format!("no database may hold version {version}"))
                }
                Some(Stage::Executing { .. }) => None,
                Some(Stage::Settling { .. }) | None => {
                    (entry.is_effective() && !holds).then(|| format!("it lacks version {version}"))
                }
            }
        })
    }
}

/// Every gate that moves forward stops until the node has caught up or is removed.
pub(super) fn quarantine(
    state: &mut State,
    context: &mut Context<'_>,
    id: NodeId,
    reason: &str,
) -> Result<Reply, Refusal> {
    context.require_agent("report for a node")?;
    let node = state.node_mut(id)?;
    let since = match node.status {
        Status::Quarantined { since, .. } => since,
        _ => context.at,
    };
    node.status = Status::Quarantined { reason: reason.to_owned(), since };
    context.events.push(Event::NodeQuarantined { node: id });
    state.forget_readiness(|_| true, |node| node == id);
    Ok(Reply::Done)
}
