//! The tables of migration tools, in `cases/bookkeeping`.
//!
//! A case is a tool's table, its files after lines `-- file PATH`, and after `-- one row` a query that finds the new row at the meeting
//! point. A file called `applied` is only part of the folder. After `-- by the tool` stands a row that the tool itself might have written for
//! one of the files: the change must not begin then.

use super::{back, forward, meeting_point};
use crate::golden::Ground;
use crate::suite::{all_hold, run_at_once};
use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_database::Limits;
use lockstep_planner::source::{self, File};
use lockstep_planner::{Catalog, Target, plan_upgrade};
use std::path::Path;

async fn check(ground: &Ground, path: &Path) -> Result<()> {
    let bytes = if ground.target.engine == Engine::Postgres { "bytea" } else { "blob" };
    let text = std::fs::read_to_string(path)?.replace("BYTES", bytes);
    let (text, by_tool) = text.split_once("-- by the tool\n").unwrap_or((&text, ""));
    let (text, query) = text.split_once("-- one row\n").context("no query")?;
    let mut parts = text.split("-- file ");
    let mut stand = ground.stand(&path.file_stem().unwrap_or_default().to_string_lossy()).await?;
    stand
        .prepare(&format!(
            "CREATE TABLE person (id integer PRIMARY KEY, fax text);\n{}",
            parts.next().unwrap_or_default()
        ))
        .await?;

    let file = |(path, text): (&str, &str)| File { path: path.into(), shown: path.into(), text: text.into() };
    let mut changes =
        source::folder("migrations", parts.filter_map(|part| part.split_once('\n')).map(file).collect())?;
    changes.retain(|change| !change.name.ends_with("applied"));
    let mut catalog = Catalog::of(stand.database.schema().await?, Default::default());
    let plan = plan_upgrade(ground.target, "upgrade", &changes, &mut catalog)?;
    let prepare = &plan.change.steps[..meeting_point(&plan)];
    let claims = &plan.change.footprint.as_ref().context("no footprint")?.claims;
    ensure!(claims.iter().all(|claim| claim.object.kind != "rows"), "it conflicts with other changes: {claims:?}");
    ensure!(prepare.iter().all(|step| !step.needs_approval), "it needs an approval");

    let (_, before) = stand.look().await?;
    stand.claim().await?;
    forward(&mut stand, prepare).await?;
    let (_, recorded) = stand.look().await?;
    ensure!(stand.connection.query(query, &[]).await?.len() == 1, "the row is missing: {recorded:#?}");
    let obstacles = stand.database.preflight(&prepare[0], &Limits::default()).await;
    let says = |text| obstacles.iter().any(|obstacle| obstacle.message.contains(text));
    ensure!(says("has no row with"), "recorded files could run again: {obstacles:?}");
    ensure!(says("has a row with") == path.ends_with("alembic.sql"), "the earlier version: {obstacles:?}");
    back(&mut stand, prepare).await?;
    let (_, after) = stand.look().await?;
    ensure!(after == before, "rows after a rollback: {after:#?}");

    if !by_tool.is_empty() {
        stand.connection.batch(by_tool).await?;
        let obstacles = stand.database.preflight(&prepare[0], &Limits::default()).await;
        let is_noticed = obstacles.iter().any(|obstacle| obstacle.message.contains("has no row with"));
        ensure!(is_noticed, "a file that the tool has run could run again: {obstacles:?}");
    }
    Ok(())
}

/// Runs all cases on an engine.
///
/// # Panics
///
/// When one does not hold; all that do not are named.
pub async fn run_all(target: Target) {
    let ground = Ground::ready(target).await;
    let files = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("cases/bookkeeping"))
        .expect("the cases exist");
    let one = async |entry: std::io::Result<std::fs::DirEntry>| {
        let path = entry?.path();
        ground.tidily(async |ground| check(ground, &path).await).await.context(path.display().to_string())
    };
    all_hold(run_at_once(files, one));
}
