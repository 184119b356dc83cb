//! A planned change, with how it fits the cluster and what its rehearsal has shown.

use crate::Cluster;
use crate::explanation::{Explanation, Gap, Line, Lock, MessageKind, Note, Stall};
use crate::risks::{Answer, Assessed, Standing, assess};
use lockstep_core::change::Spec;
use lockstep_core::comparison::{Comparison, Difference, Effect};
use lockstep_core::rehearsal::{self, Outcome, Problem};
use lockstep_core::step::Prediction;
use lockstep_core::text::DETAILS;
use lockstep_core::upgrade::{UpgradeFile, steps_before_deployment};
use lockstep_core::{Engine, Step, Version};
use lockstep_planner::bookkeeping::is_permission_insertion;
use lockstep_planner::plan::largest_file;
use lockstep_planner::{Hazard, script};
use lockstep_presentation::sentence;
use lockstep_proto::view::{Driver, count};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A planned change. Its JSON is both the output of `change plan` and the answer of an agent, so a new field needs a default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The file's name.
    pub file: String,
    /// The files of an upgrade, in their order. Empty for any other change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<UpgradeFile>,
    /// What would be submitted, and why.
    #[serde(flatten)]
    pub planned: Explanation,
    /// Names of the steps that wait for an operator.
    pub approvals: Vec<String>,
    /// Names of the steps after which the change cannot be rolled back.
    pub irreversible: Vec<String>,
    /// Reverts that the file gives for its statements.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reverts_by_hand: Vec<RevertByHand>,
    /// What was known of the database.
    pub basis: Basis,
    /// The major version of the engine for which it is planned; `None` for steps that were written by hand.
    pub engine_version: Option<u32>,
    /// What came of its rehearsal; `None` when there was none.
    pub rehearsal: Option<Rehearsal>,
    /// How both releases fared in the rehearsal of an upgrade. Of the announced differences, it keeps only the application's own statements,
    /// and those that nothing but an opaque statement excuses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
    /// What the nodes have found of the causes of its risks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub usage: Vec<Answer>,
    /// Every hazard that the steps do not prevent, and what follows from it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assessed: Vec<Assessed>,
    /// The differences of `comparison` that a hazard or a directive has announced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub announced: Vec<Difference>,
    /// Set if it is only a part of the way: the files are planned again afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preliminary: Option<Preliminary>,
    /// Where it was planned.
    #[serde(skip)]
    pub origin: Origin,
    /// How it fits the cluster; `None` when none was asked or none could be reached.
    pub cluster: Option<ClusterCheck>,
}

/// A plan that brings nodes level which are [ahead](crate::ahead).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preliminary {
    /// The unfinished changes that the rest of the files will have to wait for.
    pub awaited: Vec<String>,
}

/// Where a plan was made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// Not known: it was deserialized.
    #[default]
    Unknown,
    /// In this process.
    Here(Box<lockstep_planner::Plan>),
    Agent {
        /// As it was sent. It is submitted in this form: a newer agent's plan may have fields that this program would drop.
        json: String,
    },
}

/// What a plan was made against.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Basis {
    /// The steps were written by hand.
    ByHand,
    /// Nothing was known of the database.
    Nothing,
    /// A file with the schema.
    SchemaFile {
        /// The file's name.
        file: String,
    },
    /// A throwaway database with the schema that a branch starts from.
    Branch {
        /// The branch or commit that it is compared with, or its last applied file.
        base: String,
    },
    /// A database of the cluster.
    Database {
        node: String,
        /// The schema version that it held.
        version: Version,
        /// False: changes are on their way, and what they will make was not known.
        is_complete: bool,
    },
}

/// What came of a rehearsal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Rehearsal {
    /// It ran on an empty copy of the schema.
    Done {
        /// None: all is well.
        problems: Vec<Problem>,
    },
    /// It did not, which says nothing about the plan.
    Impossible { reason: String },
}

/// How a plan fits a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterCheck {
    pub cluster_id: String,
    /// The engine of its databases.
    pub engine: Engine,
    /// True when the plan is written for that engine.
    pub is_engine_right: bool,
    /// True when no change of that name exists.
    pub is_name_free: bool,
    /// Changes that are to finish first, in order.
    pub queued_behind: Vec<String>,
    /// A change that is half-way with what this one is planned on.
    pub conflict: Option<Conflict>,
    /// The releases and unknown connections that one of its steps will wait for.
    pub waits_for: Vec<String>,
    /// Warnings about databases that are configured but have not joined: the change does not reach them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_joined: Vec<String>,
    /// The tables whose columns or name it changes, and that a Rails application reads with `SELECT "table".*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rails_selects_all: Vec<String>,
}

impl ClusterCheck {
    /// For a plan that fits, and waits for nothing.
    pub(crate) fn of(cluster: &Cluster) -> Self {
        let not_joined = cluster.warnings.iter().filter(|warning| warning.kind == "not_joined");
        Self {
            cluster_id: cluster.id.clone(),
            engine: cluster.engine,
            is_engine_right: true,
            is_name_free: true,
            queued_behind: Vec::new(),
            conflict: None,
            waits_for: Vec::new(),
            not_joined: not_joined.map(|warning| warning.message.clone()).collect(),
            rails_selects_all: Vec::new(),
        }
    }
}

/// Two changes that have to do with one object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conflict {
    /// The name of the other one.
    pub change: String,
    /// What both have to do with.
    pub object: String,
    /// True when one of its steps has settled.
    pub has_begun: bool,
    /// True when it was cancelled or failed half-way.
    pub has_stopped: bool,
    /// True when it only keeps a hidden copy, which `change apply` drops to make room.
    pub gives_way: bool,
}

/// A `-- lockstep: revert` directive: SQL that nobody has analysed, and that a failure runs without asking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevertByHand {
    /// Of the statement that it reverts.
    #[serde(flatten)]
    pub line: Line,
    /// As written.
    pub sql: String,
}

impl RevertByHand {
    /// Those of a file that was planned, and so can be read.
    pub fn all(engine: Engine, text: &str) -> Vec<Self> {
        let statements = script::parse(engine, text).into_iter().flat_map(|script| script.statements);
        statements
            .filter(|statement| !statement.directives.is_empty() && !is_permission_insertion(engine, statement))
            .flat_map(|statement| {
                statement.reverts().into_iter().map(move |sql| Self { line: Line::from(&statement.line), sql })
            })
            .collect()
    }
}

impl Plan {
    /// Reads a plan that an agent has sent.
    pub fn from_json(json: String) -> serde_json::Result<Self> {
        let plan: Self = serde_json::from_str(&json)?;
        Ok(Self { origin: Origin::Agent { json }, ..plan })
    }

    /// The planner's own result, if it was planned in this process.
    pub(crate) fn analysis(&self) -> Option<&lockstep_planner::Plan> {
        if let Origin::Here(analysis) = &self.origin { Some(analysis) } else { None }
    }

    /// The hazards that need a decision.
    pub fn hazards(&self) -> impl Iterator<Item = &Assessed> {
        self.assessed.iter().filter(|assessed| matches!(assessed.standing, Standing::Open { .. }))
    }

    /// Why statements are skipped, a line each.
    pub fn notices(&self) -> impl Iterator<Item = String> {
        self.planned.statements.iter().flat_map(|statement| {
            let notices = statement.messages.iter().filter(|message| message.kind == MessageKind::Note);
            notices.map(|notice| format!("line {}: {}", statement.line, notice.text))
        })
    }

    /// Warnings about the databases that it would not reach.
    pub fn not_joined(&self) -> &[String] {
        self.cluster.as_ref().map_or(&[], |check| &check.not_joined)
    }

    /// The conflict that keeps it from being submitted.
    pub fn conflict(&self) -> Option<&Conflict> {
        self.cluster.as_ref()?.conflict.as_ref().filter(|conflict| !conflict.gives_way)
    }

    /// True when the old and the new release cannot both run. The planner names no causes for steps that were written by hand.
    pub fn has_gap(&self) -> bool {
        !self.planned.gaps.is_empty() || self.planned.change.step_between_releases().is_some()
    }

    /// Every cause why the old and the new release cannot both run, with its remedy. Follows a colon.
    pub fn gap_text(&self) -> String {
        let gaps = &self.planned.gaps;
        if let Some(step) = self.planned.change.step_between_releases().filter(|_| gaps.is_empty()) {
            return sentence!(StepBetweenReleases { step: step.name });
        }
        let causes = gaps.chunk_by(|one, next| one.remedy == next.remedy).map(|alike| {
            let reason = |gap: &Gap| format!("line {}: {}", gap.line, gap.reason.replacen(DETAILS, "\n    ", 1));
            let reasons = Vec::from_iter(alike.iter().map(reason));
            format!("{}\n    -> {}", reasons.join("\n  "), alike[0].remedy)
        });
        format!("{}\n  {}", count(gaps.len() as u64, "cause"), Vec::from_iter(causes).join("\n  "))
    }

    /// What a rehearsal is to run. Of a plan from elsewhere, it tries the steps and compares nothing.
    pub(crate) fn to_rehearse(&self) -> rehearsal::Change {
        let Spec { name, steps, .. } = &self.planned.change;
        let has_meeting_point = self.analysis().is_some() && !self.files.is_empty() && !self.has_gap();
        rehearsal::Change {
            name: name.clone(),
            steps: steps.clone(),
            statements: self.analysis().map(lockstep_planner::Plan::plain_statements).unwrap_or_default(),
            meeting_point: has_meeting_point.then(|| steps_before_deployment(steps)),
        }
    }

    /// What its rehearsal has found.
    pub(crate) fn findings(&self) -> &[Problem] {
        if let Some(Rehearsal::Done { problems }) = &self.rehearsal { problems } else { &[] }
    }

    /// True when the change would stop half-way.
    pub fn fails(&self) -> bool {
        self.findings().iter().any(Problem::is_failure)
    }

    /// True for the failure of a step that the planner has written.
    pub(crate) fn is_planned_step(&self, finding: &Problem) -> bool {
        let (Problem::StepFails { step, .. } | Problem::RevertFails { step, .. }) = finding else { return false };
        self.basis != Basis::ByHand
            && self.planned.change.steps.iter().any(|own| own.name == *step && !own.is_as_written)
    }

    /// The planned file of an upgrade whose steps have the most bytes, with their number.
    pub(crate) fn largest_file(&self) -> Option<(String, usize)> {
        let steps = self.planned.change.steps.iter().zip(&self.planned.notes);
        largest_file(
            steps.filter_map(|(step, note)| Some((step, note.lines().into_iter().next()?.file?))),
            json_bytes,
        )
    }

    /// True when an opaque statement may break a release, for all that is known.
    pub fn has_unproved_statement(&self) -> bool {
        let is_opaque = |assessed: &Assessed| assessed.code == Hazard::Opaque.code();
        self.assessed.iter().any(is_opaque) && (self.comparison.is_none() || self.differs_by_opaque_statement())
    }

    /// True when the rehearsal has found a difference that only an opaque statement excuses.
    pub(crate) fn differs_by_opaque_statement(&self) -> bool {
        self.announced.iter().any(|difference| difference.effect != Effect::ApplicationFails)
    }

    /// True when the rehearsal found another schema than the statements give, in the end or at the meeting point.
    pub fn differs(&self) -> bool {
        self.findings().iter().any(|problem| {
            matches!(problem, Problem::EndsOtherwise { .. } | Problem::MissingAtMeetingPoint { .. })
        })
    }

    /// Where a release does not get what the plain files would give it, and the plan has not said so.
    pub fn unannounced(&self) -> impl Iterator<Item = &Difference> {
        let differences = self.comparison.iter().flat_map(|comparison| &comparison.differences);
        differences.filter(|difference| !self.announced.contains(difference))
    }

    /// The locks that make applications wait while a step goes through a table that is not known to be small, each with
    /// the position of its step.
    pub fn long_locks(&self) -> impl Iterator<Item = (usize, &Lock)> {
        let steps = self.planned.change.steps.iter().zip(&self.planned.notes).enumerate();
        steps.filter_map(|(position, (step, Note { impact, .. }))| {
            let is_long = step.is_heavy && (impact.scans || impact.rewrites);
            Some((position, impact.locks.iter().find(|lock| is_long && lock.stall == Stall::Throughout)?))
        })
    }

    /// The view of what a file holds.
    pub fn of(file: String, planned: lockstep_planner::Plan) -> Self {
        let named = |wanted: fn(&Step) -> bool| {
            planned.change.steps.iter().filter(|step| wanted(step)).map(|step| step.name.clone()).collect()
        };
        Self {
            approvals: named(|step| step.needs_approval),
            irreversible: named(Step::blocks_rollback),
            files: Vec::new(),
            reverts_by_hand: Vec::new(),
            basis: Basis::ByHand,
            engine_version: None,
            rehearsal: None,
            comparison: None,
            usage: Vec::new(),
            assessed: assess(&planned, Driver::default(), &[]),
            announced: Vec::new(),
            preliminary: None,
            cluster: None,
            file,
            planned: planned.clone().into(),
            origin: Origin::Here(Box::new(planned)),
        }
    }
}

/// As a command of the cluster's log has it.
pub(crate) fn json_bytes(value: &impl Serialize) -> usize {
    serde_json::to_vec(value).expect("a plan is plain data").len()
}

/// Adds to each plan what its rehearsal showed, and to each step what it will take if rows were copied.
pub(crate) fn add_rehearsal(plans: &mut [Plan], Outcome { mut findings, predictions, comparison, .. }: Outcome) {
    if let (Some(first), Some(mut comparison)) = (plans.first_mut(), comparison) {
        let is_announced = |one: &Difference| first.analysis().is_some_and(|analysis| analysis.announces(one));
        let is_named = |one: &Difference| first.analysis().is_some_and(|analysis| analysis.names(one));
        comparison.differences.retain(|one| one.effect == Effect::ApplicationFails || !is_named(one));
        first.announced = comparison.differences.iter().filter(|one| is_announced(one)).cloned().collect();
        first.comparison = Some(comparison);
    }
    let mut predictions: BTreeMap<(String, String), Prediction> =
        predictions.into_iter().map(|one| ((one.change, one.step), one.prediction)).collect();
    for plan in plans {
        let Spec { name, steps, .. } = &mut plan.planned.change;
        for step in steps {
            step.prediction = predictions.remove(&(name.clone(), step.name.clone()));
        }
        let problems = findings.extract_if(.., |finding| finding.change == *name);
        let problems: Vec<Problem> = problems.map(|finding| finding.problem).collect();
        let failure = problems.iter().find(|problem| problem.is_failure()).cloned();
        plan.rehearsal = Some(match (failure, &plan.basis) {
            // It may need what they are about to make.
            (Some(failure), Basis::Database { is_complete: false, .. }) => {
                Rehearsal::Impossible { reason: sentence!(FailsWithoutUnfinished { failure }) }
            }
            _ => Rehearsal::Done { problems },
        });
        if plan.fails() {
            // Those after it were not rehearsed.
            return;
        }
    }
}
