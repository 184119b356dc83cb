//! `lockstep node repair`

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;
use lockstep_core::advice::RemedyKind;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Name of the node, or of a database that could not join
    #[arg(value_name = "NODE")]
    name: String,
}

/// Says what to do and changes nothing: what an object is worth that somebody made by hand, only a person knows.
pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let client = context.client().await?;
    let member = client.node(&arguments.name).await;
    let repair = RemedyKind::RepairNode.of(&arguments.name);
    if member.is_err()
        && let Some(warning) =
            client.status().await?.warnings.iter().find(|warning| warning.remedies.contains(&repair))
    {
        context.output.print(warning, |_| render::repair_to_join(warning))?;
        return Ok(Exit::Blocked);
    }
    let member = member?;
    context.output.print(&member.node, |_| render::repair(&member.node))?;
    Ok(if member.node.is_active() && member.node.drift.is_none() { Exit::Ok } else { Exit::Blocked })
}
