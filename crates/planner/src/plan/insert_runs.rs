//! Lets consecutive INSERTs share steps, where a step for each would be too many.

use super::arrange::merge;
use crate::draft::{Draft, Role};
use lockstep_core::change::STEPS_MAX;
use lockstep_core::step::Action;

/// Statements of one transaction, at most.
const STATEMENTS_MAX: usize = 100;

/// The steps, with the inserts still in their order.
pub(super) fn merged(steps: Vec<Draft>) -> Vec<Draft> {
    if steps.len() <= STEPS_MAX {
        return steps;
    }
    let is_check = |draft: &Draft| draft.role == Some(Role::InsertCheck);
    let mut merged: Vec<Draft> = Vec::new();
    for next in steps {
        match &mut merged[..] {
            [.., insert] if can_share(insert, &next) => merge(insert, next),
            // Rows of another table may refer to the checked ones, so a rollback must delete them before the check.
            [.., insert, check]
                if is_check(check) && can_share(insert, &next) && insert.step.targets == next.step.targets =>
            {
                merge(insert, next)
            }
            [.., check] if is_check(check) && is_check(&next) && check.step.part == next.step.part => {
                merge_checks(check, next)
            }
            _ => merged.push(next),
        }
    }
    merged
}

fn can_share(insert: &Draft, next: &Draft) -> bool {
    let gate =
        |Draft { step, .. }: &Draft| (step.phase, step.requires, step.needs_approval, step.revert.is_some());
    insert.inserts_values
        && next.inserts_values
        && insert.journaled.is_none()
        && next.journaled.is_none()
        && insert.step.part == next.step.part
        && gate(insert) == gate(next)
        && insert.statements.len() < STATEMENTS_MAX
}

fn merge_checks(check: &mut Draft, next: Draft) {
    check.statements.extend(next.statements);
    if let (Some(Action::Assert { assertions }), Some(Action::Assert { assertions: more })) =
        (&mut check.step.revert, next.step.revert)
    {
        assertions.extend(more);
    }
}
