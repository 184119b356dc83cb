//! One fact is one question: a step's approval is not asked beside the hazard that is its reason.

use crate::draft::{Draft, Drafted};
use crate::wording::Hazard;
use lockstep_core::step::{Phase, Step};

/// Finds the hazards behind each approval that has no reason of its own. Every statement of the step must have one.
pub(super) fn find_reasons(steps: &mut [Draft], drafted: &Drafted<'_>) {
    for Draft { step, statements, approves, .. } in steps {
        if !step.needs_approval || !step.approval_reason.is_empty() || !approves.is_empty() {
            continue;
        }
        let of_statement = |at: &usize| {
            let hazards = drafted[*at].1.hazards.iter().filter(|hazard| is_reason(hazard, step));
            Some(Vec::from_iter(hazards.cloned())).filter(|reasons| !reasons.is_empty())
        };
        *approves = statements.iter().map(of_statement).collect::<Option<Vec<_>>>().unwrap_or_default().concat();
    }
}

fn is_reason(hazard: &Hazard, step: &Step) -> bool {
    match hazard {
        Hazard::CopyIsIrreversible { .. }
        | Hazard::ObjectLost { .. }
        | Hazard::RowsLost { .. }
        | Hazard::ValuesLost { .. }
        | Hazard::WritesAfterCopyLost { .. } => step.phase == Phase::Contract,
        Hazard::TypeChangesAtSwap { .. } | Hazard::BothTypes { .. } | Hazard::WidensLater { .. } => {
            !step.blocks_rollback()
        }
        _ => false,
    }
}
