//! Several columns, and the objects around them, change in one transaction: a client sees all of the old schema, or all of the new.

use crate::draft::{Draft, Swap, add_missing, one_by_one, statements_of, together};
use crate::rules::postgres::sync;
use lockstep_core::step::{Action, Phase};

/// The steps that replace some columns, with their swaps taken out.
#[derive(Default)]
pub(super) struct AroundSwap {
    /// Each with the furthest phase that its column has reached.
    before: Vec<(Phase, Draft)>,
    pub(super) swaps: Vec<Draft>,
    after: Vec<Draft>,
}

impl AroundSwap {
    /// Adds the steps of one column. `None` unless exactly one of them is a swap.
    pub(super) fn add(&mut self, mut steps: Vec<Draft>) -> Option<()> {
        steps.iter_mut().for_each(|draft| draft.begins = None);
        let after = steps.split_off(steps.iter().position(|draft| draft.swap.is_some())? + 1);
        after.iter().all(|draft| draft.swap.is_none()).then_some(())?;
        self.swaps.extend(steps.pop());
        self.after.extend(after);

        let mut reached = Phase::Expand;
        self.before.extend(steps.into_iter().map(|draft| {
            reached = reached.max(draft.step.phase);
            (reached, draft)
        }));
        Some(())
    }

    /// The steps before the swaps: all columns advance together.
    pub(super) fn before(&mut self) -> Vec<Draft> {
        self.before.sort_by_key(|(reached, _)| *reached);
        self.before.drain(..).map(|(_, draft)| draft).collect()
    }

    /// The steps after the swaps, with housekeeping last.
    pub(super) fn after(&mut self) -> Vec<Draft> {
        self.after.sort_by_key(|draft| draft.step.is_housekeeping);
        std::mem::take(&mut self.after)
    }
}

/// One step for all of these, in one transaction. `None` if one of them cannot be part of a transaction, or cannot be reverted.
pub(super) fn fused(name: String, phase: Phase, parts: &[Draft]) -> Option<Draft> {
    let mut whole = Draft::new(name, phase, Action::Nothing, None);
    let (mut forward, mut revert, mut rebuilds, mut is_reverted) = (Vec::new(), Vec::new(), Vec::new(), None);
    for part in parts {
        let (own, own_revert) = (&part.step.forward, part.step.revert.as_ref()?);
        let back = match &part.swap {
            Some(Swap::WithKey { is_reverted: condition, .. }) => {
                is_reverted.get_or_insert(condition);
                let (back, rebuild) = statements_of(own_revert).split_at_checked(1)?;
                rebuilds.extend_from_slice(rebuild);
                back
            }
            _ if fits_transaction(own) && fits_transaction(own_revert) => statements_of(own_revert),
            _ => return None,
        };
        forward.extend_from_slice(statements_of(own));
        revert.splice(0..0, back.iter().cloned());

        add_missing(&mut whole.step.preconditions, part.step.preconditions.clone());
        add_missing(&mut whole.impact.locks, part.impact.locks.clone());
        whole.add_targets(&part.step.targets);
    }

    whole.step.forward = together(forward);
    Some(whole.reverted_by(match is_reverted {
        None => together(revert),
        // The indexes of the new key are built again outside of a transaction, so the rest must be one statement.
        Some(condition) => {
            let executed =
                Vec::from_iter(revert.iter().map(|sql| format!("EXECUTE {}", sync::dollar_quoted(sql))));
            one_by_one([vec![sync::unless(condition, &executed)], rebuilds].concat())
        }
    }))
}

fn fits_transaction(action: &Action) -> bool {
    matches!(action, Action::Nothing | Action::Statements { transactional: true, .. })
}
