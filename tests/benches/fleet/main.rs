//! `cargo xtask bench fleet [ENGINE:TENANTS]...`: one agent with the tenants of one server, each figure beside the same work by hand.
//! `postgres:200+2` and `schemas:500+2` add 2 ms to each round trip to the server.

mod delay;
mod django;
#[path = "../shared/machine.rs"]
mod machine;
mod schemas;
mod simulated;
mod story;
#[path = "../shared/summary.rs"]
mod summary;
mod tables;

use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use std::process::Command;
use std::time::{Duration, Instant};
use summary::Rounds;

/// Beside `users`.
const TABLES: usize = 19;
const ROUNDS: usize = 3;
const IDLE_TIME: Duration = Duration::from_secs(20);

/// The loop alters this table, which the agent ignores.
const CREATE_PLAIN: &str = "CREATE TABLE plain (id bigint PRIMARY KEY, name text NOT NULL, mail text)";

const ANALYZE_CATALOG: &str =
    "ANALYZE pg_class, pg_attribute, pg_depend, pg_namespace, pg_index, pg_constraint, pg_type";

#[tokio::main]
async fn main() -> Result<()> {
    let mut fleets = Vec::from_iter(std::env::args().skip(1).filter(|argument| argument != "--bench"));
    if fleets.is_empty() {
        fleets = [
            "postgres:200",
            "postgres:200+2",
            "postgres:1000",
            "mariadb:200",
            "schemas:500",
            "schemas:500+2",
            "tables:100",
            "tables:10000",
            "story:200",
            "simulated:100000",
        ]
        .map(str::to_owned)
        .into();
    }
    println!("{ROUNDS} rounds, min/median/max; {}", machine::load_average());
    for fleet in fleets {
        println!("{fleet}");
        let (fleet, milliseconds) = fleet.split_once('+').unwrap_or((&fleet, "0"));
        let round_trip = Duration::from_millis(milliseconds.parse()?);
        match fleet.split_once(':').context("write ENGINE:TENANTS")? {
            ("simulated", nodes) => simulated::run(nodes.parse()?)?,
            ("schemas", tenants) => schemas::run(tenants.parse()?, round_trip).await?,
            ("django", tenants) => django::run(tenants.parse()?).await?,
            ("tables", tables) => tables::run(Engine::Postgres, tables.parse()?).await,
            ("mysql-tables", tables) => tables::run(Engine::Mysql, tables.parse()?).await,
            ("story", tenants) => story::run(tenants.parse()?).await?,
            (engine, tenants) => {
                measure(engine.parse().ok().context("no such engine")?, tenants.parse()?, round_trip).await?
            }
        }
    }
    Ok(())
}

fn schema() -> String {
    (0..TABLES)
        .map(|number| format!("CREATE TABLE table_{number} (id bigint PRIMARY KEY, name text, amount int);\n"))
        .collect()
}

fn tenant(number: usize) -> String {
    format!("tenant_{number}")
}

/// The tenants exist before the agent starts.
async fn start(engine: Engine, tenants: usize, round_trip: Duration) -> Result<Cluster> {
    let tables = toml::toml! {
        drift.ignore = "*plain"
        clients.gone_after = "5s"
    };
    let mut cluster = Cluster::start_configured(engine, 1, 1, tables).await;
    delay::add(&mut cluster, round_trip)?;
    // Another address of the first database takes a restart.
    cluster.configure_with(toml::Table::new());
    cluster.kill(&node(1));
    cluster.start_agent(&node(1), &[]);
    cluster.wait_status("the agent answers", |status| status.leader.is_some()).await;
    cluster.find_tenants().await;
    cluster.apply("0_tables", &schema(), &[]).await;
    cluster.sql(TEMPLATE, CREATE_PLAIN).await;
    cluster.kill(&node(1));
    for name in (0..tenants).map(tenant) {
        if engine == Engine::Postgres {
            cluster.sql(&node(1), &format!("CREATE DATABASE {name} TEMPLATE {TEMPLATE}")).await;
        } else {
            cluster.shards.create(&name, 1).await;
            cluster.sql(&name, &format!("{}{CREATE_PLAIN}", schema())).await;
        }
    }
    let begun = Instant::now();
    cluster.start_agent(&node(1), &[]);
    await_joins(&cluster, tenants + 2, begun).await;
    Ok(cluster)
}

async fn await_joins(cluster: &Cluster, nodes: usize, begun: Instant) {
    let client = cluster.client().await;
    let count = async || {
        client
            .status()
            .await
            .map_or(0, |status| status.members.iter().filter(|member| member.node.is_active()).count())
    };
    while count().await < nodes {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    println!("  all join for the first time: {:.1?}", begun.elapsed());
}

async fn measure(engine: Engine, tenants: usize, round_trip: Duration) -> Result<()> {
    let mut cluster = start(engine, tenants, round_trip).await?;
    cluster.kill(&node(1));
    let begun = Instant::now();
    cluster.start_agent(&node(1), &[]);
    while cluster.agent_connections("tenant%").await == 0 {}
    while cluster.agent_connections("tenant%").await + cluster.agent_connections("tenant%").await > 0 {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    println!("  restart, until every ledger is read: {:.1?}", begun.elapsed());

    let (mut ours, mut loops) = (Rounds::default(), Rounds::default());
    for round in 1..=ROUNDS {
        let add = |table: &str| format!("ALTER TABLE {table} ADD COLUMN extra_{round} int");
        let begun = Instant::now();
        (0..tenants).try_for_each(|number| by_hand(&cluster, &tenant(number), &add("plain")))?;
        loops.push(begun.elapsed().as_secs_f64());
        let begun = Instant::now();
        cluster.apply(&format!("{round}_column"), &add("users"), &[]).await;
        ours.push(begun.elapsed().as_secs_f64());
    }
    println!("  ADD COLUMN, s: {ours}; a serial loop: {loops}");

    idle(&mut cluster).await?;
    if engine == Engine::Postgres {
        let begun = Instant::now();
        by_hand(&cluster, &node(1), "CREATE DATABASE by_hand")?;
        by_hand(&cluster, "by_hand", &schema())?;
        let (plain, begun) = (begun.elapsed(), Instant::now());
        cluster.client().await.create_node("tenant_new", None).await?;
        println!("  a new tenant: {:.2?}; by hand: {plain:.2?}", begun.elapsed());
    }
    Ok(())
}

/// Debian's `psql` on the path is a slow wrapper.
fn psql(dsn: &str) -> Result<Command> {
    static DIRECTORY: std::sync::LazyLock<Vec<u8>> = std::sync::LazyLock::new(|| {
        Command::new("pg_config").arg("--bindir").output().expect("pg_config is installed").stdout
    });
    let mut psql = Command::new(format!("{}/psql", str::from_utf8(&DIRECTORY)?.trim()));
    psql.args([dsn, "-qX", "--set=ON_ERROR_STOP=1"]);
    Ok(psql)
}

/// With the engine's own client.
fn by_hand(cluster: &Cluster, database: &str, sql: &str) -> Result<()> {
    let dsn = cluster.shards.remote_dsn(database);
    let status = if cluster.shards.engine == Engine::Postgres {
        psql(&dsn)?.args(["-c", sql]).status()?
    } else {
        let port = dsn.rsplit(':').next().and_then(|rest| rest.split('/').next()).context("it has a port")?;
        Command::new("mariadb").args(["-uroot", "-h127.0.0.1", "-P", port, database, "-e", sql]).status()?
    };
    ensure!(status.success(), "{sql}");
    Ok(())
}

/// The server's own work, such as autovacuum, shows once the agent is gone.
async fn idle(cluster: &mut Cluster) -> Result<()> {
    let server = if cluster.shards.engine == Engine::Postgres { "postgres" } else { "mariadbd" };
    let shares = async || {
        let before = [ticks(server)?, ticks("lockstep")?];
        tokio::time::sleep(IDLE_TIME).await;
        anyhow::Ok(
            [ticks(server)? - before[0], ticks("lockstep")? - before[1]]
                .map(|ticks| ticks / IDLE_TIME.as_secs_f64()),
        )
    };
    let ([watched, agent], connections) = (shares().await?, cluster.agent_connections("%").await);
    cluster.agent(&node(1)).signal("STOP")?;
    let [alone, _] = shares().await?;
    cluster.agent(&node(1)).signal("CONT")?;
    println!(
        "  idle: {connections} connections; % of a core: agent {agent:.1}, server {watched:.1}, server without the agent {alone:.1}"
    );
    let process = cluster.agent(&node(1)).process_id().context("the agent has ended")?;
    let status = std::fs::read_to_string(format!("/proc/{process}/status"))?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("no VmHWM")?;
    println!("  the agent's peak memory: {}", peak.trim());
    Ok(())
}

/// Hundredths of a second that all processes of a program and their ended children have computed.
fn ticks(program: &str) -> Result<f64> {
    let stats = std::fs::read_dir("/proc")?
        .flatten()
        .filter_map(|entry| std::fs::read_to_string(entry.path().join("stat")).ok());
    let of = |stat: String| {
        Some(
            stat.split_once(&format!("({program}) "))?
                .1
                .split(' ')
                .skip(11)
                .take(4)
                .flat_map(str::parse::<f64>)
                .sum::<f64>(),
        )
    };
    Ok(stats.filter_map(of).sum())
}
