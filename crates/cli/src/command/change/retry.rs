//! `lockstep change retry`

use crate::command::ordered;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_presentation::sentence;

/// A change that is in flight is tried at once instead of after its pause. One that was reverted, cancelled or rolled back runs the
/// steps that are not in effect again, under its name and plan; steps that need an approval ask for it again. A rollback that
/// failed is what is tried again. While drift blocks the change, every agent compares its schema at once.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the change
    #[arg(value_name = "CHANGE")]
    name: String,
    /// The node on which a file that runs as written has stopped
    #[arg(long, value_name = "NODE", requires = "statement")]
    node: Option<String>,
    /// The statement of that file at which the node goes on, counted from 1. Earlier statements count as done
    #[arg(long, value_name = "NUMBER", requires = "node")]
    statement: Option<u32>,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let (name, client) = (&arguments.name, context.client().await?);
    let ordered = match arguments.node.as_ref().zip(arguments.statement) {
        Some((node, statement)) => client.retry_from(name, node, statement).await?,
        None => client.retry(name).await?,
    };
    ordered::tell(context, "tried again", name, &ordered, &sentence!(WatchChange { name }))
}
