//! When to read `INNODB_TRX`. The server refreshes that list only if nobody has read it for 100 ms.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

pub(super) const UNREAD: Duration = Duration::from_millis(110);

/// The age of transaction `t` in milliseconds. The server notes its start in the zone of its machine, whatever that of the session.
pub(super) const AGE_MS: &str = "GREATEST(0, TIMESTAMPDIFF(MICROSECOND, t.trx_started, CONVERT_TZ(UTC_TIMESTAMP(6), '+00:00', 'SYSTEM')) DIV 1000)";

/// The query for the age of the oldest transaction of others in this database, in milliseconds.
pub(super) fn oldest() -> String {
    format!(
        "SELECT MAX({AGE_MS})
         FROM information_schema.INNODB_TRX t JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id
         WHERE p.DB = DATABASE() AND p.ID <> CONNECTION_ID()"
    )
}

/// Of the whole process: its databases may all be on one server.
static READS: Mutex<Reads> = Mutex::new(Reads { ended: None, refreshed: None });

#[derive(Clone, Copy)]
struct Reads {
    /// When the newest one ended.
    ended: Option<Instant>,
    /// When the newest one began that came after a pause of [`UNREAD`]. No later read sees an older list.
    refreshed: Option<Instant>,
}

impl Reads {
    fn note(&mut self, began: Instant, ended: Instant) {
        if self.ended.is_none_or(|before| began >= before + UNREAD) {
            self.refreshed = Some(began);
        }
        self.ended = Some(ended);
    }

    /// When a read will see a list that is no older than `moment`. `None`: at once.
    fn ready_at(self, moment: Instant) -> Option<Instant> {
        self.ended.filter(|_| self.refreshed.is_none_or(|at| at < moment)).map(|ended| ended + UNREAD)
    }
}

fn reads() -> MutexGuard<'static, Reads> {
    READS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a query that reads the list, however old that is.
pub(super) async fn read<T>(query: impl Future<Output = T>) -> T {
    let began = Instant::now();
    let result = query.await;
    reads().note(began, Instant::now());
    result
}

/// Runs a query that reads the list, once this agent's own reads no longer keep the list older than `age_max`.
pub(super) async fn read_within<T>(age_max: Duration, query: impl Future<Output = T>) -> T {
    let now = Instant::now();
    let ready_at = reads().ready_at(now.checked_sub(age_max).unwrap_or(now));
    if let Some(ready_at) = ready_at.filter(|ready_at| *ready_at > now) {
        tokio::time::sleep_until(ready_at).await;
    }
    read(query).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_list_that_is_too_old_is_waited_for() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut reads = Reads { ended: None, refreshed: None };
        assert_eq!(reads.ready_at(at(0)), None);
        reads.note(at(10), at(12));
        assert_eq!(reads.ready_at(at(10)), None);
        // Too soon to refresh the list, and it puts the next refresh off.
        reads.note(at(100), at(102));
        assert_eq!(reads.ready_at(at(11)), Some(at(102) + UNREAD));
        reads.note(at(102) + UNREAD, at(300));
        assert_eq!(reads.ready_at(at(200)), None);
    }
}
