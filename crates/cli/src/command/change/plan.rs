//! `lockstep change plan`: what changes would do, and what their statements would have done as they stand.

use super::{agent, files, grouping, known, missing};
use crate::context::Context;
use crate::engine_version;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output;
use crate::render::{self, Detail};
use lockstep_client::{Client, Options};
use lockstep_core::Engine;
use lockstep_planner::source::SourceChange;
use lockstep_proto::view::{Migrations, PlanOptions, RehearsalMode};
use lockstep_rollout::{Grouping, Plan, PlanContext, concerns, driver, needs_schema, obstacles};
use std::path::PathBuf;
use std::time::Duration;

/// How long to look for a cluster, unless `--timeout` says it: a plan is worth showing without one.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// SQL files, plan files (TOML), or folders of them, in the order in which they would be submitted [default: the folder in
    /// lockstep.toml]
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Plan for this engine (postgres, mariadb, mysql, sqlite) without asking the cluster
    #[arg(long, value_name = "ENGINE")]
    engine: Option<Engine>,
    /// Oldest version of the engine on any node, e.g. 15 or 10.11 [default: the oldest that Lockstep supports]
    #[arg(long, value_name = "VERSION", requires = "engine")]
    engine_version: Option<String>,
    /// SQL file with the present schema. Without it, nothing is known about the database
    #[arg(long, value_name = "FILE", requires = "engine")]
    schema: Option<PathBuf>,
    /// Run the plan on an empty copy of the schema, forward, back and forward again, on a server that an agent starts for it
    #[arg(long, conflicts_with_all = ["offline", "engine"])]
    rehearse: bool,
    /// Also run it on this many rows of each table, and predict what each step takes
    #[arg(long, value_name = "ROWS", default_value_t = 0, hide_default_value = true, conflicts_with_all = ["offline", "engine"])]
    sample: u64,
    /// Do not ask the cluster
    #[arg(long)]
    offline: bool,
    /// Also show what each step runs, its revert, and why. So does --verbose
    #[arg(long)]
    statements: bool,
    /// Also refuse what `change apply --until-usable` would: changes that cannot become usable while the old release runs. Like that
    /// command, plan SQL files as one upgrade if they allow no such moment one by one
    #[arg(long)]
    until_usable: bool,
    /// Plan all pending files together, as one upgrade. Without a cluster, all files count as pending, a folder needs --schema, and
    /// the exit code is 4 if the old and the new release cannot both run
    #[arg(long)]
    as_upgrade: bool,
    /// Exit with 8 instead of 0 if the plan needs a decision: it has hazards, waits for an approval, or cannot be reverted
    #[arg(long)]
    detailed_exit_code: bool,
}

impl Arguments {
    fn paths(&self, context: &Context) -> Result<Vec<PathBuf>, Failure> {
        if !self.files.is_empty() {
            return Ok(self.files.clone());
        }
        let project = context
            .project()?
            .ok_or_else(|| Failure::usage("name the files: no lockstep.toml here names a folder"))?;
        Ok(vec![project.folder.clone()])
    }

    fn options(&self, context: &Context) -> Result<PlanOptions, Failure> {
        Ok(PlanOptions {
            grouping: grouping(self.as_upgrade, self.until_usable),
            rehearsal: if self.rehearse || self.sample > 0 { RehearsalMode::Always } else { RehearsalMode::Never },
            sample_rows: self.sample,
            driver: context.driver()?,
            ..PlanOptions::default()
        })
    }
}

/// The plans, and the unfinished changes that their folder has no file for.
type Planned = (Vec<Plan>, Vec<String>);

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let (plans, missing) = match plans(arguments, context).await {
        Err(failure) if context.output.is_markdown() => {
            output::write(&render::review(&[], &[], Some(&failure)))?;
            return Err(failure);
        }
        Err(failure) => {
            if let Some(refusal) = failure.refusal.as_ref().filter(|_| !context.output.is_table()) {
                context.output.print(refusal, |_| String::new())?;
            }
            return Err(failure);
        }
        Ok(plans) => plans,
    };
    let too_large = plans.iter().find_map(|plan| obstacles::refuse_too_large(plan).err()).map(Failure::from);
    let gap = plans.iter().find_map(|plan| refuse_gap(arguments, plan).err()).filter(|_| too_large.is_none());
    let refusal = too_large.or_else(|| gap.clone()).or_else(|| refuse(&plans, arguments.until_usable).err());
    // Why the releases cannot overlap comes before the plan.
    match &gap {
        Some(failure) => output::talk(&failure.text()),
        None => warn_of_gaps(context, &plans),
    }
    if context.output.is_markdown() {
        output::write(&render::review(&plans, &missing, refusal.as_ref()))?;
    } else if plans.is_empty() && context.output.is_table() {
        context.output.say("nothing is left to submit");
    } else {
        let detail = if arguments.statements || context.is_verbose() { Detail::Statements } else { Detail::Short };
        context.output.print(&plans, |look| {
            plans.iter().map(|plan| render::plan(plan, detail, look)).collect::<Vec<_>>().join("\n\n")
        })?;
    }
    missing.iter().for_each(|name| missing::warn(context, name));
    if let Some(refusal) = refusal {
        return if gap.is_some() { Ok(refusal.exit) } else { Err(refusal) };
    }
    let concerns = concerns(&plans, &missing);
    if !arguments.detailed_exit_code || concerns.is_empty() {
        return Ok(Exit::Ok);
    }
    context.output.say(&format!("needs a decision: {}", render::decision(&concerns)));
    Ok(Exit::NeedsDecision)
}

/// Fails if the flags ask for releases that overlap, and the plan allows none.
fn refuse_gap(arguments: &Arguments, plan: &Plan) -> Result<(), Failure> {
    let must_overlap = arguments.until_usable || (arguments.as_upgrade && plan.cluster.is_none());
    if must_overlap { Ok(obstacles::refuse_gap(plan)?) } else { Ok(()) }
}

/// Fails if `change apply` would, for another reason than a gap.
fn refuse(plans: &[Plan], until_usable: bool) -> Result<(), Failure> {
    obstacles::refuse_unfit(plans)?;
    obstacles::refuse_differences(plans)?;
    obstacles::refuse_conflicts(plans, false)?;
    if until_usable {
        obstacles::refuse_queue(plans)?;
    }
    Ok(())
}

async fn plans(arguments: &Arguments, context: &Context) -> Result<Planned, Failure> {
    let migrations = files::load(&arguments.paths(context)?, None)?;
    let changes = lockstep_rollout::files::changes(&migrations)?;
    if arguments.offline || arguments.engine.is_some() {
        offline(arguments, context, &changes)
    } else {
        against_cluster(arguments, context, &migrations, changes).await
    }
}

fn offline(arguments: &Arguments, context: &Context, changes: &[SourceChange]) -> Result<Planned, Failure> {
    let version = arguments.engine.zip(arguments.engine_version.as_deref());
    let version = version.map(|(engine, text)| engine_version::read(engine, text)).transpose()?;
    let schema = arguments
        .schema
        .as_ref()
        .map(|file| files::text(file).map(|text| (file.display().to_string(), text)))
        .transpose()?;
    let plan_context =
        PlanContext::offline(arguments.engine, version, schema.as_ref().map(|(file, text)| (&**file, &**text)))?;
    let options = arguments.options(context)?;
    let plans = driver::plan_offline(&plan_context, changes, &options)?;

    // Within one upgrade, any change of a new table is harmless. A whole history therefore always looks safe.
    if schema.is_none() && plans.iter().any(|plan| plan.files.len() > 1) {
        let is_safe = |plans: &[Plan]| concerns(plans, &[]).is_empty();
        let by_file = || {
            driver::plan_offline(&plan_context, changes, &PlanOptions { grouping: Grouping::ByFile, ..options })
        };
        if arguments.paths(context)?.iter().any(|path| path.is_dir())
            || (is_safe(&plans) && !by_file().is_ok_and(|plans| is_safe(&plans)))
        {
            return Err(Failure::usage(
                "without a cluster or --schema, it is not known which of these files are new",
            )
            .hint("name only the new files, and pass the present schema with --schema FILE")
            .hint("if all files are new, pass an empty file as the schema"));
        }
    }
    Ok((plans, Vec::new()))
}

/// Plans what the cluster does not have yet. Steps that were written by hand are shown without a cluster too.
async fn against_cluster(
    arguments: &Arguments,
    context: &Context,
    migrations: &Migrations,
    changes: Vec<SourceChange>,
) -> Result<Planned, Failure> {
    let client = Client::connect(options(context.options()?, context.patience())).await?;
    match look(arguments, &client, context, migrations, &changes).await {
        Err(failure) if failure.exit == Exit::NoQuorum && !needs_schema(&changes) => {
            context.output.say(&format!("checked offline only: {}", failure.message));
            offline(arguments, context, &changes)
        }
        Err(failure) if failure.exit == Exit::NoQuorum => {
            Err(failure.hint("--engine postgres, mariadb, mysql or sqlite plans without a cluster"))
        }
        plans => plans,
    }
}

fn options(options: Options, patience: Option<Duration>) -> Options {
    Options { retry_timeout: patience.unwrap_or(CLUSTER_TIMEOUT), ..options }
}

async fn look(
    arguments: &Arguments,
    client: &Client,
    context: &Context,
    migrations: &Migrations,
    changes: &[SourceChange],
) -> Result<Planned, Failure> {
    let sorted = known::sort(client, changes.to_vec()).await?;
    sorted.known.iter().for_each(|known| context.output.say(&known.text()));
    sorted.out_of_order.iter().for_each(|note| context.output.say(note));
    // There is a cluster: from here on it gets as much time as for any other command.
    let client = &context.client().await?;
    let plans = agent::plan(context, client, migrations, &arguments.options(context)?).await?;
    Ok((plans, missing::find(client, &arguments.paths(context)?, changes).await?))
}

/// Names the gaps of plans that may be submitted all the same.
pub(super) fn warn_of_gaps(context: &Context, plans: &[Plan]) {
    for plan in plans.iter().filter(|plan| !plan.planned.gaps.is_empty()) {
        let (name, gaps) = (&plan.planned.change.name, plan.gap_text());
        context.output.say(&format!("warning: with {name}, the old and the new release cannot both run: {gaps}"));
    }
}

#[cfg(test)]
mod tests {
    use super::{CLUSTER_TIMEOUT, options};
    use lockstep_client::Options;
    use std::time::Duration;

    #[test]
    fn as_long_as_the_command_line_says() {
        let usual = || Options::new(["a:1"]);
        assert_eq!(options(usual(), None).retry_timeout, CLUSTER_TIMEOUT);
        let minute = Duration::from_secs(60);
        assert_eq!(options(usual(), Some(minute)).retry_timeout, minute);
    }
}
