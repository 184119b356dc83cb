//! A step of auto-committing statements can stop before any of them. Its revert must restore the schema from each such point.

use crate::golden::{Golden, Ground, Stand};
use crate::suite::each_golden;
use anyhow::{Context as _, Result, ensure};
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_database::Kind;
use lockstep_planner::{Plan, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

/// Stands for a cancel or a failure.
fn failing(instead_of: &str) -> &'static str {
    match instead_of.contains("CONCURRENTLY") {
        true => "CREATE INDEX CONCURRENTLY never ON no_such_table (never)",
        false => "ALTER TABLE no_such_table ADD COLUMN never integer",
    }
}

/// From version 14 on, PostgreSQL detaches a partition in two transactions. After the first one, the step can be reverted, and it can go on.
///
/// # Errors
///
/// What did not hold.
pub async fn detach(ground: &Ground) -> Result<()> {
    if ground.target.version < 14 {
        return Ok(());
    }
    let (mut stand, plan) = Golden::named(Engine::Postgres, "partition_detach")?.stand(ground, "pending").await?;
    let (before, step) = (stand.database.schema().await?, &plan.change.steps[1]);
    let stops = Action::Statements { statements: vec![failing("CONCURRENTLY").to_owned()], transactional: false };
    for (kind, action) in
        [(Kind::Revert, step.revert.as_ref().context("no revert")?), (Kind::Forward, &step.forward)]
    {
        ensure!(stand.execute("half", &stops).await.is_err());
        stand
            .administer("UPDATE pg_inherits SET inhdetachpending = true WHERE inhrelid = 'events_2024'::regclass")
            .await?;
        stand.run_job("half", action, kind).await?;
        ensure!(stand.connection.query("SELECT 1 FROM pg_inherits WHERE inhdetachpending", &[]).await?.is_empty());
        ensure!(stand.database.schema().await?.diff(&before).is_empty() == (kind == Kind::Revert), "{kind:?}");
    }
    Ok(())
}

/// Interrupts each shape of step in the first golden that has it.
///
/// # Panics
///
/// When a revert fails or leaves another schema; all goldens are named in which one does.
pub async fn run_all(target: Target) {
    let (mut shapes, chosen_steps) = (BTreeSet::new(), Mutex::new(BTreeMap::new()));
    let has_new_shape = |golden: &Golden, plan: &Plan| {
        let is_new = |step| shape(step).is_some_and(|shape| shapes.insert(shape));
        let mut chosen: Vec<bool> = plan.change.steps.iter().map(is_new).collect();
        let Some(last) = chosen.iter().rposition(|is_chosen| *is_chosen) else { return false };
        chosen.truncate(last + 1);
        chosen_steps.lock().expect("nobody panics").insert(golden.name.clone(), chosen);
        true
    };
    each_golden(target, has_new_shape, async |golden: &Golden, ground: &Ground| {
        let chosen = chosen_steps.lock().expect("nobody panics")[&golden.name].clone();
        let (mut stand, plan) = golden.stand(ground, &format!("{}_half", golden.name)).await?;
        for (step, is_chosen) in plan.change.steps.iter().zip(&chosen) {
            if let Some(revert) = step.revert.as_ref().filter(|_| *is_chosen) {
                interrupt(&mut stand, &step.forward, revert).await.with_context(|| step.name.clone())?;
            }
            stand.execute(&step.name, &step.forward).await?;
        }
        Ok(())
    })
    .await;
}

fn auto_committing(action: &Action) -> &[String] {
    match action {
        Action::Statements { statements, transactional: false } => statements,
        _ => &[],
    }
}

/// The first keywords of each statement; `None` for a step that is never half reverted.
fn shape(step: &Step) -> Option<Vec<Vec<String>>> {
    let keywords = |sql: &String| {
        let words = sql.split_whitespace().filter(|word| word.bytes().all(|byte| byte.is_ascii_uppercase()));
        words.take(4).map(str::to_owned).collect()
    };
    let shape: Vec<_> =
        [&step.forward, step.revert.as_ref()?].into_iter().flat_map(auto_committing).map(keywords).collect();
    (!auto_committing(&step.forward).is_empty()).then_some(shape)
}

async fn interrupt(stand: &mut Stand, forward: &Action, revert: &Action) -> Result<()> {
    let (before, statements) = (stand.database.schema().await?, auto_committing(forward));
    for done in 0..statements.len() {
        let mut statements = [&statements[..done], &[failing(&statements[done]).to_owned()]].concat();
        // A server that crashes can stop between these two as well.
        statements.retain(|sql| !sql.starts_with("LOCK TABLES") && sql != "UNLOCK TABLES");
        let failed = stand.execute("half", &Action::Statements { statements, transactional: false }).await;
        let is_begun = stand.database.ledger().await?.claimed.is_some();
        ensure!(is_begun && format!("{failed:?}").contains("no_such_table"), "{failed:?}");
        if stand.engine != Engine::Postgres && done == 0 {
            // What a crash leaves: nobody has seen whether the statement ran.
            let (cursor, version) = (before.hashed().fingerprint().0, stand.version);
            stand
                .connection
                .batch(&format!("UPDATE lockstep_ledger SET progress = '0 {cursor}' WHERE version = {version}"))
                .await?;
        }
        stand.run_job("half", revert, Kind::Revert).await.with_context(|| format!("after {done} statements"))?;
        let differences = stand.database.schema().await?.diff(&before);
        ensure!(differences.is_empty(), "after {done} statements: {differences:#?}");
    }
    Ok(())
}
