//! An operator says where a node goes on in a file that runs as written. The node cannot know whether a statement that was cut off has
//! had its effect.

use super::Reply;
use crate::as_written::Resumption;
use crate::event::Event;
use crate::ids::{NodeId, Version};
use crate::in_flight::Stage;
use crate::message::{Action, Refusal, Situation};
use crate::state::{Context, State};
use crate::step;

impl State {
    /// The newest decision on where a node goes on in the file of this version.
    #[must_use]
    pub fn resumption(&self, version: Version, node: NodeId) -> Option<Resumption> {
        self.resumptions.get(&version)?.get(&node).copied()
    }
}

pub(super) fn order(
    state: &mut State,
    context: &mut Context<'_>,
    name: &str,
    node_name: &str,
    statement: usize,
) -> Result<Reply, Refusal> {
    let action = Action::RetryFrom { change: name.to_owned(), node: node_name.to_owned(), statement };
    context.require_operator(&action)?;
    let id = state.change_id(name)?;
    let node = state.node_named(node_name).ok_or_else(|| Refusal::UnknownNode { name: node_name.to_owned() })?;
    let (change, node_id) = (&state.changes[&id], node.id);

    // A node that catches up reports no failures.
    let has_stopped = |version| match state.flight(version).map(|flight| &flight.stage) {
        Some(Stage::Executing { failures, .. }) if node.is_active() => failures.contains_key(&node_id),
        _ => !node.is_active() && !node.position.holds(version),
    };
    let stopped = change.steps.iter().enumerate().find_map(|(index, record)| {
        let step::Action::Statements { statements, .. } = &record.step.forward else { return None };
        let version =
            change.version_of(index).filter(|_| record.step.is_as_written && !node.skips(&record.step))?;
        has_stopped(version).then_some((version, statements.len()))
    });
    let Some((version, statements)) = stopped else {
        return Err(action.refused(Situation::NoStoppedFile));
    };
    if !(1..=statements + 1).contains(&statement) {
        return Err(action.refused(Situation::NoSuchStatement { statements }));
    }

    let resumption = Resumption { statement, ordered_at: context.index };
    state.resumptions.entry(version).or_default().insert(node_id, resumption);
    if let Some(flight) = state.flights.get_mut(&version) {
        flight.hurried_at = context.index;
        // The same order again would send the node back, after it has gone on.
        if let Stage::Executing { failures, .. } = &mut flight.stage {
            failures.remove(&node_id);
        }
    }
    context.record(state, action, "", Vec::new());
    context.events.push(Event::ChangeUpdated { change: id });
    Ok(Reply::Done)
}
