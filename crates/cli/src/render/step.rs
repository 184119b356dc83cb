//! Steps in words: what runs, what undoes it, what clients must do.

use super::look::Tone;
use super::text::one_line;
use super::time;
use lockstep_core::Step;
use lockstep_core::change::{StepRecord, StepStatus};
use lockstep_core::objects::listed;
use lockstep_core::step::{Action, Backfill, ClientRequirement, Phase};
use lockstep_presentation::StepState;
use lockstep_proto::view::StepSql;

/// What the step does to each database, one line for each thing.
pub(crate) fn forward(step: &Step) -> String {
    let mut lines: Vec<String> =
        step.preconditions.iter().map(|assertion| format!("first checks: {}", assertion.name)).collect();
    lines.extend(action(step, &step.forward));
    if let Some(ahead) = &step.ahead {
        lines.push(format!("instead, on {}: {}", listed(&ahead.nodes), action(step, &ahead.action).join("; ")));
    }
    lines.join("\n")
}

/// What undoes the step.
pub(crate) fn revert(step: &Step) -> (Tone, String) {
    match &step.revert {
        _ if step.stays_after_rollback => (Tone::Faint, "it stays after a rollback".to_owned()),
        None => (Tone::Bad, "IRREVERSIBLE: it has no revert".to_owned()),
        Some(Action::Nothing) => (Tone::Faint, "nothing to revert".to_owned()),
        Some(revert) => (Tone::Plain, action(step, revert).join("\n")),
    }
}

/// All that the step runs, what it proves before, and what undoes it, as written: what somebody who approves it must have seen.
pub(crate) fn in_full(step: &Step) -> String {
    let sql = StepSql::from(step);
    let reverted_by = sql.revert.unwrap_or_else(|| vec![revert(step).1]);
    let parts = [("first checks", sql.checks), ("runs", sql.forward), ("is reverted by", reverted_by)];
    let shown = parts.into_iter().flat_map(|(what, texts)| {
        texts.into_iter().map(move |text| format!("   {what}:\n      {}", text.trim().replace('\n', "\n      ")))
    });
    shown.collect::<Vec<_>>().join("\n")
}

/// What clients have to do, or be able to do, for the step to settle.
pub(crate) fn clients(step: &Step) -> String {
    let task = match step.phase {
        Phase::SwitchWrites => "write the old and the new column or table, then acknowledge",
        Phase::SwitchReads => "read the new column or table, then acknowledge",
        Phase::Contract => "have stopped using the old column or table",
        Phase::Expand | Phase::Backfill | Phase::Validate => "acknowledge the step, if they have a session",
    };
    match step.requires {
        ClientRequirement::Nothing => task.to_owned(),
        ClientRequirement::Upgraded => format!("{task}; waits until no older release runs"),
        ClientRequirement::Understands => {
            format!("{task}; the step waits for releases that do not know the change")
        }
    }
}

/// How far a step is, in words.
pub(crate) fn status(record: &StepRecord, stage: Option<&str>) -> (Tone, String) {
    let state = StepState::of(record);
    match &record.status {
        StepStatus::Queued if record.awaits_approval() => (Tone::Faint, "queued, will need approval".to_owned()),
        StepStatus::Queued | StepStatus::AwaitingApproval { .. } | StepStatus::Cancelled => {
            (state.tone().into(), state.to_string())
        }
        StepStatus::InFlight { .. } => (Tone::Care, stage.map_or_else(|| state.to_string(), str::to_owned)),
        StepStatus::Settled { at, .. } => (Tone::Good, format!("{state} {}", time::point(*at))),
        StepStatus::Reverted { at, .. } => (Tone::Bad, format!("{state} {}", time::point(*at))),
        StepStatus::Accepted { at, by, reason, .. } => {
            (Tone::Care, format!("{state} as it is {} by {by}: {reason}", time::point(*at)))
        }
        StepStatus::RolledBack { by, .. } => (Tone::Care, format!("{state} by version {by}")),
    }
}

/// The version that a step makes or made.
pub(crate) fn version(record: &StepRecord) -> String {
    match record.status {
        StepStatus::InFlight { version }
        | StepStatus::Settled { version, .. }
        | StepStatus::Reverted { version, .. }
        | StepStatus::Accepted { version, .. }
        | StepStatus::RolledBack { version, .. } => version.to_string(),
        StepStatus::Queued | StepStatus::AwaitingApproval { .. } | StepStatus::Cancelled => "-".to_owned(),
    }
}

fn action(step: &Step, action: &Action) -> Vec<String> {
    match action {
        Action::Nothing => vec!["no SQL".to_owned()],
        // A blocker names them by their numbers.
        Action::Statements { statements, .. } if step.is_as_written => {
            (1..).zip(statements).map(|(number, statement)| format!("{number}. {}", one_line(statement))).collect()
        }
        Action::Statements { statements, transactional } => {
            let note = match step.substeps.len() {
                0 => (!transactional).then(|| "outside a transaction:".to_owned()),
                count => Some(format!("in {count} substeps that commit separately:")),
            };
            note.into_iter().chain(statements.iter().map(|statement| one_line(statement))).collect()
        }
        Action::Backfill(backfill) => vec![batches(backfill)],
        Action::Assert { assertions } => {
            assertions.iter().map(|assertion| format!("checks: {}", assertion.name)).collect()
        }
    }
}

fn batches(backfill: &Backfill) -> String {
    let statement = one_line(&backfill.statement(None));
    format!("{statement} in batches of {} by {}", backfill.batch_rows_max, backfill.key.join(", "))
}
