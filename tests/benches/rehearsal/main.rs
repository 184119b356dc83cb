//! `cargo xtask bench rehearsal`: how long it takes to try a change on an empty copy of a large schema, beside what it takes to make such a schema
//! by hand. Nothing is asserted about time.

#[path = "../shared/machine.rs"]
mod machine;
#[path = "../shared/summary.rs"]
mod summary;

use anyhow::{Result, anyhow, ensure};
use lockstep_core::Engine;
use lockstep_core::rehearsal::Change;
use lockstep_planner::source::{self, File};
use lockstep_planner::{Catalog, Target, plan_upgrade};
use lockstep_rehearsal::Options;
use lockstep_tests::golden::{Golden, Ground, REHEARSAL};
use lockstep_tests::solo::Solo;
use std::fmt::Write as _;
use std::time::Instant;
use summary::Rounds;

const ROUNDS: usize = 3;

const UPGRADE_FILES: u64 = 50;

/// Of which steps are predicted.
const SAMPLE_ROWS: u64 = 100_000;

/// What is rehearsed, with its name in the table.
const CHANGES: [(&str, &str); 2] = [
    ("a new column", "ALTER TABLE t7 ADD COLUMN mail varchar(99);"),
    ("a new type", "ALTER TABLE t7 MODIFY price decimal(12, 2);"),
];

/// A schema of so many tables, each with a reference, a check and three indexes.
fn schema(tables: u64) -> String {
    let mut text = String::new();
    for table in 0..tables {
        let other = table / 2;
        writeln!(
            text,
            "CREATE TABLE t{table} (id int PRIMARY KEY, other_id int, name varchar(40) NOT NULL, price decimal(10, 2) DEFAULT 0, state varchar(9),
                created timestamp NULL, CHECK (price >= 0), FOREIGN KEY (other_id) REFERENCES t{other} (id));
             CREATE INDEX t{table}_other ON t{table} (other_id); CREATE INDEX t{table}_name ON t{table} (name, created);"
        )
        .expect("a text takes it");
    }
    text
}

async fn measure(engine: Engine, tables: u64) -> Result<()> {
    println!("\n# {engine}, {tables} tables");
    for (name, change) in CHANGES {
        let (mut by_hand, mut rehearsed) = (Rounds::default(), Rounds::default());
        let change = match engine {
            Engine::Postgres => change.replace("MODIFY price", "ALTER price TYPE"),
            Engine::Sqlite if change.contains("MODIFY") => continue,
            _ => change.to_owned(),
        };
        for _ in 0..ROUNDS {
            let begun = Instant::now();
            let ground = tokio::task::spawn_blocking(move || Ground::start(Target { engine, version: 0 })).await?;
            let ground = ground.of_own_version().await?;
            let (stand, plan) = Golden::of("change", &schema(tables), &change).stand(&ground, "shop").await?;
            by_hand.push(begun.elapsed().as_secs_f64());
            let statements = plan.statements.iter().map(|statement| statement.sql.clone()).collect();
            let change =
                Change { name: "change".to_owned(), steps: plan.change.steps, statements, meeting_point: None };
            let begun = Instant::now();
            let found = lockstep_rehearsal::rehearse(stand.database(), &[change], REHEARSAL).await?.findings;
            rehearsed.push(begun.elapsed().as_secs_f64());
            ensure!(found.is_empty(), "{found:?}");
        }
        let ratio = rehearsed.median() / by_hand.median();
        println!("{name}: {rehearsed} s; a server and this schema by hand: {by_hand} s; ratio {ratio:.1}");
    }
    Ok(())
}

/// How long it takes to plan and to rehearse an upgrade of 50 files, each with three statements on a table of its own.
async fn upgrade(engine: Engine, tables: u64) -> Result<()> {
    let ground = tokio::task::spawn_blocking(move || Ground::start(Target { engine, version: 0 })).await?;
    let (stand, _) = Golden::of("change", &schema(tables), CHANGES[0].1).stand(&ground, "shop").await?;
    let file = |number: u64| {
        let table = format!("t{}", number * tables / UPGRADE_FILES);
        let text = format!(
            "ALTER TABLE {table} DROP COLUMN state; ALTER TABLE {table} ADD COLUMN mail varchar(99);
             CREATE UNIQUE INDEX {table}_mail ON {table} (mail);"
        );
        File { path: format!("{number}_file.sql"), shown: format!("{number}_file.sql"), text }
    };
    let changes = source::folder("migrations", (0..UPGRADE_FILES).map(file).collect())?;
    let (target, (schema, facts)) = (ground.newest().await?, stand.database().schema_with_facts().await?);

    let (mut planned, mut rehearsed) = (Rounds::default(), Rounds::default());
    for _ in 0..ROUNDS {
        let mut catalog = Catalog::of(schema.clone(), Default::default()).with_facts(facts.clone());
        let begun = Instant::now();
        let plan = plan_upgrade(target, "upgrade", &changes, &mut catalog)?;
        planned.push(begun.elapsed().as_secs_f64());
        ensure!(plan.gaps.is_empty(), "{:?}", plan.gaps);

        let change = Change {
            name: "upgrade".to_owned(),
            statements: plan.plain_statements(),
            meeting_point: Some(lockstep_core::upgrade::steps_before_deployment(&plan.change.steps)),
            steps: plan.change.steps,
        };
        let begun = Instant::now();
        let found = lockstep_rehearsal::rehearse(stand.database(), &[change], REHEARSAL).await?.findings;
        rehearsed.push(begun.elapsed().as_secs_f64());
        ensure!(found.is_empty(), "{found:?}");
    }
    println!("an upgrade of {UPGRADE_FILES} files: planned in {planned} s, rehearsed in {rehearsed} s");
    Ok(())
}

/// What steps are predicted to take from a sample, and what they then take.
async fn predict(engine: Engine, rows: u64) -> Result<()> {
    let ground = tokio::task::spawn_blocking(move || Ground::start(Target { engine, version: 0 })).await?;
    let ground = ground.of_own_version().await?;
    let (columns, series) = match engine {
        Engine::Postgres => {
            ("i, 'customer ' || i, i % 97, i / 3.0", format!("generate_series(1, {rows}) AS n (i)"))
        }
        _ => ("seq, concat('customer ', seq), seq % 97, seq / 3.0", format!("seq_1_to_{rows}")),
    };
    let before = format!(
        "CREATE TABLE t (id int PRIMARY KEY, name varchar(40) NOT NULL, town int, price decimal(10, 2));
         CREATE INDEX t_name ON t (name); INSERT INTO t SELECT {columns} FROM {series};"
    );
    let new_type = match engine {
        Engine::Postgres => "ALTER TABLE t ALTER town TYPE bigint;",
        _ => "ALTER TABLE t MODIFY town bigint;",
    };
    let changes = [("a new type", new_type), ("an index", "CREATE INDEX t_town ON t (town, price);")];
    for (name, change) in changes {
        let database = name.replace(' ', "_");
        let (stand, plan) = Golden::of("change", &before, change).stand(&ground, &database).await?;
        ground
            .administrator(&database)
            .await?
            .batch(if engine == Engine::Postgres { "VACUUM ANALYZE" } else { "ANALYZE TABLE t" })
            .await?;
        let (steps, begun) = (plan.change.steps.clone(), Instant::now());
        let rehearsed = Change { name: "change".to_owned(), steps, statements: Vec::new(), meeting_point: None };
        let options = Options { sample_rows: SAMPLE_ROWS, ..REHEARSAL };
        let outcome = lockstep_rehearsal::rehearse(stand.database(), &[rehearsed], options).await?;
        let took = begun.elapsed().as_secs_f64();
        let node = Solo::start(stand.shared()).await?;
        let change = plan.change.name.clone();
        node.desk().apply(plan.change).await?;
        println!("{name}, {rows} rows, predicted within {took:.1} s:");
        for (predicted, (step, taken)) in outcome.predictions.iter().zip(node.desk().measurements(&change)) {
            let predicted = &predicted.prediction;
            let pairs = [
                ("rows", predicted.rows, taken.rows),
                ("log", predicted.log_bytes, taken.log_bytes),
                ("disk", predicted.disk_bytes, taken.disk_bytes),
            ];
            let pairs = pairs.into_iter().filter(|(_, predicted, taken)| predicted.max(taken) > &1_000_000);
            let shown: Vec<String> = pairs
                .map(|(what, predicted, taken)| {
                    format!("{what} {predicted} / {taken} = {:.2}", predicted as f64 / taken as f64)
                })
                .collect();
            println!("  {}: {}", step.name, shown.join(", "));
        }
    }
    Ok(())
}

/// `ENGINE TABLES ROWS`, each with a default: for one engine, with another number of tables, or to predict for a table of so many rows only.
fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    let number = |position: usize| arguments.get(position).map(|number| number.parse::<u64>()).transpose();
    let engines = match arguments.first() {
        None => vec![Engine::Postgres, Engine::Mariadb, Engine::Sqlite],
        Some(engine) => vec![engine.parse().map_err(|_| anyhow!("{engine} is no engine"))?],
    };
    let tables = number(1)?.unwrap_or(500);
    let rows = number(2)?.map_or(vec![1_000_000, 10_000_000], |rows| vec![rows]);
    println!("machine: {}", machine::load_average());
    tokio::runtime::Runtime::new()?.block_on(async {
        for engine in engines {
            if tables > 0 {
                measure(engine, tables).await?;
                upgrade(engine, tables.max(UPGRADE_FILES)).await?;
            }
            for rows in rows.iter().filter(|rows| **rows > 0 && engine != Engine::Sqlite) {
                predict(engine, *rows).await?;
            }
        }
        Ok(())
    })
}
