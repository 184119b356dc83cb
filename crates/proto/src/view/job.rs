//! Jobs.

use lockstep_core::Version;
use serde::{Deserialize, Serialize};

/// How far a job is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// Name of the newest change that has the job.
    pub change: String,
    /// How far the job's step in that change is.
    pub status: JobStatus,
    /// The databases that wait for it now, by name. A node that catches up may wait for a job that has settled.
    pub due: Vec<JobRun>,
}

/// How far the step of a job is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobStatus {
    /// The step has not begun, or some nodes have not executed it.
    Unfinished,
    /// Every active node has executed the step.
    Settled,
    /// The step was cancelled, reverted or rolled back.
    Abandoned,
}

/// One run of a job.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobRun {
    /// Name of the node.
    pub node: String,
    /// The version of the job's step.
    pub version: Version,
}
