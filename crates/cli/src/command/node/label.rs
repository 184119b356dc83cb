//! `lockstep node label`

use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the node
    #[arg(value_name = "NODE")]
    name: String,
    /// Labels that it gets, e.g. internal
    #[arg(value_name = "LABEL", required_unless_present = "remove")]
    add: Vec<String>,
    /// A label that it loses
    #[arg(long, value_name = "LABEL")]
    remove: Vec<String>,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let Arguments { name, add, remove } = arguments;
    let revision = context.client().await?.label_node(name, add, remove).await?;
    took_effect(
        context,
        "labelled",
        name,
        revision,
        "--waves LABEL,rest runs each step on the nodes of a label first",
    )
}
