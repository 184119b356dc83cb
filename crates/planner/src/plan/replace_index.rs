//! A file that drops a unique index and then builds another on the same table. In between, duplicates could get in and upserts would
//! fail, so the new one is built first.

use crate::draft::{Draft, Drafts, IndexWork};
use crate::script::ScriptStatement;
use crate::wording::hazard;
use std::mem::take;

/// Moves each such build before the drops, if only indexes of other names are built or dropped in between. Otherwise names the gap.
pub(super) fn build_first(drafted: &mut [(&ScriptStatement, Drafts)]) {
    for at in 0..drafted.len() {
        let (before, [(_, build), ..]) = drafted.split_at_mut(at) else { continue };
        let Some(new) = unique(build, false).map(|work| work.name.clone()) else { continue };
        let built = build.steps.iter().map(|draft| draft.index.as_ref().filter(|work| !work.is_drop));
        let built: Option<Vec<&IndexWork>> = built.collect();
        let can_overtake = |draft: &Draft| {
            let both = draft.index.as_ref().zip(built.as_ref());
            both.is_some_and(|(work, built)| !built.iter().any(|new| new.name.eq_ignore_ascii_case(&work.name)))
        };
        let free = before.iter().rposition(|(_, drafts)| !drafts.steps.iter().all(can_overtake));
        let (behind, ahead) = before.split_at_mut(free.map_or(0, |last| last + 1));
        let table = build.subject().cloned();
        let replaced = |drafts: &Drafts| {
            unique(drafts, true).filter(|_| drafts.subject() == table.as_ref()).map(|work| work.name.clone())
        };
        for old in behind.iter().filter_map(|(_, drafts)| replaced(drafts)) {
            build.warn(hazard!(UniqueGap { old, new }));
        }
        if let Some((_, drop)) = ahead.iter_mut().find(|(_, drafts)| replaced(drafts).is_some()) {
            let builds = |draft: &&Draft| draft.index.as_ref().is_some_and(|work| !work.is_drop);
            let end = drop.steps.iter().take_while(builds).count();
            drop.steps.splice(end..end, take(&mut build.steps));
        }
    }
}

fn unique(drafts: &Drafts, is_drop: bool) -> Option<&IndexWork> {
    let mut works = drafts.steps.iter().filter_map(|draft| draft.index.as_ref());
    works.find(|work| work.is_unique && work.is_drop == is_drop)
}

/// True when the final order of the steps builds the index `new` before it drops `old`.
pub(super) fn is_built_first(steps: &[Draft], old: &str, new: &str) -> bool {
    let is = |draft: &Draft, name: &str, is_drop: bool| {
        draft.index.as_ref().is_some_and(|work| work.name == name && work.is_drop == is_drop)
    };
    let built = steps.iter().rposition(|draft| is(draft, new, false));
    built.zip(steps.iter().position(|draft| is(draft, old, true))).is_some_and(|(built, dropped)| built < dropped)
}
