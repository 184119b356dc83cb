//! `lockstep cluster migrate`

use super::actor::Actor;
use crate::command::settings::Settings;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_first_format::{History, Migrated, Options, migrate};
use lockstep_presentation::wording;

/// Convert a stopped agent of the first format. Run it for each agent, with the agent's settings
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// The cluster continues from this agent, and the others join it again. Use it on exactly one agent
    #[arg(long)]
    first: bool,
    /// Accept this database's schema as the expected one, even if it has drift
    #[arg(long, requires = "first")]
    accept_schema: bool,
    /// Only check, and change nothing. Drift is checked only with --first
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    actor: Actor,
    #[command(flatten)]
    settings: Settings,
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { first, accept_schema, dry_run, actor, settings } = arguments;
    let options =
        Options { is_first: first, accepts_schema: accept_schema, is_dry_run: dry_run, actor: actor.name() };
    let migrated = migrate(&settings.load()?, &options).await;
    let migrated = migrated.map_err(|error| Failure::new(error.class().into(), error.to_string()))?;

    context.output.print(&migrated, |_| summary(&migrated, dry_run))?;
    if dry_run {
        return Ok(Exit::Ok);
    }
    if let Some(history) = &migrated.history {
        context.output.say(&format!("the old files are kept in {}", history.kept_in.display()));
    }
    context.output.say(match migrated.must_join_again {
        true => wording::JOIN_AFTER_MIGRATION,
        false => "hint: start this agent, without cluster.node_id in its settings",
    });
    Ok(Exit::Ok)
}

fn summary(migrated: &Migrated, is_dry_run: bool) -> String {
    let done = format!("node {} {} migrated", migrated.node, if is_dry_run { "can be" } else { "is" });
    match &migrated.history {
        Some(History { log_index, changes, versions, audit_records, .. }) => {
            format!(
                "{done}: log index {log_index}, {changes} changes, {versions} versions, {audit_records} audit records"
            )
        }
        None => format!("{done}: its data directory holds nothing to convert"),
    }
}
