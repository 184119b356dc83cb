//! Observing the database while a step soaks on its canary. An agent that restarts begins the soak again.

use super::running::{Next, Running};
use super::slot::Slot;
use crate::duty::Duty;
use crate::slots::Queue;
use lockstep_core::canary::Observation;
use lockstep_core::limits::Kind;
use lockstep_core::progress::Activity;
use lockstep_core::{Command, Version};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

impl Running {
    pub(super) async fn observe(&mut self, duty: &Duty, version: Version) -> Next {
        self.show(Activity::Soaking, Some(version));
        let observation = match self.observed.take().filter(|(observed_for, _)| **observed_for == *duty) {
            Some((_, observation)) => observation,
            None => {
                let soak = self.soak_time(version).unwrap_or_default();
                let _slot = self.join_probes(version);
                let (database, newest) = (Arc::clone(&self.parts.database), self.shared.observed.subscribe());
                let liveness = self.liveness.clone();
                let is_tenant = self.parts.settings.is_tenant;
                let answers = async {
                    if is_tenant {
                        database.health().await.reachable
                    } else {
                        liveness.call(database.ledger()).await.is_ok()
                    }
                };
                let sampling = sample(answers, newest, soak, self.parts.settings.health_interval);
                let Some(observation) = self.while_owed(duty, sampling).await else { return Next::AtOnce };
                observation
            }
        };
        self.observed = Some((duty.clone().into(), observation.clone()));
        self.report_and_wait(duty, Command::ReportObservation { node: self.parts.node, version, observation })
            .await
    }

    /// `None` for a node of the control group that is newer than the step: steady sign-ups would keep the soak from ever ending.
    fn soak_time(&self, version: Version) -> Option<Duration> {
        self.look(|state| {
            let (node, entry) = (self.parts.node, state.entry(version)?);
            let observes = node.0 < state.confirmation(entry)?.0 || state.trial(version)?.includes(node);
            observes.then_some(Duration::from_millis(state.changes()[&entry.change].canary.as_ref()?.soak_ms))
        })
    }

    /// Only some tenants of each group run the probe: it needs a connection.
    fn join_probes(&self, version: Version) -> Option<Slot> {
        if !self.parts.settings.is_tenant {
            return None;
        }
        self.shared.observed.send_modify(|observed| observed.means.retain(|kind, _| *kind != Kind::ProbeP99));
        let is_tried =
            self.look(|state| state.trial(version).is_some_and(|trial| trial.includes(self.parts.node)));
        self.try_slot(Queue::Probes { version, is_tried })
    }
}

/// Ends only once the database answers or fails: the readings of a silent one are those from before.
async fn sample(
    answers: impl Future<Output = bool>,
    newest: watch::Receiver<Observation>,
    soak: Duration,
    interval: Duration,
) -> Observation {
    let failures_before = newest.borrow().probe_failures;
    let mut sums: BTreeMap<Kind, (u64, u64)> = BTreeMap::new();
    // Counted, not timed: while the agent is frozen, nobody watches the canary.
    let checks = soak.div_duration_f32(interval).ceil() as u64;
    for _ in 0..checks {
        tokio::time::sleep(interval).await;
        for (kind, value) in &newest.borrow().means {
            let (sum, count) = sums.entry(*kind).or_default();
            (*sum, *count) = (sum.saturating_add(*value), *count + 1);
        }
    }
    // A database that is down at the end has failed every check, whatever was counted.
    let failures_min = if answers.await { 0 } else { checks };
    Observation {
        means: sums.into_iter().map(|(kind, (sum, count))| (kind, sum / count)).collect(),
        probe_failures: failures_min.max(newest.borrow().probe_failures - failures_before),
    }
}
