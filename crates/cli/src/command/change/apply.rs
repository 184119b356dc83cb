//! `lockstep change apply`: plans changes, shows them, submits them one after the other, and follows each to its end.

use super::attempt::{Attempt, follow};
use super::flags::Flags;
use super::{confirm, files, grouping, housekeeping, known, missing, plan};
use crate::command::left_out;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Shows, Target};
use crate::output::stderr_look;
use crate::render::{self, Detail};
use crate::view::Plan;
use lockstep_client::Client;
use lockstep_core::{ChangeId, LogIndex};
use lockstep_planner::source::SourceChange;
use lockstep_presentation::sentence;
use lockstep_proto::view::{PlanOptions, RehearsalMode};
use lockstep_rollout::obstacles::{refuse_nodes_ahead, refuse_unsubmittable};
use serde::Serialize;
use std::path::PathBuf;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// An SQL file, a plan file (TOML), or a folder of them
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Name of the change [default: from the file]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Return as soon as the change is submitted. For one change only
    #[arg(long)]
    detach: bool,
    /// Return once a release that needs the changes can run. Their remaining steps follow when older releases have left. SQL files that
    /// allow no such moment one by one become one upgrade
    #[arg(long, conflicts_with = "detach")]
    until_usable: bool,
    /// Plan all pending files together, and submit them as one upgrade
    #[arg(long)]
    as_upgrade: bool,
    #[command(flatten)]
    flags: Flags,
    /// Leave out this change of the folder, e.g. one that was rolled back
    #[arg(long, value_name = "CHANGE")]
    skip: Vec<String>,
    /// Submit without asking
    #[arg(short, long)]
    yes: bool,
}

impl Arguments {
    /// When a run is complete for a change.
    fn target(&self) -> Target {
        if self.until_usable { Target::Usable } else { Target::Applied }
    }
}

#[derive(Serialize)]
struct Accepted {
    name: String,
    id: ChangeId,
    revision: LogIndex,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let mut migrations = files::load(std::slice::from_ref(&arguments.file), arguments.name.as_deref())?;
    let mut changes = lockstep_rollout::files::changes(&migrations)?;
    if let Some(unknown) = arguments.skip.iter().find(|name| changes.iter().all(|change| change.name != **name)) {
        return Err(Failure::usage(format!("--skip {unknown}: {} has no such change", arguments.file.display())));
    }
    let client = context.client().await?;
    for name in missing::find(&client, std::slice::from_ref(&arguments.file), &changes).await? {
        missing::warn(context, &name);
    }
    changes.retain(|change| !arguments.skip.contains(&change.name));
    migrations.skipped.clone_from(&arguments.skip);
    let options = PlanOptions {
        grouping: grouping(arguments.as_upgrade, arguments.until_usable),
        must_overlap: arguments.until_usable,
        driver: context.driver()?,
        ..arguments.flags.options(RehearsalMode::IfSubmittable)?
    };
    loop {
        let mut attempt = Attempt::begin(context, &client, &migrations, &options, Shows::Progress).await?;
        let applied = apply(arguments, context, &client, &changes, &mut attempt).await;
        if !attempt.was_overtaken(&applied, &changes).await {
            if matches!(applied, Ok(Exit::Ok)) && !arguments.detach {
                left_out::warn(context, &client).await;
            }
            return applied;
        }
    }
}

async fn apply(
    arguments: &Arguments,
    context: &Context,
    client: &Client,
    changes: &[SourceChange],
    attempt: &mut Attempt<'_>,
) -> Result<Exit, Failure> {
    let sorted = known::sort(client, changes.to_vec()).await?;
    let target = if sorted.pending.is_empty() { arguments.target() } else { Target::Plannable };
    for known in &sorted.known {
        context.output.say(&known.text());
        if arguments.detach && sorted.pending.is_empty() {
            continue;
        }
        let exit = attempt.await_known(known, target).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
    }
    if sorted.pending.is_empty() {
        context.output.say("nothing is left to submit");
        return Ok(Exit::Ok);
    }
    sorted.out_of_order.iter().for_each(|note| context.output.say(note));
    if !arguments.as_upgrade {
        check_flags(arguments, context, sorted.pending.len())?;
    }

    let mut plans = attempt.plan(&sorted.pending).await?;
    plans.iter().try_for_each(refuse_nodes_ahead)?;
    if housekeeping::make_room(context, client, &plans, arguments.yes).await? {
        plans = attempt.plan(&sorted.pending).await?;
    }
    refuse_unsubmittable(&plans, attempt.options)?;
    plan::warn_of_gaps(context, &plans);
    let detail = if context.is_verbose() { Detail::Statements } else { Detail::Short };
    for plan in &plans {
        context.output.say(&format!("{}\n", render::plan(plan, detail, stderr_look())));
    }
    arguments.flags.refuse_findings(&plans)?;

    let names: Vec<&str> = plans.iter().map(|plan| plan.planned.change.name.as_str()).collect();
    confirm(arguments.yes, &format!("submit {}", names.join(", ")))?;
    submit_all(arguments, context, plans, attempt).await
}

/// Some flags mean one change only.
fn check_flags(arguments: &Arguments, context: &Context, count: usize) -> Result<(), Failure> {
    let flag = match () {
        () if count == 1 => return Ok(()),
        () if arguments.detach => "--detach",
        () if context.has_request_id() => "--request-id",
        () => return Ok(()),
    };
    let problem =
        format!("{flag} is for one change, and {count} are to be submitted, each after the one before it");
    Err(Failure::usage(problem).hint("name the files one by one, or leave the flag out"))
}

/// One after the other: a change is only submitted once those before it have settled, or only wait and touch nothing that it touches.
async fn submit_all(
    arguments: &Arguments,
    context: &Context,
    plans: Vec<Plan>,
    attempt: &mut Attempt<'_>,
) -> Result<Exit, Failure> {
    let names: Vec<String> = plans.iter().map(|plan| plan.planned.change.name.clone()).collect();
    let stop = |exit: Exit, left: &[String]| {
        if !left.is_empty() {
            context.output.say(&format!("not submitted: {}", left.join(", ")));
        }
        Ok(exit)
    };
    for (index, plan) in plans.into_iter().enumerate() {
        let (name, later) = (&names[index], &names[index + 1..]);
        let exit = attempt.await_turn(&plan).await?;
        if exit != Exit::Ok {
            return stop(exit, &names[index..]);
        }
        let submitted = attempt.submit(plan, false).await?;
        let accepted = Accepted { name: name.clone(), id: submitted.change, revision: submitted.revision };
        context.output.print_next(&accepted, |_| name.clone())?;
        if arguments.detach {
            context.output.say(&sentence!(WatchDetached { name }));
            return Ok(Exit::Ok);
        }
        let exit = match later {
            [] => follow(name, arguments.target(), context).await?,
            _ => attempt.await_earlier(name, Target::Waiting).await?,
        };
        if exit != Exit::Ok {
            return stop(exit, later);
        }
    }
    attempt.await_unfinished(arguments.target()).await
}
