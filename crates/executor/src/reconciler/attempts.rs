//! Attempts at one piece of work, the pauses between them, and their deadline, which counts from the last progress.

use crate::repeated::Repeated;
use crate::settings::Settings;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use lockstep_database::Job;
use std::time::Duration;
use tokio::time::Instant;

/// So many outages in a row may cut off a running statement without using up the deadline. The statement itself may be what crashes the server.
const INTERRUPTIONS_MAX: u32 = 10;

/// Attempts at one piece of work. Starts anew with other work.
pub(super) struct Attempts {
    pub(super) job: Job,
    /// How many, the present one included.
    pub(super) count: u32,
    /// When the present one began.
    began: Instant,
    /// The deadline counts from here: the last progress, moved on by the time that does not count.
    counted_from: Instant,
    /// The most batches that were finished. A crash or a fail-over can take some back.
    batches_max: u64,
    /// Outages that have cut off running work since `batches_max` last rose.
    interruptions: u32,
    pauses: ExponentialBackoff,
    /// When to log that one failed.
    pub(super) failures: Repeated,
}

impl Attempts {
    pub(super) fn new(job: Job, settings: &Settings) -> Self {
        Self {
            job,
            count: 0,
            began: Instant::now(),
            counted_from: Instant::now(),
            batches_max: 0,
            interruptions: 0,
            pauses: pauses(settings),
            failures: Repeated::default(),
        }
    }

    /// One more begins.
    pub(super) fn begin(&mut self) {
        self.count += 1;
        self.began = Instant::now();
    }

    /// True when it has made no progress for so long that it counts as failed.
    pub(super) fn is_over(&self, deadline: Duration) -> bool {
        self.counted_from.elapsed() >= deadline
    }

    /// So much of the past time does not count against the deadline.
    pub(super) fn excuse(&mut self, time: Duration) {
        self.counted_from = Instant::now().min(self.counted_from + time);
    }

    /// Of the present attempt, only its final wait for a lock counts against the deadline: until then it was working.
    pub(super) fn note_lock_wait(&mut self, waited: Duration) {
        self.excuse(self.began.elapsed().saturating_sub(waited));
    }

    /// A backfill has finished so many batches.
    pub(super) fn note_batches(&mut self, batches: u64, settings: &Settings) {
        if batches > self.batches_max {
            self.batches_max = batches;
            self.begin_again(settings);
        }
    }

    /// An outage has cut off work that was still running at `alive_at`.
    pub(super) fn note_interruption(&mut self, alive_at: Instant) {
        if self.interruptions < INTERRUPTIONS_MAX {
            self.interruptions += 1;
            self.counted_from = self.counted_from.max(alive_at);
        }
    }

    /// The deadline is as far away as at first.
    pub(super) fn restart_deadline(&mut self) {
        self.counted_from = Instant::now();
    }

    /// The pauses are short again, and the deadline is as far away as at first.
    pub(super) fn begin_again(&mut self, settings: &Settings) {
        self.restart_deadline();
        self.interruptions = 0;
        self.pauses = pauses(settings);
    }

    pub(super) fn pause(&mut self, settings: &Settings) -> Duration {
        self.pauses.next().unwrap_or(settings.retry_pause_max)
    }
}

/// Growing pauses with jitter, so that agents that met once do not meet again in step. Without end.
pub(super) fn pauses(settings: &Settings) -> ExponentialBackoff {
    ExponentialBuilder::new()
        .with_min_delay(settings.retry_pause_first)
        .with_max_delay(settings.retry_pause_max)
        .with_jitter()
        .without_max_times()
        .build()
}

/// The interval, up to a quarter shorter.
pub(super) fn jittered(interval: Duration) -> Duration {
    let quarter = interval / 4;
    let jitter = ExponentialBuilder::new().with_min_delay(quarter).with_factor(1.0).with_jitter().build().next();
    // The jitter of the builder lies between one and two quarters.
    interval - jitter.unwrap_or(quarter).saturating_sub(quarter).min(quarter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lockstep_core::step::Action;
    use lockstep_core::{Fence, Version};
    use lockstep_database::Kind;

    #[tokio::test(start_paused = true)]
    async fn time_spent_waiting_for_a_leave_does_not_count_against_the_deadline() {
        let job = Job {
            version: Version(1),
            base: Version(0),
            hash: String::new(),
            step_name: String::new(),
            kind: Kind::Forward,
            action: Action::Nothing,
            targets: Vec::new(),
            part: None,
            substeps: Vec::new(),
            subscribers: Default::default(),
            as_written: None,
            scope: Default::default(),
            patience: Default::default(),
            fence: Fence(1),
        };
        let mut attempts = Attempts::new(job, &Settings::default());
        tokio::time::advance(Duration::from_secs(3600)).await;
        attempts.excuse(Duration::from_secs(3500));
        assert!(attempts.is_over(Duration::from_secs(100)));
        assert!(!attempts.is_over(Duration::from_secs(101)));
    }
}
