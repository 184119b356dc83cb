//! Changes of different tables at the same time: a new column alone, eight at once, and one during a backfill.

use crate::durations::milliseconds;
use crate::options::Options;
use crate::steps::settle;
use crate::summary::Rounds;
use anyhow::{Result, ensure};
use lockstep_client::Client;
use lockstep_core::Engine;
use lockstep_core::change::Spec;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::step::Phase;
use lockstep_tests::cluster::Cluster;
use lockstep_tests::plan::{self, ALL_PHASES};
use tokio::task::JoinSet;
use tokio::time::Instant;

const TABLES: usize = 8;

/// In batches of one row, their backfill outlasts the measurement.
const ROWS: u32 = 50_000;

pub(crate) async fn run(options: &Options) -> Result<()> {
    println!(
        "\na new column on 3 nodes, from submission to Settled; {} rounds, min/median/max in ms",
        options.rounds
    );
    for engine in [Engine::Sqlite, Engine::Postgres, Engine::Mariadb] {
        let cluster = Cluster::start_with(engine, 3, ROWS, Default::default()).await;
        let client = cluster.client().await;
        for table in 0..TABLES {
            create_table(&client, engine, table).await?;
        }
        let alone = add_columns(&client, engine, "alone", 1, options.rounds).await?;
        let eight = add_columns(&client, engine, "eight", TABLES, options.rounds).await?;

        let footprint = Some(writing(&["users", "users_keep_equal"]));
        cluster.submit(Spec { footprint, ..plan::all_phases(engine, 1) }).await;
        cluster.wait_stage(ALL_PHASES, "fill email", "executing").await;
        let beside = add_columns(&client, engine, "beside", 1, options.rounds).await?;
        let status = cluster.wait_status("a status", |_| true).await;
        ensure!(!status.settled.beyond.is_empty(), "the backfill ended before the measurement");

        let [of_eight, of_beside] = [&eight, &beside].map(|rounds| rounds.median() / alone.median());
        println!(
            "{engine}: alone {alone}; eight tables {eight} ({of_eight:.1} x); during a backfill {beside} ({of_beside:.1} x)"
        );
    }
    Ok(())
}

pub(crate) async fn create_table(client: &Client, engine: Engine, table: usize) -> Result<()> {
    let statement = format!("CREATE TABLE t{table} (id integer PRIMARY KEY)");
    settle(client, change(engine, table, "create", &statement)).await.map(drop)
}

/// How long it takes to add a column to each of so many tables, one change for each.
pub(crate) async fn add_columns(
    client: &Client,
    engine: Engine,
    case: &str,
    tables: usize,
    rounds: usize,
) -> Result<Rounds> {
    let mut taken_ms = Rounds::default();
    for round in 0..rounds {
        let (column, begin, mut changes) = (format!("{case}_{round}"), Instant::now(), JoinSet::new());
        for table in 0..tables {
            let spec =
                change(engine, table, &column, &format!("ALTER TABLE t{table} ADD COLUMN {column} integer"));
            let client = client.clone();
            changes.spawn(async move { settle(&client, spec).await.map(drop) });
        }
        changes.join_all().await.into_iter().collect::<Result<()>>()?;
        taken_ms.push(milliseconds(begin.elapsed()));
    }
    Ok(taken_ms)
}

pub(crate) fn change(engine: Engine, table: usize, name: &str, statement: &str) -> Spec {
    let table = format!("t{table}");
    let mut step = plan::step(name, Phase::Expand, plan::statements(&[statement]), None);
    step.targets.clear();
    Spec { footprint: Some(writing(&[&table])), ..plan::change(&format!("{table}_{name}"), engine, vec![step]) }
}

/// A footprint with the names as each engine spells them.
fn writing(names: &[&str]) -> Footprint {
    let names = names.iter().flat_map(|name| [(*name).to_owned(), format!("public.{name}")]);
    Footprint::of(names.map(|name| Object::whole("object", &name)).collect(), [].into())
}
