//! What `change check`, `release prepare`, `release finish` and `release rollback` print.

use lockstep_core::blocker::Blocker;
use lockstep_core::connection::Login;
use lockstep_core::release::ReleaseName;
use lockstep_proto::view::{Gate, KeptList};
use lockstep_rollout::Upgrade;
use serde::Serialize;

/// How far `release prepare` has come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Prepared {
    pub(crate) release: ReleaseName,
    /// True: deploy it.
    pub(crate) can_start: bool,
    /// Why it cannot start although its steps have settled.
    pub(crate) blockers: Vec<Blocker>,
    /// `None` when no file was pending, or the files could not be planned.
    pub(crate) upgrade: Option<Upgrade>,
}

/// How far `change check` has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Checked {
    /// What the folder is compared with.
    pub(crate) base: String,
    /// The names of the base's files that the folder no longer has.
    pub(crate) removed: Vec<String>,
    /// The codes that flags or the project accept.
    pub(crate) allowed: Vec<String>,
    /// The codes that `release prepare` will ask about.
    pub(crate) undecided: Vec<String>,
    /// `None` when no file is new, or the files could not be planned.
    pub(crate) upgrade: Option<Upgrade>,
}

/// What `release finish` has done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Finished {
    pub(crate) release: ReleaseName,
    /// The steps that this run has approved.
    pub(crate) approved: Vec<StepName>,
    /// The older releases that this run has retired.
    pub(crate) retired: Vec<ReleaseName>,
    /// The older releases that block until somebody confirms that they have stopped.
    pub(crate) unconfirmed: Vec<ReleaseName>,
    /// Connections that belong to no release, if steps are left.
    pub(crate) unknown: Vec<Login>,
    /// The jobs that may have missed later writes of older releases.
    pub(crate) jobs: Vec<String>,
    /// Set while late rows are still to be migrated.
    pub(crate) late_rows: Option<LateRows>,
    /// The steps whose revert a later write can block.
    pub(crate) at_risk: Vec<StepName>,
    /// What its unfinished changes wait for. Empty: all have settled.
    pub(crate) waiting: Vec<Gate>,
}

/// The next step that looks at late rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct LateRows {
    #[serde(flatten)]
    pub(crate) step: StepName,
    /// True when it waits for an answer now.
    pub(crate) asks: bool,
    /// False when `keep` is the only answer.
    pub(crate) is_repeatable: bool,
}

/// A step of a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct StepName {
    pub(crate) change: String,
    pub(crate) step: String,
}

/// How far `release rollback` has come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct RolledBack {
    pub(crate) release: ReleaseName,
    /// The release that the application goes back to.
    pub(crate) previous: ReleaseName,
    /// True when it is marked as deployed again.
    pub(crate) is_previous_deployed: bool,
    /// The changes that this run had to roll back, newest first.
    pub(crate) changes: Vec<String>,
    /// True when none of them is in effect any more.
    pub(crate) is_complete: bool,
    /// Why the previous release cannot start now. Empty: it can.
    pub(crate) previous_blockers: Vec<Blocker>,
    /// What the unfinished rollbacks wait for.
    pub(crate) waiting: Vec<Gate>,
    /// The values that the rollback has kept.
    #[serde(flatten)]
    pub(crate) kept: KeptList,
}
