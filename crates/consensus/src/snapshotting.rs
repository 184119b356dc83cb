//! When to make a snapshot: often enough that the log stays short, and so seldom that writing the state costs no more than a
//! bounded part of what it took to apply the entries.
//!
//! The log is bounded in bytes as well as in entries: any caller with a token can append large ones, also by being refused.

use crate::consensus::{Inner, Running};
use crate::raft::Metrics;
use lockstep_core::LogIndex;
use std::sync::Arc;
use std::time::Duration;

/// How many bytes of a snapshot each entry since the one before pays for. A large state is written less often.
const BYTES_AN_ENTRY: u64 = 512;
/// Entries that are larger than this on average bring the next snapshot forward: a caller must not fill the disk with them.
const ENTRY_BYTES_MAX: u64 = 4_096;
/// So many bytes of entries bring it forward in any case, unless the snapshot is larger still.
const INTERVAL_BYTES_MAX: u64 = 32 * 1024 * 1024;
/// Bytes of the entries that stay in the log although a snapshot covers them.
pub(crate) const KEPT_BYTES_MAX: usize = 4 * 1024 * 1024;
/// How long a snapshot is waited for. It is made beside all other work.
const PATIENCE: Duration = Duration::from_secs(10);
/// Between two snapshots.
const PAUSE: Duration = Duration::from_millis(100);

/// Runs until consensus stops.
pub(crate) async fn run(inner: Arc<Inner>, running: Arc<Running>) {
    let mut applied = inner.replica.applied();
    let mut covered_bytes = 0_u64;
    loop {
        let (index, bytes) = newest(&inner, &running);
        let every = inner.config.snapshot_every_entries;
        let due_index = index.saturating_add(interval_entries(every, bytes));
        let due_bytes = covered_bytes.saturating_add(interval_bytes(every, bytes));
        let is_due = |applied: &LogIndex| applied.0 >= due_index || running.log.appended_bytes() >= due_bytes;
        let Ok(wanted) = applied.wait_for(is_due).await.map(|applied| applied.0) else { return };
        covered_bytes = running.log.appended_bytes();
        if let Err(error) = running.raft.trigger().snapshot().await {
            tracing::debug!(%error, "no snapshot: consensus is stopping");
            return;
        }
        let is_made = |metrics: &Metrics| metrics.snapshot.is_some_and(|id| id.index >= wanted);
        if let Err(error) = running.raft.wait(Some(PATIENCE)).metrics(is_made, "snapshot").await {
            tracing::debug!(%error, "the snapshot is late; what it covers is purged with the next one");
        }
        if let Some(last) = last_to_purge(&inner, newest(&inner, &running).0) {
            // If consensus is stopping, the next turn ends the loop.
            let _ = running.raft.trigger().purge_log(last).await;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Openraft keeps `keep_entries` entries up to the snapshot at `index`, whatever their size. This is the newest of them that exceeds
/// [`KEPT_BYTES_MAX`]; `None` if they all fit.
fn last_to_purge(inner: &Inner, index: u64) -> Option<u64> {
    let mut bytes = 0;
    for index in (index.saturating_sub(inner.config.keep_entries)..=index).rev() {
        let (_, payload) = inner.store.entries(index..=index).ok()?.pop()?;
        bytes += payload.len();
        if bytes > KEPT_BYTES_MAX {
            return Some(index);
        }
    }
    None
}

/// Index and size of the newest snapshot; zero when there is none.
fn newest(inner: &Inner, running: &Running) -> (u64, u64) {
    let index = running.look(|metrics| metrics.snapshot.as_ref().map_or(0, |id| id.index));
    (index, inner.store.current_snapshot().map_or(0, |snapshot| snapshot.bytes()))
}

fn interval_entries(every_entries: u64, bytes: u64) -> u64 {
    every_entries.max(bytes / BYTES_AN_ENTRY)
}

fn interval_bytes(every_entries: u64, bytes: u64) -> u64 {
    every_entries.saturating_mul(ENTRY_BYTES_MAX).min(INTERVAL_BYTES_MAX).max(bytes)
}

#[cfg(test)]
mod tests {
    use super::{interval_bytes, interval_entries};

    #[test]
    fn the_log_grows_by_a_fixed_size_or_by_that_of_the_state() {
        for (every, bytes, expected) in [(100, 0, 409_600), (50_000, 0, 32 << 20), (50_000, 90 << 20, 90 << 20)] {
            assert_eq!(interval_bytes(every, bytes), expected, "{every} entries, {bytes} bytes");
        }
    }

    #[test]
    fn a_large_state_is_written_less_often() {
        for (every, bytes, expected) in [(5_000, 0, 5_000), (5_000, 1_000_000, 5_000), (5_000, 20_480_000, 40_000)]
        {
            assert_eq!(interval_entries(every, bytes), expected, "{every} entries, {bytes} bytes");
        }
    }
}
