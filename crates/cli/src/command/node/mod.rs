//! `lockstep node ...`

mod accept;
mod create;
mod label;
mod list;
mod park;
mod remove;
mod repair;
mod show;
mod unpark;

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

/// What can be done with nodes.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// List nodes, by name
    List(super::ListArguments),
    /// Show a node
    Show(show::Arguments),
    /// Show how to repair a node's drift
    Repair(repair::Arguments),
    /// Accept a schema that was changed by hand on every node as the expected one
    Accept(accept::Arguments),
    /// Create a tenant from a template, and wait until it is active
    Create(create::Arguments),
    /// Add or remove labels, by which waves select nodes
    Label(label::Arguments),
    /// Let changes go on without a node, which catches up by itself
    Park(park::Arguments),
    /// Let changes wait for a parked node again
    Unpark(unpark::Arguments),
    /// Remove a node from the cluster for good
    Remove(remove::Arguments),
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    match command {
        Command::List(arguments) => list::run(&arguments, context).await,
        Command::Show(arguments) => show::run(&arguments, context).await,
        Command::Repair(arguments) => repair::run(&arguments, context).await,
        Command::Accept(arguments) => accept::run(&arguments, context).await,
        Command::Create(arguments) => create::run(&arguments, context).await,
        Command::Label(arguments) => label::run(&arguments, context).await,
        Command::Park(arguments) => park::run(&arguments, context).await,
        Command::Unpark(arguments) => unpark::run(&arguments, context).await,
        Command::Remove(arguments) => remove::run(&arguments, context).await,
    }
}
