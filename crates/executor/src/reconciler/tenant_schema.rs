//! What differs for a node that is [one schema of its host](lockstep_core::tenant_schema).

use super::running::Running;
use lockstep_core::Step;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::node::Node;
use lockstep_core::objects::Delta;
use lockstep_core::step::Action;

impl Running {
    /// Without the shared objects, which the host reports.
    pub(super) fn own_part(&self, mut delta: Delta) -> Delta {
        if let Some(node) = self.member() {
            delta.retain(|name, _| node.covers(name));
        }
        delta
    }

    /// Why a step that only the host executes must not begin.
    pub(super) fn host_obstacle(&self, step: &Step) -> Option<Obstacle> {
        let node = self.member().filter(|node| node.skips(step))?;
        if step.part.is_none() && step.forward != Action::Nothing {
            return Some(Obstacle {
                kind: ObstacleKind::Outdated,
                message: format!(
                    "step {} was planned without the template schema, and would miss the tenants",
                    step.name
                ),
                remedy: "plan it against the cluster, and submit it under another name".to_owned(),
            });
        }
        let (is_active, host) =
            (self.look(|state| state.host_of(&node).is_some_and(Node::is_active)), node.tenant_schema?.host);
        (!is_active).then(|| Obstacle {
            kind: ObstacleKind::Unreachable,
            message: format!("its database {host} is not an active node, and would miss the step"),
            remedy: format!("bring {host} back, or park its tenants too"),
        })
    }
}
