//! Many SQLite databases behind five agents: how long a new column takes, and how much memory an agent needs.

use crate::concurrent::{add_columns, create_table};
use crate::fleet::Fleet;
use crate::markdown::{print_header, print_row};
use crate::options::Options;
use crate::process::resident_bytes;
use anyhow::Result;
use lockstep_core::Engine;

const AGENTS: usize = 5;

pub(crate) async fn run(options: &Options) -> Result<()> {
    println!(
        "\na new column behind {AGENTS} agents, from submission to Settled; {} rounds, min / median / max",
        options.rounds
    );
    print_header(&["databases", "until settled, ms", "largest agent, MiB"]);
    for databases in &options.databases {
        let fleet = Fleet::start_with(AGENTS, databases.div_ceil(AGENTS)).await?;
        let client = fleet.client_at(&fleet.leader().await?.address).await?;
        create_table(&client, Engine::Sqlite, 0).await?;
        let taken = add_columns(&client, Engine::Sqlite, "column", 1, options.rounds).await?;
        let resident = fleet.processes().map(resident_bytes).collect::<Result<Vec<_>>>()?;
        let largest_mib = resident.into_iter().max().unwrap_or_default() >> 20;
        print_row(&[databases, &taken, &largest_mib]);
    }
    Ok(())
}
