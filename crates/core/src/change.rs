//! Changes: what people submit, and how far each has come.

use crate::canary::Canary;
use crate::engine::Engine;
use crate::footprint::Footprint;
use crate::ids::{ChangeId, Timestamp, Version};
use crate::in_flight::{Measurement, RevertReason};
use crate::late_rows::Answer;
use crate::limits::Limits;
use crate::message::{Flaw, Reason};
use crate::source::Source;
use crate::step::{ClientRequirement, Phase, Step};
use crate::text;
use crate::upgrade::UpgradeFile;
use crate::wave::Wave;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What a person submits: a name and the planned steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spec {
    /// Unique in the cluster and stable, e.g. `0042_users_email`.
    pub name: String,
    /// The engine that the statements are written for.
    pub engine: Engine,
    /// One line for people.
    #[serde(default)]
    pub description: String,
    /// In the order in which they run. At least one.
    pub steps: Vec<Step>,
    /// A step that waits longer is shown BLOCKED; it is never forced. Milliseconds.
    #[serde(default = "block_deadline_default_ms")]
    pub block_deadline_ms: u64,
    /// How long the old form is kept after clients have left it, before a Contract step may prepare. Milliseconds; 0: not at all.
    /// `None`: as long as the agent says that takes the change in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_ms: Option<u64>,
    /// The file that it was made of, if it was made of one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Source>,
    /// Its own limits; for all others, those that each agent is configured with.
    #[serde(default, skip_serializing_if = "Limits::is_empty")]
    pub limits: Limits,
    /// What it writes and reads. `None`: not known; it passes no change, and none passes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub footprint: Option<Footprint>,
    /// True: runs before conflicting changes that have not begun, and does not wait for the heavy work of others.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_urgent: bool,
    /// How its steps are tried on one node first. `None`: the default of the agent that receives it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<Canary>,
    /// The groups of nodes that execute each step before the rest. They soak as [`Spec::canary`] says.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waves: Vec<Wave>,
}

/// The settings of the agent that receives a change. They go into the log with it: the state must not depend on how the agents
/// that read the log are configured.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Defaults {
    /// For [`Spec::retention_ms`].
    pub retention_ms: u64,
    /// For [`Spec::canary`].
    pub canary: Option<Canary>,
    /// See [`Change::heavy_steps_max`].
    pub heavy_steps_max: u32,
}

pub(crate) fn is_zero(number: &u64) -> bool {
    *number == 0
}

pub(crate) fn is_false(flag: &bool) -> bool {
    !*flag
}

fn block_deadline_default_ms() -> u64 {
    Spec::BLOCK_DEADLINE_DEFAULT_MS
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// Log index of its submission.
    pub id: ChangeId,
    /// As submitted.
    pub name: String,
    /// As submitted.
    pub description: String,
    /// As submitted.
    pub block_deadline_ms: u64,
    /// As submitted.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub retention_ms: u64,
    /// As submitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Source>,
    /// The files of an upgrade, in their order. Empty for any other change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<UpgradeFile>,
    /// As submitted.
    #[serde(default, skip_serializing_if = "Limits::is_empty")]
    pub limits: Limits,
    /// As submitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub footprint: Option<Footprint>,
    /// As submitted.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_urgent: bool,
    /// As submitted, or the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<Canary>,
    /// See [`Spec::waves`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waves: Vec<Wave>,
    /// Its heavy steps wait while this many others are being executed. 0 counts as 1.
    #[serde(default)]
    pub heavy_steps_max: u32,
    pub submitted_by: String,
    pub submitted_at: Timestamp,
    /// As submitted, then the steps that rollbacks and retries appended.
    pub steps: Vec<StepRecord>,
    /// Why it may not move forward, by name of the hold. A change with a hold is paused; reverting goes on.
    #[serde(default)]
    pub holds: BTreeMap<String, Hold>,
}

/// An operator's order not to move a change forward.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    pub reason: Reason,
    pub by: String,
    pub at: Timestamp,
}

impl Hold {
    /// What a hold is called unless its operator calls it something else.
    pub const NAME_DEFAULT: &str = "operator";
}

/// A step and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepRecord {
    pub step: Step,
    /// `Some(i)`: this step undoes the settled step at position `i` of the same change.
    #[serde(default)]
    pub rollback_of: Option<usize>,
    /// `Some(i)`: this step runs the step at position `i` of the same change again, which had come to nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_of: Option<usize>,
    /// True: an operator ordered the rollback that this step belongs to. Unused scaffolding is undone without an order.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_ordered: bool,
    /// Who approved it, if it needed that.
    #[serde(default)]
    pub approval: Option<Approval>,
    /// To its [question](Step::question).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<Answer>,
    /// How far it is.
    pub status: StepStatus,
    /// What each node reported when it executed: node name to measurement.
    #[serde(default)]
    pub measurements: BTreeMap<String, Measurement>,
}

/// An operator's consent to a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    pub by: String,
    pub at: Timestamp,
    /// True: also to run before the old form has been kept for as long as the change says.
    #[serde(default, skip_serializing_if = "is_false")]
    pub now: bool,
}

/// How far a step is. The stage of the step in flight is in [`crate::in_flight::InFlight`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum StepStatus {
    /// Its turn has not come.
    Queued,
    /// Its turn has come; it waits for an operator.
    AwaitingApproval { since: Timestamp },
    /// It is the step in flight.
    InFlight {
        /// The version that it makes.
        version: Version,
    },
    /// Every node holds it, every client acknowledged it.
    Settled {
        /// The version that it made.
        version: Version,
        at: Timestamp,
    },
    /// Undone on every node while it was in flight.
    Reverted {
        /// The version that it would have made.
        version: Version,
        at: Timestamp,
        reason: RevertReason,
    },
    /// Neither executed nor reverted on every node: an operator accepted the schema that each database had.
    Accepted {
        /// The version that it would have made.
        version: Version,
        at: Timestamp,
        by: String,
        reason: String,
    },
    /// Never started, because the change was cancelled, failed or rolled back.
    Cancelled,
    /// Settled, and later undone by a reverting step that settled too.
    RolledBack {
        /// The version that it had made.
        version: Version,
        /// The version that undid it.
        by: Version,
    },
}

/// The state of a change as a whole, derived from its steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// No step has started.
    Queued,
    /// The next step waits for an operator's approval.
    AwaitingApproval,
    /// Some steps are done and some are not.
    Running,
    /// Complete for applications; a hidden column or table is dropped later.
    Housekeeping,
    /// The step in flight is being undone.
    Reverting,
    /// All steps settled.
    Settled,
    /// A step was reverted; what came after it was cancelled.
    Reverted,
    /// A step could be neither executed nor reverted, and an operator accepted what there was; what came after it was cancelled.
    Accepted,
    /// Cancelled before any step was in flight, or between two steps.
    Cancelled,
    /// What had settled was undone by a rollback, whatever became of the later steps.
    RolledBack,
}

impl Status {
    /// True when nothing more will happen to the change without an operator.
    #[must_use]
    pub fn is_final(self) -> bool {
        matches!(self, Self::Settled | Self::Reverted | Self::Accepted | Self::Cancelled | Self::RolledBack)
    }

    /// As operators read it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::AwaitingApproval => "awaiting_approval",
            Self::Running => "running",
            Self::Housekeeping => "housekeeping",
            Self::Reverting => "reverting",
            Self::Settled => "settled",
            Self::Reverted => "reverted",
            Self::Accepted => "accepted",
            Self::Cancelled => "cancelled",
            Self::RolledBack => "rolled_back",
        }
    }
}

impl Change {
    /// True while an operator holds it.
    #[must_use]
    pub fn is_held(&self) -> bool {
        !self.holds.is_empty()
    }

    /// Position of the first step that has not started, if any.
    #[must_use]
    pub fn next_step(&self) -> Option<usize> {
        self.steps.iter().position(StepRecord::has_not_started)
    }

    /// Position of the step that an operator consents to who names none: the one whose turn it is, if it waits for consent; otherwise the
    /// first that needs an approval; and with `now`, if none does, the first that takes something away.
    #[must_use]
    pub fn next_consent(&self, now: bool) -> Option<usize> {
        let is_kept = |record: &StepRecord| now && record.is_contract();
        let waits = |index: &usize| {
            let record = &self.steps[*index];
            record.awaits_approval() || is_kept(record) && self.switched_at().is_some()
        };
        let first = |wanted: &dyn Fn(&StepRecord) -> bool| {
            self.steps.iter().position(|record| record.is_unfinished() && wanted(record))
        };
        self.next_step()
            .filter(waits)
            .or_else(|| first(&|record| record.step.needs_approval))
            .or_else(|| first(&is_kept))
    }

    /// The state of the change as a whole. `reverting` says whether its step in flight is being undone.
    #[must_use]
    pub fn status(&self, reverting: bool) -> Status {
        let any = |wanted: fn(&StepStatus) -> bool| self.steps.iter().any(|s| wanted(&s.status));
        let is_running = any(|s| matches!(s, StepStatus::InFlight { .. }));
        let is_queued = any(|s| matches!(s, StepStatus::Queued));
        if reverting || self.is_being_undone() {
            return Status::Reverting;
        }
        if self.only_keeps_journals() {
            return Status::Settled;
        }
        if is_running {
            return Status::Running;
        }
        if any(|s| matches!(s, StepStatus::AwaitingApproval { .. })) {
            return Status::AwaitingApproval;
        }
        if self.awaits_housekeeping() {
            return Status::Housekeeping;
        }
        if is_queued {
            let untouched = self.steps.iter().all(|s| s.status == StepStatus::Queued);
            return if untouched { Status::Queued } else { Status::Running };
        }
        self.final_status()
    }

    /// The state of a change of which nothing is left to do: what matters is what became of the steps that were submitted.
    fn final_status(&self) -> Status {
        if self.steps.iter().any(|record| matches!(record.status, StepStatus::Accepted { .. })) {
            return Status::Accepted;
        }
        let mut planned = self.planned().map(|index| &self.steps[index]);
        let is_settled = |record: &StepRecord| matches!(record.status, StepStatus::Settled { .. });
        let is_rolled_back = |record: &StepRecord| matches!(record.status, StepStatus::RolledBack { .. });
        let is_reverted = |record: &StepRecord| matches!(record.status, StepStatus::Reverted { .. });
        if self.left_to_undo().any(is_reverted) {
            return Status::Reverted;
        }
        // What has no revert stays after a rollback by force.
        let is_left = |record: &StepRecord| is_settled(record) && !record.step.blocks_rollback();
        // Scaffolding is undone without an order, too.
        let is_undone = |index: usize| {
            let has_order = || self.steps.iter().any(|undo| undo.is_ordered && undo.rollback_of == Some(index));
            let record = &self.steps[index];
            is_rolled_back(record) && (!record.step.is_scaffolding || self.was_complete() || has_order())
        };
        if self.planned().any(is_undone) && !planned.clone().any(is_left) {
            return Status::RolledBack;
        }
        if planned.clone().any(is_reverted) {
            return Status::Reverted;
        }
        if planned.all(is_settled) { Status::Settled } else { Status::Cancelled }
    }

    /// Positions of the steps that were submitted, each at its newest try, in the order of the plan.
    pub fn planned(&self) -> impl Iterator<Item = usize> + Clone + '_ {
        let is_retried = |index| self.steps.iter().any(|record| record.retry_of == Some(index));
        (0..self.steps.len()).filter(move |index| !self.steps[*index].is_rollback() && !is_retried(*index))
    }

    /// True while at least one of its steps is in effect.
    #[must_use]
    pub fn is_in_effect(&self) -> bool {
        self.steps
            .iter()
            .any(|record| !record.is_rollback() && matches!(record.status, StepStatus::Settled { .. }))
    }

    /// When it last moved: its newest step settled, or it was submitted.
    pub(crate) fn moved_at(&self) -> Timestamp {
        let settled = self.steps.iter().filter_map(|record| match record.status {
            StepStatus::Settled { at, .. } => Some(at),
            _ => None,
        });
        settled.max().unwrap_or(self.submitted_at)
    }

    /// True if all that was submitted had settled, whether it was rolled back since or not.
    pub(crate) fn was_complete(&self) -> bool {
        self.planned().filter(|index| !self.steps[*index].drops_journals()).all(|index| {
            matches!(self.steps[index].status, StepStatus::Settled { .. } | StepStatus::RolledBack { .. })
        })
    }

    /// Reverting steps of a rollback that failed: what they were to undo is still in effect. None once the change was resumed.
    pub fn left_to_undo(&self) -> impl Iterator<Item = &StepRecord> {
        self.steps.iter().rev().take_while(|record| record.is_rollback()).filter(|record| {
            let is_in_vain = matches!(record.status, StepStatus::Reverted { .. } | StepStatus::Cancelled);
            is_in_vain && record.rollback_of.is_some_and(|index| self.settled_version(index).is_some())
        })
    }

    /// The version that step `index` made, if it settled and was not undone.
    #[must_use]
    pub fn settled_version(&self, index: usize) -> Option<Version> {
        match self.steps.get(index)?.status {
            StepStatus::Settled { version, .. } => Some(version),
            _ => None,
        }
    }
}

impl StepRecord {
    /// The phase that clients are in once this step settled: a rollback of a phase puts them before it.
    #[must_use]
    pub fn is_rollback(&self) -> bool {
        self.rollback_of.is_some()
    }

    /// True when clients must understand the change to run at this step's version.
    #[must_use]
    pub fn requires_understanding(&self) -> bool {
        !self.is_rollback() && self.step.requires == ClientRequirement::Understands
    }

    /// True when the step waits for running clients that do not know the change.
    #[must_use]
    pub fn awaits_clients(&self) -> bool {
        !self.is_rollback() && self.step.requires != ClientRequirement::Nothing
    }

    /// True when the step takes a form away that clients could be using.
    #[must_use]
    pub fn is_contract(&self) -> bool {
        self.step.phase == Phase::Contract && !self.is_rollback()
    }
}

impl StepRecord {
    pub(crate) fn queued(step: Step) -> Self {
        Self {
            step,
            rollback_of: None,
            retry_of: None,
            is_ordered: false,
            approval: None,
            answer: None,
            status: StepStatus::Queued,
            measurements: BTreeMap::new(),
        }
    }

    /// True when it needs an operator's consent, has not got it, and has not started.
    #[must_use]
    pub fn awaits_approval(&self) -> bool {
        self.has_not_started() && self.step.needs_approval && self.approval.is_none()
    }

    /// True when an approval, with `now` also of an early start, would add something.
    pub(crate) fn lacks_consent(&self, now: bool) -> bool {
        let is_wanted = self.step.needs_approval || now && self.is_contract();
        let is_given = |approval: &Approval| !now || approval.now || !self.has_not_started();
        self.is_unfinished() && is_wanted && !self.approval.as_ref().is_some_and(is_given)
    }

    pub(crate) fn has_not_started(&self) -> bool {
        matches!(self.status, StepStatus::Queued | StepStatus::AwaitingApproval { .. })
    }

    /// True when it has not come to its end.
    #[must_use]
    pub fn is_unfinished(&self) -> bool {
        self.has_not_started() || matches!(self.status, StepStatus::InFlight { .. })
    }
}

/// Of so many nodes, those that took longest, a step that is over keeps the measurements.
pub const MEASUREMENTS_MAX: usize = 8;

/// The name under which the measurements of all other nodes are kept together: sums of rows and batches, the largest of all else.
pub const OTHER_NODES: &str = "(other nodes)";

impl StepRecord {
    /// What a step cost must not grow with the cluster, for ever.
    pub(crate) fn bound_measurements(&mut self) {
        if self.measurements.len() <= MEASUREMENTS_MAX {
            return;
        }
        let mut kept: Vec<_> = std::mem::take(&mut self.measurements).into_iter().collect();
        kept.sort_by_key(|(_, measured)| std::cmp::Reverse(measured.duration_ms));
        let others = kept.split_off(MEASUREMENTS_MAX).into_iter().map(|(_, measured)| measured);
        let together = others.reduce(|one, other| Measurement {
            duration_ms: one.duration_ms.max(other.duration_ms),
            lock_wait_ms: one.lock_wait_ms.max(other.lock_wait_ms),
            attempts: one.attempts.max(other.attempts),
            rows: one.rows.saturating_add(other.rows),
            batches: one.batches.saturating_add(other.batches),
            blocked_sessions_max: one.blocked_sessions_max.max(other.blocked_sessions_max),
            log_bytes: one.log_bytes.max(other.log_bytes),
            disk_bytes: one.disk_bytes.max(other.disk_bytes),
        });
        self.measurements = kept.into_iter().collect();
        self.measurements.extend(together.map(|together| (OTHER_NODES.to_owned(), together)));
    }
}

/// How many steps a change may have.
pub const STEPS_MAX: usize = 500;

/// How large a command may be, as JSON. It becomes one entry of the log.
pub const COMMAND_BYTES_MAX: usize = 960 * 1024;

/// How long the name of a change may be, in bytes.
pub const NAME_BYTES_MAX: usize = 200;

/// True when a change may have this name.
pub(crate) fn is_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_plain)
}

impl Spec {
    /// A change with the cluster's own limits and times. It has no footprint, so it conflicts with every other change.
    #[must_use]
    pub fn new(name: impl Into<String>, engine: Engine, steps: Vec<Step>) -> Self {
        Self {
            name: name.into(),
            engine,
            description: String::new(),
            steps,
            block_deadline_ms: Self::BLOCK_DEADLINE_DEFAULT_MS,
            retention_ms: None,
            source: None,
            limits: Limits::default(),
            footprint: None,
            is_urgent: false,
            canary: None,
            waves: Vec::new(),
        }
    }

    /// True when it runs a file as written.
    #[must_use]
    pub fn has_file_as_written(&self) -> bool {
        self.steps.iter().any(|step| step.is_as_written)
    }

    /// True when it takes something away that clients are told to leave first.
    #[must_use]
    pub fn keeps_old_form(&self) -> bool {
        let is_switch = |step: &Step| matches!(step.phase, Phase::SwitchWrites | Phase::SwitchReads);
        let is_lost =
            |step: &Step| step.phase == Phase::Contract && !step.restores_at_once && !step.skips_retention;
        self.steps.iter().any(is_switch) && self.steps.iter().any(is_lost)
    }

    /// How long a step may wait before it is shown BLOCKED, when the change does not say: 15 minutes.
    pub const BLOCK_DEADLINE_DEFAULT_MS: u64 = 15 * 60 * 1_000;

    /// What is wrong with it, naming the place; `None` if nothing is.
    #[must_use]
    pub fn problem(&self) -> Option<Flaw> {
        if !is_name(&self.name) {
            return Some(Flaw::ChangeName);
        }
        if self.steps.is_empty() || self.steps.len() > STEPS_MAX {
            return Some(Flaw::StepCount { steps: self.steps.len() });
        }
        let parts = [self.source.as_ref().and_then(Source::problem), self.limits.problem()];
        if let Some(problem) = parts.into_iter().flatten().next() {
            return Some(problem);
        }
        if let Some(text::Problem { field, problem }) = text::problem(self) {
            return Some(Flaw::Text { field, flaw: problem });
        }
        let mut names = BTreeSet::new();
        self.steps.iter().enumerate().find_map(|(index, step)| {
            let problem = if names.insert(&step.name) { step.problem() } else { Some(Flaw::NameTaken) };
            let substeps_fit =
                step.substeps.is_empty() || (self.engine == Engine::Postgres && step.substeps_fit());
            let problem = problem.or((!substeps_fit).then_some(Flaw::Substeps));
            problem.map(|flaw| Flaw::Step { number: index + 1, step: step.name.clone(), flaw: flaw.into() })
        })
    }
}
