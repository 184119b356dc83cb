//! `lockstep node accept`

use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of a node with drift. The objects that are the same on all nodes are adopted
    #[arg(value_name = "NODE")]
    name: String,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, reason } = arguments;
    let revision = context.client().await?.accept_node(name, reason).await?;
    let next = "a node that is brought up from an older version needs the same change by hand";
    took_effect(context, "accepted", name, revision, next)
}
