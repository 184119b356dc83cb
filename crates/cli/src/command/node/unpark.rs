//! `lockstep node unpark`

use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the node
    #[arg(value_name = "NODE")]
    name: String,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let client = context.client().await?;
    if client.node(&arguments.name).await?.node.parking.is_none() {
        context.output.say(&format!("warning: {} was not parked", arguments.name));
    }
    let revision = client.unpark_node(&arguments.name).await?;
    took_effect(context, "unparked", &arguments.name, revision, "it counts once it has caught up")
}
