//! A type with more digits behind the point takes effect before the deployment. The old type would round the new release's values,
//! and no later step could bring them back.

use super::arrange;
use crate::draft::{Draft, Drafts, Role, Widening, switch};
use crate::wording::{Hazard, hazard};
use lockstep_core::Engine;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::token::tokens;

/// Moves the swaps of such columns before the deployment. The old column stays for a rollback.
pub(super) fn hasten(engine: Engine, drafts: &mut Drafts) {
    let mut widenings = Vec::from_iter(drafts.steps.iter().filter_map(|draft| draft.widens.clone()));
    widenings.dedup();
    for widening in widenings {
        let is_own = |draft: &Draft| draft.widens.as_ref() == Some(&widening);
        let first = drafts.steps.iter().position(is_own).unwrap_or_default();
        let count = drafts.steps.iter().filter(|draft| is_own(draft)).count();
        let own = first..first + count;
        // A swap that is joined with those of views or other columns is a new step among the column's own. A step before the swap may
        // have a reason of its own to wait.
        let can_be_early = |draft: &Draft| {
            is_own(draft)
                && (draft.step.phase >= Phase::SwitchWrites || draft.step.requires == ClientRequirement::Nothing)
        };
        if !grows(engine, &widening.from, &widening.to) || !drafts.steps[own.clone()].iter().all(can_be_early) {
            drafts.steps.iter_mut().filter(|draft| is_own(draft)).for_each(|draft| draft.widens = None);
            continue;
        }

        // The running release may write more digits than the old type keeps. Those writes must not fail around the swap.
        let is_kept = |draft: &&Draft| !arrange::is_switch(draft) && draft.role != Some(Role::Restricting);
        let steps = drafts.steps[own.clone()].iter().filter(is_kept);
        let leave =
            switch(Phase::SwitchReads, format!("wait until no client needs the old type of {}", widening.column));
        let steps = Vec::from_iter(steps.cloned().map(early).chain([leave]));
        drafts.steps.splice(own, steps);

        let Widening { column: shown, from, to } = &widening;
        drafts.hazards.retain(|hazard| match hazard {
            Hazard::BothTypes { column, .. }
            | Hazard::WidensLater { column, .. }
            | Hazard::WiderAfterSwap { column, .. } => **column != **shown,
            _ => true,
        });
        drafts.warn(hazard!(WidensEarly { column: shown, from, to }));
    }
}

fn early(mut draft: Draft) -> Draft {
    let step = &mut draft.step;
    if step.phase == Phase::Contract {
        (step.phase, step.requires, step.needs_approval) = (Phase::Validate, ClientRequirement::Nothing, false);
        step.restores_at_once = false;
    }
    // Another statement may still hold it up. That is no gap, but a hazard.
    draft.can_follow_release()
}

/// The hazards of a statement's steps, if these run only after the old release has left.
pub(super) fn until_finish(steps: &[Draft]) -> impl Iterator<Item = Hazard> {
    let widenings = steps.iter().filter_map(|draft| draft.widens.as_ref());
    widenings.map(|widening| hazard!(RoundedUntilFinish { column: widening.column, data_type: widening.from }))
}

/// True when `from` would round a value that `to` keeps.
pub(super) fn grows(engine: Engine, from: &str, to: &str) -> bool {
    fraction_digits(engine, from).zip(fraction_digits(engine, to)).is_some_and(|(from, to)| from < to)
}

/// How many digits a type keeps behind the point; -1 for a date, which keeps no time at all. `None` if the type does not round.
fn fraction_digits(engine: Engine, data_type: &str) -> Option<i32> {
    let tokens = tokens(engine, data_type);
    let sizes = Vec::from_iter(tokens.iter().filter_map(|token| token.text.parse::<i32>().ok()));
    Some(match (tokens.first()?.text.as_str(), &sizes[..]) {
        ("decimal" | "numeric" | "float" | "double", [_, scale])
        | ("datetime" | "timestamp" | "time", [scale]) => *scale,
        ("numeric", []) => i32::MAX,
        ("float" | "real", _) => 6,
        ("double", _) => 15,
        ("timestamp" | "time", _) if engine == Engine::Postgres => 6,
        ("datetime" | "timestamp" | "time" | "decimal" | "numeric", _) => 0,
        ("tinyint" | "smallint" | "mediumint" | "int" | "integer" | "bigint", _) => 0,
        ("date", _) => -1,
        _ => return None,
    })
}
