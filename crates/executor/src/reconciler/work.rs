//! Executing, reverting, catching up: check, do, and what follows from the outcome.

use super::attempts::Attempts;
use super::running::{Next, Running};
use crate::duty::{Duty, detour};
use crate::failpoint::{self, Failpoint};
use lockstep_core::in_flight::{Failure, Measurement, Obstacle, ObstacleKind, Stage};
use lockstep_core::progress::Activity;
use lockstep_core::step::Phase;
use lockstep_core::{Command, Step, Version};
use lockstep_database::{Error, Job, Kind};
use tokio::time::Instant;

/// Obstacles that do not go away by themselves: executing would fail, or do harm.
const LASTING: [ObstacleKind; 3] = [ObstacleKind::Violations, ObstacleKind::Statement, ObstacleKind::Permission];

/// The job waits for locks by itself, with short time-outs.
const LEFT_TO_THE_JOB: ObstacleKind = ObstacleKind::LockHeld;

/// Failed attempts to revert that are not told: most pass.
const REVERT_ATTEMPTS_UNTOLD: u32 = 3;

/// Why work did not get done.
pub(super) enum Problem {
    /// The database said so.
    Database(Error),
    /// The last look before it found something in the way.
    Obstacle {
        /// What.
        message: String,
        /// True: it does not go away by itself.
        lasting: bool,
    },
}

impl Problem {
    fn text(&self) -> String {
        match self {
            Self::Database(error) => error.to_string(),
            Self::Obstacle { message, .. } => message.clone(),
        }
    }

    /// True when trying again, with the ledger read anew, may help.
    fn may_pass(&self) -> bool {
        match self {
            Self::Database(error) => may_pass(error),
            Self::Obstacle { lasting, .. } => !lasting,
        }
    }
}

/// Beside what is retryable: errors that say that this agent's view of ledger or log was old.
fn may_pass(error: &Error) -> bool {
    error.retryable()
        || matches!(
            error,
            Error::Fenced { .. }
                | Error::AlreadyReverted { .. }
                | Error::BaseMismatch { .. }
                | Error::NotClaimed { .. }
        )
}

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
            Err(problem) => return self.failed_by(duty, job, problem).await,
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
            self.attempts = Some(Attempts::new(job.clone(), &self.parts.settings));
        }
        if let Some(attempts) = &mut self.attempts {
            attempts.count += 1;
            let count = attempts.count;
            self.update_progress(|progress| progress.attempts = count);
        }
    }

    /// Right before executing: is the schema as it must be, and nothing in the way? Only clients stop work that was begun.
    async fn last_look(&mut self, duty: &Duty, job: &Job) -> Result<Option<Next>, Problem> {
        let is_begun = self.ledger.as_ref().is_some_and(|ledger| ledger.has_begun(job.version));
        let skipped = self.look(|state| detour::skipped(state, self.ledger.as_ref()?, state.entry(job.version)?));
        if job.kind != Kind::Forward || skipped.is_some() {
            return Ok(None);
        }
        if is_begun {
            let Some(mut clients) = self.clients_in_the_way(duty, job.version).await else {
                return Ok(Some(Next::AtOnce));
            };
            return clients
                .pop()
                .map_or(Ok(None), |client| Err(Problem::Obstacle { lasting: false, message: client.message }));
        }
        let Some(found) = self.inspect(duty).await else { return Ok(Some(Next::AtOnce)) };
        let (_, drift) = found.map_err(Problem::Database)?;
        if drift.touches(&job.scope) {
            // Waiting for a repair is no attempt.
            self.attempts = None;
            self.show_error(Some(drift.to_string()));
            let later = Next::After(self.parts.settings.recheck_interval);
            return Ok(Some(self.report_drift(duty, &drift).await.err().unwrap_or(later)));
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
        let is_lasting = |kind| LASTING.contains(&kind);
        let worst = obstacles
            .into_iter()
            .filter(|obstacle| obstacle.kind != LEFT_TO_THE_JOB)
            .max_by_key(|obstacle| is_lasting(obstacle.kind));
        match worst {
            None => Ok(None),
            Some(obstacle) => {
                Err(Problem::Obstacle { lasting: is_lasting(obstacle.kind), message: obstacle.message })
            }
        }
    }

    /// The step would lose a value or an object. It waits, without a deadline, until somebody has fixed that.
    fn blocked(&mut self, job: &Job, message: String) -> Next {
        if let Some(attempts) = &mut self.attempts {
            attempts.begin_again(&self.parts.settings);
            if attempts.failures.is_due(Instant::now()) {
                let node = &self.parts.owner.node_name;
                tracing::warn!(%node, version = %job.version, step = %job.step_name, by = message, "blocked");
            }
        }
        self.show_error(Some(message));
        Next::After(self.parts.settings.recheck_interval)
    }

    fn step(&self, version: Version) -> Option<Step> {
        self.look(|state| state.entry(version).map(|entry| state.record_of(entry).step.clone()))
    }

    pub(super) async fn failed(&mut self, duty: &Duty, job: &Job, error: &Error) -> Next {
        if matches!(error, Error::NotClaimed { .. }) {
            // It is claimed again before anything else is done.
            *self.shared.is_claimed.lock().await = false;
        }
        self.settle_failure(duty, job, error.to_string(), may_pass(error)).await
    }

    async fn failed_by(&mut self, duty: &Duty, job: &Job, problem: Problem) -> Next {
        self.settle_failure(duty, job, problem.text(), problem.may_pass()).await
    }

    /// Tries again after a pause; and tells the cluster when that does not help, or has not helped for long.
    async fn settle_failure(&mut self, duty: &Duty, job: &Job, message: String, may_pass: bool) -> Next {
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
        if may_pass && !is_over {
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
