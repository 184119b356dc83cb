//! A detour: the steps of a change, and the rollback of them all. A late database that has not begun one records its versions and runs nothing.
//!
//! Running it could damage rows that never saw the change, or fail on rows that are legal again. A database that holds the first steps of a detour
//! skips the rest and its reverts: that is a detour too. Its versions are recorded under the fence of its last one, so a restart finds the decision in the ledger.

use crate::ledger_view::LedgerView;
use lockstep_core::footprint::Footprint;
use lockstep_core::objects::Delta;
use lockstep_core::version::Entry;
use lockstep_core::{Fence, State, Version};
use std::collections::BTreeMap;

/// The fence under which a late database skips this version; `None` if it must run it.
pub(crate) fn skipped(state: &State, ledger: &LedgerView, entry: &Entry) -> Option<Fence> {
    enclosing(state, &around(state, entry)?, entry).into_iter().find_map(|detour| {
        let fence = Fence(state.confirmation(detour.last()?)?.0);
        let is_skipped = match ledger.rows.get(&detour[0].version) {
            Some(row) => row.fence == fence,
            None => !ledger.holds(detour[0].version) && is_traceless(state, detour, &mut BTreeMap::new()),
        };
        is_skipped.then_some(fence)
    })
}

/// The parts of a detour that reach from a step to its revert and contain the entry, the longest first.
fn enclosing<'a, 'e>(state: &State, detour: &'a [&'e Entry], entry: &Entry) -> Vec<&'a [&'e Entry]> {
    let (mut open, mut parts) = (Vec::<usize>::new(), Vec::new());
    for (last, next) in detour.iter().enumerate() {
        if state.record_of(next).rollback_of.is_none() {
            open.push(last);
        } else if let Some(first) = open.pop()
            && (detour[first].version..=next.version).contains(&entry.version)
        {
            parts.insert(0, &detour[first..=last]);
        }
    }
    parts
}

/// Lowers the floor of a ledger view, so that it shows how the detours above it began.
pub(crate) fn floor(state: &State, floor: Version) -> Version {
    let undoing = state.entries_after(floor).iter().filter(|entry| state.record_of(entry).rollback_of.is_some());
    undoing.filter_map(|entry| Some(around(state, entry)?[0].base)).fold(floor, Ord::min)
}

/// The entries of the detour that this one is part of. A change that is retried after its rollback can have several.
fn around<'a>(state: &'a State, entry: &Entry) -> Option<Vec<&'a Entry>> {
    state.changes()[&entry.change].steps.iter().find(|record| record.rollback_of.is_some())?;
    let (mut detour, mut in_effect) = (Vec::new(), 0);
    for next in state.version_log().iter().filter(|other| other.change == entry.change && other.is_settled()) {
        detour.push(next);
        in_effect += if state.record_of(next).rollback_of.is_some() { -1 } else { 1 };
        if in_effect == 0 && next.version >= entry.version {
            return Some(detour);
        }
        if in_effect == 0 {
            detour.clear();
        }
    }
    None
}

/// True when the schema is as before, and nothing that ran meanwhile needs the detour. `known` has the answers so far, by first version.
fn is_traceless(state: &State, detour: &[&Entry], known: &mut BTreeMap<Version, bool>) -> bool {
    let (first, last) = (detour[0], detour[detour.len() - 1]);
    if let Some(answer) = known.get(&first.version) {
        return *answer;
    }
    let patches = || detour.iter().filter_map(|entry| state.patch(entry.version));
    let (mut before, mut after) = (Delta::new(), Delta::new());
    before.extend(patches().rev().flat_map(|patch| patch.before.clone()));
    after.extend(patches().flat_map(|patch| patch.after.clone()));

    let footprint = |entry: &Entry| state.changes()[&entry.change].footprint.as_ref();
    // A step expects the hash of its whole table.
    let is_related = |other: &&Entry| match after.is_empty() {
        true => !Footprint::are_apart(footprint(first), footprint(other)),
        false => state.scope_of(first.change).overlaps(&state.scope_of(other.change)),
    };
    let time = state.confirmation(first)..state.confirmation(last);
    let is_meanwhile = |other: &&Entry| other.change != first.change && time.contains(&state.confirmation(other));
    let is_skipped_too = |other: &Entry| {
        around(state, other).is_some_and(|inner| is_meanwhile(&inner[0]) && is_traceless(state, &inner, known))
    };
    let others = state.entries_after(first.base).iter().filter(is_meanwhile);
    let answer = before == after && others.filter(is_related).all(is_skipped_too);
    known.insert(first.version, answer);
    answer
}
