//! A survey saves a tenant's separate reads, and none of its checks.

use crate::cluster::Cluster;
use crate::commands::{spec_on, submission};
use crate::fixing::drift;
use crate::life::leave_a_trace;
use lockstep_core::{Command, Version};
use lockstep_database::Health;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Two tenants at version 3, which read their ledgers only for a step.
async fn tenants() -> Cluster {
    let mut cluster = Cluster::of(2).await;
    cluster.settings.is_tenant = true;
    cluster.settings.drift_interval = Duration::from_secs(3_600);
    cluster.settings.load.throttle.insert(lockstep_core::limits::Kind::LockWaiters, Some(20));
    for index in 0..2 {
        cluster.nodes[index].wires.has_surveys.store(true, Ordering::SeqCst);
        cluster.start(index);
    }
    cluster.until("both are active", |state| state.nodes().values().all(|node| node.is_active())).await;
    cluster.apply(submission(spec_on("users", "columns", ["a", "b", "c"].map(leave_a_trace).into())));
    cluster.settled(3).await;
    cluster
}

fn submit(cluster: &Cluster) {
    cluster.apply(submission(spec_on("users", "d", vec![leave_a_trace("d")])));
}

async fn finds_drift_before_it_executes(cluster: &Cluster) {
    cluster.until("the drift is found", |state| drift(state, "node-0").concat().contains("stray")).await;
    assert_eq!(cluster.ledger(0).await.head, Version(3));
}

#[tokio::test(start_paused = true)]
async fn a_step_needs_no_other_read() {
    let cluster = tenants().await;
    let reads = || *cluster.nodes[0].wires.preflights.borrow() + *cluster.nodes[0].wires.looks.borrow();
    let before = reads();
    submit(&cluster);
    cluster.settled(4).await;
    assert_eq!(reads(), before);
}

#[tokio::test(start_paused = true)]
async fn a_drifted_tenant_stops_the_step_for_all() {
    let cluster = tenants().await;
    cluster.sql(0, "ALTER TABLE users ADD stray int").await;
    submit(&cluster);
    finds_drift_before_it_executes(&cluster).await;
    assert_eq!(cluster.ledger(1).await.head, Version(3));
}

#[tokio::test(start_paused = true)]
async fn a_survey_is_not_used_after_a_wait() {
    let cluster = tenants().await;
    let health = &cluster.nodes[0].wires.health;
    *health.lock().unwrap() =
        Some(Health { reachable: true, sessions_waiting_on_locks: Some(99), ..Health::default() });
    submit(&cluster);
    cluster.shows(0, "it is throttled", |progress| !progress.stop_reasons.is_empty()).await;
    cluster.sql(0, "ALTER TABLE users ADD stray int").await;
    *health.lock().unwrap() = None;
    finds_drift_before_it_executes(&cluster).await;
}

#[tokio::test(start_paused = true)]
async fn a_restored_tenant_catches_up() {
    let cluster = tenants().await;
    cluster
        .sql(
            0,
            "DELETE FROM lockstep_ledger WHERE version > 1; ALTER TABLE users DROP b; ALTER TABLE users DROP c",
        )
        .await;
    submit(&cluster);
    cluster
        .until("both have all versions", |state| {
            state.nodes().values().all(|node| node.position.holds(Version(4)))
        })
        .await;
    let names_wrong_version = |report: &Command| matches!(report, Command::ReportLedgerMismatch { reason, .. } if !reason.contains("lacks version 2:"));
    assert_eq!(cluster.reports(names_wrong_version), 0);
}

#[tokio::test(start_paused = true)]
async fn the_backup_of_another_tenant_is_refused() {
    let cluster = tenants().await;
    let other = cluster.ledger(1).await.database_id;
    cluster.sql(0, &format!("UPDATE lockstep_meta SET database_id = '{other}'")).await;
    submit(&cluster);
    cluster
        .shows(0, "it names the other", |progress| {
            progress.last_error.as_ref().is_some_and(|error| error.contains("node-1"))
        })
        .await;
    assert_eq!(cluster.ledger(0).await.head, Version(3));
}
