//! The parts of a fixture.

pub(crate) mod cluster;
mod dump;
pub(crate) mod fingerprints;
mod migrations;

use crate::agents::{Agent, Agents};
use anyhow::Result;
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use serde::Serialize;
use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;

/// Agents call the addresses in their data directories when they start. No test listens at this one.
const HOST: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 10);

/// Starts a new cluster on databases that are named like their nodes. Returns it with the first administrator's token.
async fn start_cluster(program: &Path, shards: &Shards, nodes: &[&str]) -> (Agents, String) {
    let nodes: Vec<_> = nodes.iter().map(|node| ((*node).to_owned(), (*node).to_owned())).collect();
    let agents = Agents::configure(program, HOST, shards, &nodes);
    agents.first().start(&[("LOCKSTEP_CLUSTER_BOOTSTRAP", "true")]);
    let file = agents.directory.path().join(&agents.first().name).join("admin-token");
    let token = wait::until("the token names the cluster's authority", async || {
        let token = fs::read_to_string(&file).unwrap_or_default();
        if token.contains('.') { Ok(token.trim().to_owned()) } else { Err(agents.first().log()) }
    })
    .await;
    agents.wait_first_leads(&token).await;
    agents.join(&token, &[]).await;
    (agents, token)
}

async fn connect(agent: &Agent, token: &str) -> Result<lockstep_client::Client> {
    let options = lockstep_client::Options::new([agent.client_address.to_string()]).with_token(token)?;
    Ok(lockstep_client::Client::connect(options).await?)
}

fn write_json(file: &Path, value: &impl Serialize) -> Result<()> {
    Ok(fs::write(file, serde_json::to_string_pretty(value)? + "\n")?)
}
