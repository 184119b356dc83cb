//! Where a job must run.

use super::Surroundings;
use lockstep_core::blocker::{Blocker, Subject};
use lockstep_core::change::StepStatus;
use lockstep_core::in_flight::{InFlight, Stage};
use lockstep_core::message::Remedy;
use lockstep_core::node::Node;
use lockstep_core::progress::Progress;
use lockstep_core::{State, Version};
use lockstep_proto::view::{Job, JobRun, JobStatus};

/// `None` when no change has a job of this name.
pub(crate) fn job(state: &State, name: &str, around: &Surroundings) -> Option<Job> {
    let (change, record) = state.changes().values().rev().find_map(|change| {
        Some((change, change.steps.iter().rfind(|record| record.step.job.as_deref() == Some(name))?))
    })?;
    let status = match record.status {
        StepStatus::Settled { .. } => JobStatus::Settled,
        _ if record.is_unfinished() => JobStatus::Unfinished,
        _ => JobStatus::Abandoned,
    };

    let mut due = Vec::new();
    for node in state.nodes().values() {
        let versions = next_versions(state, node, around).into_iter();
        let waiting = versions.filter(|version| state.awaited_job(node, *version) == Some(name));
        due.extend(waiting.map(|version| JobRun { node: node.name.clone(), version }));
    }
    due.sort();
    Some(Job { change: change.name.clone(), status, due })
}

/// The names of all jobs, newest first.
pub(crate) fn names(state: &State) -> impl Iterator<Item = &String> {
    state
        .changes()
        .values()
        .rev()
        .flat_map(|change| change.planned().filter_map(|index| change.steps[index].step.job.as_ref()))
}

/// If a blocker is a change that waits for a job, its remedy is to run the job.
pub(crate) fn advise(state: &State, blocker: &mut Blocker) {
    if let Subject::Change(change) = blocker.subject
        && let Some(flight) =
            state.flight_of(change).filter(|flight| matches!(flight.stage, Stage::Executing { .. }))
        && let Some(job) = state.job_of(flight.version)
    {
        blocker.advise(Remedy::RunJob { job }.advice());
    }
}

/// The job at which a node that catches up has stopped.
pub(super) fn awaited_by<'a>(state: &'a State, work: &Progress) -> Option<&'a str> {
    state.job_of(work.version.filter(|_| work.awaits_job)?)
}

/// The versions that a node would execute now, but for their jobs. Only its agent knows how far a late database is.
fn next_versions(state: &State, node: &Node, around: &Surroundings) -> Vec<Version> {
    if !node.is_active() {
        let work = around.told_of(node).into_iter().flat_map(|told| &told.work);
        return work.filter(|work| work.awaits_job).filter_map(|work| work.version).collect();
    }
    let is_due = |flight: &&InFlight| {
        matches!(&flight.stage, Stage::Executing { executed, .. } if !executed.contains_key(&node.id))
            && !state.changes()[&flight.change].is_held()
            && !state.is_blocked_by_drift(flight.change, node)
    };
    state.flights().filter(is_due).map(|flight| flight.version).collect()
}
