//! `lockstep change plan`: what changes would do, and what their statements would have done as they stand.

use super::ground::{Ground, Grouping};
use super::rehearse::rehearse;
use super::{files, known, missing, obstacles};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output;
use crate::render::{self, Detail};
use crate::view::{Plan, concerns};
use lockstep_client::{Client, Options};
use lockstep_core::Engine;
use lockstep_planner::source::{Change, Language};
use std::path::PathBuf;
use std::time::Duration;

/// How long to look for a cluster, unless `--timeout` says it: a plan is worth showing without one.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// SQL files, plan files (TOML), or folders of them, in the order in which they would be submitted
    #[arg(value_name = "FILE", required = true)]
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
    /// Also show what each step runs, its revert, and why
    #[arg(long)]
    statements: bool,
    /// Also refuse what `change apply --until-usable` would: changes that cannot become usable while the old release runs. Like that
    /// command, plan SQL files as one upgrade if they allow no such moment one by one
    #[arg(long, conflicts_with_all = ["offline", "engine"])]
    until_usable: bool,
    /// Plan all pending files together, as one upgrade. Without a cluster, exit with 4 if the old and the new release cannot both run
    #[arg(long)]
    as_upgrade: bool,
    /// Exit with 8 instead of 0 if the plan needs a decision: it has hazards, waits for an approval, or cannot be reverted
    #[arg(long, alias = "detailed-exitcode")]
    detailed_exit_code: bool,
}

impl Arguments {
    fn grouping(&self) -> Grouping {
        Grouping::of(self.as_upgrade, self.until_usable)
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
    let gap = plans.iter().find_map(|plan| refuse_gap(arguments, plan).err());
    let refusal = gap.clone().or_else(|| refuse(&plans, arguments.until_usable).err());
    // Why the releases cannot overlap comes before the plan.
    match &gap {
        Some(failure) => output::talk(&failure.text()),
        None => obstacles::warn_of_gaps(context, &plans),
    }
    if context.output.is_markdown() {
        output::write(&render::review(&plans, &missing, refusal.as_ref()))?;
    } else if plans.is_empty() && context.output.is_table() {
        context.output.say("nothing is left to submit");
    } else {
        let detail = if arguments.statements { Detail::Statements } else { Detail::Short };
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
    let must_overlap = if plan.cluster.is_some() { arguments.until_usable } else { arguments.as_upgrade };
    if must_overlap { obstacles::refuse_gap(plan) } else { Ok(()) }
}

/// Fails if `change apply` would, for another reason than a gap.
fn refuse(plans: &[Plan], until_usable: bool) -> Result<(), Failure> {
    verdict(plans)?;
    refuse_differences(plans)?;
    obstacles::refuse_conflicts(plans, false)?;
    if until_usable {
        obstacles::refuse_queue(plans)?;
    }
    Ok(())
}

async fn plans(arguments: &Arguments, context: &Context) -> Result<Planned, Failure> {
    let changes = files::read(&arguments.files, None)?;
    if arguments.offline || arguments.engine.is_some() {
        offline(arguments, &changes)
    } else {
        against_cluster(arguments, context, changes).await
    }
}

fn offline(arguments: &Arguments, changes: &[Change]) -> Result<Planned, Failure> {
    let ground =
        Ground::offline(arguments.engine, arguments.engine_version.as_deref(), arguments.schema.as_deref())?;
    Ok((ground.plan_as(changes, arguments.grouping())?, Vec::new()))
}

/// Plans what the cluster does not have yet. Steps that were written by hand are shown without a cluster too.
async fn against_cluster(
    arguments: &Arguments,
    context: &Context,
    changes: Vec<Change>,
) -> Result<Planned, Failure> {
    let client = Client::connect(options(context.options()?, context.patience())).await?;
    match look(arguments, &client, context, &changes).await {
        Err(failure) if failure.exit == Exit::NoQuorum && !needs_schema(&changes) => {
            context.output.say(&format!("checked offline only: {}", failure.message));
            offline(arguments, &changes)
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
    changes: &[Change],
) -> Result<Planned, Failure> {
    let sorted = known::sort(client, changes.to_vec()).await?;
    sorted.known.iter().for_each(|known| context.output.say(&known.text()));
    // There is a cluster: from here on it gets as much time as for any other command.
    let client = &context.client().await?;
    let ground = Ground::of_cluster(client, needs_schema(&sorted.pending)).await?;
    let mut plans = ground.plan_as(&sorted.pending, arguments.grouping())?;
    if (arguments.rehearse || arguments.sample > 0) && !plans.is_empty() {
        rehearse(context, client, &mut plans, arguments.sample).await?;
    }
    Ok((plans, missing::find(client, &arguments.files, changes).await?))
}

/// False when all steps were written by hand: then the schema is nobody's business.
pub(super) fn needs_schema(changes: &[Change]) -> bool {
    changes.iter().any(|change| change.language == Language::Sql)
}

/// What the process ends with: plans that cannot be submitted as they stand are no success.
pub(super) fn verdict(plans: &[Plan]) -> Result<Exit, Failure> {
    for (index, plan) in plans.iter().enumerate() {
        let change = &plan.planned.change;
        let name = &change.name;
        if plans[..index].iter().any(|before| &before.planned.change.name == name) {
            return Err(Failure::new(Exit::Conflict, format!("two of the plans are named {name}; rename one")));
        }
        if plan.fails() {
            let problem =
                format!("{name} fails on an empty copy of the schema, as the plan shows; nothing was submitted");
            return Err(Failure::new(Exit::Failed, problem)
                .hint("`lockstep change apply --no-rehearsal` submits it anyway"));
        }
        let Some(check) = &plan.cluster else { continue };
        if !check.is_engine_right {
            return Err(Failure::usage(format!(
                "{name} is for {}, but cluster {} has {} databases",
                change.engine, check.cluster_id, check.engine
            )));
        }
        if !check.is_name_free {
            return Err(Failure::new(Exit::Conflict, format!("the name {name} is taken; choose another one"))
                .hint(format!("lockstep change show {name} shows the change that has it")));
        }
    }
    Ok(Exit::Ok)
}

/// Fails for a plan that does something else than its statements: it may lose an object, or values.
pub(super) fn refuse_differences(plans: &[Plan]) -> Result<(), Failure> {
    let Some(plan) = plans.iter().find(|plan| plan.differs()) else { return Ok(()) };
    let name = &plan.planned.change.name;
    let problem =
        format!("{name} ends with another schema than its statements, as the plan shows; nothing was submitted");
    Err(Failure::new(Exit::Failed, problem)
        .hint("if the differences are harmless, `lockstep change apply --accept-differences` submits it"))
}

#[cfg(test)]
mod tests {
    use super::{CLUSTER_TIMEOUT, options, refuse_differences, verdict};
    use crate::exit::Exit;
    use crate::view::{Rehearsal, sample};
    use lockstep_client::Options;
    use lockstep_core::rehearsal::Problem;
    use std::time::Duration;

    #[test]
    fn as_long_as_the_command_line_says() {
        let usual = || Options::new(["a:1"]);
        assert_eq!(options(usual(), None).retry_timeout, CLUSTER_TIMEOUT);
        let minute = Duration::from_secs(60);
        assert_eq!(options(usual(), Some(minute)).retry_timeout, minute);
    }

    #[test]
    fn what_would_be_refused_is_no_success() {
        let fitting = sample::plan();
        let check = fitting.cluster.clone().unwrap();
        let with = |check| crate::view::Plan { cluster: Some(check), ..sample::plan() };
        let wrong_engine = with(crate::view::ClusterCheck { is_engine_right: false, ..check.clone() });
        let taken = with(crate::view::ClusterCheck { is_name_free: false, ..check });
        let rehearsed = |problem: Problem| {
            let rehearsal = Some(Rehearsal::Done { problems: vec![problem] });
            vec![crate::view::Plan { rehearsal, ..sample::plan() }]
        };
        let (step, reason) = ("add".to_owned(), "no".to_owned());
        for (plans, expected) in [
            (rehearsed(Problem::StepFails { step, reason }), Exit::Failed),
            (rehearsed(Problem::LeavesTraces { differences: vec!["a table".to_owned()] }), Exit::Ok),
            (vec![fitting.clone()], Exit::Ok),
            (vec![fitting.clone(), fitting.clone()], Exit::Conflict),
            (vec![wrong_engine], Exit::Usage),
            (vec![taken], Exit::Conflict),
        ] {
            assert_eq!(verdict(&plans).unwrap_or_else(|failure| failure.exit), expected);
        }
    }

    #[test]
    fn another_schema_in_the_end_is_refused() {
        let differences = vec!["VIEW names is missing".to_owned()];
        let mut plans = [sample::explained_plan()];
        let problems = vec![Problem::LeavesTraces { differences: differences.clone() }];
        plans[0].rehearsal = Some(Rehearsal::Done { problems });
        assert!(refuse_differences(&plans).is_ok());
        plans[0].rehearsal = Some(Rehearsal::Done { problems: vec![Problem::EndsOtherwise { differences }] });
        assert_eq!(refuse_differences(&plans).unwrap_err().exit, Exit::Failed);
    }
}
