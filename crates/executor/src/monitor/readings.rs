//! The newest readings of each source, and what of them is a reason to wait.

use crate::surroundings::Replica;
use lockstep_core::limits::{self, Kind, Stop, Table};
use lockstep_database::Health;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) kind: Kind,
    /// Of what, when that is not the node's database as such.
    pub(super) of: String,
    /// `None`: there should be one, and it cannot be had.
    pub(super) value: Option<u64>,
    /// Why it cannot be had.
    pub(super) note: String,
}

impl Reading {
    pub(super) fn new(kind: Kind, value: Option<u64>) -> Self {
        Self { kind, of: String::new(), value, note: String::new() }
    }

    fn stop(&self, throttle: &Table) -> Option<Stop> {
        let limit = throttle.get(&self.kind).copied().flatten()?;
        let is_stop = self.value.is_none_or(|value| self.kind.is_breached(value, limit));
        let Self { kind: reading, of, value, note } = self.clone();
        is_stop.then_some(Stop { reading, of, value, limit, note })
    }
}

/// Whole microseconds.
pub(super) fn microseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

/// The worst value of each kind.
pub(super) fn worst<'a>(readings: impl IntoIterator<Item = &'a Reading>) -> BTreeMap<Kind, u64> {
    let mut worst = BTreeMap::new();
    for (kind, value) in readings.into_iter().filter_map(|reading| Some((reading.kind, reading.value?))) {
        worst.entry(kind).and_modify(|known| *known = kind.worse(*known, value)).or_insert(value);
    }
    worst
}

/// What one source told last.
#[derive(Debug)]
pub(super) struct Source {
    kinds: &'static [Kind],
    /// When it told anything last; `None`: never.
    at: Option<Instant>,
    readings: Vec<Reading>,
    /// Why there is nothing newer.
    problem: Option<String>,
}

impl Source {
    /// Nothing told yet, which counts as over the limit: nobody knows what an agent that has just started meets.
    pub(super) fn new(kinds: &'static [Kind]) -> Self {
        Self { kinds, at: None, readings: Vec::new(), problem: None }
    }

    pub(super) fn told(&mut self, readings: Vec<Reading>, now: Instant) {
        (self.at, self.readings, self.problem) = (Some(now), readings, None);
    }

    pub(super) fn failed(&mut self, problem: String) {
        self.problem = Some(problem);
    }

    /// Nothing while it fails.
    pub(super) fn present(&self) -> &[Reading] {
        if self.problem.is_none() { &self.readings } else { &[] }
    }

    /// Why work must wait. A source that has been silent for too long is a reason by itself: one, not one a reading.
    pub(super) fn stops(&self, throttle: &Table, age_max: Duration, now: Instant) -> Vec<Stop> {
        let age = self.at.map(|at| now.duration_since(at));
        if age.is_some_and(|age| age <= age_max) {
            return self.readings.iter().filter_map(|reading| reading.stop(throttle)).collect();
        }
        let limited = limits::set(throttle).find(|(kind, _)| self.kinds.contains(kind));
        let silent = limited.map(|(reading, limit)| {
            let because = self.problem.as_ref().map(|problem| format!(": {problem}")).unwrap_or_default();
            let since = age.map_or("yet".to_owned(), |age| format!("for {} s", age.as_secs()));
            let note = format!("no reading {since}{because}");
            Stop { reading, of: String::new(), value: None, limit, note }
        });
        silent.into_iter().collect()
    }
}

/// What a database tells of itself and of what replicates from it. What its engine does not tell is no reading.
pub(super) fn of_health(health: &Health) -> Vec<Reading> {
    let of = |kind, value: Option<u64>| value.map(|value| Reading::new(kind, Some(value)));
    let standbys = health.standbys.iter().map(|standby| Reading {
        kind: Kind::ReplicationLag,
        of: standby.name.clone(),
        value: standby.lag_ms.map(|lag_ms| lag_ms.saturating_mul(1_000)),
        note: standby.note.clone(),
    });
    let volume = health.volume.as_ref().map(|volume| Reading {
        of: volume.path.display().to_string(),
        ..Reading::new(Kind::FreeDisk, Some(volume.free_bytes))
    });
    let own = [
        of(Kind::ReplicationLag, health.replication_lag_ms.map(|lag_ms| lag_ms.saturating_mul(1_000))),
        of(Kind::SessionsRunning, health.sessions_running.map(u64::from)),
        of(Kind::LockWaiters, health.sessions_waiting_on_locks.map(u64::from)),
        volume,
    ];
    own.into_iter().flatten().chain(standbys).collect()
}

/// What replica nodes tell of themselves. One that has told nothing yet, or nothing for too long, counts as behind.
pub(super) fn of_replicas(replicas: &[Replica], age_max: Duration) -> Vec<Reading> {
    let reading = |replica: &Replica| {
        let lag_us = replica.lag_ms.map(|lag_ms| lag_ms.saturating_mul(1_000));
        let (value, note) = match replica.age {
            None => (None, "its agent has reported nothing yet".to_owned()),
            Some(age) if age > age_max => {
                (None, format!("its agent has reported nothing for {} s", age.as_secs()))
            }
            Some(_) if lag_us.is_none() => {
                let unknown = || "it does not report how far it is behind".to_owned();
                (None, replica.problem.clone().unwrap_or_else(unknown))
            }
            Some(_) => (lag_us, String::new()),
        };
        Reading { kind: Kind::ReplicationLag, of: format!("node {}", replica.name), value, note }
    };
    replicas.iter().map(reading).collect()
}

pub(super) fn of_clients(failures: BTreeMap<String, u64>) -> Vec<Reading> {
    let reading = |(app, count)| Reading {
        of: format!("application {app}"),
        ..Reading::new(Kind::ClientFailures, Some(count))
    };
    failures.into_iter().map(reading).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use lockstep_core::limits::Limits;
    use lockstep_database::health::Standby;

    fn age_max() -> Duration {
        crate::settings::Settings::default().reading_age_max
    }

    fn shown(stops: &[Stop]) -> String {
        stops.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
    }

    fn stops(readings: Vec<Reading>) -> String {
        let now = Instant::now();
        let mut source = Source::new(&[Kind::SessionsRunning, Kind::ReplicationLag]);
        source.told(readings, now);
        shown(&source.stops(&Limits::usual().throttle, age_max(), now))
    }

    #[test]
    fn what_is_over_its_limit_is_named_with_value_and_limit() {
        let standby = |name: &str, lag_ms| Standby { name: name.into(), lag_ms, note: String::new() };
        let health = Health {
            sessions_running: Some(101),
            sessions_waiting_on_locks: Some(20),
            standbys: vec![
                standby("standby a", Some(12_000)),
                standby("standby b", Some(80)),
                standby("standby c", None),
            ],
            ..Health::default()
        };
        assert_eq!(
            stops(of_health(&health)),
            "sessions_running is 101 (limit 100); replication_lag of standby a is 12 s (limit 5 s); \
             replication_lag of standby c cannot be read (limit 5 s)"
        );
        assert_eq!(stops(of_health(&Health::default())), "", "what an engine does not tell is no reading");
    }

    #[test]
    fn a_source_that_is_silent_stops_work_after_a_while_and_says_why() {
        let start = Instant::now();
        let mut source = Source::new(&[Kind::SessionsRunning, Kind::LockWaiters]);
        let throttle = Limits::usual().throttle;
        let at = |source: &Source, seconds| {
            shown(&source.stops(&throttle, age_max(), start + Duration::from_secs(seconds)))
        };
        assert_eq!(at(&source, 0), "sessions_running cannot be read (limit 100): no reading yet");
        source.told(Vec::new(), start);
        assert_eq!(at(&source, 15), "");
        source.failed("the database is gone".to_owned());
        assert_eq!(
            at(&source, 16),
            "sessions_running cannot be read (limit 100): no reading for 16 s: the database is gone"
        );
        source.told(Vec::new(), start + Duration::from_secs(17));
        assert_eq!(at(&source, 20), "");
        assert!(
            source.stops(&Table::new(), age_max(), start + Duration::from_secs(99)).is_empty(),
            "no limit, no reason"
        );
    }

    #[test]
    fn a_replica_node_that_is_behind_or_silent_is_named() {
        let replica = |name: &str, lag_ms, seconds: Option<u64>| Replica {
            name: name.into(),
            lag_ms,
            problem: lag_ms.is_none().then(|| "replication is stopped".to_owned()),
            age: seconds.map(Duration::from_secs),
        };
        let replicas = [
            replica("a", Some(9_000), Some(1)),
            replica("b", Some(10), Some(20)),
            replica("c", Some(10), Some(1)),
            replica("d", None, Some(1)),
            replica("e", None, None),
        ];
        assert_eq!(
            stops(of_replicas(&replicas, age_max())),
            "replication_lag of node a is 9 s (limit 5 s); replication_lag of node b cannot be read (limit 5 s): its agent \
             has reported nothing for 20 s; replication_lag of node d cannot be read (limit 5 s): replication is stopped; \
             replication_lag of node e cannot be read (limit 5 s): its agent has reported nothing yet"
        );
    }
}
