//! Tells a slow call from one that will never be answered.
//!
//! Deliberately absent: a time limit for statements. An index build may take days, as long as the server confirms that it is running.

use super::Reconciler;
use lockstep_core::Version;
use lockstep_core::progress::Progress;
use lockstep_database::Error;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};

/// A call is given up when so many checks in a row find no sign of life. Counted, not timed: the agent itself may have been frozen.
const CHECKS: u32 = 4;

/// An introspection may be thousands of short statements, which no check sees. It may be silent so many times longer.
const INTROSPECTION_FACTOR: u32 = 3;

/// Watches the calls of one lane. Clones share what they have seen.
#[derive(Clone)]
pub(super) struct Liveness {
    parts: Arc<Reconciler>,
    last_sign: watch::Sender<Option<Instant>>,
}

impl Liveness {
    pub(super) fn new(parts: Arc<Reconciler>) -> Self {
        Self { parts, last_sign: watch::Sender::default() }
    }

    /// When a check last found a call alive, if one has since this was last asked. Short calls are never checked.
    pub(super) fn take_last_sign(&self) -> Option<Instant> {
        self.last_sign.send_replace(None)
    }

    /// Awaits a call that only reads, or writes the ledger.
    pub(super) async fn call<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        self.unless_silent(call, self.parts.settings.silence_max).await
    }

    /// Awaits an introspection.
    pub(super) async fn introspection<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        self.unless_silent(call, self.parts.settings.silence_max * INTROSPECTION_FACTOR).await
    }

    /// Returns once the job of `version` has gone silent. The server need not be asked about a job that shows progress, or is held.
    pub(super) async fn silence_of_job(&self, version: Version, mut progress: watch::Receiver<Progress>) -> Error {
        let shows_life = move || {
            let progress = progress.borrow_and_update();
            progress.has_changed() || progress.is_held()
        };
        self.silence(Some(version), self.parts.settings.silence_max, shows_life).await
    }

    async fn unless_silent<T>(
        &self,
        call: impl Future<Output = Result<T, Error>>,
        limit: Duration,
    ) -> Result<T, Error> {
        tokio::select! {
            biased;
            answer = call => answer,
            error = self.silence(None, limit, || false) => Err(error),
        }
    }

    async fn silence(
        &self,
        version: Option<Version>,
        limit: Duration,
        mut shows_life: impl FnMut() -> bool,
    ) -> Error {
        let (database, period) = (&self.parts.database, limit / CHECKS);
        let mut checks = interval_at(Instant::now() + period, period);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut misses = 0;
        while misses < CHECKS {
            checks.tick().await;
            if shows_life() || matches!(timeout(period, database.is_working(version)).await, Ok(Ok(true))) {
                misses = 0;
                self.last_sign.send_replace(Some(Instant::now()));
            } else {
                misses += 1;
            }
        }
        let reason = format!(
            "it has been silent for {} s; the server, or a proxy in front of it, may hang",
            limit.as_secs()
        );
        Error::Unreachable { database: database.place().to_owned(), reason }
    }
}
