//! The hazards of a plan, the worst first: a list that is cut loses the least.

use super::escape::{code, prose};
use crate::render::plan as terminal;
use crate::view::{Basis, Plan};
use lockstep_core::Step;
use lockstep_core::objects::listed;
use lockstep_core::usage::HazardKind;
use lockstep_rollout::explanation::Line;
use lockstep_rollout::risks::{Assessed, Standing};

/// How bad a hazard is; the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    Irreversible,
    OfData,
    NotAnalysed,
    Blocks,
    NeedsApproval,
    Other,
}

/// Each hazard once, as markdown.
pub(super) fn hazards(plan: &Plan) -> Vec<(Severity, String)> {
    let mut hazards = Vec::new();
    let mut add = |severity, text: String| hazards.push((severity, text));
    for step in &plan.irreversible {
        add(Severity::Irreversible, format!("Step {} cannot be reverted", code(step)));
    }
    if plan.basis == Basis::ByHand {
        add(Severity::NotAnalysed, "The steps were written by hand, so Lockstep has not analysed them".to_owned());
    }
    for revert in &plan.reverts_by_hand {
        add(
            Severity::NotAnalysed,
            format!("Line {}: {}: {}", revert.line, terminal::REVERT_BY_HAND, code(&revert.sql)),
        );
    }
    for conflict in plan.cluster.iter().flat_map(|check| &check.conflict) {
        let (change, object) = (code(&conflict.change), code(&conflict.object));
        let text = match conflict.gives_way {
            true => format!("The hidden copy that {change} keeps is dropped first, because both touch {object}"),
            false => format!("It cannot be submitted yet, because {change} also touches {object}"),
        };
        add(Severity::Blocks, text);
    }
    for warning in plan.not_joined() {
        add(Severity::Blocks, format!("A database has not joined: {}", prose(warning)));
    }
    if let Some(step) = plan.planned.change.step_between_releases() {
        let step = code(&step.name);
        add(
            Severity::Blocks,
            format!("The new release needs step {step}, which runs only after older releases have left"),
        );
    }
    for (position, lock) in plan.long_locks() {
        let (step, table) = (code(&plan.planned.change.steps[position].name), code(&lock.table));
        add(
            Severity::Blocks,
            format!("Step {step} blocks {} while it goes through all rows of {table}", lock.blocks),
        );
    }
    hazards.extend(of_statements(plan));
    hazards.sort_by_key(|(severity, _)| *severity);
    hazards
}

/// Statements with the same hazard share an item.
fn of_statements(plan: &Plan) -> Vec<(Severity, String)> {
    let mut folded: Vec<(Severity, String, Vec<&Line>)> = Vec::new();
    for Assessed { line, kind, text: hazard, standing, .. } in &plan.assessed {
        let text = match standing {
            Standing::Open { evidence } if evidence.is_empty() => hazard.clone(),
            Standing::Open { evidence } => format!("{hazard} ({evidence})"),
            Standing::Accepted => format!("{hazard} (accepted in the file)"),
            Standing::Noted | Standing::RuledOut => continue,
        };
        let severity = severity(plan, line);
        let severity = if *kind == HazardKind::Effect { severity.min(Severity::OfData) } else { severity };
        match folded.iter_mut().find(|(other, known, _)| (*other, known) == (severity, &text)) {
            Some((.., lines)) => lines.push(line),
            None => folded.push((severity, text, vec![line])),
        }
    }
    let item = |(severity, text, mut lines): (Severity, String, Vec<&Line>)| {
        lines.dedup();
        let label = if lines.len() == 1 { "Line" } else { "Lines" };
        (severity, format!("{label} {}: {}", listed(&lines), prose(&text)))
    };
    folded.into_iter().map(item).collect()
}

/// A statement is as bad as its worst step.
fn severity(plan: &Plan, line: &Line) -> Severity {
    let of_step = |step: &Step| match (step.blocks_rollback(), step.needs_approval) {
        (true, _) => Severity::Irreversible,
        (false, true) => Severity::NeedsApproval,
        (false, false) => Severity::Other,
    };
    let steps = plan.planned.change.steps.iter().zip(&plan.planned.notes);
    steps
        .filter(|(_, note)| note.lines().contains(line))
        .map(|(step, _)| of_step(step))
        .min()
        .unwrap_or(Severity::Other)
}
