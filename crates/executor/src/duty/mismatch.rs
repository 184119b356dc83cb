//! Where a ledger contradicts the log.

use crate::ledger_view::{LedgerView, Record};
use lockstep_core::{State, Version};
use lockstep_database::job::Kind;

const REMEDY: &str = "restore the database that belongs to this cluster, or point the agent at another one";

/// What of the ledger cannot be, if the log is right and complete.
pub(crate) fn between(state: &State, ledger: &LedgerView) -> Option<String> {
    let of_row = |(version, row): (Version, &Record)| {
        foreign(state, version, &row.hash).or_else(|| half_reverted(state, version, row))
    };
    written_later(state, ledger).or_else(|| ledger.present().rev().find_map(of_row))
}

fn written_later(state: &State, ledger: &LedgerView) -> Option<String> {
    (ledger.fence().0 > state.applied().0).then(|| {
        format!(
            "the ledger was written under log index {}, and the log ends at {}: the ledger is ahead of the log; {REMEDY}",
            ledger.fence(),
            state.applied()
        )
    })
}

/// True for a version in a ledger that the log does not have, or not under this hash, or has not confirmed.
pub(crate) fn is_foreign(state: &State, version: Version, hash: &str) -> bool {
    foreign(state, version, hash).is_some()
}

fn foreign(state: &State, version: Version, hash: &str) -> Option<String> {
    let Some(entry) = state.entry(version) else {
        return Some(format!(
            "the ledger holds version {version}, and the version log ends at {}: the ledger is ahead of the log; {REMEDY}",
            state.version_log().len()
        ));
    };
    if entry.hash != hash {
        return Some(format!(
            "the ledger holds version {version} with hash {hash}, and the version log has {}: the ledger is another cluster's; {REMEDY}",
            entry.hash
        ));
    }
    let is_unconfirmed = state.flight(version).is_some_and(|flight| !flight.stage.is_confirmed());
    is_unconfirmed.then(|| {
        format!(
            "the ledger holds version {version}, and the log has not confirmed it: the ledger is ahead of the log; {REMEDY}"
        )
    })
}

fn half_reverted(state: &State, version: Version, row: &Record) -> Option<String> {
    let is_impossible = state.entry(version)?.is_settled() && row.kind != Kind::Forward;
    is_impossible.then(|| {
        format!("version {version} has settled, and is half reverted in the ledger: no log leads there; {REMEDY}")
    })
}
