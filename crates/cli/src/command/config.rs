//! `lockstep config ...`

use super::settings::Settings;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output;

/// What can be done with an agent's configuration.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Print an agent's effective configuration as TOML, without secrets
    Print(Settings),
}

/// Runs one of them.
pub(crate) fn run(command: Command) -> Result<Exit, Failure> {
    let Command::Print(settings) = command;
    let config = settings.load()?;
    config.check_data_sources()?;
    output::write(config.to_toml().trim_end())?;
    Ok(Exit::Ok)
}
