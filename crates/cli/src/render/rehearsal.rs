//! What the rehearsal of a plan has shown.

use super::look::{Look, Tone};
use super::text::{count, hanging, one_line};
use crate::view::{Plan, Rehearsal};
use lockstep_core::Engine;
use lockstep_core::comparison::Comparison;
use lockstep_core::rehearsal::Problem;

/// None for a plan that was not rehearsed.
pub(super) fn lines(plan: &Plan, look: Look) -> Vec<String> {
    let of_steps = plan.rehearsal.iter().flat_map(|rehearsal| steps(plan, rehearsal, look));
    of_steps.chain(plan.comparison.iter().flat_map(|comparison| releases(plan, comparison, look))).collect()
}

fn steps(plan: &Plan, rehearsal: &Rehearsal, look: Look) -> Vec<String> {
    const WHERE: &str = "rehearsed on an empty copy of the schema";
    match rehearsal {
        Rehearsal::Impossible { reason } => {
            vec![look.paint(Tone::Care, &hanging("not rehearsed: ", &one_line(reason), look.width))]
        }
        Rehearsal::Done { problems } if problems.is_empty() => {
            let text = match plan.irreversible.first() {
                None => "every step works, and so does the rollback".to_owned(),
                Some(step) => format!("every step works; no rollback is possible after `{step}`"),
            };
            vec![look.paint(Tone::Good, &hanging(&format!("{WHERE}: "), &text, look.width))]
        }
        Rehearsal::Done { problems } => {
            let tone = |problem: &Problem| if problem.is_failure() { Tone::Bad } else { Tone::Care };
            let text =
                |problem: &Problem| hanging(&format!("{WHERE}: "), &one_line(&problem.to_string()), look.width);
            problems.iter().map(|problem| look.paint(tone(problem), &text(problem))).collect()
        }
    }
}

fn releases(plan: &Plan, comparison: &Comparison, look: Look) -> Vec<String> {
    let line = |tone, label, text: &str| look.paint(tone, &hanging(label, &one_line(text), look.width));
    let application = match (comparison.application_statements, plan.planned.change.engine) {
        (_, Engine::Sqlite) => String::new(),
        (0, _) => ". The server has no statement statistics, so your own queries were not tested".to_owned(),
        (number, Engine::Postgres) => format!(", including {number} from your application"),
        (number, _) => {
            format!(", including {number} from your application. Its prepared statements were not tested")
        }
    };
    let (statements, tables) =
        (count(comparison.statements.into(), "statement"), count(comparison.tables.into(), "table"));
    let mut lines =
        vec![line(Tone::Faint, "tested both releases with ", &format!("{statements} on {tables}{application}"))];
    lines.extend(comparison.not_tried.iter().map(|what| line(Tone::Care, "not tried: ", what)));
    for difference in &comparison.differences {
        let (tone, label) = if plan.announced.contains(difference) {
            (Tone::Care, "expected difference: ")
        } else {
            (Tone::Bad, "differs: ")
        };
        lines.push(line(tone, label, &difference.to_string()));
    }
    lines
}
