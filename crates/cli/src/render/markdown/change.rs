//! The plan of one change, in the order in which a reviewer asks.

use super::escape::{block, cell, code, is_cut, prose};
use super::hazards::hazards;
use crate::render::text::{count, grouped};
use crate::render::{Look, impact, plan as terminal, time};
use crate::view::Plan;
use lockstep_core::Step;
use lockstep_core::objects::listed;
use lockstep_core::step::{Action, Assertion, ClientRequirement};
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_presentation::{Stretch, wording};
use lockstep_rollout::explanation::Stall;
use lockstep_rollout::risks::Standing;
use std::collections::BTreeMap;

/// Items of a list, or rows of a table.
const ITEMS_MAX: usize = 40;

/// How much of a plan is shown. Each includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Depth {
    Hazards,
    Steps,
    Statements,
}

/// Blocks of markdown, each complete in itself.
pub(super) fn blocks(plan: &Plan, depth: Depth) -> Vec<String> {
    let change = &plan.planned.change;
    let (name, origin) =
        (code(&change.name), format!("For {}, from {}.", terminal::engine(plan), code(&plan.file)));
    // A release gets its version after the merge.
    let title = match plan.files.is_empty() {
        true => format!("#### {name}\n\n{origin}"),
        false => format!("#### The next release\n\n{origin} Commands call it {name}."),
    };
    let mut blocks = vec![Some(title), list("Hazards", hazards(plan).into_iter().map(|(_, text)| text).collect())];
    if depth >= Depth::Steps {
        blocks.extend([
            list("Without Lockstep", as_written(plan)),
            Some(steps(plan)),
            list("What it waits for", waits(plan)),
            list("What it holds up", holds_up(plan)),
            list("How it was checked", checks(plan)),
        ]);
    }
    blocks.push((depth == Depth::Statements).then(|| statements(&change.steps)));
    blocks.into_iter().flatten().collect()
}

fn list(title: &str, items: Vec<String>) -> Option<String> {
    let shown = items.iter().take(ITEMS_MAX).map(|item| format!("\n- {item}")).collect::<String>();
    (!items.is_empty()).then(|| format!("**{title}**\n{shown}{}", left_out(items.len())))
}

fn left_out(items: usize) -> String {
    match items.saturating_sub(ITEMS_MAX) {
        0 => String::new(),
        more => format!("\n\nand {} more", grouped(more as u64)),
    }
}

fn as_written(plan: &Plan) -> Vec<String> {
    let statements = plan.planned.statements.iter().map(|statement| {
        let (_, effect) = terminal::effect(statement);
        format!("Line {}: {}\\\n  → {}", statement.line, code(&statement.sql), prose(&effect))
    });
    statements.collect()
}

fn steps(plan: &Plan) -> String {
    let steps = &plan.planned.change.steps;
    let before = steps_before_deployment(steps);
    let has_predictions = steps.iter().any(|step| step.prediction.is_some());
    let row = |cells: [String; 5]| {
        let cells = cells.iter().take(if has_predictions { 5 } else { 4 });
        format!("\n|{}", cells.map(|text| format!(" {} |", cell(text))).collect::<String>())
    };
    let rows = steps.iter().zip(1..).take(ITEMS_MAX).map(|(step, number): (_, usize)| {
        let cost = step.prediction.as_ref().map(|cost| {
            format!("{} on {}", impact::amounts(cost.rows, cost.log_bytes, cost.disk_bytes), code(&cost.node))
        });
        let phase = match plan.files.is_empty() {
            true => step.phase.name().replace('_', " "),
            false if number <= before => Stretch::Prepare.to_string(),
            false => Stretch::Finish.to_string(),
        };
        row([number.to_string(), phase, code(&step.name), gates(step), cost.unwrap_or_default()])
    });
    let mut rows = Vec::from_iter(rows);
    if !plan.files.is_empty() && before <= rows.len() {
        rows.insert(
            before,
            row(["", &Stretch::Deploy.to_string(), "the new release starts", "", ""].map(String::from)),
        );
    }
    format!(
        "**With Lockstep**: {} on every node\n{}{}{}{}",
        count(steps.len() as u64, "step"),
        row(["", "Phase", "Step", "Waits for", "Predicted cost"].map(String::from)),
        row(["--:", "---", "---", "---", "---"].map(String::from)),
        rows.concat(),
        left_out(steps.len())
    )
}

/// What a step waits for, apart from the step before it.
fn gates(step: &Step) -> String {
    let gates = [
        (step.requires != ClientRequirement::Nothing, "older releases to leave"),
        (step.needs_approval, "**approval**"),
        (step.is_housekeeping, "retention time"),
    ];
    gates.iter().filter(|(applies, _)| *applies).map(|(_, gate)| *gate).collect::<Vec<_>>().join(", ")
}

fn waits(plan: &Plan) -> Vec<String> {
    let change = &plan.planned.change;
    let mut waits = Vec::new();
    if let Some(check) = &plan.cluster {
        waits.extend(check.queued_behind.iter().map(|name| format!("Change {}, before it starts", code(name))));
        waits.extend(check.waits_for.iter().map(|client| format!("The end of {}", prose(client))));
    }
    let last_needed = change.steps.iter().rposition(Step::is_needed_by_new_release);
    waits.extend(change.steps.iter().enumerate().filter(|(_, step)| step.needs_approval).map(|(index, step)| {
        let when = if Some(index) <= last_needed { "**before** the deployment" } else { "after the deployment" };
        let reason = Some(&step.approval_reason).filter(|reason| !reason.is_empty());
        let reason = reason.map(|reason| format!(": {}", prose(reason))).unwrap_or_default();
        format!("An operator's approval of step {}, {when}{reason}", code(&step.name))
    }));
    if change.keeps_old_form() {
        let time = change.retention_ms.map_or("the cluster's `change.retention`".to_owned(), time::duration);
        waits.push(format!("The retention time ({time}), once all clients have left the old column or table"));
    }
    waits
}

fn holds_up(plan: &Plan) -> Vec<String> {
    let mut locks = BTreeMap::<_, Vec<usize>>::new();
    for ((step, note), number) in plan.planned.change.steps.iter().zip(&plan.planned.notes).zip(1..) {
        for lock in &note.impact.locks {
            let time = match impact::work(&note.impact) {
                _ if matches!(step.forward, Action::Backfill(_)) => "during each batch".to_owned(),
                Some(work) if lock.stall != Stall::Briefly => format!("while it {work}"),
                _ => "for a moment".to_owned(),
            };
            locks.entry((&lock.table, &lock.blocks, time)).or_default().push(number);
        }
    }
    let locks = locks.into_iter().map(|((table, blocks, time), steps)| {
        let steps = format!("{} {}", if steps.len() == 1 { "Step" } else { "Steps" }, listed(&steps));
        format!("{steps}: a lock on {} blocks {blocks} {time}", code(table))
    });
    let change = &plan.planned.change;
    let changes = match &change.footprint {
        None => "All other changes wait",
        Some(_) => "Changes of the same objects wait",
    };
    let retention = if change.keeps_old_form() { ", which takes at least the retention time" } else { "" };
    locks.chain([format!("{changes} until it has settled{retention}")]).collect()
}

fn checks(plan: &Plan) -> Vec<String> {
    let mut checks = match &plan.rehearsal {
        Some(_) => crate::render::rehearsal::lines(plan, crate::render::Detail::Statements, Look::PLAIN),
        None => vec![wording::NOT_REHEARSED_YET.to_owned()],
    };
    checks.extend(terminal::basis(&plan.basis));
    checks
        .extend(plan.cluster.is_none().then(|| "no cluster was asked, so its releases are not known".to_owned()));
    checks.extend(plan.planned.left_out.iter().map(|left| format!("line {} is not run: {}", left.line, left.why)));
    checks.extend(terminal::rails(plan));
    let notes = plan.assessed.iter().filter(|assessed| assessed.standing == Standing::Noted);
    checks.extend(notes.map(|note| format!("line {}: {}", note.line, note.text)));
    checks.extend(plan.notices());
    checks.extend(plan.planned.remarks.iter().cloned());
    checks.extend(terminal::limits(&plan.planned.change.limits));
    checks.iter().map(|check| prose(check)).collect()
}

fn statements(steps: &[Step]) -> String {
    let steps = steps.iter().zip(1..).map(|(step, number): (_, usize)| {
        let name = code(&step.name);
        parts(step)
            .map(|(verb, sql)| format!("Step {number}, {name}, {verb}:\n\n{}\n\n", block("sql", &sql)))
            .collect::<String>()
    });
    format!("<details><summary>Statements</summary>\n\n{}</details>", steps.collect::<String>())
}

/// True when even [`Depth::Statements`] does not show all of the plan's SQL.
pub(super) fn has_cut_sql(plan: &Plan) -> bool {
    plan.planned.change.steps.iter().flat_map(parts).any(|(_, sql)| is_cut(&sql))
}

/// The SQL of a step, each part with what the step does with it.
fn parts(step: &Step) -> impl Iterator<Item = (&'static str, String)> {
    let revert = step.revert.as_ref().map(sql).unwrap_or_default();
    let parts =
        [("first checks", queries(&step.preconditions)), ("runs", sql(&step.forward)), ("is reverted by", revert)];
    parts.into_iter().filter(|(_, sql)| !sql.is_empty())
}

fn sql(action: &Action) -> String {
    match action {
        Action::Nothing => String::new(),
        Action::Statements { statements, .. } => {
            statements.iter().map(|sql| format!("{};\n", sql.trim())).collect()
        }
        Action::Backfill(backfill) => format!("-- in batches\n{};", backfill.statement(None)),
        Action::Assert { assertions } => queries(assertions),
    }
}

fn queries(assertions: &[Assertion]) -> String {
    assertions.iter().map(|one| format!("-- {}\n{};\n", one.name, one.violations_query.trim())).collect()
}
