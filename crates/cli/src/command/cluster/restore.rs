//! `lockstep cluster restore`

use super::actor::Actor;
use crate::command::settings::Settings;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_agent::recovery::Recovered;
use lockstep_presentation::sentence;
use std::path::PathBuf;

/// Make an agent's empty data directory from a backup, and go on from there. Run it with the agent's settings
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// What `lockstep cluster backup` wrote
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    actor: Actor,
    #[command(flatten)]
    settings: Settings,
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { file, reason, actor, settings } = arguments;
    print(&lockstep_agent::recovery::restore(&settings.load()?, &file, &actor.name(), &reason).await?, context)
}

/// Prints from which node the cluster goes on, and what is left to do.
pub(super) fn print(recovered: &Recovered, context: &Context) -> Result<Exit, Failure> {
    let Recovered { cluster_id, node, must_join_again, previous_state, .. } = recovered;
    context
        .output
        .print(recovered, |_| format!("cluster {cluster_id} continues from node {node}; start its agent"))?;
    if let Some(file) = previous_state {
        context.output.say(&format!("the state before is kept in {}", file.display()));
    }
    if !must_join_again.is_empty() {
        context.output.say(&sentence!(JoinAfterRestore { agents: must_join_again.join(", ") }));
    }
    Ok(Exit::Ok)
}
