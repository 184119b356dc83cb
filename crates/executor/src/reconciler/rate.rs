//! How fast a backfill goes.

use std::time::Duration;
use tokio::time::Instant;

/// Rows a second, over the last few seconds.
#[derive(Default)]
pub(super) struct Rate {
    since: Option<(Instant, u64)>,
    per_second: u64,
}

impl Rate {
    /// Long enough that one slow batch does not look like a standstill.
    const WINDOW: Duration = Duration::from_secs(3);

    pub(super) fn observe(&mut self, rows: u64, now: Instant) -> u64 {
        let (since, rows_then) = *self.since.get_or_insert((now, rows));
        let passed = now.duration_since(since);
        let per_second = u128::from(rows.saturating_sub(rows_then)) * 1_000 / passed.as_millis().max(1);
        let per_second = u64::try_from(per_second).unwrap_or(u64::MAX);
        if passed >= Self::WINDOW {
            *self = Self { since: Some((now, rows)), per_second };
        } else if self.per_second == 0 && passed >= Duration::from_millis(200) {
            return per_second;
        }
        self.per_second
    }

    /// Returns when the rate has to be observed again although no batch has ended: a backfill that stands still has none.
    pub(super) async fn outdated(&self) {
        match self.since {
            Some((since, _)) => {
                tokio::time::sleep_until(since + 2 * Self::WINDOW).await;
            }
            None => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_is_over_the_window() {
        let (start, mut rate) = (Instant::now(), Rate::default());
        assert_eq!(rate.observe(0, start), 0);
        assert_eq!(rate.observe(1_000, start + Duration::from_secs(1)), 1_000);
        assert_eq!(rate.observe(6_000, start + Duration::from_secs(3)), 2_000);
        assert_eq!(rate.observe(6_000, start + Duration::from_secs(4)), 2_000);
    }

    #[tokio::test(start_paused = true)]
    async fn a_backfill_that_stands_still_loses_its_rate() {
        let mut rate = Rate::default();
        rate.observe(0, Instant::now());
        rate.outdated().await;
        assert_eq!(rate.observe(6_000, Instant::now()), 1_000);
        rate.outdated().await;
        assert_eq!(rate.observe(6_000, Instant::now()), 0);
    }
}
