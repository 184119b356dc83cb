//! `cargo xtask bench backfill`: how long a schema change takes, and what the application beside it notices.
//!
//! Lockstep, hand-written SQL and the other tools on the `PATH` make the same change in turns, on one server and under the same traffic.
//! Read the ratios: what else runs on the machine slows all of them. Nothing is asserted about time. Options: see [`options::Options`].

mod application;
mod change;
#[path = "../shared/durations.rs"]
mod durations;
mod ground;
mod latency;
#[path = "../shared/machine.rs"]
mod machine;
#[path = "../shared/markdown.rs"]
mod markdown;
mod options;
mod quiet;
mod reader;
mod replica;
mod stalls;
#[path = "../shared/summary.rs"]
mod summary;
mod traffic;
mod way;

use anyhow::Result;
use change::Change;
use ground::Ground;
use lockstep_core::Engine;
use options::{Options, Part};
use way::{Peer, Way};

fn main() -> Result<()> {
    let options = Options::parse(std::env::args().skip(1))?;
    let cores = std::thread::available_parallelism().map_or(0, usize::from);
    println!("machine: {cores} cores, shared by all processes below; {}", machine::load_average());
    tokio::runtime::Runtime::new()?.block_on(run(&options))
}

async fn run(options: &Options) -> Result<()> {
    for &engine in &options.engines {
        let mut ground = Ground::start(engine, options)?;
        println!("\n# {engine} {}\n", ground.version().await?);
        let peers = installed_peers(engine).await?;
        let with_peers = |ways: &[Way]| options.chosen(&[ways, &peers].concat());

        if engine == Engine::Mysql {
            traffic::run(
                &mut ground,
                Change::WiderKey,
                &with_peers(&[Way::Lockstep, Way::Triggers, Way::Paused]),
                options,
            )
            .await?;
            continue;
        }
        if [Part::Fill, Part::Three, Part::Quiet, Part::Copy].into_iter().any(|part| options.has(part)) {
            ground.warm_up(options.rows).await?;
        }
        if options.has(Part::Fill) {
            let mut ways = with_peers(&[Way::Lockstep, Way::Copy, Way::ByHand, Way::Plain]);
            ways.retain(|way| *way != Way::Copy || engine == Engine::Mariadb);
            traffic::run(&mut ground, Change::FilledColumn, &ways, options).await?;
        }
        if options.has(Part::Three) && engine == Engine::Postgres {
            traffic::run(&mut ground, Change::ThreeColumns, &[Way::Lockstep], options).await?;
        }
        if options.has(Part::Quiet) {
            quiet::run(&mut ground, options).await?;
        }
        if options.has(Part::Reader) {
            reader::run(&mut ground, &with_peers(&[Way::Lockstep, Way::Retry, Way::Plain]), options).await?;
        }
        if options.has(Part::Copy) && engine == Engine::Mariadb {
            let ways = with_peers(&[Way::Lockstep, Way::Plain]);
            traffic::run(&mut ground, Change::Partitions, &ways, options).await?;
        }
    }
    println!("\nat the end: {}", machine::load_average());
    Ok(())
}

/// Prints the version of each peer of the engine, or that it is missing.
async fn installed_peers(engine: Engine) -> Result<Vec<Way>> {
    let mut ways = Vec::new();
    for peer in Peer::ALL.into_iter().filter(|peer| peer.supports(engine)) {
        match peer.version().await? {
            Some(version) => {
                println!("* `{} --version`: {version}", peer.program());
                ways.push(Way::Peer(peer));
            }
            None => println!("* `{}` is not on the PATH, and is left out", peer.program()),
        }
    }
    Ok(ways)
}
