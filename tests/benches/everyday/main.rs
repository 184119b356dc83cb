//! `cargo xtask bench everyday [ENGINE]...`: the commands that people wait for most often, typed in a project that `init` has set up.
//! With `--earlier PROGRAM`, that program prepares the same releases in turns.

mod capture;
#[path = "../shared/machine.rs"]
mod machine;
#[path = "../shared/markdown.rs"]
mod markdown;
mod prepare;
#[path = "../shared/project.rs"]
mod project;
#[path = "../shared/summary.rs"]
mod summary;

use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use lockstep_tests::shard::Shards;
use markdown::{print_header, print_row};
use std::path::PathBuf;
use summary::Rounds;

const TABLES: usize = 100;

/// Counted rounds. One more comes first, which leaves the server's empty data directory for the others.
const ROUNDS: usize = 3;

#[tokio::main]
async fn main() -> Result<()> {
    let (mut engines, mut earlier) = (Vec::new(), None);
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    while let Some(argument) = arguments.next() {
        match argument.as_str() {
            "--earlier" => earlier = Some(PathBuf::from(arguments.next().context("--earlier needs a program")?)),
            engine => engines.push(engine.parse().ok().with_context(|| format!("{engine} is no engine"))?),
        }
    }
    if engines.is_empty() {
        engines = vec![Engine::Postgres, Engine::Mariadb];
    }

    println!("{TABLES} tables; {ROUNDS} rounds, min / median / max; {}", machine::load_average());
    print_header(&["", "", "Lockstep, s", "beside", "s", "ratio of the medians"]);
    for engine in engines {
        let directory = tempfile::tempdir()?;
        let shards = Shards::start(engine, directory.path());
        let row = |work: &str, ours: &Rounds, beside: &str, theirs: &Rounds| {
            print_row(&[
                &engine,
                &work,
                ours,
                &beside,
                theirs,
                &format!("{:.2}", ours.median() / theirs.median()),
            ]);
        };
        let [ours, theirs] = prepare::run(&shards, earlier.as_deref()).await?;
        row("`release prepare`", &ours, "the earlier program", &theirs);
        let [ours, theirs] = capture::run(&shards).await?;
        row("`change capture`", &ours, "Django's `migrate`", &theirs);
    }
    Ok(())
}
