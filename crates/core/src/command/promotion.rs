//! A promoted replica takes its primary's place. The former primary is parked until it follows as a replica.

use super::{Reply, node, parking};
use crate::event::Event;
use crate::ids::NodeId;
use crate::message::{Action, Refusal};
use crate::node::{Node, Role, Status};
use crate::notice::{Occasion, Topic};
use crate::parking::Parking;
use crate::state::{Context, State};

/// Repeating the report is harmless.
pub(super) fn report(state: &mut State, context: &mut Context<'_>, id: NodeId) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Report)?;
    let replica = state.node(id)?;
    let Some(former) = state.replaceable_primary(replica).cloned() else { return Ok(Reply::Done) };
    let action = Action::PromoteNode { node: replica.name.clone(), former: former.name.clone() };
    let reason = format!("its replica {} was promoted", replica.name);

    // It may lack the last versions, so no gate opens before it has compared its ledger.
    state.nodes.set_status(id, Status::CatchingUp { since: context.at, holds_gates: former.counts() });
    let promoted = state.node_mut(id)?;
    promoted.role = Role::Primary;
    let subscriber = promoted.subscriber.take();
    promoted.labels.extend(former.labels);
    node::forget_reports(state, id);

    let by = context.actor.name.clone();
    parking::take_out(
        state,
        former.id,
        &Parking { by, reason: reason.clone(), since: context.at, is_automatic: true },
    )?;
    let demoted = state.node_mut(former.id)?;
    (demoted.role, demoted.subscriber) = (Role::Replica, subscriber);
    state.forget_job_runs_of(former.id);
    context.events.push(Event::NodeParked { node: former.id });
    state.post(context.at, Occasion::Parked, &Topic::Node { node: former.name, reason });
    context.record(state, action, "", Vec::new());
    Ok(Reply::Done)
}

impl State {
    /// The node that a replica follows.
    #[must_use]
    pub fn primary_of(&self, replica: &Node) -> Option<&Node> {
        self.nodes_of_database(&replica.database_id).find(|node| node.is_primary() && !replica.is_primary())
    }

    /// The logical subscribers of a primary, including parked ones.
    pub fn subscribers_of<'a>(&'a self, primary: &'a Node) -> impl Iterator<Item = &'a Node> {
        self.nodes_of_database(&primary.database_id)
            .filter(|node| primary.is_primary() && node.subscriber.is_some())
    }

    /// The primary whose place a replica may take. A replica that is parked alone may be a former primary that has come back.
    /// The schemas of tenants cannot move to another agent.
    #[must_use]
    pub fn replaceable_primary(&self, replica: &Node) -> Option<&Node> {
        let primary = self.primary_of(replica).filter(|_| !replica.is_partial())?;
        (replica.parking == primary.parking && self.tenants_of(primary).next().is_none()).then_some(primary)
    }
}
