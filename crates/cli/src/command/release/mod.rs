//! `lockstep release ...`

mod add;
mod check;
mod finish;
mod kept;
mod late_writes;
mod list;
mod mark;
mod name;
mod older;
mod prepare;
mod retention;
mod rollback;
pub(super) mod uncaptured;

use super::change::cluster;
use crate::context::{Context, collect};
use crate::exit::Exit;
use crate::failure::Failure;
pub(super) use add::logins;
use lockstep_client::{Client, view};
use lockstep_core::Refusal;
use lockstep_core::release::{Liveness, Mark, ReleaseName};
pub(super) use name::Name;

/// What can be done with releases.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Run the migrations of a release until it can start beside the old one. Exit code 0 means: deploy it
    Prepare(Box<prepare::Arguments>),
    /// Stop supporting older releases, and remove what only they need
    Finish(finish::Arguments),
    /// Roll back the changes that a release has brought. Exits with 4 when it is time to deploy the previous release
    Rollback(rollback::Arguments),
    /// Declare which changes a release knows
    Add(add::Arguments),
    /// Ask whether a release may start now. Exits with 0 if so, and with 4 and the blockers if not
    Check(check::Arguments),
    /// Record that a release runs, and replaces the one that was deployed before
    Deployed(Name),
    /// Record that a release runs beside the others until it is retired, as a mobile application or a batch job does
    Released(Name),
    /// Confirm that a release is gone, and that nobody will roll back to it
    Retire(mark::Retire),
    /// List releases, where they run, and what they block
    List(list::Arguments),
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    match command {
        Command::Prepare(arguments) => prepare::run(&arguments, context).await,
        Command::Finish(arguments) => finish::run(&arguments, context).await,
        Command::Rollback(arguments) => rollback::run(&arguments, context).await,
        Command::Add(arguments) => add::run(arguments, context).await,
        Command::Check(arguments) => check::run(arguments, context).await,
        Command::Deployed(name) => mark::run(&name, Mark::Deployed, "", context).await,
        Command::Released(name) => mark::run(&name, Mark::Released, "", context).await,
        Command::Retire(arguments) => mark::run(&arguments.name, Mark::Retired, &arguments.reason, context).await,
        Command::List(arguments) => list::run(&arguments, context).await,
    }
}

/// The verbs send several requests. They need no request id, because they can be repeated.
pub(super) fn refuse_request_id(context: &Context) -> Result<(), Failure> {
    if context.has_request_id() {
        return Err(Failure::usage("--request-id is for one request, and this command sends several")
            .hint("repeat the command without it: that is safe"));
    }
    Ok(())
}

async fn releases(client: &Client) -> Result<Vec<view::Release>, Failure> {
    collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await
}

/// All releases of an application, newest first, and the position of this one among them.
async fn lineage(client: &Client, name: &ReleaseName) -> Result<(Vec<view::Release>, usize), Failure> {
    let mut releases = releases(client).await?;
    releases.retain(|release| release.name.app == name.app);
    match releases.iter().position(|release| release.name == *name) {
        Some(position) => Ok((releases, position)),
        None => Err(Failure::new(Exit::Failed, Refusal::UnknownRelease { release: name.clone() }.to_string())),
    }
}

/// The changes that a release needs, newest first.
async fn needed_changes(client: &Client, release: &view::Release) -> Result<Vec<view::ChangeSummary>, Failure> {
    let mut changes = cluster::changes(client).await?;
    changes.retain(|change| release.declaration.compatibility.needs_any(&change.name, &change.files));
    Ok(changes)
}

/// True when a release is deployed or released, or has been connected lately.
fn is_live(release: &view::Release) -> bool {
    matches!(release.liveness, Some(Liveness::Running | Liveness::Deployed | Liveness::Released))
}
