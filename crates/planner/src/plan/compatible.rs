//! `-- lockstep: compatible`: the author vouches that both releases work with and without a statement, so it leaves no gap.

use super::arrange;
use crate::draft::{Draft, Drafts};
use crate::wording::{Hazard, hazard};
use lockstep_core::step::{ClientRequirement, Phase};

/// The drop of an index moves before the deployment, and any other step that waits for the old release moves behind it.
pub(super) fn apply(mut drafts: Drafts) -> Drafts {
    if drafts.steps.iter().all(|draft| draft.step.requires == ClientRequirement::Nothing) {
        return drafts;
    }
    if only_drops_indexes(&drafts) {
        drafts.steps.retain(|draft| !arrange::is_switch(draft));
        for Draft { step, .. } in &mut drafts.steps {
            (step.phase, step.requires) = (Phase::Expand, ClientRequirement::Nothing);
            (step.needs_approval, step.is_housekeeping) = (false, false);
        }
        return drafts;
    }

    for hazard in &mut drafts.hazards {
        if let Hazard::TypeChangesAtSwap { column, from, to } = hazard {
            *hazard = hazard!(WidensLater { column, from, to });
        }
    }
    drafts.can_follow_release_if(true)
}

pub(super) fn only_drops_indexes(drafts: &Drafts) -> bool {
    drafts.steps.iter().all(|draft| draft.index.as_ref().is_some_and(|work| work.is_drop))
}
