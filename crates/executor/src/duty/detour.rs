//! A detour: steps of a change that end where they began, such as steps and their rollback, or a rollback and the retry. A late database that has
//! not begun one records its versions and runs nothing.
//!
//! Running it could damage rows that never saw it, fail on rows that are legal again, or drop a column that a release is using. Its versions are
//! recorded under the fence of its last one, so a restart finds the decision in the ledger.

use crate::ledger_view::LedgerView;
use lockstep_core::footprint::Footprint;
use lockstep_core::objects::Delta;
use lockstep_core::version::Entry;
use lockstep_core::{Fence, State, Version};
use std::collections::BTreeMap;

/// The fence under which a late database skips this version; `None` if it must run it.
pub(crate) fn skipped(state: &State, ledger: &LedgerView, entry: &Entry) -> Option<Fence> {
    let history = history(state, entry);
    around(state, &history, entry).into_iter().find_map(|detour| {
        let fence = Fence(state.confirmation(detour.last()?)?.0);
        let is_skipped = match ledger.rows.get(&detour[0].version) {
            Some(row) => row.fence == fence,
            None => !ledger.holds(detour[0].version) && is_traceless(state, detour, &mut BTreeMap::new()),
        };
        is_skipped.then_some(fence)
    })
}

/// Lowers the floor of a ledger view, so that it shows how the detours above it began.
pub(crate) fn floor(state: &State, floor: Version) -> Version {
    let changes: BTreeMap<_, _> = state.entries_after(floor).iter().map(|entry| (entry.change, entry)).collect();
    changes.into_values().filter_map(|entry| Some(history(state, entry).first()?.base)).fold(floor, Ord::min)
}

/// The settled entries of this one's change; none unless it has a rollback.
fn history<'a>(state: &'a State, entry: &Entry) -> Vec<&'a Entry> {
    if state.changes()[&entry.change].steps.iter().all(|record| record.rollback_of.is_none()) {
        return Vec::new();
    }
    state.version_log().iter().filter(|other| other.change == entry.change && other.is_settled()).collect()
}

/// The detours that an entry is part of: the earliest first, and of those the longest.
fn around<'a, 'e>(state: &State, history: &'a [&'e Entry], entry: &Entry) -> Vec<&'a [&'e Entry]> {
    let Some(at) = history.iter().position(|other| other.version == entry.version) else { return Vec::new() };
    // How many steps are in effect before each entry, and after the last.
    let mut depths = vec![0];
    for (index, next) in history.iter().enumerate() {
        depths.push(depths[index] + if state.record_of(next).rollback_of.is_some() { -1 } else { 1 });
    }
    let ranges = (0..=at).flat_map(|start| (at + 1..=history.len()).rev().map(move |end| start..end));
    ranges.filter(|range| depths[range.start] == depths[range.end]).map(|range| &history[range]).collect()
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
        let history = history(state, other);
        // One that begins with a rollback may overlap an earlier one, which wins.
        let begins_forward = |inner: &&[&Entry]| state.record_of(inner[0]).rollback_of.is_none();
        let longest = around(state, &history, other).into_iter().find(begins_forward);
        longest.is_some_and(|inner| is_meanwhile(&inner[0]) && is_traceless(state, inner, known))
    };
    let others = state.entries_after(first.base).iter().filter(is_meanwhile);
    let answer = before == after && others.filter(is_related).all(is_skipped_too);
    known.insert(first.version, answer);
    answer
}
