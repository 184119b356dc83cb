//! `lockstep change show`

use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render::{self, Detail};

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the change
    #[arg(value_name = "CHANGE")]
    name: String,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let change = context.client().await?.change(&arguments.name).await?;
    let detail = if context.is_verbose() { Detail::Statements } else { Detail::Short };
    context.output.print(&change, |look| render::change(&change, detail, look, now()))?;
    Ok(Exit::Ok)
}
