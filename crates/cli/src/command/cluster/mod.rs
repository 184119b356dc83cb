//! `lockstep cluster ...`

mod actor;
mod audit;
mod backup;
mod invite;
mod join_token;
mod migrate;
mod recover;
mod repair_clock;
mod restore;
mod second_person;
mod status;
mod why;

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

/// What can be done with the cluster.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Show nodes, versions and problems. Asks every agent, and works without a majority
    Status,
    /// Show who blocks the next step, why, since when, and what to do
    Why,
    /// Print the settings with which an agent on another machine joins
    Invite(invite::Arguments),
    /// Create a token with which new agents can join
    JoinToken(join_token::Arguments),
    /// Require approval by a second person: on or off
    SecondPerson(second_person::Arguments),
    /// Set the cluster's time back after wrong clocks moved it ahead
    RepairClock(repair_clock::Arguments),
    /// Show who did what, newest first
    Audit(super::ListArguments),
    /// Back up the cluster's state to a file. Needs a stopped agent's settings
    Backup(backup::Arguments),
    /// Restore a backup into the empty data directory of a stopped agent
    Restore(restore::Arguments),
    /// Continue with one stopped agent after the majority is lost for good
    Recover(recover::Arguments),
    /// Convert the data directory and the ledger of a stopped agent of the first format
    Migrate(migrate::Arguments),
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    match command {
        Command::Status => status::run(context).await,
        Command::Why => why::run(context).await,
        Command::Invite(arguments) => invite::run(&arguments, context).await,
        Command::JoinToken(arguments) => join_token::run(&arguments, context).await,
        Command::SecondPerson(arguments) => second_person::run(&arguments, context).await,
        Command::RepairClock(arguments) => repair_clock::run(&arguments, context).await,
        Command::Audit(arguments) => audit::run(&arguments, context).await,
        Command::Backup(arguments) => backup::run(arguments, context).await,
        Command::Restore(arguments) => restore::run(arguments, context).await,
        Command::Recover(arguments) => recover::run(arguments, context).await,
        Command::Migrate(arguments) => migrate::run(arguments, context).await,
    }
}
