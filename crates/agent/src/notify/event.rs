//! A notice in words. Its fields are the JSON that receivers read: docs/operate/notifications.md describes them.

use super::{rfc3339, stable_id};
use crate::view::{self, Surroundings};
use lockstep_core::advice::{Advice, RemedyCommand};
use lockstep_core::blocker::CauseKind;
use lockstep_core::change::{Change, StepRecord, StepStatus};
use lockstep_core::message::{Action, Remedy};
use lockstep_core::node::Status;
use lockstep_core::notice::{Notice, Occasion, Topic};
use lockstep_core::objects::listed;
use lockstep_core::{State, audit};
use lockstep_presentation::{Stretch, sentence};
use serde::Serialize;
use std::ops::Range;

/// A step may wait for a thousand nodes.
const BLOCKERS_MAX: usize = 20;

#[derive(Clone, Debug, Serialize)]
pub(super) struct Event {
    /// The same for every attempt, by any leader.
    pub(super) id: String,
    pub(super) event: Occasion,
    pub(super) time: String,
    pub(super) cluster_id: String,
    pub(super) label: Option<String>,
    #[serde(flatten)]
    pub(super) subject: Subject,
    /// The step that waits, or that was reverted or accepted.
    pub(super) step: Option<String>,
    /// Why the change has not settled, or the node is quarantined.
    pub(super) reason: Option<String>,
    /// True when the reverted step belongs to a rollback: the change is still in effect, wholly or in part.
    pub(super) has_failed_rollback: bool,
    /// What the step or the node waits for now; empty if it has moved on since.
    pub(super) blockers: Vec<Blocker>,
    pub(super) blockers_left_out: usize,
}

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub(super) enum Subject {
    Change {
        change: String,
        description: String,
        submitted_by: String,
        files: Vec<String>,
        release: Option<String>,
        /// Where an upgrade is now. Only for people.
        #[serde(skip)]
        stretch: Option<Stretch>,
    },
    Node {
        node: String,
    },
}

impl Subject {
    /// The first part of an event's type.
    pub(super) fn kind(&self) -> &'static str {
        match self {
            Self::Change { .. } => "change",
            Self::Node { .. } => "node",
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Blocker {
    pub(super) who: String,
    pub(super) cause: Option<CauseKind>,
    pub(super) reason: String,
    pub(super) remedy: String,
    pub(super) remedies: Vec<RemedyCommand>,
}

impl Event {
    pub(super) fn of(state: &State, notice: &Notice, label: Option<&str>, around: &Surroundings) -> Self {
        let cluster_id = state.cluster().map(|cluster| cluster.id.clone()).unwrap_or_default();
        let (key, subject, (step, reason), mut blockers) = match &notice.topic {
            Topic::Change { change, steps } => {
                let change = &state.changes()[change];
                let subject = Subject::Change {
                    change: change.name.clone(),
                    description: change.description.clone(),
                    submitted_by: change.submitted_by.clone(),
                    files: change.files.iter().map(|file| file.name.clone()).collect(),
                    release: state.release_of(change).map(ToString::to_string),
                    stretch: Stretch::of(change),
                };
                let waits = notice.occasion.is_wait().then(|| step_blockers(state, change, steps.start, around));
                let details = step_and_reason(state, change, steps, notice);
                (change.id.to_string(), subject, details, waits.unwrap_or_default())
            }
            Topic::Node { node, reason } => {
                let subject = Subject::Node { node: node.clone() };
                (node.clone(), subject, (None, Some(reason.clone())), Vec::from_iter(quarantine(state, node)))
            }
        };
        let blockers_left_out = blockers.len().saturating_sub(BLOCKERS_MAX);
        blockers.truncate(BLOCKERS_MAX);
        // Numbers begin again when a webhook is removed and added, or the cluster is restored from a backup.
        let name = format!("{cluster_id}/{key}/{}/{}", notice.number, notice.at);
        Self {
            id: format!("evt_{}", stable_id(&name, 16)),
            event: notice.occasion,
            time: rfc3339(notice.at),
            cluster_id,
            label: label.map(str::to_owned),
            subject,
            step,
            reason,
            has_failed_rollback: has_failed_rollback(state, notice),
            blockers,
            blockers_left_out,
        }
    }

    /// One sentence, with the names of the release, change or node between these quotes. It has no other text from outside, and names
    /// have only letters, digits, `_`, `-`, `+` and `.`.
    pub(super) fn summary(&self, quote: &str) -> String {
        let what = match self.event {
            Occasion::NeedsApproval => "needs approval",
            Occasion::Blocked => "is blocked",
            Occasion::Applied => "is applied; only housekeeping is left",
            Occasion::Settled => "has settled",
            Occasion::Reverted if self.has_failed_rollback => "is still in effect: its rollback failed",
            Occasion::Reverted => "was reverted",
            Occasion::Cancelled => "was cancelled",
            Occasion::RolledBack => "was rolled back",
            Occasion::Accepted => "was accepted as it is",
            Occasion::Quarantined => "was quarantined",
            Occasion::Parked => "was parked: changes go on without it",
        };
        let label = self.label.as_ref().map(|label| format!("[{label}] ")).unwrap_or_default();
        match &self.subject {
            Subject::Change { change, release: Some(release), .. } => {
                format!("{label}Release {quote}{release}{quote} ({quote}{change}{quote}) {what}")
            }
            Subject::Change { change, .. } => format!("{label}Change {quote}{change}{quote} {what}"),
            Subject::Node { node } => format!("{label}Node {quote}{node}{quote} {what}"),
        }
    }

    /// Lines for people, with no more than so many blockers. Not escaped.
    pub(super) fn details(&self, blockers_max: usize) -> Vec<String> {
        let mut lines = Vec::new();
        if let Subject::Change { description, submitted_by, files, stretch, .. } = &self.subject {
            lines.extend(description.lines().next().map(str::to_owned));
            lines.extend((!files.is_empty()).then(|| format!("upgrade of: {}", listed(files))));
            lines.extend(stretch.map(|stretch| format!("now at: {stretch} ({})", stretch.explanation())));
            lines.push(format!("submitted by: {submitted_by}"));
        }
        lines.extend(self.step.as_ref().map(|step| format!("step: {step}")));
        lines.extend(self.reason.as_ref().map(|reason| format!("reason: {reason}")));
        for Blocker { who, reason, remedy, .. } in self.blockers.iter().take(blockers_max) {
            lines.extend([format!("waits for {who}: {reason}"), format!("hint: {remedy}")]);
        }
        let more = self.blockers.len().saturating_sub(blockers_max) + self.blockers_left_out;
        if more > 0 {
            lines.push(sentence!(MoreBlockersInChat { more }));
        } else if self.event.is_wait() && self.event != Occasion::Parked && self.blockers.is_empty() {
            lines.push("it has moved on since".to_owned());
        } else if let (Occasion::Reverted | Occasion::Accepted, Subject::Change { change, .. }) =
            (self.event, &self.subject)
        {
            lines.push(sentence!(ShowChangeInChat { change }));
        }
        lines
    }
}

/// Empty if the change is no longer at that step.
fn step_blockers(state: &State, change: &Change, step: usize, around: &Surroundings) -> Vec<Blocker> {
    let gate = view::gate::gate_of(state, change.id, around).map(|view| view.gate);
    let blockers = gate.filter(|gate| gate.step == step).into_iter().flat_map(|gate| gate.blockers);
    Vec::from_iter(blockers.map(|blocker| Blocker {
        who: lockstep_proto::view::who(&blocker),
        cause: blocker.cause,
        reason: blocker.reason,
        remedy: blocker.remedy,
        remedies: blocker.remedies,
    }))
}

/// `None` if the node has caught up since, or was removed.
fn quarantine(state: &State, node: &str) -> Option<Blocker> {
    let Advice { text: remedy, commands: remedies } = Remedy::ShowNode { node }.advice();
    matches!(state.node_named(node)?.status, Status::Quarantined { .. }).then(|| Blocker {
        who: format!("node {node}"),
        reason: "no change moves forward until it has caught up or is removed".to_owned(),
        cause: Some(CauseKind::Quarantined),
        remedy,
        remedies,
    })
}

fn step_and_reason(
    state: &State,
    change: &Change,
    steps: &Range<usize>,
    notice: &Notice,
) -> (Option<String>, Option<String>) {
    let steps = &change.steps[steps.clone()];
    match notice.occasion {
        Occasion::NeedsApproval | Occasion::Blocked => {
            (steps.first().map(|record| record.step.name.clone()), None)
        }
        Occasion::Applied | Occasion::Settled | Occasion::Quarantined | Occasion::Parked => (None, None),
        Occasion::Cancelled | Occasion::RolledBack => (None, order(state, change, notice)),
        Occasion::Reverted | Occasion::Accepted => {
            let failed =
                steps.iter().rev().find_map(|record| Some((record.step.name.clone(), failure(&record.status)?)));
            let (step, reason) = failed.unzip();
            (step, reason.or_else(|| order(state, change, notice)))
        }
    }
}

/// By the steps of the notice: the change may have moved on since.
fn has_failed_rollback(state: &State, notice: &Notice) -> bool {
    let (Topic::Change { change, steps }, Occasion::Reverted) = (&notice.topic, notice.occasion) else {
        return false;
    };
    let steps = &state.changes()[change].steps[steps.clone()];
    steps.iter().rfind(|record| failure(&record.status).is_some()).is_some_and(StepRecord::is_rollback)
}

/// Why a step that had started did not settle.
pub(super) fn failure(status: &StepStatus) -> Option<String> {
    match status {
        StepStatus::Reverted { reason, .. } => Some(reason.to_string()),
        StepStatus::Accepted { by, reason, .. } => Some(format!("accepted as it is by {by}: {reason}")),
        _ => None,
    }
}

/// Who cancelled the change or rolled it back, and why.
fn order(state: &State, change: &Change, notice: &Notice) -> Option<String> {
    let is_meant = |record: &&audit::Record| match &record.action {
        Action::Cancel { change: name } | Action::RollBack { change: name, .. } => {
            *name == change.name && record.at <= notice.at
        }
        _ => false,
    };
    let record = state.audit().iter().rfind(is_meant)?;
    Some(format!("ordered by {}: {}", record.actor, record.reason))
}
