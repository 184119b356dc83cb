//! `lockstep release list`

use crate::command::kept;
use crate::context::{Context, collect, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::render;

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Also list releases that no step waits for
    #[arg(long)]
    all: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let client = &context.client().await?;
    let mut releases = collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await?;
    releases.retain(|release| arguments.all || release.liveness.is_some());
    context.output.print(&releases, |look| render::releases(&releases, look, now()))?;
    if context.output.is_table() {
        let mut gates = client.status().await?.gates;
        gates.retain(|view| view.release.is_some() && view.gate.stage == "executing");
        for view in &gates {
            context.output.print(view, |look| format!("\n{}", render::gate::section(view, look, now())))?;
        }

        let kept = kept::list(client).await?;
        if !kept.kept.is_empty() {
            context.output.print(&kept, |look| format!("\n{}", render::kept(&kept, look)))?;
        }
    }
    Ok(Exit::Ok)
}
