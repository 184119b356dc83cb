//! An agent works on only so many of its databases at a time: they may share one server, and they share the agent's machine.

use crate::duty::{Duty, Lane};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::Semaphore;

/// Shared by the reconcilers of one agent. Each lane has its own slots, so that a backfill holds up no other step.
pub struct Slots {
    databases_max: usize,
    /// By lane, and whether the duty is a job: catching up takes long, and must not keep other nodes from looking for drift.
    queues: Mutex<BTreeMap<(Lane, bool), Arc<Semaphore>>>,
}

impl Slots {
    /// Lets so many databases work on the same thing at once. At least 1.
    #[must_use]
    pub fn new(databases_max: usize) -> Self {
        Self { databases_max, queues: Mutex::default() }
    }

    /// Where a duty waits for its turn; `None` for one that puts no load on the database.
    pub(crate) fn queue(&self, lane: Lane, duty: &Duty) -> Option<Arc<Semaphore>> {
        if matches!(
            duty,
            Duty::Idle
                | Duty::End
                | Duty::Observe { .. }
                | Duty::AwaitReplication { .. }
                | Duty::AwaitJob { .. }
                | Duty::Stop { .. }
        ) {
            return None;
        }
        let mut queues = self.queues.lock().unwrap_or_else(PoisonError::into_inner);
        queues.retain(|_, queue| Arc::strong_count(queue) > 1);
        let queue = queues
            .entry((lane, duty.job().is_some()))
            .or_insert_with(|| Semaphore::new(self.databases_max).into());
        Some(Arc::clone(queue))
    }
}
