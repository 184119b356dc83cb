//! `cargo xtask bench journal [ROWS] [ENGINE]...`: an `UPDATE` of every row in a release, with its journal and without one.

#[path = "../shared/machine.rs"]
mod machine;
#[path = "../shared/markdown.rs"]
mod markdown;
#[path = "../shared/project.rs"]
mod project;
#[path = "../shared/summary.rs"]
mod summary;

use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use lockstep_tests::agent::program;
use lockstep_tests::shard::Shards;
use markdown::{print_header, print_row};
use project::Project;
use summary::Rounds;

const ROUNDS: usize = 3;

const UPDATE: &str = "UPDATE orders SET state = 'pending' WHERE state = 'open';";

/// Such a statement needs no journal.
const WITHOUT_JOURNAL: &str = "-- lockstep: irreversible\n-- lockstep: run before\n";

#[tokio::main]
async fn main() -> Result<()> {
    let (mut engines, mut rows) = (Vec::new(), 1_000_000);
    for argument in std::env::args().skip(1).filter(|argument| argument != "--bench") {
        match argument.parse() {
            Ok(number) => rows = number,
            Err(_) => engines.push(argument.parse().ok().with_context(|| format!("{argument} is no engine"))?),
        }
    }
    if engines.is_empty() {
        engines = vec![Engine::Postgres, Engine::Mariadb, Engine::Sqlite];
    }

    println!("{rows} rows; {ROUNDS} rounds, min / median / max; {}", machine::load_average());
    print_header(&["", "without a journal, s", "with it, s", "ratio of the medians", "finish, s", "agent, MiB"]);
    for engine in engines {
        let directory = tempfile::tempdir()?;
        let shards = Shards::start(engine, directory.path());
        let [mut plain, mut journaled, mut finish, mut memory] = <[Rounds; 4]>::default();
        for round in 0..ROUNDS {
            let project = with_orders(&shards, &format!("plain_{round}"), rows).await?;
            plain.push(prepare(&project, WITHOUT_JOURNAL)?);
            drop(project);

            let project = with_orders(&shards, &format!("journaled_{round}"), rows).await?;
            journaled.push(prepare(&project, "")?);
            finish
                .push(project.run("release deployed 1")? + project.run("release finish 1 --old-release-stopped")?);
            memory.push(peak_mebibytes(&project)?);
        }
        let ratio = format!("{:.2}", journaled.median() / plain.median());
        print_row(&[&engine, &plain, &journaled, &ratio, &finish, &memory]);
    }
    Ok(())
}

/// Each row has about 100 bytes.
async fn with_orders(shards: &Shards, name: &str, rows: u32) -> Result<Project> {
    let project = Project::create(shards, name, &program()?).await?;
    let (owner, numbers, analyze) = match shards.engine {
        Engine::Postgres => ("SET ROLE shop_owner;", format!("generate_series(1, {rows}) AS seq"), "ANALYZE"),
        Engine::Mariadb | Engine::Mysql => ("", format!("seq_1_to_{rows}"), "ANALYZE TABLE"),
        Engine::Sqlite => {
            let all = format!("WITH RECURSIVE n (seq) AS (SELECT 1 UNION ALL SELECT seq + 1 FROM n LIMIT {rows})");
            ("", format!("({all} SELECT seq FROM n)"), "ANALYZE")
        }
    };
    let fill = format!(
        "{owner} CREATE TABLE orders (id integer PRIMARY KEY, state varchar(9), note varchar(80));
        INSERT INTO orders SELECT seq, 'open', '{}' FROM {numbers}; {analyze} orders",
        "x".repeat(60)
    );
    shards.connect(name).await.batch(&fill).await?;
    std::fs::create_dir(project.directory.join("migrations"))?;
    project.init(&[])?;
    project.run("connection ignore --user postgres --reason benchmark")?;
    project.run("connection ignore --user root --reason benchmark")?;
    Ok(project)
}

/// Returns the seconds that it took.
fn prepare(project: &Project, directives: &str) -> Result<f64> {
    std::fs::write(project.directory.join("migrations/1_state.sql"), format!("{directives}{UPDATE}"))?;
    project.run("release prepare 1 --yes --no-rehearsal --allow update_of_column_in_use,irreversible_accepted")
}

/// Of the agent's resident memory. See proc(5).
fn peak_mebibytes(project: &Project) -> Result<f64> {
    let process = std::fs::read_to_string(project.directory.join(".lockstep/agent.pid"))?;
    let status = std::fs::read_to_string(format!("/proc/{}/status", process.trim()))?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("no VmHWM")?;
    Ok(line.trim().trim_end_matches(" kB").parse::<f64>()? / 1024.0)
}
