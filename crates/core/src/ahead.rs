//! Nodes that are ahead of the cluster, because somebody has run a framework's migrations on them.
//!
//! Such a node only records the steps of these migrations. Until their change has ended, its objects are compared with nobody's. If all
//! nodes are ahead, the change adopts their objects, and only nodes that join later run its statements.
//!
//! Deliberately absent: taking a node back. A rollback leaves it ahead, which then shows as drift.

use crate::change::{Change, Spec, StepRecord};
use crate::footprint::Scope;
use crate::ids::ChangeId;
use crate::node::Node;
use crate::objects::Delta;
use crate::position::Position;
use crate::state::State;
use crate::step::{Action, Step};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// What a step is for the nodes that are ahead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ahead {
    pub nodes: BTreeSet<String>,
    /// What they do instead of the step. It is never reverted.
    pub action: Action,
    /// Objects that become part of the expected schema when the step settles. Only for the first step of a change.
    #[serde(default, skip_serializing_if = "Delta::is_empty")]
    pub adopts: Delta,
}

impl Ahead {
    /// The nodes only record the step.
    #[must_use]
    pub fn skipping(nodes: BTreeSet<String>) -> Self {
        Self { nodes, action: Action::Nothing, adopts: Delta::new() }
    }
}

impl Step {
    /// True when the node does [something else](Ahead::action) instead.
    #[must_use]
    pub fn is_replaced_on(&self, node: &Node) -> bool {
        self.ahead.as_ref().is_some_and(|ahead| ahead.nodes.contains(&node.name))
    }
}

impl Spec {
    /// True when some nodes are ahead of one of its steps.
    #[must_use]
    pub fn has_nodes_ahead(&self) -> bool {
        self.steps.iter().any(|step| step.ahead.is_some())
    }
}

impl Change {
    /// True when the node is ahead of one of its steps.
    #[must_use]
    pub fn is_behind(&self, node: &Node) -> bool {
        self.steps.iter().any(|record| record.step.is_replaced_on(node))
    }

    fn adopts(&self) -> Option<&Delta> {
        Some(&self.steps.first()?.step.ahead.as_ref()?.adopts).filter(|adopts| !adopts.is_empty())
    }

    /// The step at `position`, as a node runs it.
    #[must_use]
    pub fn step_on(&self, position: usize, node: &Node) -> Cow<'_, Step> {
        let StepRecord { step, answer, .. } = &self.steps[position];
        match step.ahead.as_deref().filter(|_| step.is_replaced_on(node)) {
            Some(Ahead { action, .. }) => Cow::Owned(Step {
                targets: if action.changes_schema() { step.targets.clone() } else { Vec::new() },
                part: step.part.clone(),
                requires: step.requires,
                ..Step::new(&step.name, step.phase, action.clone(), Some(Action::Nothing))
            }),
            // One of them says that the framework has not run the migrations.
            None if self.is_behind(node) => {
                Cow::Owned(Step { preconditions: Vec::new(), ..step.clone() }.answered(*answer).into_owned())
            }
            None => step.answered(*answer),
        }
    }
}

impl State {
    /// The objects in which a node may differ, because it is ahead of an unfinished change.
    pub fn scopes_ahead<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = Scope> + 'a {
        self.unfinished_changes().filter(|change| change.is_behind(node)).map(|change| self.scope_of(change.id))
    }

    /// True when the node's objects say nothing about a step of this change.
    pub(crate) fn is_ahead_in(&self, node: &Node, change: ChangeId) -> bool {
        let scope = self.scope_of(change);
        self.changes[&change].is_behind(node) || self.scopes_ahead(node).any(|ahead| ahead.overlaps(&scope))
    }

    /// Adopted objects are expected from a change's first step on, and a late node has them only after the last.
    pub(crate) fn half_adopted<'a>(&'a self, position: &'a Position) -> impl Iterator<Item = &'a Delta> {
        self.changes.values().filter_map(|change| {
            let adopts = change.adopts()?;
            let holds = |index| change.settled_version(index).map(|version| position.holds(version));
            let lacks_last =
                holds(change.steps.len() - 1).map_or(self.open_changes.contains(&change.id), |holds| !holds);
            (holds(0) == Some(true) && lacks_last).then_some(adopts)
        })
    }
}
