//! Executing, reverting, catching up: check, do, and what follows from the outcome.

use super::attempts::Attempts;
use super::running::{Next, Running};
use super::setback::{Cause, Setback};
use crate::duty::{Duty, detour};
use crate::failpoint::{self, Failpoint};
use lockstep_core::in_flight::{Failure, Measurement, Obstacle, ObstacleKind, Stage};
use lockstep_core::progress::Activity;
use lockstep_core::step::Phase;
use lockstep_core::{Command, Drift, Step, Version};
use lockstep_database::{Error, Job, Kind};
use tokio::time::Instant;

/// The job waits for locks by itself, with short time-outs.
const LEFT_TO_THE_JOB: ObstacleKind = ObstacleKind::LockHeld;

/// Failed attempts to revert that are not told: most pass.
const REVERT_ATTEMPTS_UNTOLD: u32 = 3;

impl Running {
    pub(super) async fn work(&mut self, duty: &Duty, job: &Job) -> Next {
        self.show(activity(duty), Some(job.version));
        self.tell_doing(Some(job));
        if !self.may_begin(duty, job).await {
            return Next::AtOnce;
        }
        self.count_attempt(job);
        match self.last_look(duty, job).await {
            Ok(None) => {}
            Ok(Some(next)) => return next,
            Err(setback) => return self.settle_failure(duty, job, setback).await,
        }
        failpoint::reach(before(duty));
        let node = self.parts.owner.node_name.clone();
        if self.attempts.as_ref().is_none_or(|attempts| attempts.count == 1) {
            tracing::info!(%node, version = %job.version, step = %job.step_name, does = activity(duty).name(), "begins");
        }
        match self.run_job(job).await {
            Ok(measurement) => {
                let Measurement { duration_ms, lock_wait_ms, attempts, rows, batches, .. } = measurement;
                tracing::info!(
                    %node, version = %job.version, step = %job.step_name, does = activity(duty).name(),
                    duration_ms, lock_wait_ms, attempts, rows, batches, "done"
                );
                self.measured = (job.kind == Kind::Forward).then_some((job.version, measurement));
                self.has_just_executed = self.parts.settings.is_tenant && matches!(duty, Duty::Execute(_));
                self.attempts = None;
                self.show_error(None);
                failpoint::reach(after(duty));
                Next::AtOnce
            }
            Err(Error::Cancelled { .. }) => Next::AtOnce,
            Err(error @ Error::Blocked { .. }) => self.blocked(job, error.to_string()),
            Err(error) => self.failed(duty, job, &error).await,
        }
    }

    pub(super) fn count_attempt(&mut self, job: &Job) {
        if self.attempts.as_ref().is_none_or(|attempts| attempts.job != *job) {
            self.attempts = Some(Attempts::new(job.clone(), &self.parts.settings).into());
        }
        if let Some(attempts) = &mut self.attempts {
            attempts.begin();
            let count = attempts.count;
            self.update_progress(|progress| progress.attempts = count);
        }
    }

    /// Right before executing: is the schema as it must be, and nothing in the way? Only clients stop work that was begun.
    async fn last_look(&mut self, duty: &Duty, job: &Job) -> Result<Option<Next>, Setback> {
        let is_begun = self.ledger.as_ref().is_some_and(|ledger| ledger.has_begun(job.version));
        let skipped = self.look(|state| detour::skipped(state, self.ledger.as_ref()?, state.entry(job.version)?));
        if job.kind != Kind::Forward || skipped.is_some() {
            return Ok(None);
        }
        if is_begun {
            let Some(mut clients) = self.clients_in_the_way(duty, job.version).await else {
                return Ok(Some(Next::AtOnce));
            };
            return clients.pop().map_or(Ok(None), |client| Err(client.into()));
        }
        let drift = if self.scope_if_in_order(duty, job.version, &job.scope).await.is_some() {
            Drift::default()
        } else {
            let Some(found) = self.inspect(duty).await else { return Ok(Some(Next::AtOnce)) };
            found.map_err(|error| Setback::from(&error))?.1
        };
        if drift.touches(&job.scope) {
            // Waiting for a repair is no attempt.
            self.attempts = None;
            self.show_error(Some(drift.to_string()));
            let later = Next::After(self.parts.settings.recheck_interval);
            return Ok(Some(self.report_drift(duty, &drift).await.err().unwrap_or(later)));
        }
        if let Some(Obstacle { message, remedy, .. }) = self.own_index_in_the_way(job.version) {
            return Ok(Some(self.blocked(job, format!("{message}; {remedy}"))));
        }
        let Some(step) = self.step(job.version) else { return Ok(None) };
        let Some(mut obstacles) = self.obstacles(duty, &step).await else { return Ok(Some(Next::AtOnce)) };
        let Some(clients) = self.clients_in_the_way(duty, job.version).await else {
            return Ok(Some(Next::AtOnce));
        };
        obstacles.extend(clients);
        let violation = obstacles.iter().find(|obstacle| obstacle.kind == ObstacleKind::Violations);
        if let Some(Obstacle { message, remedy, .. }) = violation.filter(|_| step.phase == Phase::Contract) {
            return Ok(Some(self.blocked(job, format!("{message}; {remedy}"))));
        }
        let setbacks =
            obstacles.into_iter().filter(|obstacle| obstacle.kind != LEFT_TO_THE_JOB).map(Setback::from);
        setbacks.max_by_key(|setback| setback.cause).map_or(Ok(None), Err)
    }

    /// The step would lose a value or an object. It waits, without a deadline, until somebody has fixed that.
    fn blocked(&mut self, job: &Job, message: String) -> Next {
        let mut pause = self.parts.settings.recheck_interval;
        if let Some(attempts) = &mut self.attempts {
            attempts.restart_deadline();
            // Each attempt may scan the table, or take its lock.
            pause = pause.max(attempts.pause(&self.parts.settings));
            if attempts.failures.is_due(Instant::now()) {
                let node = &self.parts.owner.node_name;
                tracing::warn!(%node, version = %job.version, step = %job.step_name, by = message, "blocked");
            }
        }
        self.show_error(Some(message));
        Next::After(pause)
    }

    /// As this node runs it.
    pub(super) fn step(&self, version: Version) -> Option<Step> {
        self.look(|state| {
            let (entry, node) = (state.entry(version)?, state.nodes().get(&self.parts.node)?);
            Some(state.changes()[&entry.change].step_on(entry.step, node).into_owned())
        })
    }

    pub(super) async fn failed(&mut self, duty: &Duty, job: &Job, error: &Error) -> Next {
        if matches!(error, Error::NotClaimed { .. }) {
            // It is claimed again before anything else is done.
            *self.shared.is_claimed.lock().await = false;
        }
        self.settle_failure(duty, job, error.into()).await
    }

    /// Takes the time off the deadline in which the failed attempt was working.
    fn move_deadline(&mut self, job: &Job, cause: Cause) {
        let alive_at = self.liveness.take_last_sign();
        // A rollback is the way out of trouble, and an operator who pauses a change wants its work kept.
        let outlasts_outages = self.is_rollback(job.version) || self.is_held(job);
        let Some(attempts) = &mut self.attempts else { return };
        match (cause, alive_at) {
            (Cause::Outage, _) if outlasts_outages => attempts.restart_deadline(),
            (Cause::Outage, Some(alive_at)) => attempts.note_interruption(alive_at),
            (Cause::LockWait(waited), _) => attempts.note_lock_wait(waited),
            (Cause::Outage, None) | (Cause::Passing | Cause::Lasting, _) => {}
        }
    }

    fn is_rollback(&self, version: Version) -> bool {
        self.look(|state| state.entry(version).is_some_and(|entry| state.record_of(entry).is_rollback()))
    }

    /// Tries again after a pause; and tells the cluster when that does not help, or has not helped for long.
    async fn settle_failure(&mut self, duty: &Duty, job: &Job, setback: Setback) -> Next {
        let Setback { message, cause } = setback;
        self.move_deadline(job, cause);
        let settings = self.parts.settings.clone();
        if self.attempts.as_mut().is_none_or(|attempts| attempts.failures.is_due(Instant::now())) {
            tracing::warn!(
                node = %self.parts.owner.node_name, version = %job.version, step = %job.step_name,
                error = message, "an attempt failed; it is tried again"
            );
        }
        self.show_error(Some(message.clone()));
        let deadline = settings.execute_deadline;
        // Nobody waits to see whether a revert works out: after a few attempts the others are told what it waits for.
        let is_slow = |attempts: &Attempts| job.kind != Kind::Forward && attempts.count >= REVERT_ATTEMPTS_UNTOLD;
        let is_over =
            self.attempts.as_ref().is_some_and(|attempts| attempts.is_over(deadline) || is_slow(attempts));
        let pause = self.attempts.as_mut().map_or(settings.retry_pause_max, |attempts| attempts.pause(&settings));
        if cause != Cause::Lasting && !is_over {
            return Next::After(pause);
        }
        match self.tell_failure(duty, job, message).await {
            Ok(()) => Next::After(pause),
            Err(next) => next,
        }
    }

    async fn tell_failure(&mut self, duty: &Duty, job: &Job, message: String) -> Result<(), Next> {
        let (node, version) = (self.parts.node, job.version);
        let report = match duty {
            Duty::Execute(_) => Command::ReportExecuteFailed { node, version, message: message.clone() },
            Duty::Revert(_) => Command::ReportRevertFailed { node, version, message: message.clone() },
            // The cluster waits for nothing of a node that catches up; its progress says why it does not.
            _ => return Ok(()),
        };
        let is_known =
            self.reported_failure(version).is_some_and(|failure| failure.message == message.as_str().into());
        if is_known || !self.told.is_new_failure(version, &message, self.parts.settings.wording_interval) {
            return Ok(());
        }
        self.report(duty, report).await?;
        self.told.failed(version, message);
        Ok(())
    }

    fn reported_failure(&self, version: Version) -> Option<Failure> {
        let node = self.parts.node;
        self.look(|state| match state.flight(version).map(|flight| &flight.stage) {
            Some(Stage::Executing { failures, .. } | Stage::Reverting { failures, .. }) => {
                failures.get(&node).cloned()
            }
            _ => None,
        })
    }
}

fn activity(duty: &Duty) -> Activity {
    match duty {
        Duty::Execute(_) => Activity::Executing,
        Duty::Revert(_) => Activity::Reverting,
        _ => Activity::CatchingUp,
    }
}

fn before(duty: &Duty) -> Failpoint {
    match duty {
        Duty::Execute(_) => Failpoint::BeforeExecute,
        Duty::Revert(_) => Failpoint::BeforeRevert,
        _ => Failpoint::BeforeCatchUp,
    }
}

fn after(duty: &Duty) -> Failpoint {
    match duty {
        Duty::Execute(_) => Failpoint::AfterExecuteBeforeReport,
        Duty::Revert(_) => Failpoint::AfterRevertBeforeReport,
        _ => Failpoint::AfterCatchUp,
    }
}
