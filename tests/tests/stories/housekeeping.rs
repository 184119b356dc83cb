//! A change is complete once the old column is hidden. The column is dropped a day later.

use lockstep_core::Engine;
use lockstep_core::change::Status;
use lockstep_database::plain::Value;
use lockstep_tests::cluster::{Cluster, node};

const NOTES: &str =
    "CREATE TABLE notes (id integer PRIMARY KEY, title varchar(20), kept integer, body varchar(20));
INSERT INTO notes (id, title, body) VALUES (1, 'first', 'text');";

pub(crate) async fn dropped_columns_come_back_with_their_values(engine: Engine) {
    let cluster = start(engine).await;
    let shard = cluster.shards.connect(&node(1)).await;
    hide(&cluster, "drop", "ALTER TABLE notes DROP COLUMN title; ALTER TABLE notes DROP COLUMN body;").await;
    shard.query("SELECT body FROM notes", &[]).await.expect_err("it is hidden");

    // Its values exist nowhere else, so it is not dropped for another change, even when approved.
    succeeds(cluster.program(&["change", "approve", "drop", "--all"]).await);
    let (code, said) = apply(&cluster, "again", "ALTER TABLE notes ADD COLUMN body integer;", &[]).await;
    assert!(code != Some(0) && said.contains("lockstep change approve drop --all --now"), "{said}");
    succeeds(apply(&cluster, "other", "CREATE INDEX notes_kept ON notes (kept);", &[]).await);

    roll_back(&cluster, "drop").await;
    let rows = shard.query("SELECT title, body FROM notes", &[]).await.expect("they are back");
    assert_eq!(rows, [["first", "text"].map(Value::from)]);
    cluster.finish().await;
}

pub(crate) async fn a_hidden_copy_stays_in_sync_and_gives_way(engine: Engine) {
    const RENAME: &str = "ALTER TABLE notes RENAME COLUMN body TO content;";
    let cluster = start(engine).await;
    let shard = cluster.shards.connect(&node(1)).await;
    hide(&cluster, "rename", RENAME).await;
    shard.query("SELECT body FROM (SELECT * FROM notes) AS visible", &[]).await.expect_err("it is hidden");
    let writes = "UPDATE notes SET content = 'changed'; INSERT INTO notes (id, content) VALUES (2, 'new')";
    shard.batch(writes).await.expect("the new release writes");
    roll_back(&cluster, "rename").await;
    let rows = shard.query("SELECT body FROM notes ORDER BY id", &[]).await.expect("it is back");
    assert_eq!(rows, [[Value::from("changed")], [Value::from("new")]]);

    hide(&cluster, "again", RENAME).await;
    cluster.wait_for("again", Status::Housekeeping).await;
    succeeds(apply(&cluster, "index", "CREATE INDEX notes_content ON notes (content);", &[]).await);
    cluster.wait_for("again", Status::Settled).await;
    cluster.finish().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hidden_copy_gives_way_to_a_file_as_written() {
    let cluster = start(Engine::Postgres).await;
    let rename = "ALTER TABLE notes RENAME COLUMN body TO content;";
    let copy = "-- lockstep: as-written\nCREATE TABLE archive AS SELECT * FROM notes;";
    succeeds(apply(&cluster, "rename", rename, &["--detach"]).await);
    let (code, said) = apply(&cluster, "copy", copy, &["--detach"]).await;
    assert!(code == Some(4) && said.contains("change wait rename"), "{said}");

    hide(&cluster, "rename", rename).await;
    succeeds(apply(&cluster, "copy", copy, &["--detach"]).await);
    succeeds(cluster.program(&["change", "approve", "copy"]).await);
    cluster.wait_for("copy", Status::Settled).await;
    let columns = "SELECT count(*) FROM pg_attribute WHERE attrelid = 'archive'::regclass AND attnum > 0";
    assert_eq!(cluster.count(&node(1), columns).await, 4);
    cluster.finish().await;
}

async fn start(engine: Engine) -> Cluster {
    let cluster = Cluster::start_configured(engine, 1, 1, "change.retention = '24h'".parse().expect("TOML")).await;
    succeeds(apply(&cluster, "notes", NOTES, &[]).await);
    cluster
}

/// Applies a change, and lets all but its housekeeping run at once.
async fn hide(cluster: &Cluster, name: &str, sql: &str) {
    succeeds(apply(cluster, name, sql, &["--detach"]).await);
    let early = ["change", "approve", name, "--all", "--keep-hidden", "--now", "--reason", "a day later"];
    succeeds(cluster.program(&early).await);
    let said = succeeds(apply(cluster, name, sql, &[]).await);
    assert!(said.contains("is applied; the hidden column or table is kept for 1d"), "{said}");
}

async fn roll_back(cluster: &Cluster, name: &str) {
    succeeds(cluster.program(&["change", "rollback", name, "--reason", "still in use"]).await);
    cluster.wait_for(name, Status::RolledBack).await;
}

async fn apply(cluster: &Cluster, name: &str, sql: &str, flags: &[&str]) -> (Option<i32>, String) {
    let file = cluster.shards.directory().join(format!("{name}.sql")).display().to_string();
    std::fs::write(&file, sql).expect("the folder is ours");
    cluster.program(&[&["change", "apply", "--yes", "--no-rehearsal", &file], flags].concat()).await
}

#[track_caller]
fn succeeds((code, said): (Option<i32>, String)) -> String {
    assert_eq!(code, Some(0), "{said}");
    said
}
