//! The changes that have passed a rehearsal on this agent. With `rehearsal.required`, it accepts no others.
//!
//! Deliberately absent: replication and storage. After a restart, or at another agent, the client rehearses again.

use lockstep_core::change::Spec;
use lockstep_core::plain_schema::PlainSchemas;
use lockstep_core::rehearsal::{Change, Outcome};
use lockstep_core::step::{Action, Step};
use sha2::{Digest as _, Sha256};
use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

/// Changes that an agent remembers; it forgets the oldest first.
const REMEMBERED_MAX: usize = 10_000;

/// A hash of what a change executes and reverts. Names, limits and predictions may change after the rehearsal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ActionsHash([u8; 32]);

impl ActionsHash {
    pub(super) fn of<'a>(steps: impl IntoIterator<Item = &'a Step>) -> Self {
        let actions: Vec<_> =
            steps.into_iter().map(|step| (&step.forward, &step.revert, step.is_as_written)).collect();
        Self(Sha256::digest(serde_json::to_vec(&actions).expect("actions are plain data")).into())
    }
}

/// The changes that passed a rehearsal on this agent.
#[derive(Debug, Default)]
pub(super) struct Rehearsed(Mutex<VecDeque<(ActionsHash, Option<PlainSchemas>)>>);

impl Rehearsed {
    /// Remembers the changes before the first one that failed. `plain_schemas` are those of the first change.
    pub(super) fn record(&self, changes: &[Change], outcome: &Outcome, mut plain_schemas: Option<PlainSchemas>) {
        let has_failed = |change: &Change| {
            outcome.findings.iter().any(|finding| finding.change == change.name && finding.problem.is_failure())
        };
        let passed = changes.iter().take_while(|change| !has_failed(change));
        let mut hashes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        hashes.extend(passed.map(|change| (ActionsHash::of(&change.steps), plain_schemas.take())));
        let excess = hashes.len().saturating_sub(REMEMBERED_MAX);
        hashes.drain(..excess);
    }

    /// True when the change passed a rehearsal, or runs no statement.
    pub(super) fn covers(&self, spec: &Spec) -> bool {
        let actions = spec.steps.iter().flat_map(|step| [Some(&step.forward), step.revert.as_ref()]);
        let hash = ActionsHash::of(&spec.steps);
        // No rehearsal runs what the nodes that are ahead do instead.
        let mut replacements = spec.steps.iter().filter_map(|step| step.ahead.as_ref());
        if replacements.any(|ahead| !matches!(ahead.action, Action::Nothing | Action::Assert { .. })) {
            return false;
        }
        actions.flatten().all(|action| *action == Action::Nothing)
            || self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().any(|(known, _)| *known == hash)
    }

    /// From the newest rehearsal of these steps.
    pub(super) fn plain_schemas(&self, spec: &Spec) -> Option<PlainSchemas> {
        let (hash, passed) = (ActionsHash::of(&spec.steps), self.0.lock().unwrap_or_else(PoisonError::into_inner));
        passed.iter().rfind(|(known, _)| *known == hash)?.1.clone()
    }
}
