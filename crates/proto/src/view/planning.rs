//! The arguments and results of `PlanFiles` and `SubmitReviewedPlan`.

use super::{Driver, MigrationFile, PlanProblem};
use lockstep_core::ChangeId;
use lockstep_core::canary::Canary;
use lockstep_core::limits::Limits;
use lockstep_core::release::ReleaseName;
use lockstep_core::wave::Wave;

/// Migration files, as a command line names them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Migrations {
    /// In the order in which they would be submitted.
    pub paths: Vec<MigrationPath>,
    /// The name of the only change, instead of its file's.
    pub name: Option<String>,
    /// The names of changes to leave out.
    pub skipped: Vec<String>,
}

/// A folder of migrations, or a single file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MigrationPath {
    /// Its name in messages.
    pub shown: String,
    /// All files of the folder, in any order, or the single file.
    pub files: Vec<MigrationFile>,
    /// Set for a single file only: the name of its folder, which may name the change. May be empty.
    pub parent: Option<String>,
}

/// How files are planned, and how their changes are to run. These settings win over those of a plan file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanOptions {
    /// How the files become changes.
    pub grouping: Grouping,
    /// When the plans are rehearsed.
    pub rehearsal: RehearsalMode,
    /// Rows of each table that the rehearsal copies.
    pub sample_rows: u64,
    /// True: a plan cannot be submitted unless the old and the new release can both run.
    pub must_overlap: bool,
    /// The codes of the decisions that the caller accepts.
    pub allow: Vec<String>,
    /// What the project knows of its application.
    pub driver: Driver,
    /// How long an old column or table is kept.
    pub retention_ms: Option<u64>,
    /// When work pauses, or is reverted.
    pub limits: Limits,
    /// The node that runs each step first.
    pub canary: Option<Canary>,
    /// The groups of nodes that run each step first.
    pub waves: Vec<Wave>,
    /// True: the changes run before those that have not begun.
    pub is_urgent: bool,
    /// See [`super::Upgrade::as_written`]. The files then become one upgrade.
    pub as_written: bool,
    /// Names of unfinished changes that count as settled. The plans then only show what would happen. Only an agent can plan so.
    pub as_if_settled: Vec<String>,
    /// The release that needs the files, if they become an upgrade.
    pub release: Option<ReleaseName>,
    /// The database users that it will be declared with. Empty: those that it has already.
    pub users: Vec<String>,
}

/// How pending files become changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Grouping {
    /// One change for each file.
    #[default]
    ByFile,
    /// The same, unless a file is then refused or the releases cannot overlap: pipelines depend on one change for each file.
    UpgradeIfNeeded,
    /// One upgrade for all files.
    Upgrade,
}

/// When plans are run on an empty copy of the schema.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RehearsalMode {
    /// Do not rehearse.
    #[default]
    Never,
    /// Whenever the files can be planned.
    Always,
    /// Only if they could be submitted now.
    IfSubmittable,
    /// Only if they could be submitted now, and [`PlanOptions::allow`] has every decision of an upgrade.
    IfDecided,
}

/// The plans of some files, or the reason why there are none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FilePlans {
    /// In order. Each is an item of the list that `lockstep change plan --output json` prints.
    pub plans_json: Vec<String>,
    /// Set if the files cannot be planned.
    pub problem: Option<PlanProblem>,
    /// The statements that the planner refuses, in order.
    pub refusals: Vec<PlanProblem>,
}

/// The changes that a plan has taken into account. Any other change of the same objects outdates it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SeenChanges {
    /// The cluster's newest change before the plan was asked for.
    pub newest: Option<ChangeId>,
    /// The changes that were submitted from earlier plans of the same answer.
    pub own: Vec<ChangeId>,
}
