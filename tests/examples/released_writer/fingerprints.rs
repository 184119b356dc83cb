//! A varied schema, and the fingerprint that the program stored for each of its objects.

use super::{connect, start_cluster, write_json};
use crate::databases;
use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use lockstep_tests::shard::Shards;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const NODE: &str = "varied";

/// Writes `schema.sql` and `fingerprints.json`.
pub(crate) async fn write(program: &Path, shards: &Shards, folder: &Path) -> Result<()> {
    let script = script(shards.engine);
    databases::create_varied(shards, NODE, &script).await;
    let (agents, token) = start_cluster(program, shards, &[NODE]).await;
    let agent = agents.first();
    let catalog = connect(agent, &token).await?.catalog().await?;
    let node = agent.run(&token, &format!("node show {NODE}")).await;

    // No command prints the fingerprints of single objects.
    let backup = agents.directory.path().join("backup");
    agent.stop("TERM");
    agent.run_stopped("cluster backup", &backup);
    let backup: Value = serde_json::from_str(fs::read_to_string(backup)?.lines().next().unwrap_or_default())?;
    let objects = backup.pointer("/state/objects").context("the backup has no objects")?;

    fs::write(folder.join("schema.sql"), script)?;
    let fingerprints = json!({
        "engine_version": catalog.engine_version,
        "schema": node["fingerprint"],
        "objects": objects,
        "definitions": catalog.schema.by_owner(),
    });
    write_json(&folder.join("fingerprints.json"), &fingerprints)
}

fn script(engine: Engine) -> String {
    let common = include_str!("schemas/mariadb_and_mysql.sql");
    match engine {
        Engine::Sqlite => include_str!("schemas/sqlite.sql").to_owned(),
        Engine::Postgres => include_str!("schemas/postgres.sql").to_owned(),
        Engine::Mariadb => [common, include_str!("schemas/mariadb.sql")].concat(),
        Engine::Mysql => [common, include_str!("schemas/mysql.sql")].concat(),
    }
}
