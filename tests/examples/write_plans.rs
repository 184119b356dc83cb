//! Runs goldens and upgrade cases on a real server, and writes the snapshot of each that passes. `cargo xtask plans` calls it.
//!
//! `write_plans ENGINE SINCE_MIN SINCE_MAX [NAME...]` takes the cases whose `-- since:` is in that range: those whose names contain a `NAME`, or
//! else those whose snapshots are outdated.

use anyhow::{Result, bail, ensure};
use lockstep_cases::snapshot::{self, Snapshot};
use lockstep_cases::{Case, ENGINES};
use lockstep_planner::Target;
use lockstep_tests::golden::Ground;
use lockstep_tests::suite;

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [engine, since_min, since_max, name @ ..] = arguments.as_slice() else {
        bail!("usage: write_plans ENGINE SINCE_MIN SINCE_MAX [NAME...]")
    };
    let Some(engine) = ENGINES.into_iter().find(|known| known.name() == engine) else {
        bail!("no engine {engine}")
    };
    let versions = since_min.parse::<u32>()?..=since_max.parse()?;

    let mut cases = Vec::new();
    for kind in snapshot::KINDS {
        cases.extend(Case::in_folder(kind, engine)?);
        snapshot::orphans(kind, engine)?.into_iter().try_for_each(std::fs::remove_file)?;
    }
    let is_wanted = |case: &Case| match name {
        [] => Snapshot::of(case).and_then(|snapshot| snapshot.check(case)).is_err(),
        names => names.iter().any(|name| case.name.contains(name)),
    };
    cases.retain(|case| versions.contains(&case.since) && is_wanted(case));
    println!("{engine}: {} to run", cases.len());
    let Some(since) = cases.iter().map(|case| case.since).max() else { return Ok(()) };

    let ground = Ground::ready(Target { engine, version: 0 }).await;
    ensure!(ground.target.version >= since, "these cases need {engine} {since} or later");
    suite::each(&ground, cases, async |case: &Case, ground: &Ground| {
        suite::run(case, ground).await?.map_or(Ok(()), |reading| snapshot::write(case, reading))
    })
    .await;
    Ok(())
}
