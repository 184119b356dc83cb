//! Why an attempt failed, and whether another one may help.

use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_database::Error;
use std::time::Duration;

/// Why an attempt failed.
pub(super) struct Setback {
    pub(super) message: String,
    pub(super) cause: Cause,
}

/// The kind of a setback, from the mildest to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    /// The database is away. During a restart or a fail-over it may also be read-only, or break off a login.
    Outage,
    /// A lock was not to be had, for so long.
    LockWait(Duration),
    /// Anything else that may go away by itself.
    Passing,
    /// It does not go away by itself: executing would fail again, or do harm.
    Lasting,
}

impl From<&Error> for Setback {
    fn from(error: &Error) -> Self {
        let cause = match error {
            Error::Unreachable { .. }
            | Error::ConnectionLost { .. }
            | Error::Unknown { .. }
            | Error::ReadOnly { .. }
            | Error::Insecure { .. }
            | Error::Refused { .. }
            | Error::Claimed { .. } => Cause::Outage,
            Error::Busy { waited_ms, .. } => Cause::LockWait(Duration::from_millis(*waited_ms)),
            // This agent's view of the ledger or the log was old.
            Error::Fenced { .. }
            | Error::AlreadyReverted { .. }
            | Error::BaseMismatch { .. }
            | Error::NotClaimed { .. } => Cause::Passing,
            _ if error.retryable() => Cause::Passing,
            _ => Cause::Lasting,
        };
        Self { message: error.to_string(), cause }
    }
}

impl From<Obstacle> for Setback {
    fn from(obstacle: Obstacle) -> Self {
        let cause = match obstacle.kind {
            ObstacleKind::Unreachable | ObstacleKind::ReadOnly => Cause::Outage,
            ObstacleKind::LockHeld | ObstacleKind::InUse | ObstacleKind::Outdated => Cause::Passing,
            ObstacleKind::Violations | ObstacleKind::Statement | ObstacleKind::Permission => Cause::Lasting,
        };
        Self { message: obstacle.message, cause }
    }
}
