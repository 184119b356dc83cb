//! (f) Many SQLite databases behind five agents: how long a new column takes, and how much memory an agent needs.

use crate::concurrent::{add_columns, create_table};
use crate::fleet::Fleet;
use crate::options::Options;
use crate::process::resident_bytes;
use anyhow::Result;
use lockstep_core::Engine;
use tokio::time::Instant;

const AGENTS: usize = 5;

pub(crate) async fn run(options: &Options) -> Result<()> {
    println!(
        "\n(f) a new column behind {AGENTS} agents, from submission to Settled; {} rounds, min/median/max in ms",
        options.rounds
    );
    for databases in &options.databases {
        let begin = Instant::now();
        let fleet = Fleet::start_with(AGENTS, databases.div_ceil(AGENTS)).await?;
        let started_s = begin.elapsed().as_secs();
        let client = fleet.client_at(&fleet.leader().await?.address).await?;
        create_table(&client, Engine::Sqlite, 0).await?;
        let taken = add_columns(&client, Engine::Sqlite, "column", 1, options.rounds).await?;
        let resident = fleet.processes().map(resident_bytes).collect::<Result<Vec<_>>>()?;
        let largest_mib = resident.into_iter().max().unwrap_or_default() >> 20;
        println!(
            "{databases} databases: {taken}; largest agent {largest_mib} MiB; created and joined in {started_s} s"
        );
    }
    Ok(())
}
