//! `change show` and `change list`.

use super::cost::cost;
use super::look::{Look, Tone, cell, finish};
use super::{Detail, at_work, facts, gate, step, text, time};
use lockstep_core::Timestamp;
use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::in_flight::Stage;
use lockstep_core::progress::Activity;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_presentation::{
    StepState, Stretch, file_range, is_approved, replace_file, sentence, status_words, title,
};
use lockstep_proto::view::{Change, ChangeSummary};

/// Nodes whose work gets a line.
const WORKING_NODES_MAX: usize = 20;

/// Characters of a statement that a table has room for; all of it is in `-o json`.
const STATEMENT_CHARS_MAX: usize = 120;

/// In a narrower terminal, statements and costs would be broken within words: they go below the table.
const WIDE_COLUMNS_MIN: u16 = 180;

/// A row of `change list`.
#[derive(serde::Serialize)]
#[serde(transparent)]
pub(crate) struct ListedChange {
    pub(crate) summary: ChangeSummary,
    /// See [`is_approved`].
    #[serde(skip)]
    pub(crate) is_approved: bool,
}

/// One change: what it waits for, and how far it is.
pub(crate) fn change(view: &Change, detail: Detail, look: Look, now: Timestamp) -> String {
    let mut parts = vec![summary(view, detail, look, now)];
    if let Some(waiting) = view.gate.as_ref().map(|gate| gate.by_clock(now)) {
        parts.extend([
            String::new(),
            gate::heading(&waiting, look, now),
            gate::blockers(&waiting.gate.blockers, look, now),
        ]);
    }
    parts.extend([String::new(), steps(view, detail, look)]);
    // Before it starts, a change can be approved in advance.
    let is_to_approve = match view.status == Status::Queued || is_approved(&view.change, view.status) {
        true => view.change.steps.iter().any(StepRecord::awaits_approval),
        false => view.status == Status::AwaitingApproval,
    };
    let command = sentence!(ShowWholeChange { name: view.change.name });
    match (detail, is_to_approve) {
        (Detail::Statements, true) => parts.extend([String::new(), to_approve(view, look)]),
        (Detail::Statements, false) => {}
        (Detail::Short, true) => {
            parts.push(look.paint(Tone::Care, &format!("read what runs before you approve: {command}")))
        }
        (Detail::Short, false) => parts.push(look.paint(Tone::Faint, &format!("statements and costs: {command}"))),
    }
    // A node repeats its preflight after it has reported, and the blockers name those that have not.
    let mut working: Vec<_> =
        view.progress.iter().filter(|report| report.work.activity != Activity::Preflight).collect();
    working.sort_by_key(|report| report.work.activity == Activity::AwaitingItsTurn);
    if !working.is_empty() {
        parts.push(String::new());
        let left_out = working.len().saturating_sub(WORKING_NODES_MAX);
        parts.extend(working.into_iter().take(WORKING_NODES_MAX).map(at_work));
        parts.extend((left_out > 0).then(|| format!("and {left_out} more nodes")));
    }
    parts.join("\n")
}

fn summary(view: &Change, detail: Detail, look: Look, now: Timestamp) -> String {
    let change = &view.change;
    let is_whole = detail == Detail::Statements;
    let mut lines = vec![("change", look.paint(Tone::Strong, &title(&change.name, view.release.as_deref())))];
    lines.extend(is_whole.then(|| ("id", change.id.to_string())));
    let status = match is_approved(change, view.status) {
        true => StepState::Approved.to_string(),
        false => status_words(view.status, view.has_failed_rollback),
    };
    lines.push(("status", look.paint(tone(view.status), &with_pause(status, view.status, change.is_held()))));
    lines.extend(Stretch::of(change).map(|stretch| ("", stretch.summary(change))));
    lines.extend(causes(view));
    if !change.description.is_empty() {
        lines.push(("what", change.description.clone()));
    }
    let age = time::age(change.submitted_at, now);
    lines.push((
        "submitted",
        format!("by {}, {age} ago ({})", change.submitted_by, time::point(change.submitted_at)),
    ));
    if let Some(source) = &change.source {
        let hash = if is_whole { format!(", SHA-256 {}", source.sha256) } else { String::new() };
        lines.push(("made of", format!("{}{hash}", source.file)));
    }
    for (index, UpgradeFile { source, .. }) in
        change.files.iter().enumerate().filter(|_| is_whole || view.status.is_final())
    {
        lines.push((if index == 0 { "made of" } else { "" }, source.file.clone()));
    }
    if change.retention_ms > 0 && change.steps.iter().any(StepRecord::is_contract) {
        let kept = format!("for {} after clients have left it", time::duration(change.retention_ms));
        lines.push(("retention", kept));
    }
    for (name, hold) in &change.holds {
        lines.push((
            "paused",
            format!("by {} ({name}), {} ago: {}", hold.by, time::age(hold.at, now), hold.reason),
        ));
    }
    if let Some(now) = what_now(view) {
        lines.push(("what now", now));
        if (change.source.is_some() || change.is_upgrade()) && change.left_to_undo().next().is_none() {
            lines.push(("or", replace_file(change)));
        }
    }
    lines.extend(is_whole.then(|| ("as of", format!("log index {}", view.revision))));
    facts(&lines, look)
}

/// Why steps were reverted, or are being reverted; the newest first.
fn causes(view: &Change) -> Vec<(&'static str, String)> {
    let mut causes = Vec::new();
    if let Some(stage @ Stage::Reverting { reason, .. }) = view.in_flight.as_ref().map(|flight| &flight.stage) {
        causes.push((stage.name(), reason.to_string()));
    }
    for (index, record) in view.change.steps.iter().enumerate().rev() {
        if let StepStatus::Reverted { reason, .. } = &record.status {
            let is_current = causes.is_empty() && matches!(view.status, Status::Reverted | Status::Cancelled);
            let text = format!("step {} ({}): {reason}", index + 1, record.step.name);
            causes.push((if is_current { "cause" } else { "earlier" }, text));
        }
    }
    causes
}

/// What can be done about a change that failed.
fn what_now(view: &Change) -> Option<String> {
    let name = &view.change.name;
    match view.status {
        Status::Reverted if view.change.left_to_undo().next().is_some() => Some(sentence!(RetryOrKeep { name })),
        Status::Reverted | Status::Cancelled if view.change.is_in_effect() => {
            let retry = view.retry_problem.clone();
            let retry = retry.unwrap_or_else(|| sentence!(RetryRest { name }));
            let rollback = view.rollback_problem.clone().unwrap_or_else(|| sentence!(RollBackSettled { name }));
            Some(format!("{retry}; {rollback}"))
        }
        Status::Reverted | Status::Cancelled => {
            Some(view.retry_problem.clone().unwrap_or_else(|| sentence!(RetryChange { name })))
        }
        _ => None,
    }
}

fn steps(view: &Change, detail: Detail, look: Look) -> String {
    let stage = view.in_flight.as_ref().map(|flight| flight.stage.name());
    let is_narrow = look.width.is_some_and(|width| width < WIDE_COLUMNS_MIN);
    let columns = if is_narrow || detail == Detail::Short { 5 } else { 7 };
    let mut table = look.table(&["#", "PHASE", "STEP", "VERSION", "STATE", "WHAT RUNS", "COST"][..columns]);
    let mut below = String::new();
    for (index, record) in view.change.steps.iter().enumerate() {
        let (tone, state) = step::status(record, stage);
        let title = match (record.rollback_of, record.retry_of) {
            (Some(undone), _) => format!("{} (reverts step {})", record.step.name, undone + 1),
            (None, Some(failed)) => format!("{} (step {} again)", record.step.name, failed + 1),
            (None, None) => record.step.name.clone(),
        };
        let runs = text::cut_lines(&step::forward(&record.step), STATEMENT_CHARS_MAX);
        let cost = cost(view, index);
        if is_narrow && detail == Detail::Statements {
            below.push_str(&details(index + 1, &runs, &cost, record, look));
        }
        let cells = [
            cell(Tone::Faint, index + 1),
            cell(Tone::Plain, record.step.phase),
            cell(Tone::Strong, title),
            cell(Tone::Plain, step::version(record)),
            cell(tone, state),
            cell(Tone::Plain, runs),
            cell(Tone::Faint, if cost.is_empty() { "-" } else { &cost }),
        ];
        table.add_row(cells[..columns].to_vec());
    }
    finish(table) + &below
}

/// What a step runs and what it cost, as a paragraph below the table.
fn details(number: usize, runs: &str, cost: &str, record: &StepRecord, look: Look) -> String {
    let cost = if cost.is_empty() { String::new() } else { format!("cost: {cost}") };
    let lines = runs.lines().chain(cost.lines()).map(|line| text::hanging("   ", line, look.width));
    let title = format!("\n\n{number}. {}", look.paint(Tone::Strong, &record.step.name));
    std::iter::once(title).chain(lines).collect::<Vec<_>>().join("\n")
}

/// What an approval may let run, up to the end of the change, and what a rollback would: nothing of it is cut.
fn to_approve(view: &Change, look: Look) -> String {
    let steps = view.change.steps.iter().enumerate();
    let is_to_come =
        |record: &StepRecord| matches!(record.status, StepStatus::Queued | StepStatus::AwaitingApproval { .. });
    let shown = steps.filter(|(_, record)| is_to_come(record)).filter_map(|(index, record)| {
        let text = step::in_full(&record.step);
        (!text.is_empty())
            .then(|| format!("{}. {}\n{text}", index + 1, look.paint(Tone::Strong, &record.step.name)))
    });
    let head = look.paint(Tone::Care, "Read before you approve:");
    std::iter::once(head).chain(shown).collect::<Vec<_>>().join("\n")
}

/// All changes, one a line.
pub(crate) fn changes(changes: &[ListedChange], look: Look, now: Timestamp) -> String {
    if changes.is_empty() {
        return "no changes".to_owned();
    }
    let mut table = look.table(&["CHANGE", "ID", "STATUS", "STEPS", "SUBMITTED", "BY", "WHAT"]);
    for ListedChange { summary: change, is_approved } in changes {
        let status = match is_approved {
            true => StepState::Approved.to_string(),
            false => status_words(change.status, change.has_failed_rollback),
        };
        table.add_row([
            cell(Tone::Strong, title(&change.name, change.release.as_deref())),
            cell(Tone::Faint, change.id),
            cell(tone(change.status), with_pause(status, change.status, change.is_held)),
            cell(Tone::Plain, format!("{}/{}", change.steps_settled, change.steps_total)),
            cell(Tone::Plain, format!("{} ago", time::age(change.submitted_at, now))),
            cell(Tone::Plain, &change.submitted_by),
            cell(Tone::Plain, contents(change)),
        ]);
    }
    finish(table)
}

/// The description of a change; of an upgrade, its first and last file.
fn contents(change: &ChangeSummary) -> String {
    match &change.files[..] {
        [] => change.description.clone(),
        files => file_range(files),
    }
}

/// How a change is, and since when: the answer to an order that changed nothing.
pub(crate) fn standing(state: &str, since: Option<Timestamp>, now: Timestamp) -> String {
    since.map_or_else(|| state.to_owned(), |since| format!("{state} ({} ago)", time::age(since, now)))
}

fn with_pause(words: String, status: Status, is_held: bool) -> String {
    if is_held && !status.is_final() { format!("{words}, PAUSED") } else { words }
}

fn tone(status: Status) -> Tone {
    match status {
        Status::Settled => Tone::Good,
        Status::Queued => Tone::Faint,
        Status::AwaitingApproval
        | Status::Running
        | Status::Housekeeping
        | Status::RolledBack
        | Status::Accepted => Tone::Care,
        Status::Reverting | Status::Reverted | Status::Cancelled => Tone::Bad,
    }
}
