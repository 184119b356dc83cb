//! `lockstep cluster backup`

use crate::command::settings::Settings;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use serde::Serialize;
use std::path::PathBuf;

/// Write all that the cluster has agreed on into a file. Run it where an agent is stopped, with the agent's settings
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// The file to create; only its owner can read it
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    settings: Settings,
}

#[derive(Serialize)]
struct BackedUp {
    file: PathBuf,
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let config = arguments.settings.load()?;
    lockstep_agent::recovery::back_up(&config, &arguments.file).await?;
    let done = BackedUp { file: arguments.file };
    context.output.print(&done, |_| format!("backed up to {}", done.file.display()))?;
    Ok(Exit::Ok)
}
