//! Going on from one survivor, or from a backup, after the majority was lost.

use super::{Reply, Role, token};
use crate::change::StepRecord;
use crate::footprint::Footprint;
use crate::ids::AgentId;
use crate::message::{Action, Doubt, Reason, Refusal};
use crate::node::{Agent, Node, Status};
use crate::state::{Context, State, require_reason};

/// The agent goes on under a new id. All nodes stay, so that every gate waits for them, but the other agents have to join
/// again: what they remember may be another history.
pub(super) fn recover(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    reason: &str,
    admin_token_hash: &str,
) -> Result<Reply, Refusal> {
    let action = Action::Recover { agent: name.to_owned() };
    context.require(Role::Admin, &action)?;
    require_reason(reason, &action)?;
    let survivor = state.agent_named(name).ok_or_else(|| Refusal::UnknownAgent { name: name.to_owned() })?.clone();
    let id = AgentId(context.index.0);
    super::node::hand_over(state, context, survivor.id, id);
    state.agents.insert(id, Agent { id, ..survivor });
    state.recovered_at = context.index;
    state.is_unproved = true;
    pause_data_changes(state, context);
    token::add_after_recovery(state, context, admin_token_hash);
    context.record(state, action, reason, Vec::new());
    Ok(Reply::Done)
}

/// A step that has not started here may have run since the backup. If it only wrote rows, no drift shows that.
fn pause_data_changes(state: &mut State, context: &mut Context<'_>) {
    for id in state.open_changes.clone() {
        let change = &state.changes[&id];
        if change.footprint.as_ref().is_none_or(Footprint::writes_rows)
            && change.steps.iter().any(StepRecord::has_not_started)
        {
            super::breach::hold(state, context, id, "recovery", Reason::MayHaveRun);
        }
    }
}

/// Ends the doubt once every database was compared.
pub(crate) fn note_proved(state: &mut State) {
    let is_proved = |node: &Node| node.is_active() && node.drift.is_none() && !state.is_left_behind(node.agent_id);
    if state.is_unproved && state.nodes.values().all(is_proved) {
        state.is_unproved = false;
    }
}

impl State {
    /// Why the recorded schema cannot be relied on: the cluster was recovered from a backup or a survivor, and a database has another schema,
    /// or none was compared yet. Changes may have gone further there: clients must not be given an older schema, and reverting a step could
    /// drop a column in use.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        let joined = || self.nodes.values().filter(|node| self.is_unproved && !self.is_left_behind(node.agent_id));
        let differs =
            joined().find(|node| node.drift.is_some() || matches!(node.status, Status::Quarantined { .. }));
        match differs {
            Some(node) => Some(Doubt::Differs { node: node.name.clone() }),
            None => (self.is_unproved && !joined().any(Node::is_active)).then_some(Doubt::NotCompared),
        }
    }

    /// True for an agent that has not joined again since the cluster was recovered without it.
    #[must_use]
    pub fn is_left_behind(&self, agent: AgentId) -> bool {
        agent.0 < self.recovered_at.0
    }
}
