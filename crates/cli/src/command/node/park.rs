//! `lockstep node park`

use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the node
    #[arg(value_name = "NODE")]
    name: String,
    /// Reason, for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, reason } = arguments;
    let revision = context.client().await?.park_node(name, reason).await?;
    let next = format!("keep new releases away from it until it has caught up; then: lockstep node unpark {name}");
    took_effect(context, "parked", name, revision, &next)
}
