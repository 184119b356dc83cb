//! What an agent is asked to plan, and its plan.

use lockstep_core::canary::Canary;
use lockstep_core::change::Spec;
use lockstep_core::limits::Limits;
use lockstep_core::release::{Declaration, ReleaseName};
use lockstep_core::session::Compatibility;
use lockstep_core::usage::HazardKind;
use lockstep_core::wave::Wave;
use serde::{Deserialize, Serialize};

/// A release with its migrations, and how they are to run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upgrade {
    /// The release that needs the files.
    pub release: ReleaseName,
    /// All files of its folder of migrations, in any order.
    pub files: Vec<MigrationFile>,
    /// What the release declares beside its files.
    pub declaration: Declaration,
    /// True: the plan is not run on an empty copy of the schema first.
    pub skips_rehearsal: bool,
    /// True: a file that cannot be planned runs as it is written, which is the decision `as_written`.
    pub as_written: bool,
    /// See [`Spec::retention_ms`].
    pub retention_ms: Option<u64>,
    /// See [`Spec::limits`].
    pub limits: Limits,
    /// See [`Spec::canary`].
    pub canary: Option<Canary>,
    /// See [`Spec::waves`].
    pub waves: Vec<Wave>,
    /// What the project knows of its application.
    pub driver: Driver,
}

/// How an application sends its statements. An answer rules a risk out where the databases cannot tell. `None`: not answered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Driver {
    /// True: it has no `SELECT *` and no INSERT without a list of columns, and does not take such lists from the database.
    pub names_columns: Option<bool>,
    /// False: it keeps no prepared statements on the server.
    pub prepares_statements: Option<bool>,
}

impl Upgrade {
    /// With the agent's defaults.
    #[must_use]
    pub fn new(release: ReleaseName, files: Vec<MigrationFile>) -> Self {
        Self {
            release,
            files,
            declaration: Declaration::new(Compatibility::default()),
            skips_rehearsal: false,
            as_written: false,
            retention_ms: None,
            limits: Limits::default(),
            canary: None,
            waves: Vec::new(),
            driver: Driver::default(),
        }
    }
}

/// One file of a folder of migrations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationFile {
    /// Within the folder, with `/` between the parts.
    pub path: String,
    /// Its content, with its line endings and byte order mark.
    pub text: String,
}

/// The plan of a release's pending files, with the verdict on it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpgradePlan {
    /// A hash of all that would be submitted.
    pub id: String,
    /// What keeps it from being submitted.
    pub problems: Vec<PlanProblem>,
    /// Why the old and the new release cannot both run.
    pub gaps: Vec<Gap>,
    /// The risks of the steps before the deployment. A submission must allow each code.
    pub decisions: Vec<Risk>,
    /// The hazards of the steps after the deployment.
    pub later_hazards: Vec<Risk>,
    /// The names of the files that the cluster does not have yet, in order.
    pub pending_files: Vec<String>,
    /// What would be submitted. `None` if no file is pending, or the files cannot be planned.
    pub change: Option<Spec>,
    /// How many of its steps the new release waits for.
    pub steps_before_deployment: usize,
    /// True when it has run on an empty copy of the schema.
    pub is_rehearsed: bool,
    /// The hazards that a directive above their statement accepts.
    #[serde(default)]
    pub accepted: Vec<Risk>,
    /// The hazards that need no decision.
    #[serde(default)]
    pub notes: Vec<Risk>,
}

/// Something that keeps a plan from being submitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanProblem {
    /// Stays the same in later releases.
    pub code: String,
    /// A description for people; its wording may change.
    pub message: String,
    /// What to do, one thing each.
    pub hints: Vec<String>,
    /// The file, if it is about one statement.
    pub file: String,
    /// The statement's line, from 1. Otherwise 0.
    pub line: usize,
}

/// A step that the new release needs, and that can only run after the old release has left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    /// Stays the same in later releases.
    pub code: String,
    /// The file of the statement that has to wait.
    pub file: String,
    /// Its line, from 1.
    pub line: usize,
    /// The reason, as a sentence.
    pub reason: String,
    /// The edit, or the split into two releases, that closes the gap.
    pub remedy: String,
}

/// All hazards, or all approvals, that have one code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Risk {
    /// As `--allow` takes it.
    pub code: String,
    /// In the order of the files. At least one.
    pub occurrences: Vec<Occurrence>,
    /// Which kind of warning it is.
    #[serde(default)]
    pub kind: HazardKind,
    /// For people: what all occurrences have in common, to be followed by their objects. Empty: only their texts say it.
    #[serde(default)]
    pub heading: String,
}

/// One place that has a risk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occurrence {
    /// For people: a line of a file, or a step.
    pub place: String,
    /// A description for people; its wording may change.
    pub text: String,
    /// The table, column, key or step that it concerns. May be empty.
    #[serde(default)]
    pub object: String,
    /// The rows of its table, as the engine estimates them.
    #[serde(default)]
    pub rows_estimate: Option<u64>,
    /// For people: what shows that the risk is real, or why the nodes cannot tell. May be empty.
    #[serde(default)]
    pub evidence: String,
}

/// SQL that creates an empty copy of a database, with the rows of its migration tool's tables.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SchemaDump {
    /// Of the database.
    pub engine: lockstep_core::Engine,
    /// As in [`super::Catalog`].
    pub engine_version: u32,
    /// In order. Each has one or more statements.
    pub scripts: Vec<String>,
    /// Set if the database has a schema for each tenant.
    pub template_schema: Option<String>,
}
