//! What a follower waits for. Pure.

use lockstep_core::blocker::{Blocker, CauseKind, Subject};
use lockstep_core::change::Status;
use lockstep_core::in_flight::Stage;
use lockstep_core::step::Action;
use lockstep_proto::view::Change;
use std::fmt;

/// What a follower waits for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Target {
    /// All steps settled
    #[default]
    Settled,
    /// A release that needs the change can run; the remaining steps wait for older releases to leave
    Usable,
    /// Settled, or only housekeeping is left: a hidden column or table is dropped later
    Applied,
    /// The next step waits for an operator's approval
    AwaitingApproval,
    /// Reverted, or cancelled before it started
    Reverted,
    /// None of its steps is in effect any more
    RolledBack,
    /// Settled, or rolled back in full: whoever watches is told of anything else by the exit code
    #[value(skip)]
    Done,
    /// Settled, or nothing is left but to wait for a person, a time or an older release
    #[value(skip)]
    Waiting,
    /// The same, or usable and either in a long step, or blocked by drift, which the plan of later files may explain
    #[value(skip)]
    Plannable,
    /// Settled, or blocked by anything but nodes that are at work
    #[value(skip)]
    Parked,
    /// Rolled back, or its rollback waits for a client that needs it, or for another change
    #[value(skip)]
    RollbackParked,
    /// Finished, with whatever result
    Ended,
}

/// True while it goes through the rows of a table. That may take hours.
fn is_in_long_step(view: &Change) -> bool {
    let confirmed = view.in_flight.as_ref().filter(|flight| flight.stage.is_confirmed());
    let step = confirmed.map(|flight| &view.change.steps[flight.step].step);
    step.is_some_and(|step| step.is_heavy || matches!(step.forward, Action::Backfill(_)))
}

/// Whether the target is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Reached,
    /// It is not, and will not be.
    Missed,
    Open,
}

impl Target {
    /// Whether a change has reached it.
    pub(crate) fn verdict(self, view: &Change) -> Verdict {
        let status = view.status;
        let is_reached = match self {
            Self::Settled => status == Status::Settled,
            Self::Usable => {
                view.change.is_usable()
                    && (status == Status::Settled || !status.is_final() && status != Status::Reverting)
            }
            Self::Applied => status == Status::Settled || view.change.awaits_housekeeping(),
            Self::AwaitingApproval => status == Status::AwaitingApproval,
            Self::Reverted => matches!(status, Status::Reverted | Status::Cancelled),
            Self::RolledBack => status.is_final() && !view.change.is_in_effect(),
            Self::Done => matches!(status, Status::Settled | Status::RolledBack),
            Self::Waiting => status == Status::Settled || only_waits(view),
            Self::Plannable => {
                let has_drift = next_blockers(view).any(|blocker| blocker.cause == Some(CauseKind::Drifted));
                let is_reached = |target: Self| target.verdict(view) == Verdict::Reached;
                is_reached(Self::Waiting) || ((has_drift || is_in_long_step(view)) && is_reached(Self::Usable))
            }
            Self::Parked => status == Status::Settled || next_blockers(view).any(|blocker| !blocker.is_at_work),
            Self::RollbackParked => {
                let stays =
                    |blocker: &Blocker| is_client(blocker) || matches!(blocker.subject, Subject::Change(_));
                Self::RolledBack.verdict(view) == Verdict::Reached || next_blockers(view).any(stays)
            }
            Self::Ended => status.is_final(),
        };
        match (is_reached, status.is_final()) {
            (true, _) => Verdict::Reached,
            (false, true) => Verdict::Missed,
            (false, false) => Verdict::Open,
        }
    }
}

/// True when no step is confirmed, and the change waits for a person, a time, or the end of an older release.
fn only_waits(view: &Change) -> bool {
    let is_on_purpose = |blocker: &Blocker| matches!(blocker.subject, Subject::Operator(_) | Subject::Time(_));
    let is_parked = view.gate.as_ref().is_some_and(|gate| gate.gate.blockers.iter().all(is_on_purpose));
    (view.in_flight.is_none() && is_parked) || awaits_clients(view)
}

/// True when the next step cannot be confirmed until a release, a connection or a session is gone.
pub(crate) fn awaits_clients(view: &Change) -> bool {
    view.in_flight.as_ref().is_some_and(|flight| !flight.stage.is_confirmed())
        && view.status != Status::Reverting
        && view.gate.iter().flat_map(|gate| &gate.gate.blockers).any(is_client)
}

/// The job that some node of the change waits for.
pub(super) fn awaited_job(view: &Change) -> Option<&str> {
    let gate = &view.gate.as_ref()?.gate;
    let is_due = gate.blockers.iter().any(|blocker| blocker.cause == Some(CauseKind::Job));
    view.change.steps.get(gate.step)?.step.job.as_deref().filter(|_| is_due)
}

fn is_client(blocker: &Blocker) -> bool {
    matches!(blocker.subject, Subject::Release | Subject::Connection | Subject::Session(_))
}

/// The blockers of a step that no node executes or reverts yet.
fn next_blockers(view: &Change) -> impl Iterator<Item = &Blocker> {
    let is_waiting = view.in_flight.as_ref().is_none_or(|flight| matches!(flight.stage, Stage::Preparing { .. }));
    view.gate.iter().filter(move |_| is_waiting).flat_map(|gate| &gate.gate.blockers)
}

impl fmt::Display for Target {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Settled | Self::Parked => "settled",
            Self::Usable => "usable",
            Self::Applied => "applied",
            Self::AwaitingApproval => "awaiting approval",
            Self::Reverted => "reverted",
            Self::RolledBack | Self::RollbackParked => "rolled back",
            Self::Waiting | Self::Plannable => "done",
            Self::Done | Self::Ended => "ended",
        })
    }
}
