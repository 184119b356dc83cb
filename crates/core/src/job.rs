//! Jobs: steps that an operator's own command carries out, once for each database.
//!
//! The operator records each run, and the node then writes the step into its ledger. From then on only the ledger counts: a database
//! that is restored from an earlier backup waits for the job again.
//!
//! Deliberately absent: the command, and any data source name.

use crate::change::Spec;
use crate::ids::{NodeId, Version};
use crate::node::Node;
use crate::state::State;

/// The first format that has jobs.
pub const JOBS_FORMAT: u32 = 13;

/// True for a name that can be typed in a shell without quotes.
#[must_use]
pub fn is_name(name: &str) -> bool {
    crate::node::is_name(name) && !name.starts_with('-')
}

impl Spec {
    /// True when one of its steps is a job.
    #[must_use]
    pub fn has_job(&self) -> bool {
        self.steps.iter().any(|step| step.job.is_some())
    }
}

impl State {
    /// The job of a version, if its step has one.
    #[must_use]
    pub fn job_of(&self, version: Version) -> Option<&str> {
        self.record_of(self.entry(version)?).step.job.as_deref()
    }

    /// The job that must run before a node may execute a version that its ledger lacks. A replica gets the rows by replication.
    #[must_use]
    pub fn awaited_job(&self, node: &Node, version: Version) -> Option<&str> {
        let step = &self.record_of(self.entry(version)?).step;
        let has_run = || step.is_replaced_on(node) || self.job_runs.contains(&(node.id, version));
        step.job.as_deref().filter(|_| node.is_primary() && !has_run())
    }

    /// The database may have lost the job's writes.
    pub(crate) fn forget_job_runs_of(&mut self, id: NodeId) {
        self.job_runs.retain(|(node, _)| *node != id);
    }

    /// An active node has all settled versions in its ledger.
    pub(crate) fn forget_settled_job_runs(&mut self) {
        let Self { job_runs, flights, nodes, .. } = self;
        job_runs.retain(|(node, version)| {
            flights.contains_key(version) || nodes.get(node).is_some_and(|node| !node.is_active())
        });
    }
}
