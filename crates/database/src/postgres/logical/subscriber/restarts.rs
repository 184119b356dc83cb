//! Notices a subscription whose worker fails again and again. Each worker streams for a while, so a single reading looks healthy.
//!
//! Deliberately absent: `pg_stat_subscription_stats`. It needs PostgreSQL 15, and does not show when the errors have stopped.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// So many workers that start within [`PERIOD_MAX`] are more than an administrator's `ALTER SUBSCRIPTION`.
const WORKERS: usize = 3;
const PERIOD_MAX: Duration = Duration::from_secs(60);

/// The latest workers that were seen streaming, oldest first.
#[derive(Default)]
pub(in crate::postgres) struct Restarts(Mutex<VecDeque<Worker>>);

struct Worker {
    pid: i32,
    first_seen: Instant,
}

impl Restarts {
    pub(super) fn note(&self, pid: i32) {
        let mut workers = self.workers();
        if workers.iter().any(|worker| worker.pid == pid) {
            return;
        }
        if workers.len() == WORKERS {
            workers.pop_front();
        }
        workers.push_back(Worker { pid, first_seen: Instant::now() });
    }

    /// True until the latest worker has lasted as long as its predecessors together.
    pub(super) fn are_frequent(&self) -> bool {
        let workers = self.workers();
        let (Some(oldest), Some(latest)) = (workers.front(), workers.get(WORKERS - 1)) else { return false };
        let period = latest.first_seen - oldest.first_seen;
        period <= PERIOD_MAX && latest.first_seen.elapsed() < period
    }

    fn workers(&self) -> MutexGuard<'_, VecDeque<Worker>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::Restarts;
    use std::time::Duration;

    /// Each worker is seen once, and then lasts so many seconds.
    async fn are_frequent(lifetimes: &[u64]) -> bool {
        let restarts = Restarts::default();
        for (pid, seconds) in (1..).zip(lifetimes) {
            restarts.note(pid);
            tokio::time::advance(Duration::from_secs(*seconds)).await;
            restarts.note(pid);
        }
        restarts.are_frequent()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_series_of_short_lives_counts() {
        assert!(are_frequent(&[5, 5, 9]).await);
        assert!(are_frequent(&[900, 5, 5, 1]).await);
        assert!(!are_frequent(&[5, 1]).await);
        assert!(!are_frequent(&[900, 5, 1]).await);
        assert!(!are_frequent(&[5, 5, 10]).await);
    }
}
