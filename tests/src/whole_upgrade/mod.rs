//! Several files planned as one upgrade, and run on a real database beside a twin that runs them as they are.
//!
//! At the meeting point, the statements of the old and of the new schema all succeed, on the way forward and on the way back. A
//! rollback restores schema and rows. In the end they are the twin's.

pub mod bookkeeping;
pub(crate) mod cases;
pub mod data;
mod probes;
pub mod random;
pub mod rehearsed;

use crate::golden::{Ground, REHEARSAL, Stand, check_before, run_script};
use anyhow::{Context as _, Result, bail, ensure};
use lockstep_cases::{Case, Reading};
use lockstep_core::late_rows::Answer;
use lockstep_core::rehearsal::Change;
use lockstep_core::step::{ClientRequirement, Step};
use lockstep_core::upgrade::steps_before_deployment;
use lockstep_database::Limits;
use lockstep_planner::{Hazard, Plan, script};
use probes::Probes;
use std::ops::Deref;

/// A case that runs as an upgrade.
struct Upgrade(Case);

impl Deref for Upgrade {
    type Target = Case;

    fn deref(&self) -> &Case {
        &self.0
    }
}

impl Upgrade {
    /// A database as it is before the upgrade.
    async fn stand(&self, ground: &Ground, purpose: &str) -> Result<Stand> {
        let stand = ground.stand(&format!("{}_{purpose}", self.name)).await?;
        stand.prepare(&self.before).await.context("the part before the files")?;
        Ok(stand)
    }

    /// What the planner learns from `stand`, with the statements that the files' code executes.
    async fn reading(&self, ground: &Ground, stand: &Stand) -> Result<Reading> {
        let mut reading = stand.reading(ground.target).await?;
        if let Some(code) = self.code(&reading) {
            reading.recordings = lockstep_rehearsal::record(&*stand.database, code.script(), REHEARSAL).await?;
        }
        Ok(reading)
    }

    /// Runs the plan on `stand`, and compares it with `twin`, which has run the files.
    async fn check(&self, mut stand: Stand, twin: &Stand, plan: &Plan) -> Result<()> {
        let probes = match plan.gaps.is_empty() {
            true => Probes::of(&[&stand, twin]).await?,
            false => Probes::default(),
        };
        let (before, wanted) = (stand.look().await?, twin.look().await?);
        stand.claim().await?;

        let (prepare, finish) = plan.change.steps.split_at(meeting_point(plan));
        let reversible = |steps: &[Step]| steps.iter().take_while(|step| step.revert.is_some()).count();
        let (there_and_back, _) = finish.split_at(reversible(finish));
        forward(&mut stand, prepare).await?;
        probes.run(&stand).await.context("at the meeting point")?;
        forward(&mut stand, there_and_back).await?;
        back(&mut stand, there_and_back).await?;
        probes.run(&stand).await.context("at the meeting point of a rollback")?;

        let mut hazards = plan.statements.iter().flat_map(|statement| &statement.hazards);
        let needs_empty_table = hazards.any(|hazard| matches!(hazard, Hazard::RollbackNeedsEmptyTable { .. }));
        if reversible(prepare) == prepare.len() && !needs_empty_table {
            back(&mut stand, prepare).await?;
            let (schema, rows) = stand.look().await?;
            ensure!(schema.diff(&before.0).is_empty(), "rolled back: {:#?}", schema.diff(&before.0));
            ensure!(rows == before.1, "rows after a rollback: {rows:#?}\nbefore: {:#?}", before.1);
            forward(&mut stand, prepare).await.context("forward again")?;
        }
        forward(&mut stand, finish).await.context("forward again")?;

        let (schema, rows) = stand.look().await?;
        let differences = schema.diff(&wanted.0);
        ensure!(differences.is_empty(), "the schema differs from what the files give: {differences:#?}");
        ensure!(rows == wanted.1, "rows in the end: {rows:#?}\nplain: {:#?}", wanted.1);
        Ok(())
    }

    /// Fails if the rehearsal finds a difference for one of the releases that the plan does not announce.
    async fn rehearse(&self, ground: &Ground, stand: &Stand, plan: &Plan) -> Result<()> {
        let (name, steps) = (self.name.clone(), plan.change.steps.clone());
        let meeting_point = Some(steps_before_deployment(&steps));
        let change = Change { name, steps, statements: plan.plain_statements(), meeting_point };
        let comparison = match ground.rehearse(stand, change).await {
            Err(error) if error.is::<lockstep_rehearsal::Impossible>() => Err(error.to_string()),
            Ok(outcome) if self.name.starts_with(rehearsed::GOLDEN) || outcome.findings.is_empty() => {
                outcome.comparison.ok_or_else(|| format!("nothing was compared: {:?}", outcome.findings))
            }
            outcome => bail!("{:?}", outcome?.findings),
        };
        // The plain files may need rows, or rights that no copy gives.
        let comparison = match (comparison, self.expected("not rehearsed").pop()) {
            (Ok(comparison), None) => comparison,
            (Err(reason), Some(expected)) if reason.contains(expected) => return Ok(()),
            (Err(reason), _) => bail!("not rehearsed: {reason}"),
            (Ok(_), Some(_)) => bail!("it is rehearsed: remove its line `-- not rehearsed:`"),
        };
        comparison.not_tried.iter().for_each(|what| println!("{}: not tried: {what}", self.name));
        let unannounced = comparison.differences.iter().filter(|difference| !plan.announces(difference));
        let unannounced = Vec::from_iter(unannounced.map(|one| format!("{:?} {one}", one.effect)));
        let hazards = Vec::from_iter(plan.statements.iter().flat_map(|one| &one.hazards).map(Hazard::code));
        ensure!(unannounced.is_empty(), "{}\nnot announced by {hazards:?}", unannounced.join("\n"));
        Ok(())
    }

    /// A database that has run the files as they are.
    async fn twin(&self, ground: &Ground) -> Result<Stand> {
        let twin = self.stand(ground, "twin").await?;
        twin.as_agent().await?;
        for statement in self.expected("twin") {
            twin.connection.batch(statement).await?;
        }
        for file in &self.files {
            let left_out = script::parse(twin.engine, file)?.left_out;
            let zone = left_out.iter().find(|setting| setting.sql.starts_with("SET timezone"));
            if let Some(zone) = zone {
                twin.connection.batch(&zone.sql).await?;
            }
            run_script(&twin.connection, twin.engine, file).await.context("the plain files")?;
            if zone.is_some() {
                twin.connection.batch("RESET timezone").await?;
            }
        }
        Ok(twin)
    }
}

/// The number of steps before the first one that waits for the old release.
fn meeting_point(plan: &Plan) -> usize {
    plan.change
        .steps
        .iter()
        .take_while(|step| step.requires == ClientRequirement::Nothing && !step.drops_journals)
        .count()
}

/// No step may ask about late rows.
async fn forward(stand: &mut Stand, steps: &[Step]) -> Result<()> {
    forward_answering(stand, steps, None).await
}

/// `answer` is for the steps that allow it.
async fn forward_answering(stand: &mut Stand, steps: &[Step], answer: Option<Answer>) -> Result<()> {
    for step in steps {
        let allows =
            |answer: &Answer| *answer == Answer::Keep || step.question.iter().all(|one| one.is_repeatable);
        let step = &*step.answered(answer.filter(allows));
        let database = &stand.database;
        let is_free = |step: Step| async move {
            let obstacles = database.preflight(&step, &Limits::default()).await;
            ensure!(obstacles.is_empty(), "before `{}`: {obstacles:?}", step.name);
            Ok(())
        };
        check_before(step, is_free).await?;
        stand.execute(&step.name, &step.forward).await.with_context(|| format!("`{}`", step.name))?;
    }
    Ok(())
}

async fn back(stand: &mut Stand, steps: &[Step]) -> Result<()> {
    let rollback = stand.rollback(steps);
    for step in steps.iter().rev() {
        ensure!(step.revert.is_some(), "`{}` has no revert", step.name);
        stand.revert(step, &rollback).await?;
    }
    Ok(())
}

/// The steps, a line each.
fn outline(plan: &Plan) -> String {
    let line = |step: &Step| format!("  {} {} ({:?})\n", step.phase, step.name, step.requires);
    plan.change.steps.iter().map(line).collect()
}
