//! A change in a few words.

use crate::{StepState, Stretch, Tone};
use lockstep_core::change::{Change, Status};
use lockstep_core::objects::listed;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_proto::view::{ChangeSummary, count};

/// The status of a change.
#[must_use]
pub fn status_words(status: Status, has_failed_rollback: bool) -> String {
    if has_failed_rollback { "rollback failed".to_owned() } else { status.name().replace('_', " ") }
}

/// The one state of a change: that of its release while it goes forward.
#[must_use]
pub fn state(change: &Change, summary: &ChangeSummary) -> (Tone, String) {
    let goes_forward = !summary.status.is_final() && summary.status != Status::Reverting;
    match Stretch::of(change).filter(|_| goes_forward) {
        _ if goes_forward && summary.is_held && !summary.has_failed_rollback => (Tone::Care, "paused".to_owned()),
        Some(Stretch::Deploy) => (Tone::Good, Stretch::Deploy.state().to_owned()),
        Some(stretch) => (Tone::Busy, stretch.state().to_owned()),
        None if is_approved(change, summary.status) => {
            (StepState::Approved.tone(), StepState::Approved.to_string())
        }
        None => (status_tone(summary), status_words(summary.status, summary.has_failed_rollback)),
    }
}

fn status_tone(change: &ChangeSummary) -> Tone {
    match change.status {
        _ if change.has_failed_rollback => Tone::Bad,
        Status::Settled | Status::Housekeeping => Tone::Good,
        Status::Queued | Status::RolledBack | Status::Cancelled => Tone::Faint,
        Status::Running => Tone::Busy,
        Status::AwaitingApproval | Status::Accepted | Status::Reverting => Tone::Care,
        Status::Reverted => Tone::Bad,
    }
}

/// True when a change has the status `awaiting_approval`, but its step is [approved](StepState::Approved).
#[must_use]
pub fn is_approved(change: &Change, status: Status) -> bool {
    status == Status::AwaitingApproval
        && change.steps.iter().any(|record| StepState::of(record) == StepState::Approved)
}

/// The files of an upgrade.
#[must_use]
pub fn file_range(files: &[UpgradeFile]) -> String {
    let count = count(files.len() as u64, "file");
    match files {
        [first, _, .., last] => format!("{count}: {} to {}", first.name, last.name),
        few => format!("{count}: {}", listed(few.iter().map(|file| &file.name))),
    }
}

/// The way on from a change that failed because of its SQL. Its name stays taken; those of an upgrade's files do not.
#[must_use]
pub fn replace_file(change: &Change) -> String {
    let is_accepted = change.status(false) == Status::Accepted;
    let rollback = if change.is_in_effect() && !is_accepted { "roll it back, " } else { "" };
    if change.is_upgrade() && !is_accepted {
        return format!("if its SQL is at fault: {rollback}correct the file, and submit the folder again");
    }
    format!("if its SQL is at fault: {rollback}delete its file, and add the corrected SQL under a new name")
}
