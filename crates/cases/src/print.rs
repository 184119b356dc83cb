//! Prints a plan for the reader of a diff: one statement a line.

use lockstep_core::Step;
use lockstep_core::footprint::Claim;
use lockstep_core::late_rows::Question;
use lockstep_core::step::{Action, Assertion, Backfill, RowWrite};
use lockstep_planner::Plan;
use lockstep_planner::draft::{Impact, Lock};
use lockstep_planner::plan::{Error, Explained, MessageKind, Note};
use lockstep_planner::script::Line;
use serde::Serialize;
use serde_json::Value;

/// The plan, or each refusal.
pub(crate) fn outcome(planned: &Result<Plan, Error>) -> String {
    let lines = planned.as_ref().map_or_else(refusals, plan);
    lines.iter().map(|line| line.replace('\n', "\\n").replace('\r', "\\r") + "\n").collect()
}

fn refusals(error: &Error) -> Vec<String> {
    let others = if let Error::Refused { others, .. } = error { others.as_slice() } else { &[] };
    [error].into_iter().chain(others).map(|error| format!("refused: {error}")).collect()
}

fn plan(plan: &Plan) -> Vec<String> {
    let mut lines = Vec::from_iter(plan.statements.iter().flat_map(statement));
    lines.extend(plan.left_out.iter().map(|one| format!("line {}: left out: {}", place(&one.line), one.why)));
    lines.extend(plan.remarks.iter().map(|remark| format!("remark: {remark}")));
    for gap in &plan.gaps {
        lines.push(format!("line {}: gap {}: {}; {}", place(&gap.line), gap.code, gap.reason, gap.remedy));
    }
    if let Some(step) = plan.change.step_between_releases() {
        lines.push(format!("releases cannot overlap: the new one needs `{}`", step.name));
    }

    for (one, note) in plan.change.steps.iter().zip(&plan.notes) {
        lines.push(String::new());
        lines.extend(step(one, note));
    }

    lines.push(String::new());
    let claims = plan.change.footprint.iter().flat_map(|footprint| &footprint.claims);
    lines.extend(listed("footprint", claims.map(claim)));
    let printed = ["name", "engine", "description", "steps", "block_deadline_ms", "source", "footprint"];
    lines.extend(listed("change", other_fields(&plan.change, &printed)));
    if let Some(sql) = &plan.subscriber_sql {
        lines.extend(sql.before.iter().map(|sql| format!("subscriber, before: {sql}")));
        lines.extend(sql.after.iter().map(|sql| format!("subscriber, after: {sql}")));
        lines.extend(listed("subscriber copies", sql.to_copy.iter().cloned()));
    }
    lines
}

fn statement(statement: &Explained) -> Vec<String> {
    let as_written = statement.as_written.as_ref().map(|written| listed("as written", impact(written)));
    let messages = statement.messages.iter().map(|message| {
        let kind = match message.kind {
            MessageKind::Hazard => "hazard",
            MessageKind::Prevented => "prevented",
            MessageKind::Note => "note",
        };
        format!("{kind} {}: {}", message.code, message.text)
    });
    let lines = as_written.flatten().into_iter().chain(messages);
    lines.map(|text| format!("line {}: {text}", place(&statement.line))).collect()
}

fn step(step: &Step, note: &Note) -> Vec<String> {
    // No run of a case has a retention or another change: the planner's own tests say which steps skip the one, and pass the other.
    let printed = [
        "name",
        "phase",
        "forward",
        "revert",
        "preconditions",
        "targets",
        "skips_retention",
        "only_adds_columns",
        "question",
    ];
    let properties = [listed("lines", note.lines.iter().map(place)), listed("with", other_fields(step, &printed))];
    let costs = [listed("targets", step.targets.iter().cloned()), listed("impact", impact(&note.impact))];
    let joined = |lists: [Option<String>; 2]| Vec::from_iter(lists.into_iter().flatten()).join("; ");

    let mut details = vec![format!("why: {}", note.why)];
    details.extend(Some(joined(costs)).filter(|costs| !costs.is_empty()));
    details.extend(step.preconditions.iter().map(|one| assertion("only if", one)));
    // What runs after `keep` differs from the forward action only in one condition.
    let lead =
        |question: &Question| if question.is_repeatable { "asks unless" } else { "waits for `keep` unless" };
    details.extend(step.question.iter().map(|question| assertion(lead(question), &question.check)));
    details.extend(action("do", &step.forward));
    details.extend(step.revert.as_ref().map_or_else(|| vec!["no revert".to_owned()], |one| action("undo", one)));

    let title = format!("{}: {} ({})", step.phase, step.name, joined(properties));
    [title].into_iter().chain(details.iter().map(|line| format!("  {line}"))).collect()
}

fn action(verb: &str, action: &Action) -> Vec<String> {
    match action {
        Action::Nothing => Vec::new(),
        Action::Statements { statements, transactional } => {
            let how = if *transactional { "" } else { " alone" };
            statements.iter().map(|sql| format!("{verb}{how}: {sql}")).collect()
        }
        Action::Backfill(backfill @ Backfill { table, key, batch_rows_max, script: Some(script), .. }) => {
            let what = if script.is_work_list { "the work list " } else { "" };
            let head =
                format!("{verb} in batches of {batch_rows_max} rows of {what}{table} by {}:", key.join(", "));
            [head].into_iter().chain(backfill.statements("<batch>").iter().map(|sql| format!("  {sql}"))).collect()
        }
        Action::Backfill(backfill @ Backfill { key, write, batch_rows_max, .. }) => {
            let what = if matches!(write, RowWrite::Copy(_)) { "copied rows" } else { "rows" };
            let (key, sql) = (key.join(", "), backfill.statement(None));
            vec![format!("{verb} in batches of {batch_rows_max} {what} by {key}: {sql}")]
        }
        Action::Assert { assertions } => {
            assertions.iter().map(|one| assertion(&format!("{verb} check that"), one)).collect()
        }
    }
}

fn assertion(lead: &str, Assertion { name, violations_query, names_remedies }: &Assertion) -> String {
    let source = if *names_remedies { " (catalog)" } else { "" };
    format!("{lead} {name}{source}: {violations_query}")
}

fn impact(Impact { locks, scans, rewrites, rows_estimate }: &Impact) -> Vec<String> {
    let lock =
        |Lock { table, mode, blocks, stall }: &Lock| format!("{mode} on {table} ({blocks} wait, stall {stall:?})");
    let work = [scans.then_some("scans"), rewrites.then_some("rewrites")].into_iter().flatten().map(str::to_owned);
    locks.iter().map(lock).chain(work).chain(rows_estimate.map(|rows| format!("{rows} rows"))).collect()
}

fn claim(Claim { object, writes, removes, .. }: &Claim) -> String {
    let verb = match (removes, writes) {
        (true, _) => "removes",
        (false, true) => "writes",
        (false, false) => "reads",
    };
    let table = object.table.as_ref().map(|table| format!(" of {table}")).unwrap_or_default();
    format!("{verb} {} {}", object.kind, object.name).trim_end().to_owned() + &table
}

/// `2`, or `1:2` in the first file of an upgrade.
fn place(line: &Line) -> String {
    match line.file.as_deref().and_then(|file| file.split_once('_')) {
        Some((file, _)) => format!("{file}:{}", line.number),
        None => line.number.to_string(),
    }
}

/// The fields that are set, so that a new one shows in the snapshots without a change here.
fn other_fields(value: &impl Serialize, printed: &[&str]) -> Vec<String> {
    let Ok(Value::Object(fields)) = serde_json::to_value(value) else { unreachable!("it is a struct") };
    let field = |(name, value): (String, Value)| match value {
        _ if printed.contains(&name.as_str()) => None,
        Value::Bool(is_set) => is_set.then_some(name),
        Value::String(text) if text == "nothing" => None,
        value => Some(format!("{name} {value}")),
    };
    fields.into_iter().filter_map(field).collect()
}

/// No line if there are no items.
fn listed(title: &str, items: impl IntoIterator<Item = String>) -> Option<String> {
    let items = Vec::from_iter(items);
    (!items.is_empty()).then(|| format!("{title}: {}", items.join(", ")))
}
