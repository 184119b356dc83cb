//! Going on from one survivor, or from a backup, after the majority was lost.

use super::{Reply, Role, token};
use crate::change::StepRecord;
use crate::event::Event;
use crate::footprint::Footprint;
use crate::ids::NodeId;
use crate::node::{Node, Status};
use crate::refusal::Refusal;
use crate::state::{Context, State, require_reason};

/// The node goes on under a new id. All others stay, so that every gate waits for their databases, but their agents have to join
/// again: what they remember may be another history.
pub(super) fn recover(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
    admin_token_hash: &str,
) -> Result<Reply, Refusal> {
    let action = format!("recover the cluster from node {name}");
    context.require(Role::Admin, &action)?;
    require_reason(reason, &action)?;
    let cluster_id = state.require_cluster()?.id.clone();
    let survivor = state.node_named(name).ok_or_else(|| Refusal::UnknownNode { name: name.to_owned() })?.clone();
    super::node::forget(state, context, survivor.id);
    let id = NodeId(context.index.0);
    let status = Status::CatchingUp { since: context.at, holds_gates: survivor.counts() };
    state.nodes.insert(id, Node { id, status, joined_at: context.at, ..survivor });
    state.recovered_at = context.index;
    state.is_unproved = true;
    pause_data_changes(state, context);
    token::add_after_recovery(state, context, admin_token_hash);
    context.record(state, action, reason, Vec::new());
    context.events.push(Event::NodeJoined { node: id });
    Ok(Reply::Joined { node: id, cluster_id })
}

/// A step that has not started here may have run since the backup. If it only wrote rows, no drift shows that.
fn pause_data_changes(state: &mut State, context: &mut Context<'_>) {
    for id in state.open_changes.clone() {
        let change = &state.changes[&id];
        if change.footprint.as_ref().is_none_or(Footprint::writes_rows)
            && change.steps.iter().any(StepRecord::has_not_started)
        {
            let reason = "it may have run before the recovery; check the data, and cancel it if it has".to_owned();
            super::breach::hold(state, context, id, "recovery", reason);
        }
    }
}

/// Ends the doubt once every database was compared.
pub(crate) fn note_proved(state: &mut State) {
    let is_proved = |node: &Node| node.is_active() && node.drift.is_none() && !state.is_left_behind(node.id);
    if state.is_unproved && state.nodes.values().all(is_proved) {
        state.is_unproved = false;
    }
}

impl State {
    /// Why the recorded schema cannot be relied on: the cluster was recovered from a backup or a survivor, and a database has another schema,
    /// or none was compared yet. Changes may have gone further there: clients must not be given an older schema, and reverting a step could
    /// drop a column in use.
    pub(crate) fn doubt(&self) -> Option<String> {
        let joined = || self.nodes.values().filter(|node| self.is_unproved && !self.is_left_behind(node.id));
        let differs =
            joined().find(|node| node.drift.is_some() || matches!(node.status, Status::Quarantined { .. }));
        match differs {
            Some(node) => {
                Some(format!("the cluster was recovered, and the schema of {} is not what it knows", node.name))
            }
            None if self.is_unproved && !joined().any(Node::is_active) => Some(
                "the cluster was recovered, and no database has been compared with what it knows yet".to_owned(),
            ),
            None => None,
        }
    }

    /// True for a node whose agent has not joined again since the cluster was recovered without it.
    #[must_use]
    pub fn is_left_behind(&self, node: NodeId) -> bool {
        node.0 < self.recovered_at.0
    }
}
