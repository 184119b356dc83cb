//! Asks the migration tool's own table which files are applied.

use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_client::{Client, Kind, view};
use lockstep_planner::bookkeeping::history::History;
use lockstep_planner::source::SourceChange;

/// The files that a tool's table lists.
pub(crate) struct Listed {
    pub(crate) table: String,
    /// In the order of the folder.
    pub(crate) applied: Vec<SourceChange>,
}

/// `None` if no table is of a tool that runs these files, or if the agent is too old to read them.
pub(crate) async fn listed(client: &Client, files: &[SourceChange]) -> Result<Option<Listed>, Failure> {
    let histories = match client.tool_histories().await {
        Err(error) if error.kind() == Kind::Unsupported => return Ok(None),
        histories => histories?,
    };
    let listed_by = |history: History| {
        let applied = Vec::from_iter(files.iter().filter(|file| history.lists(file) == Some(true)).cloned());
        files.iter().any(|file| history.lists(file).is_some()).then_some((history, applied))
    };
    // A project that has changed its tool may have kept the old table.
    let best = histories.into_iter().map(history).filter_map(listed_by).max_by_key(|(_, applied)| applied.len());
    let Some((history, applied)) = best else { return Ok(None) };
    refuse_failed(&history)?;
    Ok(Some(Listed { table: history.table, applied }))
}

/// A failed migration may be applied in part: it can be neither marked nor run.
pub(crate) fn refuse_failed(history: &History) -> Result<(), Failure> {
    let Some(failed) = history.failed.first() else { return Ok(()) };
    Err(Failure::new(
        Exit::Conflict,
        format!("{} says that migration {failed} has failed or is still running", history.table),
    )
    .hint(format!("resolve it with {}, and repeat the command", history.tool)))
}

fn history(view::ToolHistory { tool, table, applied, applied_up_to, failed, .. }: view::ToolHistory) -> History {
    History {
        tool,
        table,
        applied: applied.into_iter().collect(),
        applied_up_to,
        failed: failed.into_iter().collect(),
    }
}
