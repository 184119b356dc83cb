//! `lockstep kept ...`

use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::follow::{Follow, Shows, Target};
use crate::render;
use lockstep_client::view::{KeptData, KeptList};
use lockstep_client::{Client, Kind};
use lockstep_core::kept::RestoreMode;
use lockstep_planner::kept_data::is_journal;
use lockstep_presentation::{sentence, wording};

/// What can be done with the data that rollbacks have kept.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// List the tables and columns whose values are kept
    List,
    /// Move kept values back into their tables and columns. Exits with 4 if rows stay kept
    Restore(Restore),
    /// Destroy kept values on every node
    Discard(Discard),
}

#[derive(clap::Args, Debug)]
pub(crate) struct Restore {
    /// An id from `kept list`, or a rolled-back change for all its data
    #[arg(value_name = "ID", required = true)]
    names: Vec<String>,
    /// Also replace values that have been written since. Otherwise only missing rows are added, and only defaults are replaced
    #[arg(long)]
    overwrite: bool,
    /// Also restore where the application's triggers would fire for each row
    #[arg(long)]
    fire_triggers: bool,
}

#[derive(clap::Args, Debug)]
pub(crate) struct Discard {
    /// An id from `kept list`, or a rolled-back change for all its data
    #[arg(value_name = "ID", required = true)]
    names: Vec<String>,
    /// Reason, for the record
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

/// Runs one of them.
pub(crate) async fn run(command: Command, context: &Context) -> Result<Exit, Failure> {
    let client = &context.client().await?;
    let nothing = if matches!(command, Command::List) { "no data is kept" } else { "none of it is kept any more" };
    let (exit, left) = match command {
        Command::List => (Exit::Ok, list(client).await?),
        Command::Restore(Restore { names, overwrite, fire_triggers }) => {
            let mut chosen = choose(client, &names).await?;
            // The name of a change stands for its journals too.
            if !chosen.iter().all(|one| is_journal(&one.table)) {
                chosen.retain(|one| !is_journal(&one.table));
            }
            let mode = if overwrite { RestoreMode::Overwrite } else { RestoreMode::Defaults };
            let left = restore(context, client, &chosen, mode, fire_triggers).await?;
            (if left.kept.is_empty() { Exit::Ok } else { Exit::Blocked }, left)
        }
        Command::Discard(Discard { names, reason }) => {
            let chosen = choose(client, &names).await?;
            let change = client.discard_kept_data(ids(&chosen), &reason).await?;
            let left = left_after(context, client, &change, &chosen).await?;
            context.output.say(&format!("discarded: {}", render::kept_objects(&chosen)));
            (Exit::Ok, left)
        }
    };
    context.output.print(&left, |look| {
        if left == KeptList::default() { nothing.to_owned() } else { render::kept(&left, look) }
    })?;
    Ok(exit)
}

/// An agent of an older release has kept nothing.
pub(super) async fn list(client: &Client) -> Result<KeptList, Failure> {
    match client.kept_data().await {
        Err(error) if error.kind() == Kind::Unsupported => Ok(KeptList::default()),
        list => Ok(list?),
    }
}

/// Returns what stays kept of it.
pub(super) async fn restore(
    context: &Context,
    client: &Client,
    chosen: &[KeptData],
    mode: RestoreMode,
    fires_triggers: bool,
) -> Result<KeptList, Failure> {
    let change = client.restore_kept_data(ids(chosen), mode, fires_triggers).await?;
    let left = left_after(context, client, &change, chosen).await?;
    let moved = |one: &KeptData| {
        let rows_left = left.kept.iter().find(|left| left.id == one.id).map_or(0, |left| left.rows);
        Some(KeptData { rows: one.rows.saturating_sub(rows_left), ..one.clone() }).filter(|moved| moved.rows > 0)
    };
    let moved = Vec::from_iter(chosen.iter().filter_map(moved));
    if !moved.is_empty() {
        context.output.say(&format!("restored: {}", render::kept_objects(&moved)));
    }
    Ok(left)
}

async fn choose(client: &Client, names: &[String]) -> Result<Vec<KeptData>, Failure> {
    let KeptList { mut kept, silent_nodes } = client.kept_data().await?;
    let is_named = |one: &KeptData, name: &String| one.id == *name || one.change == *name;
    if let Some(name) = names.iter().find(|name| !kept.iter().any(|one| is_named(one, name))) {
        let silent = if silent_nodes.is_empty() { "" } else { " that answers" };
        return Err(Failure::new(Exit::Failed, format!("no node{silent} has kept data of {name}"))
            .hint(wording::LIST_KEPT_DATA));
    }
    kept.retain(|one| names.iter().any(|name| is_named(one, name)));
    Ok(kept)
}

fn ids(kept: &[KeptData]) -> Vec<String> {
    kept.iter().map(|one| one.id.clone()).collect()
}

/// Waits for a change, and returns what the nodes still have of its data.
async fn left_after(
    context: &Context,
    client: &Client,
    name: &str,
    chosen: &[KeptData],
) -> Result<KeptList, Failure> {
    match (Follow { name, target: Target::Settled, is_new: true, shows: Shows::OnlyProgress }).run(context).await?
    {
        Exit::Ok => {}
        exit => {
            return Err(
                Failure::new(exit, format!("{name} has not settled")).hint(sentence!(WatchChange { name }))
            );
        }
    }
    let mut left = client.kept_data().await?;
    left.kept.retain(|one| chosen.iter().any(|chosen| chosen.id == one.id));
    Ok(left)
}
