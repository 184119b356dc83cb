//! What differs for a node that is [one schema of its host](lockstep_core::tenant_schema).

use super::running::Running;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::node::Node;
use lockstep_core::objects::Delta;
use lockstep_core::step::Action;
use lockstep_core::{Step, Version};

impl Running {
    /// Without the shared objects, which the host reports, and without those in which the node is [ahead](lockstep_core::ahead).
    pub(super) fn own_part(&self, mut delta: Delta) -> Delta {
        if let Some(node) = self.member().filter(|_| !delta.is_empty()) {
            let ahead = self.look(|state| Vec::from_iter(state.scopes_ahead(&node)));
            delta.retain(|name, _| node.covers(name) && !ahead.iter().any(|scope| scope.owns(name)));
        }
        delta
    }

    /// A tenant catches up beside the shared tables of today, so these keep their values until it has read them.
    pub(super) fn late_tenant_obstacle(&self, version: Version) -> Option<Obstacle> {
        let host = self.member().filter(|node| node.tenant_schema.is_none())?;
        self.look(|state| {
            let (Node { name, .. }, step) = state.late_reader(&host, version)?;
            Some(Obstacle {
                kind: ObstacleKind::Violations,
                message: format!(
                    "tenant {name} has not run step {}, which may read what this step changes",
                    step.name
                ),
                remedy: format!(
                    "let {name} catch up, or remove its node; lockstep node show {name} says why it is behind"
                ),
            })
        })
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
