//! `lockstep node list`

use crate::command::ListArguments;
use crate::context::{Context, collect};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::talk;
use crate::render;

pub(crate) async fn run(arguments: &ListArguments, context: &Context) -> Result<Exit, Failure> {
    let client = &context.client().await?;
    let mut members =
        collect(arguments.limit.saturating_add(1), |page| async move { client.list_nodes(&page).await }).await?;
    let has_more = members.len() > arguments.limit;
    members.truncate(arguments.limit);
    context.output.print(&members, |look| render::members(&members, look))?;
    if has_more {
        talk(&format!("these are the first {} nodes; --limit shows more", members.len()));
    }
    Ok(Exit::Ok)
}
