//! How far a change is, in the few lines that a person follows. Pure.

use super::{Target, Verdict};
use crate::render::{status_words, time, who};
use lockstep_core::blocker::{Blocker, CauseKind, Subject};
use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::in_flight::{InFlight, Preparation, Stage};
use lockstep_core::step::Action;
use lockstep_core::{NodeId, Step, Timestamp};
use lockstep_presentation::{StepState, is_hindered, sentence};
use lockstep_proto::view::{Change, NodeProgress};
use std::collections::{BTreeMap, BTreeSet};

/// Blockers that are named; `lockstep cluster why` has all.
const BLOCKERS_SHOWN_MAX: usize = 5;

/// Nodes that get a line of their own.
const NODES_SHOWN_MAX: usize = 12;

/// A node that has not answered for so long is named as a blocker, unless it reports work that nothing hinders.
const AT_WORK_MS: u64 = 10_000;

/// How far a change is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Snapshot {
    /// Steps that are done, and all.
    pub(crate) steps: (usize, usize),
    /// The step that moves or waits, and how far it is.
    pub(crate) headline: String,
    /// The step alone, with its state only if that needs a person.
    pub(crate) step: String,
    /// Since when it is there.
    pub(crate) since: Option<Timestamp>,
    /// True when it is there for too long.
    pub(crate) is_blocked: bool,
    /// One for each node of the step in flight, by name. In a fleet: one for all, and those that count rows.
    pub(crate) nodes: Vec<NodeLine>,
    /// Whom it waits for; nodes that are simply at work are not among them.
    pub(crate) blockers: Vec<BlockerLine>,
    /// How many more there are.
    pub(crate) blockers_left_out: usize,
}

/// Whom it waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BlockerLine {
    /// Lines with the same key are about the same blocker.
    pub(crate) key: String,
    /// Why, and on a second line what to do.
    pub(crate) text: String,
}

/// How far one node is with the step in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeLine {
    pub(crate) name: String,
    pub(crate) text: String,
    /// Done and all, if that is known; in rows, or 1 of 1.
    pub(crate) share: Option<(u64, u64)>,
    /// True once the node has reported its part. A total of rows is only an estimate.
    pub(crate) is_done: bool,
}

impl Snapshot {
    /// How far a change is now.
    pub(crate) fn of(view: &Change, now: Timestamp) -> Self {
        let mut blockers = blockers(view, now);
        let blockers_left_out = blockers.len().saturating_sub(BLOCKERS_SHOWN_MAX);
        blockers.truncate(BLOCKERS_SHOWN_MAX);
        let is_done = |record: &&StepRecord| !record.is_unfinished();
        Self {
            steps: (view.change.steps.iter().filter(is_done).count(), view.change.steps.len()),
            headline: headline(view),
            step: step(view),
            since: view.gate.as_ref().map(|gate| gate.gate.since).or(view.in_flight.as_ref().map(|f| f.since)),
            is_blocked: view.gate.as_ref().is_some_and(|gate| gate.is_blocked),
            nodes: view.in_flight.as_ref().map(|flight| nodes(view, flight)).unwrap_or_default(),
            blockers,
            blockers_left_out,
        }
    }

    /// The headline with its age and whether that is too long.
    pub(crate) fn dated_headline(&self, now: Timestamp) -> String {
        let age = self.since.map(|since| format!(" for {}", time::age(since, now))).unwrap_or_default();
        let flag = if self.is_blocked { " BLOCKED" } else { "" };
        format!("{}{age}{flag}", self.headline)
    }
}

fn headline(view: &Change) -> String {
    let total = view.change.steps.len();
    let words = status_words(view.status, view.has_failed_rollback);
    let Some(index) = current(view) else { return words };
    let record = &view.change.steps[index];
    let state = match (&view.in_flight, &record.status) {
        (Some(flight), StepStatus::InFlight { version }) => format!("{}, version {version}", flight.stage.name()),
        _ => StepState::of(record).to_string(),
    };
    let paused = if view.change.is_held() { ", PAUSED" } else { "" };
    format!("step {} of {total}: {} ({}): {state}{paused}", index + 1, record.step.name, record.step.phase)
}

fn step(view: &Change) -> String {
    let Some(index) = current(view) else { return headline(view) };
    let record = &view.change.steps[index];
    let state = match (view.in_flight.as_ref().map(|flight| &flight.stage), StepState::of(record)) {
        _ if view.change.is_held() => ": PAUSED",
        (Some(Stage::Reverting { .. }), _) => ": failed or cancelled, reverting",
        (_, StepState::AwaitingApproval) => ": awaiting approval",
        _ => "",
    };
    format!("step {} of {}: {}{state}", index + 1, view.change.steps.len(), work(view, record))
}

/// What a step does. The name alone would promise too much if the step runs no SQL.
fn work(view: &Change, record: &StepRecord) -> String {
    let step = &record.step;
    let is_idle = step.forward == Action::Nothing && step.job.is_none() && step.preconditions.is_empty();
    match record.rollback_of.map(|index| &view.change.steps[index].step) {
        Some(Step { job: Some(job), .. }) => format!("job {job} is not reverted: its changes stay"),
        Some(undone) if step.stays_after_rollback || undone.revert.is_none() => {
            format!("keep the result of `{}`", undone.name)
        }
        Some(undone) if is_idle => format!("nothing to revert for `{}`", undone.name),
        Some(undone) => format!("revert `{}`", undone.name),
        None if is_idle && step.revert != Some(Action::Nothing) => {
            "skipped (only needed for a rollback)".to_owned()
        }
        None => step.name.clone(),
    }
}

/// Position of the step that is in flight or next; `None` when the change is at its end.
fn current(view: &Change) -> Option<usize> {
    let in_flight =
        view.change.steps.iter().position(|record| matches!(record.status, StepStatus::InFlight { .. }));
    in_flight.or_else(|| (!view.status.is_final()).then(|| view.change.next_step()).flatten())
}

/// All nodes that the step in flight, a progress report or a blocker mentions.
fn nodes(view: &Change, flight: &InFlight) -> Vec<NodeLine> {
    let mut names: BTreeMap<NodeId, &str> =
        view.node_names.iter().map(|(id, name)| (*id, name.as_str())).collect();
    names.extend(view.progress.iter().map(|report| (report.node, report.node_name.as_str())));
    let mut reasons = BTreeMap::new();
    for blocker in view.gate.iter().flat_map(|gate| &gate.gate.blockers) {
        if let Subject::Node(id) = blocker.subject {
            names.insert(id, &blocker.name);
            reasons.entry(id).or_insert(&blocker.reason);
        }
    }
    let reports = view.progress.iter().filter(|report| report.work.version == Some(flight.version));
    let reports = BTreeMap::from_iter(reports.map(|report| (report.node, report)));
    let line = |(id, name)| node(flight, id, name, reports.get(&id).copied(), reasons.get(&id).copied());
    let mut lines: Vec<NodeLine> = names.into_iter().map(line).collect();
    lines.sort_by(|a, b| a.name.cmp(&b.name));
    if lines.len() > NODES_SHOWN_MAX { of_fleet(lines, &flight.stage) } else { lines }
}

/// One line for all, then the nodes that count rows.
fn of_fleet(lines: Vec<NodeLine>, stage: &Stage) -> Vec<NodeLine> {
    let state = if matches!(stage, Stage::Preparing { .. }) { "ready" } else { "done" };
    let (done, total) = (lines.iter().filter(|line| line.is_done).count() as u64, lines.len() as u64);
    let all = NodeLine {
        name: "all nodes".to_owned(),
        text: format!("{done} of {total} {state}"),
        share: Some((done, total)),
        is_done: done == total,
    };
    let counting = lines.into_iter().filter(|line| line.share.is_some() && !line.is_done);
    std::iter::once(all).chain(counting).take(NODES_SHOWN_MAX).collect()
}

fn node(
    flight: &InFlight,
    id: NodeId,
    name: &str,
    report: Option<&NodeProgress>,
    reason: Option<&String>,
) -> NodeLine {
    let done =
        |text: &str| NodeLine { name: name.to_owned(), text: text.to_owned(), share: Some((1, 1)), is_done: true };
    let finished = match &flight.stage {
        Stage::Preparing { reports } => {
            matches!(reports.get(&id), Some(Preparation::Ready)).then(|| done("ready"))
        }
        Stage::Executing { executed, .. } => {
            executed.get(&id).map(|cost| done(&format!("executed in {}", time::duration(cost.duration_ms))))
        }
        Stage::Settling { .. } => Some(done("done")),
        Stage::Reverting { reverted, .. } => reverted.contains(&id).then(|| done("reverted")),
    };
    if let Some(line) = finished {
        return line;
    }
    let text =
        report.map(ToString::to_string).or(reason.cloned()).unwrap_or_else(|| flight.stage.name().to_owned());
    let share = report.and_then(|report| Some((report.work.rows_done, report.work.rows_total?)));
    NodeLine { name: name.to_owned(), text, share, is_done: false }
}

/// Everybody but the nodes that are at work: their lines tell how far they are.
fn blockers(view: &Change, now: Timestamp) -> Vec<BlockerLine> {
    let Some(waiting) = &view.gate else { return Vec::new() };
    let recent = view.progress.iter().filter(|report| report.age_ms < AT_WORK_MS);
    let advancing =
        BTreeSet::from_iter(recent.filter(|report| !is_hindered(&report.work)).map(|report| report.node));
    let named =
        waiting.gate.blockers.iter().filter(|blocker| waiting.is_blocked || !is_at_work(&advancing, blocker, now));
    // In a soak, one node stands for its wave, and one for the nodes that it is compared with.
    let is_soaking = |blocker: &Blocker| blocker.cause == Some(CauseKind::Soaking) && !waiting.is_blocked;
    let mut soaks = BTreeSet::new();
    named
        .filter(|blocker| !is_soaking(blocker) || soaks.insert(&blocker.reason))
        .map(|blocker| BlockerLine {
            key: if is_soaking(blocker) { blocker.reason.clone() } else { who(blocker) },
            text: format!("waits for {}: {}\n  -> {}", who(blocker), blocker.reason, blocker.remedy),
        })
        .collect()
}

fn is_at_work(advancing: &BTreeSet<NodeId>, blocker: &Blocker, now: Timestamp) -> bool {
    let Subject::Node(node) = blocker.subject else { return false };
    let is_recent = now.since_ms(blocker.since) < AT_WORK_MS;
    match blocker.cause {
        Some(CauseKind::NotReplicated) => is_recent,
        _ => blocker.is_at_work && (is_recent || advancing.contains(&node)),
    }
}

/// What a change that failed or was cancelled left in the databases.
fn left(view: &Change) -> String {
    let name = &view.change.name;
    let mut settled =
        view.change.steps.iter().filter(|record| matches!(record.status, StepStatus::Settled { .. }));
    match settled.rfind(|record| !record.is_rollback() && record.step.blocks_rollback()) {
        Some(record) => sentence!(IrreversibleStepStays { step: record.step.name, name }),
        None if view.change.is_in_effect() => sentence!(EarlierStepsStay { name }),
        None => "none of its steps is in effect".to_owned(),
    }
}

/// Why the wait for `target` has ended, in one line. `is_everywhere` is false while some database is left out.
pub(crate) fn ending(view: &Change, target: Target, is_everywhere: bool) -> String {
    let nodes = if is_everywhere { "every database" } else { "the active databases" };
    let is_reached = |state: Target| target == state && target.verdict(view) == Verdict::Reached;
    let name = &view.change.name;
    let title = lockstep_presentation::title(name, view.release.as_deref());
    let total = view.change.planned().count();
    let reverted = view.change.steps.iter().rev().find_map(|record| match &record.status {
        StepStatus::Reverted { reason, .. } => Some(format!("step {} was reverted: {reason}", record.step.name)),
        _ => None,
    });
    match view.status {
        Status::Settled => format!("{title} settled: {total} of {total} steps are done on {nodes}"),
        Status::Reverted | Status::Cancelled
            if is_reached(Target::RolledBack) || is_reached(Target::RollbackParked) =>
        {
            format!("{title} has ended, and none of its steps is in effect")
        }
        Status::Reverted if view.has_failed_rollback => {
            let reason = reverted.map(|reason| format!(" ({reason})")).unwrap_or_default();
            sentence!(RollbackFailed { name, reason })
        }
        Status::Reverted => {
            let reason = reverted.unwrap_or_else(|| "a step was reverted".to_owned());
            format!("{title} failed: {reason}; {}", left(view))
        }
        Status::Cancelled => format!("{title} was cancelled; {}", left(view)),
        Status::Accepted => {
            format!("{title} was accepted: every database stays as it is, and later steps do not run")
        }
        Status::RolledBack => format!("{title} was rolled back: its steps are reverted on {nodes}"),
        _ if view.change.awaits_housekeeping() => {
            let needs_approval = view.change.steps.iter().any(|record| record.awaits_approval());
            let approval = sentence!(OnceApproved { name });
            format!(
                "{title} is applied; the hidden column or table is kept for {} and then dropped{}",
                lockstep_proto::view::duration(view.change.retention_ms),
                if needs_approval { &approval } else { "" }
            )
        }
        _ if is_reached(Target::Usable) => {
            format!("{title} is usable: a release that needs it can start, and its remaining steps follow later")
        }
        _ if is_reached(Target::Parked) || is_reached(Target::RollbackParked) => {
            format!("{title} waits at {}", headline(view))
        }
        _ => format!("{title}: {}", view.status.name().replace('_', " ")),
    }
}
