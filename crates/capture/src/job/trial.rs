//! Tries each job on a copy. It must send what the migration's undecided part has sent, and nothing else.

use super::{Guard, Job};
use crate::draft::Draft;
use crate::effect::Effect;
use crate::recording::{self, Statement};
use crate::sandbox::Sandbox;
use crate::tenant_schemas::Part;
use crate::tools::Tools;
use crate::{Command, Error};
use lockstep_planner::bookkeeping::PERMISSION_TABLES;

/// A migration in which a job takes the place of the undecided part.
pub(crate) struct Candidate {
    /// The statements before the job.
    pub(crate) before: String,
    /// The job's lines, and the statements after it.
    pub(crate) rest: String,
    /// Of the undecided part.
    pub(crate) effects: Vec<Effect>,
}

impl Candidate {
    /// The file below its first line.
    pub(crate) fn body(&self) -> String {
        format!("{}{}", self.before, self.rest)
    }
}

/// Runs the migrations on a fresh sandbox, and takes the jobs away that fail. Returns a warning for each of those.
pub(crate) async fn try_all(
    sandbox: &Sandbox,
    command: Command<'_>,
    part: Part<'_>,
    tools: &Tools,
    drafts: &mut [Draft],
) -> Result<Vec<String>, Error> {
    let mut warnings = Vec::new();
    let count = drafts.iter().rposition(|draft| draft.job.is_some()).map_or(0, |last| last + 1);
    for draft in &mut drafts[..count] {
        let migration = &draft.migration;
        let run = async |sql: &str| {
            sandbox.run(sql).await.map_err(|reason| Error::ReplayFailed { file: migration.clone(), reason })
        };
        let Some(candidate) = &draft.job else {
            // Django runs nothing if its history lacks a migration that a later one depends on.
            let undecided = || format!("{}\n{}", draft.definitions, draft.records);
            run(&if draft.is_decided { draft.body.clone() } else { undecided() }).await?;
            continue;
        };
        run(&candidate.before).await?;
        let outcome = try_one(sandbox, command, part, tools, migration, candidate).await;
        run(&candidate.rest).await?;
        warnings.extend(outcome.err().map(|error| draft.give_up_job(error)));
    }
    Ok(warnings)
}

async fn try_one(
    sandbox: &Sandbox,
    command: Command<'_>,
    part: Part<'_>,
    tools: &Tools,
    migration: &str,
    candidate: &Candidate,
) -> Result<(), Error> {
    let (engine, text) = (sandbox.address.engine, candidate.body());
    // The queries that guard against other writers would count as a difference.
    let run = Job { migration, text: &text }.run_with(command, &sandbox.address, part.schema(), Guard::Off);
    let log = sandbox.log_of(run).await?;
    let sent = recording::read(engine, &part.entries_of(&log)?, sandbox.names().await?)?;
    let changes_schema = sent.iter().any(|statement| statement.effect == Effect::Definition);
    let own = sent.iter().skip_while(|statement| tools.named_by(engine, statement).is_none());
    let own = own.map(|Statement { effect, .. }| effect);
    if changes_schema || !of_application(tools, own).eq(of_application(tools, &candidate.effects)) {
        return Err(Error::JobDiffers);
    }
    Ok(())
}

/// The reads and writes of the application's own rows.
fn of_application<'a>(
    tools: &Tools,
    effects: impl IntoIterator<Item = &'a Effect>,
) -> impl Iterator<Item = &'a Effect> {
    let is_own = |table: &String| !tools.own(table) && !PERMISSION_TABLES.contains(&table.as_str());
    effects.into_iter().filter(move |effect| match effect {
        Effect::Read { tables } => tables.iter().any(is_own),
        Effect::Write { table, .. } => is_own(table),
        Effect::Call { .. } => true,
        Effect::None | Effect::Control(_) | Effect::Setting | Effect::Definition => false,
    })
}
