//! The visit that executes a step on a tenant also runs the preflight of the next one, which saves every second visit.
//!
//! The result is used once, and only while it is fresh. Clients are still checked when the step prepares, and everything is
//! checked again before the tenant executes it.

use super::running::Running;
use crate::duty::Duty;
use lockstep_core::version::Outcome;
use lockstep_core::{ChangeId, LogIndex, NodeId, State, Step, Version};
use std::time::Duration;
use tokio::time::Instant;

/// The other tenants may take long with the step before, and locks come and go.
const AGE_MAX: Duration = Duration::from_secs(30);

/// A step for which the database had no obstacle.
#[derive(Clone, Copy)]
pub(super) struct EarlyPreflight {
    change: ChangeId,
    step: usize,
    /// The version that the tenant had just executed.
    after: Version,
    at: Instant,
    reconnections: u64,
}

impl Running {
    /// Call it after `version` is executed, and its objects are read for the report.
    pub(super) async fn preflight_next_step(&mut self, duty: &Duty, version: Version) {
        let is_done = self.shared.early_preflight().is_some_and(|early| early.after == version);
        if !self.parts.settings.is_tenant || self.slot.is_none() || is_done {
            return;
        }
        let Some((change, index, step)) = self.look(|state| next_step(state, self.parts.node, version)) else {
            return;
        };
        let reconnections = *self.shared.reconnections.borrow();
        let early = EarlyPreflight { change, step: index, after: version, at: Instant::now(), reconnections };
        if self.obstacles(duty, &step).await.is_some_and(|obstacles| obstacles.is_empty()) {
            *self.shared.early_preflight() = Some(early);
        }
    }

    /// True when this version has passed an early preflight.
    pub(super) fn take_early_preflight(&self, version: Version) -> bool {
        let early = self.shared.early_preflight().take();
        early.is_some_and(|early| {
            early.at.elapsed() < AGE_MAX
                && early.reconnections == *self.shared.reconnections.borrow()
                && self.look(|state| follows_at_once(state, &early, version))
        })
    }
}

/// The step after that of `version`, unless it waits for somebody, or its preflight may take long.
fn next_step(state: &State, node: NodeId, version: Version) -> Option<(ChangeId, usize, Step)> {
    let flight = state.flight(version)?;
    let (change, index) = (&state.changes()[&flight.change], flight.step + 1);
    let next = change.steps.get(index)?;
    let waits = change.canary.is_some() || next.awaits_approval() || next.awaits_clients() || next.is_rollback();
    // Only the report of such a step has compared the tenant's objects.
    let is_compared = state.step_of(flight).changes_schema();
    let step = change.step_on(index, state.nodes().get(&node)?);
    (is_compared && !waits && !next.step.is_heavy).then(|| (change.id, index, step.into_owned()))
}

/// True when `version` is the checked step, and nothing has come between it and the step before.
fn follows_at_once(state: &State, early: &EarlyPreflight, version: Version) -> bool {
    let (Some(flight), Some(before)) = (state.flight(version), state.entry(early.after)) else { return false };
    (flight.change, flight.step, flight.base) == (early.change, early.step, early.after)
        && matches!(before.outcome, Outcome::Settled { at, .. } if at == flight.since)
        && flight.hurried_at == LogIndex::default()
}
