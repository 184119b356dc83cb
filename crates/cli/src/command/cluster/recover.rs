//! `lockstep cluster recover`

use super::actor::Actor;
use super::restore::print;
use crate::command::settings::Settings;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

/// Go on from one survivor when the majority is lost for good. Run it where the survivor's agent is stopped, with the agent's settings
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// The other agents do not run, and will not run again with their data directories: you have looked at their machines
    #[arg(long)]
    others_are_lost: bool,
    #[command(flatten)]
    actor: Actor,
    #[command(flatten)]
    settings: Settings,
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { reason, others_are_lost, actor, settings } = arguments;
    let config = settings.load()?;
    print(&lockstep_agent::recovery::recover(&config, &actor.name(), &reason, others_are_lost).await?, context)
}
