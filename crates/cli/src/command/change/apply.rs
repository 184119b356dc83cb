//! `lockstep change apply`: plans changes, shows them, submits them one after the other, and follows each to its end.

use super::ground::Ground;
use super::known::{self, Known};
use super::obstacles::{postpone, refuse_conflicts, refuse_gap};
use super::others::Others;
use super::rehearse::{rehearse, submit};
use super::{confirm, files, housekeeping, missing, plan};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target, awaits_clients};
use crate::output::stderr_look;
use crate::render::{self, Detail};
use crate::view::{Basis, Plan};
use lockstep_client::Client;
use lockstep_core::canary::Canary;
use lockstep_core::change::Status;
use lockstep_core::limits::{self, Limits};
use lockstep_core::{ChangeId, Footprint, LogIndex};
use lockstep_planner::source::Change;
use serde::Serialize;
use std::path::PathBuf;
use std::time::Duration;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// An SQL file, a plan file (TOML), or a folder of them
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Name of the change [default: from the file]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// How long to keep the old column or table after all clients have left it, e.g. 72h or 0s [default: from the plan file or the agent's settings, 24h]
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    retention: Option<Duration>,
    /// Pause work while a reading exceeds this limit, e.g. replication_lag=10s or sessions_running=off
    #[arg(long, value_name = "READING=LIMIT", value_parser = limits::read_setting)]
    throttle: Vec<(limits::Kind, Option<u64>)>,
    /// Revert the current step on every node if a reading exceeds this limit, e.g. probe_p99=200ms
    #[arg(long, value_name = "READING=LIMIT", value_parser = limits::read_setting)]
    threshold: Vec<(limits::Kind, Option<u64>)>,
    /// Return as soon as the change is submitted. For one change only
    #[arg(long)]
    detach: bool,
    /// Return once a release that needs the changes can run. Their remaining steps follow when older releases have left
    #[arg(long, conflicts_with = "detach")]
    until_usable: bool,
    /// Do not run the plan on an empty copy of the schema first
    #[arg(long)]
    no_rehearsal: bool,
    /// Submit although the rehearsal ends with another schema than the statements as written
    #[arg(long, conflicts_with = "no_rehearsal")]
    accept_differences: bool,
    /// Also run it on this many rows of each table, and predict what each step takes
    #[arg(
        long,
        value_name = "ROWS",
        default_value_t = 0,
        hide_default_value = true,
        conflicts_with = "no_rehearsal"
    )]
    sample: u64,
    /// Run before changes that have not begun, also those that touch the same objects, without waiting for the heavy work of others
    #[arg(long)]
    urgent: bool,
    /// Run each step on one node first, and compare that node with the others [default node: the first by name]
    #[arg(long, value_name = "NODE")]
    canary: Option<Option<String>>,
    /// How long to compare them [default: 1m]
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration, requires = "canary")]
    canary_soak: Option<Duration>,
    /// Pause the change if the canary does worse, instead of reverting the step
    #[arg(long, requires = "canary")]
    canary_pauses: bool,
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

/// What was accepted.
#[derive(Serialize)]
struct Accepted {
    name: String,
    id: ChangeId,
    revision: LogIndex,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let mut changes = files::read(std::slice::from_ref(&arguments.file), arguments.name.as_deref())?;
    if let Some(unknown) = arguments.skip.iter().find(|name| changes.iter().all(|change| change.name != **name)) {
        return Err(Failure::usage(format!("--skip {unknown}: {} has no such change", arguments.file.display())));
    }
    let client = context.client().await?;
    for name in missing::find(&client, std::slice::from_ref(&arguments.file), &changes).await? {
        missing::warn(context, &name);
    }
    changes.retain(|change| !arguments.skip.contains(&change.name));
    loop {
        let mut others = Others::from_now_on(&client).await?;
        let applied = apply(arguments, context, &client, &changes, &mut others).await;
        let is_of_run = |name: &String| changes.iter().any(|change| change.name == *name);
        let may_help = applied.as_ref().is_err_and(|failure| failure.exit != Exit::NoQuorum);
        if !may_help || !others.have_interfered(&client, is_of_run).await {
            return applied;
        }
        context.output.say("somebody else has changed the same objects meanwhile; planning again");
    }
}

async fn apply(
    arguments: &Arguments,
    context: &Context,
    client: &Client,
    changes: &[Change],
    others: &mut Others,
) -> Result<Exit, Failure> {
    let sorted = known::sort(client, changes.to_vec()).await?;
    let mut waiting = Vec::new();
    for known in &sorted.known {
        context.output.say(&known.text());
        let exit = settle(arguments, context, known, sorted.pending.is_empty()).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
        let found = client.change(&known.name).await?;
        if !found.status.is_final() {
            waiting.push((known.name.clone(), found.change.footprint));
        }
    }
    if sorted.pending.is_empty() {
        context.output.say("nothing is left to submit");
        return Ok(Exit::Ok);
    }
    let place = |name: &str| changes.iter().position(|change| change.name == name);
    let first = &sorted.pending[0].name;
    if let Some(later) = sorted.known.iter().find(|known| place(&known.name) > place(first)) {
        context.output.say(&format!("note: {first} runs out of order, after {}", later.name));
    }
    check_flags(arguments, context, sorted.pending.len())?;
    let plan =
        async || Ground::of_cluster(client, plan::needs_schema(&sorted.pending)).await?.plan(&sorted.pending);
    let mut plans = plan().await?;
    if housekeeping::make_room(context, client, &plans, arguments.yes).await? {
        plans = plan().await?;
    }
    let milliseconds = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let soak_ms = arguments.canary_soak.map_or(Canary::SOAK_DEFAULT_MS, milliseconds);
    for change in plans.iter_mut().map(|plan| &mut plan.planned.change) {
        change.retention_ms = arguments.retention.map(milliseconds).or(change.retention_ms);
        change.is_urgent = arguments.urgent;
        change.canary =
            arguments.canary.clone().map(|node| Canary { node, soak_ms, pauses: arguments.canary_pauses });
    }
    limit(&mut plans, arguments)?;
    plan::verdict(&plans)?;
    refuse_conflicts(&plans, arguments.urgent)?;
    if arguments.until_usable {
        plans.iter().try_for_each(refuse_gap)?;
    }
    if !arguments.no_rehearsal {
        rehearse(context, client, &mut plans, arguments.sample).await?;
    }
    show(&plans, context);
    plan::verdict(&plans)?;
    if !arguments.accept_differences {
        plan::refuse_differences(&plans)?;
    }
    let names: Vec<&str> = plans.iter().map(|plan| plan.planned.change.name.as_str()).collect();
    confirm(arguments.yes, &format!("submit {}", names.join(", ")))?;
    submit_all(arguments, context, client, plans, waiting, others).await
}

/// Waits for a change that the cluster has and is not through with: what comes after it may build on it.
async fn settle(arguments: &Arguments, context: &Context, known: &Known, is_last: bool) -> Result<Exit, Failure> {
    if known.status.is_final() || (arguments.detach && is_last) {
        return Ok(Exit::Ok);
    }
    follow(&known.name, if is_last { arguments.target() } else { Target::Waiting }, context).await
}

/// Limits of flags win over those of a plan file.
fn limit(plans: &mut [Plan], arguments: &Arguments) -> Result<(), Failure> {
    let flags = Limits {
        throttle: arguments.throttle.iter().copied().collect(),
        thresholds: arguments.threshold.iter().copied().collect(),
    };
    if let Some(problem) = flags.problem() {
        return Err(Failure::usage(problem.to_string()));
    }
    for plan in plans {
        plan.planned.change.limits = flags.over(&plan.planned.change.limits);
    }
    Ok(())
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

fn show(plans: &[Plan], context: &Context) {
    for plan in plans {
        context.output.say(&format!("{}\n", render::plan(plan, Detail::Short, stderr_look())));
    }
}

/// One after the other: a change is only submitted once those before it have settled, or only wait and touch nothing that it touches.
async fn submit_all(
    arguments: &Arguments,
    context: &Context,
    client: &Client,
    plans: Vec<Plan>,
    mut waiting: Vec<(String, Option<Footprint>)>,
    others: &mut Others,
) -> Result<Exit, Failure> {
    let mut names: Vec<String> = plans.iter().map(|plan| plan.planned.change.name.clone()).collect();
    for mut plan in plans {
        let name = names.remove(0);
        let footprint = plan.planned.change.footprint.clone();
        let is_free =
            |(_, before): &(String, Option<Footprint>)| Footprint::are_apart(before.as_ref(), footprint.as_ref());
        let (free, conflicting): (Vec<_>, Vec<_>) = waiting.into_iter().partition(is_free);
        waiting = free;
        for (before, touched) in conflicting {
            let shared = touched.as_ref().zip(footprint.as_ref()).and_then(|(one, other)| one.meets(other));
            let shared =
                shared.map_or_else(|| "may touch the same objects".to_owned(), |one| format!("touch {one}"));
            let conflict = format!("{name} waits until {before} has settled, because both {shared}");
            // The older release would leave only after the new one has started.
            if arguments.until_usable && awaits_clients(&client.change(&before).await?) {
                let problem = format!("{conflict}, and {before} waits for an older release");
                return Err(postpone(Failure::new(Exit::Blocked, problem), &name));
            }
            context.output.say(&conflict);
            let exit = housekeeping::await_end(context, client, &before, &name).await?;
            if exit != Exit::Ok {
                names.insert(0, name);
                context.output.say(&format!("not submitted: {}", names.join(", ")));
                return Ok(exit);
            }
        }
        if plan.basis != Basis::ByHand {
            others.check(client, &mut plan.planned.change).await?;
        }
        let submitted = submit(context, client, plan).await?;
        others.add_own(submitted.change, footprint.clone());
        let accepted = Accepted { name: name.clone(), id: submitted.change, revision: submitted.revision };
        context.output.print_next(&accepted, |_| name.clone())?;
        if arguments.detach {
            context.output.say(&format!("hint: lockstep change watch {name} follows it"));
            return Ok(Exit::Ok);
        }
        let target = if names.is_empty() { arguments.target() } else { Target::Waiting };
        let exit = follow(&name, target, context).await?;
        if exit != Exit::Ok {
            if !names.is_empty() {
                context.output.say(&format!("not submitted: {}", names.join(", ")));
            }
            return Ok(exit);
        }
        if target == Target::Waiting && client.change(&name).await?.status != Status::Settled {
            waiting.push((name, footprint));
        }
    }
    for (name, _) in waiting {
        let exit = follow(&name, arguments.target(), context).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
    }
    Ok(Exit::Ok)
}

pub(super) async fn follow(name: &str, target: Target, context: &Context) -> Result<Exit, Failure> {
    Follow { name, target, is_new: true, shows: Shows::Progress }.run(context).await
}
