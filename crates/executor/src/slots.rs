//! An agent works on only so many of its databases at a time: they may share one server, and they share the agent's machine.

use crate::duty::Lane;
use crate::surroundings::Definitions;
use lockstep_core::Version;
use lockstep_core::node::Fingerprint;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use tokio::sync::Semaphore;

/// Shared by the reconcilers of one agent, or of the tenants on one server. Each lane has its own slots, so that a backfill holds up no other step.
pub struct Slots {
    databases_max: usize,
    queues: Mutex<BTreeMap<Queue, Arc<Semaphore>>>,
    /// For surveys without a slot.
    pub(crate) surveys: Semaphore,
    /// For some versions, the expected schema for which a node has found that their plan is not outdated.
    current_plans: Mutex<BTreeMap<Version, Fingerprint>>,
    /// Tenants have the same schema, and share one copy of it.
    pub(crate) tenants_definitions: OnceLock<Arc<Mutex<Definitions>>>,
}

/// Enough to fill the next batches. Each waiting survey holds a copy of its step, and delays those that come before an execution.
const SURVEYS_MAX: usize = 128;

/// Entries of [`Slots::current_plans`].
const PLANS_MAX: usize = 100;

/// What the holders of some slots do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Queue {
    /// Catching up takes long, and must not keep other nodes from looking for drift.
    Jobs(Lane),
    Looks(Lane),
    /// The tenants that run the probe during a soak, in the wave or in the control group.
    Probes {
        version: Version,
        is_tried: bool,
    },
}

impl Slots {
    /// Lets so many databases work on the same thing at once. At least 1.
    #[must_use]
    pub fn new(databases_max: usize) -> Self {
        Self {
            databases_max,
            queues: Mutex::default(),
            surveys: Semaphore::new(SURVEYS_MAX),
            current_plans: Mutex::default(),
            tenants_definitions: OnceLock::new(),
        }
    }

    pub(crate) fn of(&self, queue: Queue) -> Arc<Semaphore> {
        let mut queues = self.queues.lock().unwrap_or_else(PoisonError::into_inner);
        queues.retain(|_, queue| Arc::strong_count(queue) > 1);
        Arc::clone(queues.entry(queue).or_insert_with(|| Semaphore::new(self.databases_max).into()))
    }

    /// That takes a look at the whole schema, and has the same result on every node without drift.
    pub(crate) fn is_plan_current(&self, version: Version, schema: &Fingerprint) -> bool {
        self.current_plans.lock().unwrap_or_else(PoisonError::into_inner).get(&version) == Some(schema)
    }

    pub(crate) fn note_current_plan(&self, version: Version, schema: Fingerprint) {
        let mut plans = self.current_plans.lock().unwrap_or_else(PoisonError::into_inner);
        if plans.len() >= PLANS_MAX {
            plans.pop_first();
        }
        plans.insert(version, schema);
    }
}
