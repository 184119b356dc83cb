//! The job that executes or reverts a version.

use lockstep_core::node::Node;
use lockstep_core::step::Action;
use lockstep_core::version::{Entry, Outcome};
use lockstep_core::{Fence, LogIndex, State, Step};
use lockstep_database::job::{AsWritten, Job, Kind, Patience, Subscribers};

pub(super) fn forward(state: &State, node: &Node, entry: &Entry, confirm: LogIndex) -> Job {
    let step = state.changes()[&entry.change].step_on(entry.step, node);
    let job = job(state, (entry, &step), Kind::Forward, step.forward.clone(), Fence(confirm.0));
    // Above the watermark, it builds on the step that had its tables last.
    let others = state.entries_after(entry.base).iter().filter(|other| other.is_settled());
    let earlier = others.filter(|other| state.confirmation(other) < Some(confirm));
    let related = earlier.filter(|other| state.scope_of(other.change).overlaps(&job.scope));
    let base = related.max_by_key(|other| state.confirmation(other)).map_or(entry.base, |other| other.version);
    let file = AsWritten { resumption: state.resumption(entry.version, node.id), is_on_copy: false };
    Job { base, as_written: step.is_as_written.then_some(file), ..job }
}

/// What takes the version out of the ledger: reverting it, or writing down that an operator accepted what there is of it. Fails with
/// a reason when the step has no revert: the log never reverts such a step once it is confirmed.
pub(super) fn revert(state: &State, node: &Node, entry: &Entry, fence: Fence) -> Result<Job, String> {
    let step = state.changes()[&entry.change].step_on(entry.step, node);
    let is_accepting = state.flight(entry.version).is_some_and(|flight| flight.stage.is_accepting());
    if is_accepting || matches!(entry.outcome, Outcome::Accepted { .. }) {
        return Ok(job(state, (entry, &step), Kind::Accept, Action::Nothing, fence));
    }
    let action = step.revert.clone().ok_or_else(|| {
        format!(
            "version {} ({}) must be undone here and has no revert; restore the database from before it",
            entry.version, step.name
        )
    })?;
    Ok(job(state, (entry, &step), Kind::Revert, action, fence))
}

/// The reconciler sets `patience` and `subscribers`.
fn job(state: &State, (entry, step): (&Entry, &Step), kind: Kind, action: Action, fence: Fence) -> Job {
    Job {
        version: entry.version,
        base: entry.base,
        hash: entry.hash.clone(),
        step_name: step.name.clone(),
        kind,
        action,
        substeps: if kind == Kind::Revert { step.substeps_of_revert() } else { step.substeps.clone() },
        targets: step.targets.clone(),
        part: step.part.clone(),
        subscribers: Subscribers::None,
        as_written: None,
        scope: state.scope_of(entry.change),
        fence,
        patience: Patience::default(),
    }
}
