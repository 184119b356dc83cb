//! Views of changes, of what they wait for, and of the version log.

use super::NodeProgress;
use lockstep_core::blocker::{Blocker, Subject};
use lockstep_core::change::{self, Status, StepRecord, StepStatus};
use lockstep_core::in_flight::InFlight;
use lockstep_core::step::Phase;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_core::{ChangeId, Footprint, LogIndex, NodeId, SessionId, Timestamp, blocker, version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A change as it is at `revision`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// From the replicated state.
    #[serde(flatten)]
    pub change: change::Change,
    /// The state of the change as a whole.
    pub status: Status,
    /// True when a step of its rollback failed or was cancelled, so that the change is still in effect, wholly or in part. `status` is
    /// then [`Status::Reverting`] or [`Status::Reverted`].
    #[serde(default)]
    pub has_failed_rollback: bool,
    /// Its step in flight, if it has one.
    pub in_flight: Option<InFlight>,
    /// What it waits for, if it waits.
    pub gate: Option<Gate>,
    /// How far nodes are with long work on its step in flight; told by the leader only.
    pub progress: Vec<NodeProgress>,
    /// Names of the nodes that `in_flight` mentions.
    pub node_names: BTreeMap<NodeId, String>,
    /// `app/instance` of the sessions that `in_flight` mentions.
    pub session_titles: BTreeMap<SessionId, String>,
    /// Why a retry would be refused now, of a change that failed or was cancelled; `None` when it would not.
    pub retry_problem: Option<String>,
    /// Why a rollback would be refused now, of a change that failed or was cancelled; `None` when it would not.
    pub rollback_problem: Option<String>,
    /// Names of the changes that must be rolled back before this one, in that order.
    pub dependents: Vec<String>,
    /// Log index up to which the answering agent had applied.
    pub revision: LogIndex,
    /// For an upgrade, the release for which it was prepared, e.g. `shop 1.43`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
}

/// What the next move waits for, and whether it waits for too long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gate {
    /// From the replicated state.
    #[serde(flatten)]
    pub gate: blocker::Gate,
    /// True when it has waited beyond its change's deadline, and not just for nodes that are making progress.
    pub is_blocked: bool,
    /// The cluster's time when this was so: ages are counted from here, not by the clock of whoever reads them.
    pub now: Timestamp,
    /// For an upgrade, the release for which it was prepared, e.g. `shop 1.43`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
}

impl Gate {
    /// The view of a gate at a time.
    #[must_use]
    pub fn at(gate: blocker::Gate, now: Timestamp) -> Self {
        let is_blocked = now >= gate.blocked_at;
        Self { gate, is_blocked, now, release: None }
    }

    /// The same with its times moved to another clock, which shows `now` at this moment.
    #[must_use]
    pub fn by_clock(&self, now: Timestamp) -> Self {
        let moved = |time: Timestamp| Timestamp((now.0 + time.0).saturating_sub(self.now.0));
        let mut gate = self.gate.clone();
        (gate.since, gate.blocked_at) = (moved(gate.since), moved(gate.blocked_at));
        gate.blockers.iter_mut().for_each(|blocker| blocker.since = moved(blocker.since));
        Self { gate, is_blocked: self.is_blocked, now, release: self.release.clone() }
    }
}

/// Kind and name of a blocker, for people.
#[must_use]
pub fn who(blocker: &Blocker) -> String {
    let name = &blocker.name;
    match blocker.subject {
        Subject::Node(_) => format!("node {name}"),
        Subject::Session(id) => format!("session {id} ({name})"),
        Subject::Operator(_) => "an operator".to_owned(),
        Subject::Change(_) => format!("change {name}"),
        Subject::Time(_) => "retention time".to_owned(),
        Subject::Release => format!("release {name}"),
        Subject::Connection => format!("connection of {name}"),
        Subject::Cluster => "the cluster".to_owned(),
    }
}

/// How it is when an order changed nothing, because it is so already.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unchanged {
    /// How, and by whom if somebody made it so.
    pub state: String,
    /// Since when, if that is known.
    pub since: Option<Timestamp>,
}

/// A change in one line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSummary {
    /// Log index of its submission.
    pub id: ChangeId,
    /// Name of the change.
    pub name: String,
    /// One line for people.
    pub description: String,
    /// The state of the change as a whole.
    pub status: Status,
    /// See [`Change::has_failed_rollback`].
    #[serde(default)]
    pub has_failed_rollback: bool,
    /// True while an operator holds it.
    pub is_held: bool,
    /// Number of its steps.
    pub steps_total: usize,
    /// How many of them settled and were not undone.
    pub steps_settled: usize,
    /// Who submitted it.
    pub submitted_by: String,
    /// Time of the submission.
    pub submitted_at: Timestamp,
    /// What it writes and reads, until it has ended and left nothing half-made. `None`: not known, or ended.
    pub footprint: Option<Footprint>,
    /// The files of an upgrade, in their order. Empty for any other change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<UpgradeFile>,
    /// For an upgrade, the release for which it was prepared, e.g. `shop 1.43`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
}

impl ChangeSummary {
    /// The line of a change. `reverting` says whether its step in flight is being undone.
    #[must_use]
    pub fn of(change: &change::Change, reverting: bool) -> Self {
        Self {
            id: change.id,
            name: change.name.clone(),
            description: change.description.clone(),
            status: change.status(reverting),
            has_failed_rollback: has_failed_rollback(change, reverting),
            is_held: change.is_held(),
            steps_total: change.planned().count(),
            steps_settled: change.planned().filter(|index| change.settled_version(*index).is_some()).count(),
            submitted_by: change.submitted_by.clone(),
            submitted_at: change.submitted_at,
            files: change.files.clone(),
            release: None,
            footprint: change.footprint.clone().filter(|_| match change.status(reverting) {
                Status::Cancelled | Status::Reverted => change.is_in_effect(),
                status => !status.is_final(),
            }),
        }
    }
}

fn has_failed_rollback(change: &change::Change, reverting: bool) -> bool {
    let is_undoing =
        |record: &StepRecord| record.is_rollback() && matches!(record.status, StepStatus::InFlight { .. });
    match change.status(reverting) {
        Status::Reverting => reverting && change.steps.iter().any(is_undoing),
        Status::Reverted => change.left_to_undo().next().is_some(),
        _ => false,
    }
}

/// An entry of the version log, with the names that belong to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    /// From the replicated state.
    #[serde(flatten)]
    pub entry: version::Entry,
    /// The change's name.
    pub change_name: String,
    /// The step's name.
    pub step_name: String,
    /// The step's phase.
    pub phase: Phase,
}
