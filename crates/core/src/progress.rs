//! How far a node is with its work: one type from the database to the screen. Soft state, never replicated.

use crate::ids::Version;
use crate::limits::Stop;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How far a node is with one duty. The executor sets the fields up to `rows_per_second`, the database adapter the rest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// The version that it works on; `None` when there is none.
    pub version: Option<Version>,
    pub activity: Activity,
    /// Attempts since the agent started, the present one included.
    pub attempts: u32,
    /// Why the last attempt failed, or why none is made; `None` once one has succeeded.
    pub last_error: Option<String>,
    /// Why the work waits; empty while nothing throttles it.
    pub stop_reasons: Vec<Stop>,
    /// True: the node catches up, and its next version waits for a [job](crate::job).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_job: bool,
    /// Over the last few seconds.
    pub rows_per_second: u64,
    /// Rows in finished batches.
    pub rows_done: u64,
    /// The engine's estimate of all rows.
    pub rows_total: Option<u64>,
    pub batches: u64,
    /// How often it has given up waiting for a lock.
    pub lock_timeouts: u32,
    /// Database sessions that work on it beside the first one.
    pub helpers: u32,
    /// Its database sessions that are paused or throttled.
    pub held_sessions: u32,
    /// Transactions that hold a lock which it needs.
    pub blockers: Vec<LockHolder>,
}

impl Progress {
    /// True when all of its database sessions are paused or throttled: it holds no lock.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.held_sessions > self.helpers
    }

    /// Milliseconds left at the present rate; `None` without a rate or an estimate.
    #[must_use]
    pub fn remaining_ms(&self) -> Option<u64> {
        self.rows_total?.checked_sub(self.rows_done)?.saturating_mul(1_000).checked_div(self.rows_per_second)
    }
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
            Self::AwaitingItsTurn => "awaiting its turn",
            Self::Preflight => "preflight",
            Self::Executing => "executing",
            Self::Reverting => "reverting",
            Self::CatchingUp => "catching up",
            Self::AwaitingReplication => "awaiting replication",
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

/// A transaction of somebody else's that stands in the way of a job.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LockHolder {
    /// The process (PostgreSQL) or connection (MariaDB, MySQL); `None` where there is none, or the engine does not tell.
    pub process: Option<u64>,
    /// Whose it is; empty when the agent may not see it.
    pub user: String,
    /// What the client calls itself, or where it comes from.
    pub application: String,
    /// How long the transaction has been open, in milliseconds; `None` when the agent may not see it.
    pub age_ms: Option<u64>,
    /// The beginning of its last statement.
    pub query: String,
    /// What it holds, for people.
    pub holds: String,
    /// False: the engine does not tell what it holds, and it may be nothing of what the job needs.
    pub is_certain: bool,
    pub remedy: String,
}

impl fmt::Display for LockHolder {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.process {
            Some(process) => write!(formatter, "process {process}")?,
            None => write!(formatter, "another process")?,
        }
        let named = [("user ", &self.user), ("application ", &self.application)];
        let names: Vec<String> = named
            .iter()
            .filter(|(_, name)| !name.is_empty())
            .map(|(what, name)| format!("{what}{name}"))
            .collect();
        if !names.is_empty() {
            write!(formatter, " ({})", names.join(", "))?;
        }
        write!(formatter, " {} {}", if self.is_certain { "holds" } else { "may hold" }, self.holds)?;
        if let Some(age_ms) = self.age_ms {
            write!(formatter, " for {} s", age_ms / 1_000)?;
        }
        if !self.query.is_empty() {
            write!(formatter, ", last statement: {}", self.query)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn says_what_it_knows() {
        let blocker = LockHolder { holds: "users".to_owned(), ..LockHolder::default() };
        assert_eq!(blocker.to_string(), "another process may hold users");
        let known = LockHolder {
            process: Some(7),
            user: "app".to_owned(),
            application: "reports".to_owned(),
            age_ms: Some(9_400),
            query: "SELECT 1".to_owned(),
            is_certain: true,
            ..blocker
        };
        assert_eq!(
            known.to_string(),
            "process 7 (user app, application reports) holds users for 9 s, last statement: SELECT 1"
        );
    }
}
