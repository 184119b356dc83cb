//! Ten people apply 100 changes to 20 tables of PostgreSQL, under traffic. Three are renames that keep their old column for a day.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use lockstep_core::Engine;
use lockstep_tests::cluster::{Cluster, node};
use std::cell::Cell;
use std::time::Duration;
use tokio::time::Instant;

const NODES: usize = 3;
const PEOPLE: usize = 10;
const TABLES: usize = 20;
const CHANGES: usize = 100;
const RENAMES: usize = 3;

pub(crate) async fn run() -> Result<()> {
    println!("\n{CHANGES} changes by {PEOPLE} people on {TABLES} tables of {NODES} nodes, without rehearsals");
    let cluster = Cluster::start_configured(Engine::Postgres, NODES, 1, "change.retention = '24h'".parse()?).await;
    let create = |table| format!("CREATE TABLE t{table} (id serial PRIMARY KEY, note text);");
    apply(&cluster, "tables", &(0..TABLES).map(create).collect::<String>(), &[]).await?;
    let begin = Instant::now();
    apply(&cluster, "alone", "ALTER TABLE t0 ADD COLUMN alone integer;", &[]).await?;
    let alone = begin.elapsed();

    let (begin, requests) = (Instant::now(), Cell::new(0));
    tokio::select! {
        done = try_join_all((0..PEOPLE).map(|person| work(&cluster, person))) => done?,
        failed = try_join_all((1..=NODES).map(|number| write(&cluster, number, &requests))) => failed?,
    };
    let all = begin.elapsed();
    for number in 0..RENAMES {
        let rename = cluster.client().await.change(&format!("change_{number}")).await?;
        ensure!(!rename.status.is_final(), "change_{number} is {:?}", rename.status);
    }
    println!(
        "all but the renames settled in {all:.1?} ({:.0} x one new column, {alone:.0?}); {} requests, none failed",
        all.div_duration_f64(alone),
        requests.get()
    );
    Ok(())
}

async fn work(cluster: &Cluster, person: usize) -> Result<()> {
    for number in (person..CHANGES).step_by(PEOPLE) {
        // So that several people change each table.
        let table = (number + number / TABLES) % TABLES;
        let sql = match number % 3 {
            _ if number < RENAMES => format!("ALTER TABLE t{table} RENAME COLUMN note TO remark;"),
            0 => format!("CREATE INDEX i{number} ON t{table} (id);"),
            1 => format!("ALTER TABLE t{table} ADD COLUMN c{number} uuid NOT NULL DEFAULT gen_random_uuid();"),
            _ => format!("ALTER TABLE t{table} ADD COLUMN c{number} integer;"),
        };
        apply(cluster, &format!("change_{number}"), &sql, if number < RENAMES { &["--detach"] } else { &[] })
            .await?;
    }
    Ok(())
}

async fn apply(cluster: &Cluster, name: &str, sql: &str, flags: &[&str]) -> Result<()> {
    let file = cluster.shards.directory().join(format!("{name}.sql")).display().to_string();
    std::fs::write(&file, sql)?;
    let (exit, said) =
        cluster.program(&[&["change", "apply", "--yes", "--no-rehearsal", &file], flags].concat()).await;
    ensure!(exit == Some(0), "{sql} {said}");
    Ok(())
}

/// Writes to all tables of a node until a request fails.
async fn write(cluster: &Cluster, number: usize, requests: &Cell<usize>) -> Result<()> {
    let shard = cluster.shards.connect(&node(number)).await;
    for table in (0..TABLES).cycle() {
        shard.batch(&format!("INSERT INTO t{table} (note) VALUES ('written')")).await?;
        requests.set(requests.get() + 1);
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(())
}
