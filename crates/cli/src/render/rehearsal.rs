//! What the rehearsal of a plan has shown.

use super::Detail;
use super::look::{Look, Tone};
use super::text::{brief, count, hanging, one_line};
use crate::view::{Plan, Rehearsal};
use lockstep_core::Engine;
use lockstep_core::comparison::Comparison;
use lockstep_core::rehearsal::Problem;

/// None for a plan that was not rehearsed.
pub(super) fn lines(plan: &Plan, detail: Detail, look: Look) -> Vec<String> {
    let of_steps = plan.rehearsal.iter().flat_map(|rehearsal| steps(plan, rehearsal, look));
    let of_releases = plan.comparison.iter().flat_map(|comparison| releases(plan, comparison, detail, look));
    of_steps.chain(of_releases).collect()
}

fn steps(plan: &Plan, rehearsal: &Rehearsal, look: Look) -> Vec<String> {
    let line = |tone, text: &str| {
        look.paint(tone, &hanging("rehearsed ", &format!("on an empty copy of the schema: {text}"), look.width))
    };
    match rehearsal {
        Rehearsal::Impossible { reason } => {
            vec![look.paint(Tone::Care, &hanging("not rehearsed: ", &one_line(reason), look.width))]
        }
        Rehearsal::Done { problems } if !problems.is_empty() => {
            let tone = |problem: &Problem| if problem.is_failure() { Tone::Bad } else { Tone::Care };
            problems.iter().map(|problem| line(tone(problem), &one_line(&problem.to_string()))).collect()
        }
        Rehearsal::Done { .. } if plan.unannounced().next().is_some() => Vec::new(),
        Rehearsal::Done { .. } if plan.irreversible.is_empty() => {
            vec![line(Tone::Good, "every step works, and so does the rollback")]
        }
        Rehearsal::Done { .. } => vec![line(Tone::Good, "every step works")],
    }
}

fn releases(plan: &Plan, comparison: &Comparison, detail: Detail, look: Look) -> Vec<String> {
    let line = |tone, label: &str, text: &str| look.paint(tone, &hanging(label, &one_line(text), look.width));
    let (statements, tables) =
        (count(comparison.statements.into(), "generated statement"), count(comparison.tables.into(), "table"));
    let own = match comparison.application_statements {
        0 => String::new(),
        number => format!(", and with {} from your application", count(number.into(), "statement")),
    };
    let mut lines =
        vec![line(Tone::Faint, "tested ", &format!("both releases with {statements} on {tables}{own}"))];
    let unseen = match (plan.planned.change.engine, comparison.application_statements) {
        (Engine::Sqlite, _) | (Engine::Postgres, 1..) => None,
        (_, 0) => Some("your application's own statements, because the server's statistics show none"),
        _ => Some("your application's prepared statements, because the server's statistics do not show them"),
    };
    lines.extend(unseen.map(|what| line(Tone::Faint, "not tested: ", what)));
    lines.extend(comparison.not_tried.iter().map(|what| line(Tone::Care, "not tested: ", &brief(what, detail))));
    for difference in &comparison.differences {
        let is_known = plan.announced.contains(difference);
        let (tone, label) =
            if is_known { (Tone::Care, "hazard confirmed: ") } else { (Tone::Bad, "test failed: ") };
        lines.push(line(tone, label, &difference.summary()));
        let details = difference.details().into_iter().filter(|_| !is_known || detail != Detail::Short);
        lines.extend(details.map(|(label, value)| line(tone, &format!("  {label:11}"), value)));
    }
    lines
}
