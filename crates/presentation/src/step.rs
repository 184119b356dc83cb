//! How far a step is, in a word or two.
//!
//! A step keeps the status `awaiting_approval` until it starts, also through a retention time. People are told that it is approved.

use crate::Tone;
use lockstep_core::blocker::{Blocker, CauseKind, Subject};
use lockstep_core::change::{StepRecord, StepStatus};
use lockstep_proto::view::Gate;
use std::fmt;

/// The state of a step, as people see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepState {
    Queued,
    AwaitingApproval,
    /// It has got its approval, and waits for something else.
    Approved,
    InFlight,
    Settled,
    Reverted,
    Accepted,
    Cancelled,
    RolledBack,
}

impl StepState {
    /// The state of this step.
    #[must_use]
    pub fn of(record: &StepRecord) -> Self {
        match record.status {
            StepStatus::Queued => Self::Queued,
            StepStatus::AwaitingApproval { .. } if record.approval.is_some() => Self::Approved,
            StepStatus::AwaitingApproval { .. } => Self::AwaitingApproval,
            StepStatus::InFlight { .. } => Self::InFlight,
            StepStatus::Settled { .. } => Self::Settled,
            StepStatus::Reverted { .. } => Self::Reverted,
            StepStatus::Accepted { .. } => Self::Accepted,
            StepStatus::Cancelled => Self::Cancelled,
            StepStatus::RolledBack { .. } => Self::RolledBack,
        }
    }

    /// How much attention it needs.
    #[must_use]
    pub fn tone(self) -> Tone {
        match self {
            Self::Reverted => Tone::Bad,
            Self::AwaitingApproval | Self::Accepted => Tone::Care,
            Self::Approved | Self::InFlight => Tone::Busy,
            Self::Queued | Self::Cancelled | Self::RolledBack => Tone::Faint,
            Self::Settled => Tone::Good,
        }
    }
}

impl fmt::Display for StepState {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Queued => "queued",
            Self::AwaitingApproval => "awaiting approval",
            Self::Approved => "approved, waiting",
            Self::InFlight => "in flight",
            Self::Settled => "settled",
            Self::Reverted => "reverted",
            Self::Accepted => "accepted",
            Self::Cancelled => "cancelled",
            Self::RolledBack => "rolled back",
        })
    }
}

/// The stage of the step at a gate. A gate has no record of approvals, but one that waits for a time also lists a missing approval.
#[must_use]
pub fn stage_words(Gate { gate, .. }: &Gate) -> String {
    let is_time = |blocker: &Blocker| matches!(blocker.subject, Subject::Time(_));
    // Older agents report no cause.
    let is_approval = |blocker: &Blocker| {
        matches!(blocker.subject, Subject::Operator(_)) && blocker.cause != Some(CauseKind::Paused)
    };
    let is_approved = gate.stage == "awaiting_approval"
        && gate.blockers.iter().any(is_time)
        && !gate.blockers.iter().any(is_approval);
    match gate.stage.as_str() {
        _ if is_approved => StepState::Approved.to_string(),
        "preparing" => "waiting".to_owned(),
        "settling" => "awaiting clients".to_owned(),
        stage => stage.replace('_', " "),
    }
}
