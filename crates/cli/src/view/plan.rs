//! A change as `change plan` shows it.

use lockstep_core::rehearsal::Problem;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_core::{Engine, Step, Version};
use lockstep_planner::draft::{Lock, Stall};
use lockstep_planner::plan::Note;
use lockstep_planner::script::Line;
use lockstep_planner::{Hazard, script};
use serde::Serialize;

/// A change that can be planned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Plan {
    /// The file's name.
    pub(crate) file: String,
    /// The files of an upgrade, in their order. Empty for any other change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) files: Vec<UpgradeFile>,
    /// What would be submitted, and why.
    #[serde(flatten)]
    pub(crate) planned: lockstep_planner::Plan,
    /// Names of the steps that wait for an operator.
    pub(crate) approvals: Vec<String>,
    /// Names of the steps that nothing undoes.
    pub(crate) irreversible: Vec<String>,
    /// Reverts that the file gives for its statements.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) reverts_by_hand: Vec<RevertByHand>,
    /// What was known of the database.
    pub(crate) basis: Basis,
    /// The major version of the engine for which it is planned; `None` for steps that were written by hand.
    pub(crate) engine_version: Option<u32>,
    /// What came of its rehearsal; `None` when there was none.
    pub(crate) rehearsal: Option<Rehearsal>,
    /// How it fits the cluster; `None` when none was asked or none could be reached.
    pub(crate) cluster: Option<ClusterCheck>,
}

/// A statement that the planner refuses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Refusal {
    /// The file's name.
    pub(crate) file: String,
    /// Of the statement's first word.
    pub(crate) line: usize,
    /// Stays the same in later releases.
    pub(crate) code: String,
    /// Why.
    pub(crate) reason: String,
    /// What to do.
    pub(crate) remedy: String,
}

/// What a plan was made against.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Basis {
    /// The steps were written by hand.
    ByHand,
    /// Nothing was known of the database.
    Nothing,
    /// A file with the schema.
    SchemaFile {
        /// The file's name.
        file: String,
    },
    /// A database of the cluster.
    Database {
        /// Whose.
        node: String,
        /// The schema version that it held.
        version: Version,
        /// False: changes are on their way, and what they will make was not known.
        is_complete: bool,
    },
}

/// What came of a rehearsal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Rehearsal {
    /// It ran on an empty copy of the schema.
    Done {
        /// None: all is well.
        problems: Vec<Problem>,
    },
    /// It did not, which says nothing about the plan.
    Impossible {
        /// Why.
        reason: String,
    },
}

/// How a plan fits a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct ClusterCheck {
    /// The cluster.
    pub(crate) cluster_id: String,
    /// The engine of its databases.
    pub(crate) engine: Engine,
    /// True when the plan is written for that engine.
    pub(crate) is_engine_right: bool,
    /// True when no change of that name exists.
    pub(crate) is_name_free: bool,
    /// Changes that are to finish first, in order.
    pub(crate) queued_behind: Vec<String>,
    /// A change that is half-way with what this one is planned on.
    pub(crate) conflict: Option<Conflict>,
    /// The releases and unknown connections that one of its steps will wait for.
    pub(crate) waits_for: Vec<String>,
    /// Warnings about databases that are configured but have not joined: the change does not reach them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) not_joined: Vec<String>,
}

/// Two changes that have to do with one object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Conflict {
    /// The name of the other one.
    pub(crate) change: String,
    /// What both have to do with.
    pub(crate) object: String,
    /// True when one of its steps has settled.
    pub(crate) has_begun: bool,
    /// True when it was cancelled or failed half-way.
    pub(crate) has_stopped: bool,
    /// True when it only keeps a hidden copy, which `change apply` drops to make room.
    pub(crate) gives_way: bool,
}

/// A `-- lockstep: revert` directive: SQL that nobody has analysed, and that a failure runs without asking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct RevertByHand {
    /// Of the statement that it reverts.
    pub(crate) line: Line,
    /// As written.
    pub(crate) sql: String,
}

impl RevertByHand {
    /// Those of a file that was planned, and so can be read.
    pub(crate) fn all(engine: Engine, text: &str) -> Vec<Self> {
        let statements = script::parse(engine, text).into_iter().flat_map(|script| script.statements);
        statements
            .flat_map(|statement| {
                statement.reverts().into_iter().map(move |sql| Self { line: statement.line.clone(), sql })
            })
            .collect()
    }
}

impl Plan {
    /// What can go wrong in spite of Lockstep, each with the line of its statement.
    pub(crate) fn hazards(&self) -> impl Iterator<Item = (&Line, &Hazard)> {
        let statements = self.planned.statements.iter();
        statements.flat_map(|statement| statement.hazards.iter().map(|hazard| (&statement.line, hazard)))
    }

    /// Why statements are skipped, a line each.
    pub(crate) fn notices(&self) -> impl Iterator<Item = String> {
        let statements = self.planned.statements.iter();
        statements.flat_map(|one| one.notices.iter().map(|notice| format!("line {}: {notice}", one.line)))
    }

    /// Warnings about the databases that it would not reach.
    pub(crate) fn not_joined(&self) -> &[String] {
        self.cluster.as_ref().map_or(&[], |check| &check.not_joined)
    }

    /// The conflict that keeps it from being submitted.
    pub(crate) fn conflict(&self) -> Option<&Conflict> {
        self.cluster.as_ref()?.conflict.as_ref().filter(|conflict| !conflict.gives_way)
    }

    /// True when the old and the new release cannot both run. The planner names no causes for steps that were written by hand.
    pub(crate) fn has_gap(&self) -> bool {
        !self.planned.gaps.is_empty() || self.planned.change.step_between_releases().is_some()
    }

    /// True when the change would stop half-way.
    pub(crate) fn fails(&self) -> bool {
        matches!(&self.rehearsal, Some(Rehearsal::Done { problems }) if problems.iter().any(Problem::is_failure))
    }

    /// True when the rehearsal ended with another schema than the statements give.
    pub(crate) fn differs(&self) -> bool {
        let Some(Rehearsal::Done { problems }) = &self.rehearsal else { return false };
        problems.iter().any(|problem| matches!(problem, Problem::EndsOtherwise { .. }))
    }

    /// The locks that make applications wait while a step goes through a table that is not known to be small.
    pub(crate) fn long_locks(&self) -> impl Iterator<Item = (&Step, &Lock)> {
        self.planned.change.steps.iter().zip(&self.planned.notes).filter_map(|(step, Note { impact, .. })| {
            let is_long = step.is_heavy && (impact.scans || impact.rewrites);
            Some((step, impact.locks.iter().find(|lock| is_long && lock.stall == Stall::Throughout)?))
        })
    }

    /// The view of what a file holds.
    pub(crate) fn of(file: String, planned: lockstep_planner::Plan) -> Self {
        let named = |wanted: fn(&Step) -> bool| {
            planned.change.steps.iter().filter(|step| wanted(step)).map(|step| step.name.clone()).collect()
        };
        Self {
            approvals: named(|step| step.needs_approval),
            irreversible: named(|step| step.revert.is_none()),
            files: Vec::new(),
            reverts_by_hand: Vec::new(),
            basis: Basis::ByHand,
            engine_version: None,
            rehearsal: None,
            cluster: None,
            file,
            planned,
        }
    }
}
