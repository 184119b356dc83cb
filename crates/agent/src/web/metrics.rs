//! The metrics of this agent, in the OpenMetrics text format. All are read at the moment of the scrape; no label has values that users
//! choose.

#[cfg(test)]
mod tests;

use crate::view::{self, Surroundings};
use lockstep_core::State;
use lockstep_core::blocker::Subject;
use lockstep_core::node::Status;
use lockstep_proto::view::{ClusterStatus, Health, Member};
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Registry, Unit};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::AtomicU64;

type Labelled = Family<[(&'static str, &'static str); 1], Gauge<f64, AtomicU64>>;

/// What a step can wait for. These are reported as 0 while no step does.
const WAITS_FOR: [&str; 8] = ["node", "session", "release", "connection", "operator", "time", "change", "cluster"];

pub(super) fn text(state: &State, around: &Surroundings, store_bytes: u64) -> String {
    of_status(view::cluster::status(state, around).as_ref(), around, store_bytes)
}

fn of_status(status: Option<&ClusterStatus>, around: &Surroundings, store_bytes: u64) -> String {
    let mut registry = Registry::with_prefix("lockstep");
    registry.register("build", "The running release", Info::new([("version", crate::PROGRAM_VERSION)]));
    gauge(&mut registry, "store_bytes", "Size of the data directory", store_bytes);
    if let Some(status) = status {
        of_cluster(&mut registry, status);
        of_node(&mut registry, status, around);
    }
    let mut text = String::new();
    encode(&mut text, &registry).expect("a string takes everything");
    text
}

fn of_cluster(registry: &mut Registry, status: &ClusterStatus) {
    let is_leader = status.leader == Some(status.this_agent);
    gauge(registry, "is_leader", "Whether this agent is the leader", u64::from(is_leader));
    gauge(registry, "has_leader", "Whether this agent knows a leader", u64::from(status.leader.is_some()));
    let applied = ConstCounter::new(status.revision.0);
    registry.register("log_entries_applied", "Entries of the Raft log that this agent has applied", applied);
    gauge(registry, "settled_version", "Version up to which all steps have ended", status.settled.version.0);
    gauge(registry, "sessions", "Open sessions of application clients", status.sessions);

    let nodes = labelled(registry, "nodes", "Database nodes, by state");
    let state = |member: &Member| match member.node.status {
        _ if member.node.parking.is_some() => "parked",
        Status::Active => "active",
        Status::CatchingUp { .. } => "catching_up",
        Status::Quarantined { .. } => "quarantined",
    };
    for label in ["active", "catching_up", "parked", "quarantined"] {
        set(&nodes, "state", label, count(status.members.iter().filter(|member| state(member) == label)));
    }
    let agents = labelled(registry, "agents", "Agents, by health; only the leader knows that of all");
    for health in [Health::Healthy, Health::Degraded, Health::Unreachable, Health::Unknown] {
        let with_it = status.agents().filter(|member| member.health == health);
        set(&agents, "health", health.name(), count(with_it));
    }
    let blocked = labelled(registry, "blocked_seconds", "Longest current wait of any step, by kind of blocker");
    let blockers = status.gates.iter().flat_map(|gate| &gate.gate.blockers);
    let kinds: BTreeSet<&str> = blockers.map(|blocker| kind(&blocker.subject)).chain(WAITS_FOR).collect();
    for by in kinds {
        let waited = status.gates.iter().flat_map(|gate| {
            let of_kind = gate.gate.blockers.iter().filter(move |blocker| kind(&blocker.subject) == by);
            of_kind.map(|blocker| gate.now.since_ms(blocker.since))
        });
        set(&blocked, "by", by, seconds(waited.max().unwrap_or_default()));
    }
    let warnings = labelled(registry, "warnings", "Warnings of `lockstep cluster status`, by kind");
    for kind in view::cluster::WARNINGS {
        set(&warnings, "kind", kind, count(status.warnings.iter().filter(|warning| warning.kind == kind)));
    }
}

/// Of several nodes, the worst value counts.
fn of_node(registry: &mut Registry, status: &ClusterStatus, around: &Surroundings) {
    let own =
        || status.members.iter().map(|member| &member.node).filter(|node| node.agent_id == status.this_agent);
    let Some(version) = own().map(|node| node.position.version).min() else { return };
    gauge(registry, "node_version", "Newest version that this agent's databases hold", version.0);
    let told = || own().filter_map(|node| around.told_of(node));
    let Some(is_up) = told().map(|told| told.database_problem.is_none()).min() else { return };
    gauge(registry, "database_up", "Whether this agent's databases answer", u64::from(is_up));
    if let Some(lag_ms) = told().filter_map(|told| told.replication_lag_ms).max() {
        let lag = ConstGauge::new(seconds(lag_ms));
        registry.register_with_unit(
            "replication_lag",
            "How far the database is behind its primary",
            Unit::Seconds,
            lag,
        );
    }
    let rows = told().flat_map(|told| &told.work).map(|work| work.rows_done).max().unwrap_or(0);
    let rows = ConstCounter::new(rows);
    registry.register("backfill_rows", "Rows written by the current step; each step counts from 0", rows);
    let throttled = labelled(registry, "throttled", "Whether work on this node pauses because of a reading");
    for stop in told().flat_map(|told| &told.work).flat_map(|work| &work.stop_reasons) {
        set(&throttled, "reading", stop.reading.name(), 1.0);
    }
}

fn kind(subject: &Subject) -> &'static str {
    match subject {
        Subject::Node(_) => "node",
        Subject::Session(_) => "session",
        Subject::Release => "release",
        Subject::Connection => "connection",
        Subject::Operator(_) => "operator",
        Subject::Time(_) => "time",
        Subject::Change(_) => "change",
        Subject::Cluster => "cluster",
    }
}

#[allow(clippy::cast_precision_loss, reason = "a metric is a float")]
fn gauge(registry: &mut Registry, name: &str, help: &str, value: u64) {
    registry.register(name, help, ConstGauge::new(value as f64));
}

fn labelled(registry: &mut Registry, name: &str, help: &str) -> Labelled {
    let family = Labelled::default();
    registry.register(name, help, family.clone());
    family
}

fn set(family: &Labelled, label: &'static str, value: &'static str, to: f64) {
    family.get_or_create(&[(label, value)]).set(to);
}

fn count<T>(items: impl Iterator<Item = T>) -> f64 {
    u32::try_from(items.count()).unwrap_or(u32::MAX).into()
}

#[allow(clippy::cast_precision_loss, reason = "a metric is a float")]
fn seconds(ms: u64) -> f64 {
    ms as f64 / 1_000.0
}

/// Bytes of all files below a directory. A file that goes away meanwhile does not count.
pub(super) fn size_of(directory: &Path) -> u64 {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let size = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => size_of(&entry.path()),
        Ok(metadata) => metadata.len(),
        Err(_) => 0,
    };
    entries.map(size).sum()
}
