//! How far the node is: soft state for watchers, never replicated.

use lockstep_core::Version;
use lockstep_core::limits::Stop;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::time::Instant;

/// How far the node is with one thing that it does. Every field may be missing when it comes from another release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// The version that it works on; `None` when there is none.
    pub version: Option<Version>,
    /// What it does.
    pub activity: Activity,
    /// How far its job in the database is.
    pub job: lockstep_database::Progress,
    /// Rows a second, lately.
    pub rows_per_second: u64,
    /// Attempts at this work in this process, the present one included.
    pub attempts: u32,
    /// Why the newest attempt ended, or why there is nothing to do; `None` once an attempt succeeded.
    pub last_error: Option<String>,
    /// Why the work waits; empty while nothing throttles it.
    pub stop_reasons: Vec<Stop>,
}

/// What a node does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Activity {
    /// Nothing is owed.
    #[default]
    Idle,
    /// Waits until other databases of its agent are done.
    AwaitingItsTurn,
    /// Looks whether the step could be executed.
    Preflight,
    /// Executes the step in flight.
    Executing,
    /// Reverts the step in flight.
    Reverting,
    /// Executes, or undoes, what it missed.
    CatchingUp,
    /// Waits for replication to bring, or take away, a version.
    AwaitingReplication,
    /// Tells the cluster what the database holds.
    Reporting,
    /// Observes its database while a step soaks on the canary.
    Soaking,
    /// Cannot reach its database.
    Unreachable,
    /// The ledger contradicts the log: nothing is executed.
    Stopped,
}

impl Activity {
    /// As operators read it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::AwaitingItsTurn => "awaiting_its_turn",
            Self::Preflight => "preflight",
            Self::Executing => "executing",
            Self::Reverting => "reverting",
            Self::CatchingUp => "catching_up",
            Self::AwaitingReplication => "awaiting_replication",
            Self::Reporting => "reporting",
            Self::Soaking => "soaking",
            Self::Unreachable => "unreachable",
            Self::Stopped => "stopped",
        }
    }

    /// True when the node waits for nothing and does nothing.
    #[must_use]
    pub fn is_idle(self) -> bool {
        self == Self::Idle
    }
}

/// Rows a second, over the last few seconds.
#[derive(Default)]
pub(crate) struct Rate {
    since: Option<(Instant, u64)>,
    per_second: u64,
}

impl Rate {
    /// Long enough that one slow batch does not look like a standstill.
    const WINDOW: Duration = Duration::from_secs(3);

    pub(crate) fn observe(&mut self, rows: u64, now: Instant) -> u64 {
        let (since, rows_then) = *self.since.get_or_insert((now, rows));
        let passed = now.duration_since(since);
        let per_second = u128::from(rows.saturating_sub(rows_then)) * 1_000 / passed.as_millis().max(1);
        let per_second = u64::try_from(per_second).unwrap_or(u64::MAX);
        if passed >= Self::WINDOW {
            *self = Self { since: Some((now, rows)), per_second };
        } else if self.per_second == 0 && passed >= Duration::from_millis(200) {
            return per_second;
        }
        self.per_second
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_is_over_the_window() {
        let (start, mut rate) = (Instant::now(), Rate::default());
        assert_eq!(rate.observe(0, start), 0);
        assert_eq!(rate.observe(1_000, start + Duration::from_secs(1)), 1_000);
        assert_eq!(rate.observe(6_000, start + Duration::from_secs(3)), 2_000);
        assert_eq!(rate.observe(6_000, start + Duration::from_secs(4)), 2_000);
    }
}
