//! Waiting, before work begins and while it runs: as long as a reading is over its limit, or the change is held.
//!
//! Only what moves forward waits. A revert is the way out of trouble, and does not.

use super::running::Running;
use super::survey::Surveyed;
use crate::duty::Duty;
use crate::monitor::Doing;
use lockstep_core::limits::Stop;
use lockstep_core::progress::Progress;
use lockstep_database::{Job, Kind};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

impl Running {
    /// Returns once the work may go on; false when it is not owed any more, or the loop is to end.
    pub(super) async fn may_begin(&mut self, duty: &Duty, job: &Job) -> bool {
        let since = Instant::now();
        let may_begin = loop {
            self.stay_connected(!self.is_held(job));
            if !self.must_wait(job) {
                break true;
            }
            self.surveyed = Surveyed::default();
            self.show_stops(job);
            self.tell_waiting();
            let shutdown = self.shutdown.clone();
            tokio::select! {
                biased;
                () = self.state_or_stops_moved() => {}
                () = shutdown.cancelled() => break false,
            }
            if self.owed() != *duty {
                break false;
            }
        };
        self.show_stops(job);
        self.count_waiting(since.elapsed());
        may_begin
    }

    /// True while the work must not go on.
    pub(super) fn must_wait(&self, job: &Job) -> bool {
        job.kind == Kind::Forward && (self.is_held(job) || !self.stops.borrow().of(self.lane).is_empty())
    }

    /// True when somebody holds the change of the step in flight.
    pub(super) fn is_held(&self, job: &Job) -> bool {
        self.look(|state| {
            state.flight(job.version).is_some_and(|flight| state.changes()[&flight.change].is_held())
        })
    }

    /// Shows why the work waits, or that it does not.
    pub(super) fn show_stops(&mut self, job: &Job) {
        let stops: Vec<Stop> = match job.kind {
            Kind::Forward => self.stops.borrow_and_update().of(self.lane).to_vec(),
            Kind::Revert | Kind::Accept => Vec::new(),
        };
        self.update_progress(|progress| progress.stop_reasons = stops);
    }

    /// Time spent waiting is no time spent trying.
    pub(super) fn count_waiting(&mut self, waited: Duration) {
        if waited.is_zero() {
            return;
        }
        if let Some(attempts) = &mut self.attempts {
            attempts.excuse(waited);
        }
        self.change_doing(|doing| {
            doing.waited += waited;
            doing.waits_since = None;
        });
    }

    /// The monitor must not take for work what is waiting.
    pub(super) fn tell_waiting(&mut self) {
        self.change_doing(|doing| {
            doing.waits_since.get_or_insert_with(Instant::now);
        });
    }

    fn change_doing(&mut self, change: impl FnOnce(&mut Doing)) {
        self.shared
            .doing
            .send_if_modified(|doing| doing.get_mut(&self.lane).map(Box::as_mut).map(change).is_some());
    }

    /// What was predicted from a sample of this node's rows is closer than the engine's estimate.
    pub(super) fn count_rows(&mut self, job: &Job, reached: &Progress) {
        let sampled = self.look(|state| state.record_of(state.entry(job.version)?).step.prediction.clone());
        let sampled = sampled.filter(|prediction| prediction.node == self.parts.owner.node_name);
        self.change_doing(|doing| {
            doing.rows_done = reached.rows_done;
            doing.rows_predicted = sampled.map(|prediction| prediction.rows).or(reached.rows_total);
        });
    }

    /// Tells the monitor what is being executed.
    pub(super) fn tell_doing(&mut self, job: Option<&Job>) {
        let version = job.filter(|job| job.kind == Kind::Forward).map(|job| job.version);
        self.shared.doing.send_modify(|doing| {
            let before = doing.remove(&self.lane).filter(|doing| Some(doing.version) == version);
            doing.extend(before.or(version.map(Doing::begin).map(Box::new)).map(|now| (self.lane, now)));
        });
    }
}

/// A running job that can be told to wait, and for how long it has been.
pub(super) struct Held {
    hold: watch::Sender<bool>,
    since: Option<Instant>,
}

impl Held {
    pub(super) fn new() -> (Self, watch::Receiver<bool>) {
        let (hold, is_held) = watch::channel(false);
        (Self { hold, since: None }, is_held)
    }

    pub(super) fn hold(&mut self) {
        self.since.get_or_insert_with(Instant::now);
        self.hold.send_replace(true);
    }

    /// How long it was held.
    pub(super) fn let_go(&mut self) -> Duration {
        self.hold.send_replace(false);
        self.since.take().map(|since| since.elapsed()).unwrap_or_default()
    }
}
