//! Somebody holds what a step needs.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_core::step::Phase;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::plan::{add_column, change, statements, step};
use lockstep_tests::traffic::Release;

/// How old the reader's transaction is at least when it ends: time for many attempts, if any were made.
const HELD_MS: u64 = 3_000;

pub(crate) async fn a_reader_in_the_way_is_named_and_nobody_queues_behind_the_step(engine: Engine) {
    let mut cluster = Cluster::start(engine, 1).await;
    let traffic = cluster.traffic("new", Release::New);
    let reader = cluster.shards.connect(&node(1)).await;
    reader.batch("BEGIN; SELECT count(*) FROM users").await.expect("the shard can be read");
    cluster.submit(add_column("0001_phone", engine, "phone")).await;
    let view = cluster
        .wait_change("0001_phone", "the reader is named and has been waited for", |view| {
            view.progress
                .iter()
                .flat_map(|progress| &progress.work.blockers)
                .any(|blocker| blocker.process.is_some() && blocker.age_ms.is_some_and(|age| age >= HELD_MS))
        })
        .await;
    let blocker = &view.gate.as_ref().expect("the step waits").gate.blockers[0];
    assert!(blocker.reason.contains("hold") && blocker.reason.contains("users"), "{blocker:?}");
    assert!(blocker.remedy.contains("or end it"), "{blocker:?}");
    reader.batch("COMMIT").await.expect("the reader ends");

    let view = cluster.wait_for("0001_phone", Status::Settled).await;
    let measured = view.change.steps[0].measurements.values().next().expect("it was measured");
    assert!(measured.attempts < 3 && measured.lock_wait_ms > 0, "no attempt while it was held: {measured:?}");
    traffic.finish();
    cluster.finish().await;
}

/// The process stands still in the middle of a transaction, as a machine that is paused or cut off: clients get at the rows all the same.
pub(crate) async fn a_frozen_agent_locks_no_rows_for_long(engine: Engine) {
    let mut cluster = Cluster::start(engine, 1).await;
    let shard = cluster.shards.connect(&node(1)).await;
    let slow = if engine == Engine::Postgres { "pg_sleep(3) IS NOT NULL" } else { "sleep(3) = 0" };
    let locks = [
        "UPDATE users SET name = 'step' WHERE id = 1",
        &format!("UPDATE users SET name = 'step' WHERE id = 2 AND {slow}"),
    ];
    cluster.submit(change("0001_slow", engine, vec![step("slow", Phase::Expand, statements(&locks), None)])).await;
    let is_locked =
        async || shard.query("SELECT id FROM users WHERE id = 1 FOR UPDATE NOWAIT", &[]).await.is_err();
    while !is_locked().await {
        tokio::task::yield_now().await;
    }
    cluster.agent(&node(1)).signal("STOP").expect("it runs");
    shard.batch("UPDATE users SET name = 'client' WHERE id = 1").await.expect("the server ends the transaction");
    cluster.agent(&node(1)).signal("CONT").expect("it runs");
    cluster.wait_for("0001_slow", Status::Settled).await;
    let rows = shard.query("SELECT id FROM users WHERE name = 'step'", &[]).await.expect("the rows are there");
    assert_eq!(rows.len(), 2, "the step was done after it");
    cluster.finish().await;
}

/// What locks a whole table is sent with its COMMIT: the process may stand still as soon as the server has begun.
pub(crate) async fn the_server_finishes_what_a_frozen_agent_began(engine: Engine) {
    let mut cluster = Cluster::start(engine, 1).await;
    let shard = cluster.shards.connect(&node(1)).await;
    let slow = ["ALTER TABLE users ADD COLUMN late text", "DO $$ BEGIN PERFORM pg_sleep(3); END $$"];
    cluster.submit(change("0001_late", engine, vec![step("late", Phase::Expand, statements(&slow), None)])).await;
    let is_asleep = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    while shard.query(is_asleep, &[]).await.expect("the server answers").is_empty() {
        tokio::task::yield_now().await;
    }
    cluster.agent(&node(1)).signal("STOP").expect("it runs");
    shard.query("SELECT late FROM users LIMIT 1", &[]).await.expect("the column is there");
    cluster.agent(&node(1)).signal("CONT").expect("it runs");
    cluster.wait_for("0001_late", Status::Settled).await;
    cluster.finish().await;
}
