//! A REVOKE, the drop of a policy and new row security close a hole. They wait for the old release only if it may need the access.

use super::arrange;
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, EndedAccess};
use crate::script::Directive;
use crate::wording::{Hazard, hazard};
use lockstep_core::step::{ClientRequirement, Phase};

/// Moves a statement before the deployment if no known client has the access, or if its author says so.
pub(super) fn hasten(drafted: &mut Drafted<'_>, catalog: &Catalog) {
    let is_unused = |access: &EndedAccess| {
        access.roles.as_ref().is_some_and(|roles| roles.iter().all(|role| catalog.unused_roles.contains(role)))
    };
    for (statement, drafts) in drafted {
        let can_be_early = |draft: &Draft| {
            let is_free = |access| is_unused(access) || statement.says(&Directive::Compatible);
            draft.step.phase == Phase::Contract && draft.ends_access.as_ref().is_some_and(is_free)
        };
        while let Some(at) = drafts.steps.iter().position(can_be_early) {
            let draft = &mut drafts.steps[at];
            (draft.step.phase, draft.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
            // Another statement may still hold it up. That is no gap, but a hazard.
            draft.step.can_follow_release = true;
            draft.step.needs_approval = !draft.approves.is_empty();
            "No running release needs this access.".clone_into(&mut draft.why);
            if at > 0 && arrange::is_switch(&drafts.steps[at - 1]) {
                let switch = drafts.steps.remove(at - 1);
                drafts.steps[at - 1].begins = switch.begins;
            }
        }
    }
}

/// The hazards of a statement's steps, if these run only after the old release has left.
pub(super) fn until_finish(steps: &[Draft]) -> Vec<Hazard> {
    let ended = steps.iter().filter_map(|draft| draft.ends_access.as_ref());
    ended.map(|access| hazard!(AccessStays { what: access.what })).collect()
}
