//! The way from an upgrade that cannot go on to its corrected files. Each hint names the next move, and no state lacks one.

use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::in_flight::Stage;
use lockstep_core::message::Remedy;
use lockstep_core::objects::listed;
use lockstep_presentation::sentence;
use lockstep_proto::view;

/// True for an upgrade whose release cannot start yet, or not any more.
pub(crate) fn is_half_way(view::Change { change, .. }: &view::Change) -> bool {
    let is_missing = |index: usize| {
        change.steps[index].step.is_needed_by_new_release() && change.settled_version(index).is_none()
    };
    change.is_upgrade() && (change.is_being_undone() || change.planned().any(is_missing))
}

/// What an operator does next to correct the files of an upgrade.
pub(crate) fn next_move(found: &view::Change) -> String {
    let (change, upgrade) = (&found.change, &found.change.name);
    let settled = change.planned().filter(|index| change.settled_version(*index).is_some());
    let settled = Vec::from_iter(settled.map(|index| &change.steps[index].step));
    let is_stuck = found.in_flight.as_ref().is_some_and(|flight| match &flight.stage {
        Stage::Executing { failures, .. } | Stage::Reverting { failures, .. } => !failures.is_empty(),
        Stage::Preparing { .. } | Stage::Settling { .. } => false,
    });
    let is_running = change.steps.iter().any(StepRecord::is_unfinished);
    let is_final = found.status == Status::Accepted
        || settled.iter().any(|step| step.is_point_of_no_return)
        || (!settled.is_empty() && settled.iter().all(|step| step.revert.is_none()));

    match () {
        () if is_stuck => sentence!(AcceptToCorrect { upgrade }),
        () if let Some(hold) = change.holds.keys().next().filter(|_| change.is_being_undone()) => {
            sentence!(ResumeToCorrect { command: Remedy::Resume { change: upgrade, hold } })
        }
        () if found.status == Status::Reverting => sentence!(AwaitRollback { upgrade }),
        () if is_running && (is_final || settled.is_empty()) => sentence!(CancelToCorrect { upgrade }),
        () if is_final => {
            let stays = |record: &&StepRecord| matches!(record.status, StepStatus::Accepted { .. });
            let steps = settled.into_iter().chain(change.steps.iter().filter(stays).map(|record| &record.step));
            sentence!(RenameToCorrect { upgrade, steps: listed(steps.map(|step| format!("`{}`", step.name))) })
        }
        () if settled.iter().any(|step| step.blocks_rollback()) => sentence!(ForceToCorrect { upgrade }),
        () => sentence!(RollBackToCorrect { upgrade }),
    }
}
