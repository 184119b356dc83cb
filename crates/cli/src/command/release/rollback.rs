//! `lockstep release rollback`: rolls back the changes that a release needs and the previous release does not know.
//!
//! The cluster reverts the late steps of a change first, and then waits until no client needs the change. That is the meeting point:
//! both releases work there, and the command stops so that the previous one can be deployed.

use super::{Name, is_live, lineage, needed_changes, refuse_request_id};
use crate::command::change::confirm;
use crate::command::change::rollback::Loss;
use crate::command::{kept, left_out};
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use crate::render;
use crate::view::RolledBack;
use lockstep_client::{Client, Kind, view};
use lockstep_core::change::Status;
use lockstep_core::release::{Liveness, Mark, ReleaseName};
use lockstep_presentation::{sentence, wording};
use lockstep_rollout::rollback::{has_meeting_point, own_changes, refuse_if_needed_by, refuse_irreversible};

/// While the release still runs, the command restores what the previous one needs, and exits with 4: deploy that one, and repeat the
/// command. Once the release is gone, it is retired, and the tables and columns that it added are dropped. Their values are kept: see `lockstep kept`.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    loss: Loss,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    refuse_request_id(context)?;
    let (name, client) = (arguments.name.release(context)?, context.client().await?);
    let (releases, position) = lineage(&client, &name).await?;
    let (newer, release, older) = (&releases[..position], &releases[position], &releases[position + 1..]);
    // The release that runs today may have been declared after this one was prepared.
    let needs = &release.declaration.compatibility.needs;
    let precedes = |other: &&view::Release| {
        other.declaration.compatibility.needs.is_subset(needs) && other.declaration.compatibility.needs != *needs
    };
    let candidates = Vec::from_iter(older.iter().chain(newer.iter().filter(precedes)).cloned());
    let previous = previous(&client, &name, &candidates).await?;

    let mut changes = Vec::new();
    for change in own_changes(needed_changes(&client, release).await?, &previous.name, &previous.declaration)? {
        changes.push(client.change(&change.name).await?);
    }
    refuse_if_needed_by(newer, &changes)?;
    refuse_irreversible(&name, &changes)?;

    let names: Vec<String> = changes.iter().map(|found| found.change.name.clone()).collect();
    if is_live(release) && !changes.iter().all(has_meeting_point) {
        context.output.say(&format!("warning: {} may be unable to start until {name} has stopped", previous.name));
    }
    if changes.iter().any(|found| found.status != Status::Reverting) {
        let (changes, previous) = (names.join(", "), &previous.name);
        confirm(arguments.yes, &sentence!(ConfirmRollback { changes, previous }))?;
    }
    if !is_live(release) && release.mark != Some(Mark::Retired) {
        client.mark_release(&name, Mark::Retired, &arguments.reason).await?;
    }
    let exit = roll_back(&client, names.clone(), arguments, context).await?;
    if exit != Exit::Ok {
        return Ok(exit);
    }

    let mut left = Vec::new();
    for name in &names {
        left.push(client.change(name).await?);
    }
    left.retain(|found| found.change.is_in_effect() || !found.status.is_final());
    let mut kept = kept::list(&client).await?;
    kept.kept.retain(|one| names.contains(&one.change));
    let report = RolledBack {
        kept,
        release: name,
        previous: previous.name.clone(),
        is_previous_deployed: previous.mark == Some(Mark::Deployed),
        changes: names,
        is_complete: left.is_empty(),
        previous_blockers: client.start_blockers(&previous.name).await?.blockers,
        waiting: left.into_iter().filter_map(|found| found.gate).collect(),
    };
    context.output.print(&report, |look| render::rolled_back(&report, look, now()))?;
    left_out::warn(context, &client).await;
    Ok(if report.is_complete { Exit::Ok } else { Exit::Blocked })
}

/// The release to go back to, among the `older` ones, newest first. A release that was added and never ran does not count.
async fn previous<'a>(
    client: &Client,
    name: &ReleaseName,
    older: &'a [view::Release],
) -> Result<&'a view::Release, Failure> {
    let deployed = older.iter().find(|release| release.mark == Some(Mark::Deployed));
    let has_run =
        |release: &&view::Release| release.liveness.is_some_and(|liveness| liveness != Liveness::Reserved);
    let ran_last = older
        .iter()
        .filter(|release| release.start_revision.is_some())
        .max_by_key(|release| release.start_revision);
    if let Some(release) = deployed.or_else(|| older.iter().find(has_run)).or(ran_last) {
        return Ok(release);
    }
    // Older agents report no `start_revision`, but know which release ran before the newest.
    let ran_before =
        match client.start_blockers(&ReleaseName { app: name.app.clone(), version: String::new() }).await {
            Err(error) if error.kind() == Kind::NotFound => None,
            start => Some(start?.release),
        };
    older.iter().find(|release| Some(&release.name) == ran_before.as_ref()).ok_or_else(|| {
        Failure::new(
            Exit::Failed,
            format!("no release is known that ran before {name}, so its own changes are not known"),
        )
        .hint(wording::ROLL_BACK_EACH)
    })
}

/// Rolls each change back as far as it goes now. A change is left alone while another one is still built on top of it.
async fn roll_back(
    client: &Client,
    mut names: Vec<String>,
    Arguments { reason, loss, .. }: &Arguments,
    context: &Context,
) -> Result<Exit, Failure> {
    let mut index = 0;
    while let Some(name) = names.get(index) {
        let found = client.change(name).await?;
        if !found.dependents.is_empty() {
            index += 1;
            continue;
        }
        if found.change.is_in_effect() {
            client.rollback_accepting(name, reason, false, loss.is_accepted()).await?;
        } else if !found.status.is_final() {
            client.cancel(name, reason).await?;
        }
        let follow = Follow { name, target: Target::RollbackParked, is_new: false, shows: Shows::OnlyProgress };
        let exit = follow.run(context).await?;
        if exit != Exit::Ok {
            return Ok(exit);
        }
        names.remove(index);
        index = 0;
    }
    Ok(Exit::Ok)
}
