//! What a late database does with changes that were rolled back.

use crate::cluster::Cluster;
use crate::commands::{spec_on, statements, step, submission};
use lockstep_core::Command;
use lockstep_core::node::Role;
use lockstep_core::step::Phase;

const LOSSY: [&str; 2] = ["UPDATE users SET name = lower(name)", "UPDATE users SET name = upper(name)"];
const UNIQUE: [&str; 2] = ["CREATE UNIQUE INDEX names ON users (name)", "DROP INDEX names"];
const COLUMN: [&str; 2] = ["ALTER TABLE users ADD COLUMN extra TEXT", "ALTER TABLE users DROP COLUMN extra"];

async fn settle(cluster: &Cluster, command: Command) {
    cluster.apply(command);
    cluster.until("it has ended", |state| state.gates().is_empty()).await;
}

async fn apply(cluster: &Cluster, table: &str, name: &str, [forward, revert]: [&str; 2]) {
    let step = step(name, Phase::Expand, statements(&[forward]), Some(statements(&[revert])));
    settle(cluster, submission(spec_on(table, name, vec![step]))).await;
}

async fn roll_back(cluster: &Cluster, name: &str) {
    settle(
        cluster,
        Command::RollbackChange {
            change: name.into(),
            reason: "test".into(),
            force: false,
            drops_data: [].into(),
            keeps: [].into(),
        },
    )
    .await;
}

/// Adds a database in which two users have these names, and returns their number after it has caught up.
async fn names_kept(cluster: &mut Cluster, [one, other]: [&str; 2]) -> i64 {
    let late = cluster.add(Role::Primary).await;
    cluster.sql(late, &format!("UPDATE users SET name = iif(id = 1, '{one}', '{other}') WHERE id <= 2")).await;
    cluster.start(late);
    cluster.until("it has caught up", |state| state.nodes().values().all(|node| node.is_active())).await;
    assert_eq!(cluster.schema(late).await.hashed(), cluster.schema(0).await.hashed());
    cluster.count(late, &format!("SELECT count(*) FROM users WHERE name IN ('{one}', '{other}')")).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rows_that_never_saw_a_change_are_not_damaged_by_its_rollback() {
    let mut cluster = Cluster::running(1).await;
    apply(&cluster, "users", "lossy", LOSSY).await;
    apply(&cluster, "users", "column", COLUMN).await;
    apply(&cluster, "users", "unique", UNIQUE).await;
    roll_back(&cluster, "lossy").await;
    assert_eq!(names_kept(&mut cluster, ["Ann", "Bob"]).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_from_the_middle_of_a_change_skips_the_steps_that_it_never_saw() {
    let cluster = Cluster::running(1).await;
    let steps = [("column", COLUMN), ("lossy", LOSSY)].map(|(name, [forward, revert])| {
        step(name, Phase::Expand, statements(&[forward]), Some(statements(&[revert])))
    });
    settle(&cluster, submission(spec_on("users", "both", steps.into()))).await;
    roll_back(&cluster, "both").await;
    let restore = "UPDATE users SET name = 'Ann' WHERE id = 1; DELETE FROM lockstep_ledger WHERE version > 1";
    cluster.sql(0, &format!("BEGIN IMMEDIATE; {}; {restore}; COMMIT", COLUMN[0])).await;
    apply(&cluster, "effects", "other", ["CREATE INDEX steps ON effects (step)", "DROP INDEX steps"]).await;
    assert_eq!(cluster.count(0, "SELECT count(*) FROM lockstep_ledger").await, 5);
    assert_eq!(cluster.count(0, "SELECT count(*) FROM users WHERE name = 'Ann'").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_from_before_a_rollback_and_its_retry_keeps_the_column() {
    let cluster = Cluster::running(1).await;
    apply(&cluster, "users", "column", COLUMN).await;
    roll_back(&cluster, "column").await;
    settle(&cluster, Command::RetryChange { change: "column".into() }).await;
    cluster
        .sql(0, "UPDATE users SET extra = 'new' WHERE id = 1; DELETE FROM lockstep_ledger WHERE version > 1")
        .await;
    apply(&cluster, "effects", "other", ["CREATE INDEX steps ON effects (step)", "DROP INDEX steps"]).await;
    assert_eq!(cluster.count(0, "SELECT count(*) FROM lockstep_ledger").await, 4);
    assert_eq!(cluster.count(0, "SELECT count(extra) FROM users").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_constraint_that_was_rolled_back_keeps_no_database_out() {
    let mut cluster = Cluster::running(1).await;
    apply(&cluster, "users", "unique", UNIQUE).await;
    apply(&cluster, "users", "column", COLUMN).await;
    apply(&cluster, "effects", "other", ["CREATE INDEX steps ON effects (step)", "DROP INDEX steps"]).await;
    roll_back(&cluster, "column").await;
    roll_back(&cluster, "unique").await;
    assert_eq!(names_kept(&mut cluster, ["Ann", "Ann"]).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_another_change_needed_in_between_is_run() {
    let mut cluster = Cluster::running(1).await;
    apply(&cluster, "users", "column", COLUMN).await;
    apply(&cluster, "users", "uses", ["UPDATE users SET extra = name", "SELECT 1"]).await;
    roll_back(&cluster, "column").await;
    assert_eq!(names_kept(&mut cluster, ["Ann", "Bob"]).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_database_that_loses_its_ledger_is_claimed_again() {
    let cluster = Cluster::running(1).await;
    apply(&cluster, "users", "unique", UNIQUE).await;
    cluster.sql(0, "DROP INDEX names; DROP TABLE lockstep_ledger; DROP TABLE lockstep_meta").await;
    apply(&cluster, "users", "column", COLUMN).await;
    assert_eq!(cluster.count(0, "SELECT count(*) FROM sqlite_schema WHERE name = 'names'").await, 1);
}
