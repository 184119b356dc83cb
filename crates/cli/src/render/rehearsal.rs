//! What the rehearsal of a plan has shown.

use super::look::{Look, Tone};
use super::text::{count, hanging, one_line};
use crate::view::{Plan, Rehearsal};
use lockstep_core::Engine;
use lockstep_core::comparison::Comparison;
use lockstep_core::rehearsal::Problem;
use lockstep_core::upgrade::steps_before_deployment;

/// None for a plan that was not rehearsed.
pub(super) fn lines(plan: &Plan, look: Look) -> Vec<String> {
    let of_steps = plan.rehearsal.iter().flat_map(|rehearsal| steps(plan, rehearsal, look));
    of_steps.chain(plan.comparison.iter().flat_map(|comparison| releases(plan, comparison, look))).collect()
}

fn steps(plan: &Plan, rehearsal: &Rehearsal, look: Look) -> Vec<String> {
    let line = |tone, text: &str| {
        look.paint(tone, &hanging("rehearsed ", &format!("on an empty copy of the schema: {text}"), look.width))
    };
    match rehearsal {
        Rehearsal::Impossible { reason } => {
            vec![look.paint(Tone::Care, &hanging("not rehearsed: ", &one_line(reason), look.width))]
        }
        Rehearsal::Done { problems } if problems.is_empty() => {
            let text = match plan.irreversible.first() {
                None => "every step works, and so does the rollback".to_owned(),
                Some(step) => {
                    format!("every step works; no rollback is possible after `{step}`{}", stretch(plan, step))
                }
            };
            vec![line(Tone::Good, &text)]
        }
        Rehearsal::Done { problems } => {
            let tone = |problem: &Problem| if problem.is_failure() { Tone::Bad } else { Tone::Care };
            problems.iter().map(|problem| line(tone(problem), &one_line(&problem.to_string()))).collect()
        }
    }
}

/// When a step of an upgrade runs.
fn stretch(plan: &Plan, name: &str) -> &'static str {
    let steps = &plan.planned.change.steps;
    match steps[..steps_before_deployment(steps)].iter().any(|step| step.name == name) {
        _ if plan.files.is_empty() => "",
        true => ", which runs before the deployment",
        false => ", which runs after the deployment",
    }
}

fn releases(plan: &Plan, comparison: &Comparison, look: Look) -> Vec<String> {
    let line = |tone, label, text: &str| look.paint(tone, &hanging(label, &one_line(text), look.width));
    let own = |number| format!("{number} of your application's statements");
    let application = match (comparison.application_statements, plan.planned.change.engine) {
        (_, Engine::Sqlite) => String::new(),
        (0, _) => ". The server has no statement statistics, so your own queries were not tested".to_owned(),
        (number, Engine::Postgres) => format!(", and with {}", own(number)),
        (number, _) => {
            format!(", and with {}. Your prepared statements were not tested", own(number))
        }
    };
    let (statements, tables) =
        (count(comparison.statements.into(), "generated statement"), count(comparison.tables.into(), "table"));
    let mut lines =
        vec![line(Tone::Faint, "tested ", &format!("both releases with {statements} on {tables}{application}"))];
    lines.extend(comparison.not_tried.iter().map(|what| line(Tone::Care, "not tried: ", what)));
    for difference in &comparison.differences {
        let (tone, label) = if plan.announced.contains(difference) {
            (Tone::Care, "expected difference: ")
        } else {
            (Tone::Bad, "test failed: ")
        };
        lines.push(line(tone, label, &difference.to_string()));
    }
    lines
}
