//! Reports: what the log must know, told once.

use super::attempts;
use super::running::{Next, Running};
use crate::duty::Duty;
use crate::failpoint::{self, Failpoint};
use crate::repeated::Repeated;
use crate::settings::Settings;
use crate::surroundings::ReportError;
use backon::ExponentialBackoff;
use lockstep_core::in_flight::{Execution, Measurement, Obstacle, ObstacleKind, Preparation};
use lockstep_core::objects::Delta;
use lockstep_core::progress::Activity;
use lockstep_core::{Command, Position, Version};
use lockstep_database::Error;
use std::time::Duration;
use tokio::time::Instant;

/// What was told already. The local state shows a report only some time after the cluster has taken it.
pub(super) struct Told {
    report: Option<Box<(Duty, Command, Instant)>>,
    preparation: Option<(Version, Preparation, Instant)>,
    failure: Option<(Version, String, Instant)>,
    pauses: ExponentialBackoff,
}

impl Told {
    pub(super) fn new(settings: &Settings) -> Self {
        Self { report: None, preparation: None, failure: None, pauses: attempts::pauses(settings) }
    }

    /// What was told under another duty says nothing about the present one.
    pub(super) fn forget_unless(&mut self, owed: &Duty) {
        if self.report.as_deref().is_some_and(|(duty, _, _)| duty != owed) {
            self.forget();
        }
    }

    /// From now on, only the local state says what the cluster knows.
    pub(super) fn forget(&mut self) {
        self.report = None;
        self.preparation = None;
    }

    fn lately(&self, duty: &Duty, report: &Command, interval: Duration) -> bool {
        let is_same = |told: &&(Duty, Command, Instant)| told.0 == *duty && told.1 == *report;
        self.report.as_deref().filter(is_same).is_some_and(|told| told.2.elapsed() < interval)
    }

    pub(super) fn prepared(&mut self, version: Version, answer: Preparation) {
        self.preparation = Some((version, answer, Instant::now()));
    }

    /// True when the log should have this answer. An obstacle whose wording alone changed can wait: its age or count may
    /// change with every look, and the log must not grow with them.
    pub(super) fn is_news(
        &self,
        version: Version,
        answer: &Preparation,
        known: Option<&Preparation>,
        settings: &Settings,
    ) -> bool {
        let told = self.preparation.as_ref().filter(|told| told.0 == version);
        // What was told a moment ago may not have come to the local state yet.
        let newest =
            told.filter(|told| told.2.elapsed() < settings.report_repeat_interval).map(|told| &told.1).or(known);
        match (answer, newest) {
            (_, None) => true,
            (Preparation::Ready, Some(Preparation::Ready)) => false,
            (Preparation::NotReady { obstacles, .. }, Some(Preparation::NotReady { obstacles: known, .. })) => {
                let is_recent = told.is_some_and(|told| told.2.elapsed() < settings.wording_interval);
                kinds(obstacles) != kinds(known) || (obstacles != known && !is_recent)
            }
            _ => true,
        }
    }

    /// True when the log should have this failure.
    pub(super) fn is_new_failure(&self, version: Version, message: &str, wording_interval: Duration) -> bool {
        match self.failure.as_ref().filter(|told| told.0 == version) {
            None => true,
            Some((_, told, at)) => told != message && at.elapsed() >= wording_interval,
        }
    }

    pub(super) fn failed(&mut self, version: Version, message: String) {
        self.failure = Some((version, message, Instant::now()));
    }
}

fn kinds(obstacles: &[Obstacle]) -> Vec<ObstacleKind> {
    obstacles.iter().map(|obstacle| obstacle.kind).collect()
}

impl Running {
    /// Reports, unless just that was reported a moment ago. When it could not be reported, what to do next.
    pub(super) async fn report(&mut self, duty: &Duty, report: Command) -> Result<(), Next> {
        let interval = self.parts.settings.report_repeat_interval;
        if self.told.lately(duty, &report, interval) {
            return Ok(());
        }
        self.slot = None;
        let reporter = std::sync::Arc::clone(&self.parts.reporter);
        let Some(answer) = self.while_owed(duty, reporter.report(report.clone())).await else {
            return Err(Next::AtOnce);
        };
        match answer {
            Ok(()) => {
                self.told.pauses = attempts::pauses(&self.parts.settings);
                self.told.report = Some(Box::new((duty.clone(), report, Instant::now())));
                Ok(())
            }
            Err(ReportError::Refused(refusal)) => {
                tracing::debug!(node = %self.parts.owner.node_name, %refusal, "the cluster refused a report");
                self.show_error(Some(refusal.to_string()));
                self.told.report = Some(Box::new((duty.clone(), report, Instant::now())));
                Err(Next::After(attempts::jittered(interval)))
            }
            Err(ReportError::Unavailable(problem)) => {
                self.show_error(Some(format!("cannot report: {problem}")));
                Err(Next::After(self.told.pauses.next().unwrap_or(interval)))
            }
        }
    }

    /// Reports; afterwards waits for the local state to show it.
    pub(super) async fn report_and_wait(&mut self, duty: &Duty, report: Command) -> Next {
        match self.report(duty, report).await {
            Ok(()) => Next::After(attempts::jittered(self.parts.settings.recheck_interval)),
            Err(next) => next,
        }
    }

    pub(super) async fn report_executed(&mut self, duty: &Duty, version: Version) -> Next {
        self.show(Activity::Reporting, Some(version));
        let changed = match self.changed(duty, version).await {
            Ok(changed) => changed,
            Err(next) => return next,
        };
        let Some(measurement) = self.measurement(duty, version).await else { return Next::AtOnce };
        self.preflight_next_step(duty, version).await;
        failpoint::reach(Failpoint::BeforeReportExecuted);
        let execution = Execution { changed, measurement };
        let next = self
            .report_and_wait(duty, Command::ReportExecuted { node: self.parts.node, version, execution })
            .await;
        failpoint::reach(Failpoint::AfterReportExecuted);
        next
    }

    /// What the execution cost. After a restart, what the ledger still knows of it.
    async fn measurement(&mut self, duty: &Duty, version: Version) -> Option<Measurement> {
        if let Some((_, measurement)) = self.measured.as_ref().filter(|measured| measured.0 == version) {
            return Some(measurement.clone());
        }
        self.visit(duty).await?;
        let (database, liveness) = (std::sync::Arc::clone(&self.parts.database), self.liveness.clone());
        let before = Version(version.0.saturating_sub(1));
        let rows = self.while_owed(duty, liveness.call(database.ledger_rows(before, 1))).await?;
        let row = rows.ok().and_then(|rows| rows.into_iter().find(|row| row.version == version));
        let measurement = row.map_or_else(Measurement::default, |row| Measurement {
            rows: row.rows_written,
            batches: row.batches,
            attempts: 1,
            ..Measurement::default()
        });
        self.measured = Some((version, measurement.clone()));
        Some(measurement)
    }

    pub(super) async fn report_reverted(&mut self, duty: &Duty, version: Version) -> Next {
        self.show(Activity::Reporting, Some(version));
        match self.changed(duty, version).await {
            Ok(changed) => {
                self.report_and_wait(duty, Command::ReportReverted { node: self.parts.node, version, changed })
                    .await
            }
            Err(next) => next,
        }
    }

    /// The objects of a step in flight that are not what they were before it. It has them to itself, so that is its doing.
    async fn changed(&mut self, duty: &Duty, version: Version) -> Result<Delta, Next> {
        let before = self.look(|state| {
            let flight = state.flight(version)?;
            let scope = state.scope_of(flight.change);
            let may_differ = state.step_of(flight).changes_schema() || flight.stage.is_accepting();
            may_differ.then(|| (state.objects().within(&scope), scope))
        });
        let Some((before, scope)) = before else { return Ok(Delta::new()) };
        let found = self.schema(duty, &scope).await;
        let schema = self.or_next(found)?;
        let (_, objects) = self.common_part(schema);
        Ok(self.own_part(objects.within(&scope).delta_from(&before)))
    }

    pub(super) async fn report_caught_up(&mut self, duty: &Duty, position: &Position) -> Next {
        let found = self.inspect(duty).await;
        let drift = match self.or_next(found) {
            Ok((_, drift)) => drift,
            Err(next) => return next,
        };
        self.show(Activity::Reporting, Some(position.version));
        self.report_and_wait(
            duty,
            Command::ReportCaughtUp { node: self.parts.node, position: position.clone(), drift },
        )
        .await
    }

    pub(super) async fn report_mismatch(&mut self, duty: &Duty, reason: &str) -> Next {
        if !matches!(duty, Duty::Stop { .. } | Duty::ForgetVersions { .. }) {
            self.show(Activity::Reporting, None);
        }
        self.show_error(Some(reason.to_owned()));
        self.log_misfit(reason);
        self.report_and_wait(
            duty,
            Command::ReportLedgerMismatch { node: self.parts.node, reason: reason.to_owned() },
        )
        .await
    }

    pub(super) fn log_misfit(&mut self, reason: &str) {
        if self.misfit_logged.0 != reason {
            self.misfit_logged = (reason.to_owned(), Repeated::default());
        }
        if self.misfit_logged.1.is_due(Instant::now()) {
            tracing::warn!(node = %self.parts.owner.node_name, reason, "the database is not what it must be");
        }
    }

    /// What a look at the schema found, or when to look again.
    fn or_next<T>(&mut self, found: Option<Result<T, Error>>) -> Result<T, Next> {
        found.ok_or(Next::AtOnce)?.map_err(|error| {
            self.show_error(Some(error.to_string()));
            Next::After(attempts::jittered(self.parts.settings.recheck_interval))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lockstep_core::Timestamp;

    fn not_ready(kind: ObstacleKind, message: &str) -> Preparation {
        let obstacle = Obstacle { kind, message: message.into(), remedy: String::new() };
        Preparation::NotReady { obstacles: vec![obstacle], since: Timestamp(0) }
    }

    fn is_news(told: Preparation, now: &Preparation, wording_interval: Duration) -> bool {
        let settings = Settings { wording_interval, ..Settings::default() };
        let mut memory = Told::new(&settings);
        memory.prepared(Version(1), told);
        memory.is_news(Version(1), now, None, &settings)
    }

    #[test]
    fn only_what_changed_is_news_and_wording_alone_can_wait() {
        let (long, none) = (Duration::from_secs(3600), Duration::ZERO);
        let young = not_ready(ObstacleKind::LockHeld, "for 5 s");
        let old = not_ready(ObstacleKind::LockHeld, "for 9 s");
        assert!(!is_news(young.clone(), &young, none), "the same");
        assert!(!is_news(young.clone(), &old, long), "another wording, a moment ago");
        assert!(is_news(young.clone(), &old, none), "another wording, long ago");
        assert!(is_news(young.clone(), &not_ready(ObstacleKind::Violations, "for 5 s"), long), "another obstacle");
        assert!(is_news(young, &Preparation::Ready, long), "the obstacle is gone");
        assert!(!is_news(Preparation::Ready, &Preparation::Ready, none), "still ready");
    }
}
