//! A type with more digits behind the point takes effect before the deployment. The old type would round the new release's values,
//! and no later step could bring them back. So would a rollback: it leaves the type.
//!
//! The same goes for a type with more room that a later data statement or view needs.

use super::arrange;
use crate::draft::{Draft, Drafts, Role, Widening, switch};
use crate::rules::precision::grows;
use crate::script::ScriptStatement;
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::step::{ClientRequirement, Phase};

/// Moves the swaps of such columns before the deployment. The old column goes then too, unless only a rollback would notice it.
pub(super) fn hasten(engine: Engine, statement: &ScriptStatement, drafts: &mut Drafts) {
    let swaps = drafts.steps.iter().filter(|draft| !draft.step.is_housekeeping);
    let mut widenings = Vec::from_iter(swaps.filter_map(|draft| draft.widens.clone()));
    widenings.dedup();
    for widening in widenings {
        let is_own = |draft: &Draft| draft.widens.as_ref() == Some(&widening);
        let leads_to_swap = |draft: &Draft| is_own(draft) && !draft.step.is_housekeeping;
        let first = drafts.steps.iter().position(leads_to_swap).unwrap_or_default();
        let count = drafts.steps.iter().filter(|draft| leads_to_swap(draft)).count();
        let own = first..first + count;
        // A swap that is joined with those of views or other columns is a new step among the column's own. A step before the swap may
        // have a reason of its own to wait.
        let can_be_early = |draft: &Draft| {
            leads_to_swap(draft)
                && (draft.step.phase >= Phase::SwitchWrites || draft.step.requires == ClientRequirement::Nothing)
        };
        let Widening { column: shown, from, to, may_stay } = &widening;
        let is_needed = grows(engine, from, to) || statement.widens_early;
        if !is_needed || !drafts.steps[own.clone()].iter().all(can_be_early) {
            drafts.steps.iter_mut().filter(|draft| is_own(draft)).for_each(|draft| draft.widens = None);
            continue;
        }

        // The running release may write more digits than the old type keeps. Those writes must not fail around the swap.
        let is_kept = |draft: &&Draft| !arrange::is_switch(draft) && draft.role != Some(Role::Restricting);
        let mut steps = Vec::from_iter(drafts.steps[own.clone()].iter().filter(is_kept).cloned().map(early));
        if *may_stay || statement.widens_early {
            steps.extend(drafts.steps.extract_if(own.end.., |draft| is_own(draft)).map(early));
        } else {
            drafts.steps[own.end..].iter_mut().filter(|draft| is_own(draft)).for_each(|draft| draft.widens = None);
            steps.push(switch(Phase::SwitchReads, format!("wait until no client needs the old type of {shown}")));
        }
        if *may_stay {
            steps.iter_mut().for_each(|draft| draft.step.stays_after_rollback = true);
            drafts.warn(hazard!(LengthStays { column: shown, data_type: to }));
        }
        // Only digits are lost if another statement holds it up.
        steps.iter_mut().for_each(|draft| _ = draft.widens.take_if(|_| !grows(engine, from, to)));
        drafts.steps.splice(own, steps);

        drafts.hazards.retain(|hazard| match hazard {
            Hazard::BothTypes { column, .. }
            | Hazard::WidensLater { column, .. }
            | Hazard::WiderAfterSwap { column, .. } => **column != **shown,
            _ => true,
        });
        let rollback = if *may_stay { "" } else { " (a rollback fails while a value does not fit the old type)" };
        drafts.warn(hazard!(WidensEarly { column: shown, from, to, rollback }));
    }
}

fn early(mut draft: Draft) -> Draft {
    let step = &mut draft.step;
    if step.phase == Phase::Contract {
        (step.phase, step.requires, step.needs_approval) = (Phase::Validate, ClientRequirement::Nothing, false);
        (step.restores_at_once, step.is_housekeeping) = (false, false);
    }
    // Another statement may still hold it up. That is no gap, but a hazard.
    draft.can_follow_release()
}

/// The hazards of a statement's steps, if these run only after the old release has left.
pub(super) fn until_finish(steps: &[Draft]) -> impl Iterator<Item = Hazard> {
    let widenings = steps.iter().filter_map(|draft| draft.widens.as_ref());
    widenings.map(|widening| hazard!(RoundedUntilFinish { column: widening.column, data_type: widening.from }))
}
