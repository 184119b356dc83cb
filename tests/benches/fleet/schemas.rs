//! One database with a schema for each tenant and durable commits, beside a loop in one session on a twin of it.

use crate::summary::Rounds;
use crate::{ANALYZE_CATALOG, ROUNDS, await_joins, delay, idle, psql, schema, tenant};
use anyhow::{Result, ensure};
use lockstep_core::Engine;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use std::time::{Duration, Instant};

/// The loop's database.
const TWIN: &str = "twin";

/// The files of two releases. `#` stands for the release's number.
const ADD_COLUMN: [&str; 1] = ["ALTER TABLE table_0 ADD COLUMN extra_# int"];
const FIVE_FILES: [&str; 5] = [
    "CREATE TABLE new_# (id bigint PRIMARY KEY, parent bigint REFERENCES table_0); CREATE INDEX by_parent_# ON new_# (parent)",
    "ALTER TABLE table_1 ADD COLUMN count_# int NOT NULL DEFAULT 0",
    "CREATE INDEX by_amount_# ON table_2 (amount)",
    "ALTER TABLE table_3 ADD COLUMN parent_# bigint REFERENCES table_0",
    "ALTER TABLE table_4 ADD COLUMN code_# text; CREATE UNIQUE INDEX by_code_# ON table_4 (code_#)",
];

pub(crate) async fn run(tenants: usize, round_trip: Duration) -> Result<()> {
    let mut cluster = Cluster::start_durable(Engine::Postgres).await;
    delay::add(&mut cluster, round_trip)?;
    cluster.create_schema(TEMPLATE, &schema()).await;
    cluster.find_schemas(TEMPLATE).await;
    cluster.kill(&node(1));
    cluster.shards.create(TWIN, 1).await;
    for database in [&node(1), TWIN] {
        for name in (0..tenants).map(tenant) {
            create(&cluster, database, &name).await;
        }
        cluster.sql(database, ANALYZE_CATALOG).await;
    }
    cluster.start_agent(&node(1), &[]);
    await_joins(&cluster, tenants + 1, Instant::now()).await;

    let mut releases = 1..;
    for (title, files) in [("ADD COLUMN", &ADD_COLUMN[..]), ("five files", &FIVE_FILES)] {
        let (mut ours, mut loops) = (Rounds::default(), Rounds::default());
        for release in releases.by_ref().take(ROUNDS).map(|number| number.to_string()) {
            let files = Vec::from_iter(files.iter().map(|file| file.replace('#', &release)));
            loops.push(in_a_loop(&cluster, tenants, &files)?.as_secs_f64());
            ours.push(prepare(&cluster, &release, &files).await?.as_secs_f64());
        }
        println!("  {title}, s: {ours}; a loop in one session: {loops}");
    }

    idle(&mut cluster).await?;
    let begun = Instant::now();
    create(&cluster, TWIN, "by_hand").await;
    let (plain, begun) = (begun.elapsed(), Instant::now());
    cluster.client().await.create_node("tenant_new", None).await?;
    println!("  a new tenant: {:.2?}; by hand: {plain:.2?}", begun.elapsed());
    Ok(())
}

/// In a session of its own: one session would slow down with each schema.
async fn create(cluster: &Cluster, database: &str, name: &str) {
    let enter = format!(
        "CREATE SCHEMA {name} AUTHORIZATION shop_owner; SET LOCAL ROLE shop_owner; SET LOCAL search_path = {name}"
    );
    cluster.sql(database, &format!("{enter}; {}", schema())).await;
}

/// One `psql` session runs the files for each tenant.
fn in_a_loop(cluster: &Cluster, tenants: usize, files: &[String]) -> Result<Duration> {
    let script = cluster.shards.directory().join("loop.sql");
    let of_tenant = |name: String| format!("SET search_path = {name};\n{};\n", files.join(";\n"));
    std::fs::write(&script, String::from_iter((0..tenants).map(tenant).map(of_tenant)))?;
    let mut session = psql(&cluster.shards.remote_dsn(TWIN))?;
    let begun = Instant::now();
    ensure!(session.arg("-f").arg(script).status()?.success(), "the loop has failed");
    Ok(begun.elapsed())
}

async fn prepare(cluster: &Cluster, release: &str, files: &[String]) -> Result<Duration> {
    let folder = cluster.shards.directory().join("migrations");
    std::fs::create_dir_all(&folder)?;
    for (number, file) in files.iter().enumerate() {
        std::fs::write(folder.join(format!("{release}{number}_file.sql")), file)?;
    }
    let command = ["release", "prepare", "shop", release, &folder.to_string_lossy()];
    let flags = ["--yes", "--no-rehearsal", "--allow", "prepared_select_all"];
    let begun = Instant::now();
    let (exit, said) = cluster.program(&[&command[..], &flags].concat()).await;
    ensure!(exit == Some(0), "{said}");
    Ok(begun.elapsed())
}
