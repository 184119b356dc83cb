//! Data of a later release is refused by name, and stays as it is.

use crate::common::{Node, until_status};
use lockstep_agent::recovery;
use lockstep_core::Engine;
use lockstep_core::command::FORMAT;
use lockstep_database::plain;
use lockstep_storage::{OpenOptions, Store};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A node whose agent has run, and has stopped.
async fn used_node() -> Node {
    let node = Node::first();
    node.start().await.shutdown().await;
    node
}

/// The content of every file at or below a path.
fn files_in(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    if path.is_file() {
        return [(path.to_owned(), std::fs::read(path).unwrap())].into();
    }
    std::fs::read_dir(path).unwrap().flat_map(|item| files_in(&item.unwrap().path())).collect()
}

#[track_caller]
fn assert_too_new(error: &str, what: &str) {
    let expected = format!("{what} has format 99, this release reads formats up to {FORMAT}");
    assert!(error.contains(&expected), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newer_data_directory_is_neither_served_nor_backed_up_nor_recovered() {
    let node = used_node().await;
    Store::open(&node.data_directory(), OpenOptions::default()).unwrap().raise_format(99).unwrap();
    let before = files_in(node.directory.path());
    let errors = [
        node.refused().await,
        recovery::back_up(&node.config, &node.directory.path().join("backup")).await.unwrap_err().to_string(),
        recovery::recover(&node.config, "admin", "a test", true).await.unwrap_err().to_string(),
    ];
    for error in errors {
        assert_too_new(&error, "/data");
    }
    assert!(files_in(node.directory.path()) == before, "a file has changed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newer_backup_is_not_restored() {
    let node = Node::new("shard-1");
    let content = "{\"format\":99,\"something\":\"else\"}\n";
    let checksum: String = Sha256::digest(content).iter().map(|byte| format!("{byte:02x}")).collect();
    let file = node.directory.path().join("backup");
    std::fs::write(&file, format!("{content}sha256 {checksum}\n")).unwrap();
    let error = recovery::restore(&node.config, &file, "admin", "a test").await.unwrap_err();
    assert_too_new(&error.to_string(), "the backup");
    assert!(!node.data_directory().exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_database_with_a_newer_ledger_is_not_written() {
    let node = used_node().await;
    let file = node.directory.path().join("shard.db");
    let database = plain::connect(Engine::Sqlite, file.to_str().unwrap()).await.unwrap();
    // While this connection is open, every write stays in the write-ahead log.
    database.batch("UPDATE lockstep_meta SET format = 99").await.unwrap();
    let content = || [&file, &file.with_extension("db-wal")].map(|file| std::fs::read(file).unwrap());
    let before = content();

    // A member keeps its vote, and reports the database.
    let agent = node.start().await;
    until_status(&agent, |status| {
        status.members.iter().any(|member| member.health_message.contains("has format 99"))
    })
    .await;
    agent.shutdown().await;

    std::fs::remove_dir_all(node.data_directory()).unwrap();
    let error = node.refused().await;
    assert!(error.contains("has format 99"), "{error}");
    assert!(content() == before, "the database has changed");
}
