//! What an agent asks of its database: execute or revert one version.

use crate::ledger::State;
use lockstep_core::as_written::Resumption;
use lockstep_core::footprint::Scope;
use lockstep_core::step::Action;
use lockstep_core::substep::Substep;
use lockstep_core::tenant_schema::Part;
use lockstep_core::{Fence, Version};
use std::time::Duration;

/// One version to execute or to revert.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    pub version: Version,
    /// The version on which it builds: executing demands that the database holds it.
    pub base: Version,
    /// [`lockstep_core::version::Entry::hash`] of it.
    pub hash: String,
    /// Its step's name.
    pub step_name: String,
    pub action: Action,
    /// Of a merged step, with `action` as their forward action.
    pub substeps: Vec<Substep>,
    /// Set for a step that [runs as written](lockstep_core::Step::is_as_written).
    pub as_written: Option<AsWritten>,
    /// The decision under which it is done.
    pub fence: Fence,
    pub kind: Kind,
    /// The tables that it is about ([`lockstep_core::Step::targets`]): who holds them is waited out before each attempt.
    pub targets: Vec<String>,
    /// [`lockstep_core::Step::part`].
    pub part: Option<Part>,
    /// Who must receive its DDL.
    pub subscribers: Subscribers,
    /// The objects that it may change. Other jobs may change all others meanwhile.
    pub scope: Scope,
    /// How long to wait for what.
    pub patience: Patience,
}

/// A file that runs as written on one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AsWritten {
    /// Where an operator has told the node to go on.
    pub resumption: Option<Resumption>,
    /// True in a rehearsal. A copy lacks the rows that the file's own rows may refer to.
    pub is_on_copy: bool,
}

impl Job {
    /// Those of its action.
    pub(crate) fn statements(&self) -> &[String] {
        if let Action::Statements { statements, .. } = &self.action { statements } else { &[] }
    }

    /// False also for a tenant that leaves the file to its host.
    pub(crate) fn runs_as_written(&self) -> bool {
        self.as_written.is_some() && !self.statements().is_empty()
    }
}

/// The nodes that are logical subscribers of a database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subscribers {
    #[default]
    None,
    /// Each has checked the step beforehand.
    AllActive,
    /// One is parked or catching up, so the step's assertions travel with the rows.
    SomeInactive,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Execute: afterwards the database holds the version.
    Forward,
    /// Revert: afterwards it does not.
    Revert,
    /// Write down that what there is of the version was accepted: afterwards the database does not hold it, and is as it was.
    Accept,
}

impl Kind {
    /// As it is stored.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Forward => "forward",
            Self::Revert => "revert",
            Self::Accept => "accept",
        }
    }

    pub(crate) fn from_name(name: &str) -> Option<Self> {
        [Self::Forward, Self::Revert, Self::Accept].into_iter().find(|kind| kind.name() == name)
    }

    /// What the ledger says once it is done.
    pub(crate) fn done(self) -> State {
        match self {
            Self::Forward => State::Executed,
            Self::Revert => State::Reverted,
            Self::Accept => State::Accepted,
        }
    }
}

/// How long a job waits for what.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Patience {
    /// Waiting for one lock. Short: everything that queues behind the waiting statement waits as long.
    pub lock_timeout: Duration,
    /// Trying again for locks, over all attempts of one transaction.
    pub deadline: Duration,
    /// What one batch of a backfill should take: for so long may others wait for a row of it.
    pub batch_target: Duration,
    /// The same where others need the cores, who wait for one as long as a batch keeps it; longer where much of that time would go into commits.
    pub batch_target_crowded: Duration,
    /// So many sessions do batches of one backfill at most, however much room there is.
    pub backfill_sessions_max: u32,
    /// More sessions of applications than these do not wait behind a statement: it is cancelled, and tried again later.
    pub queue_sessions_max: u32,
    /// Nor does one of them wait longer than this, before the statement is told to end.
    pub queue_wait_max: Duration,
    /// How long a build behind which nobody waits (`CREATE INDEX CONCURRENTLY`) waits for one old transaction.
    pub concurrent_wait_max: Duration,
    /// Sessions that hold what a definition needs in a transaction older than this are ended. `None`, as by default: never.
    pub end_blockers_after: Option<Duration>,
}

impl Default for Patience {
    fn default() -> Self {
        Self {
            lock_timeout: Duration::from_millis(100),
            deadline: Duration::from_secs(60),
            batch_target: Duration::from_millis(50),
            batch_target_crowded: Duration::from_millis(3),
            backfill_sessions_max: 4,
            queue_sessions_max: 20,
            queue_wait_max: Duration::from_millis(75),
            concurrent_wait_max: Duration::from_secs(600),
            end_blockers_after: None,
        }
    }
}
