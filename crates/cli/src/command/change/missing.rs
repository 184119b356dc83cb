//! Unfinished changes that a folder has no file for, as after `git revert`: deleting a file does not stop its change.

use super::cluster;
use crate::context::Context;
use crate::failure::Failure;
use lockstep_client::Client;
use lockstep_core::change::{Status, StepRecord};
use lockstep_planner::source::{SourceChange, repeatable};
use lockstep_presentation::sentence;
use lockstep_proto::view::ChangeSummary;
use lockstep_rollout::known::file_names;
use std::path::PathBuf;

/// Changes that are reported; each costs a call.
const MISSING_MAX: usize = 20;

/// Their names, newest first. None if `paths` are only single files, which say nothing about the others.
pub(crate) async fn find(
    client: &Client,
    paths: &[PathBuf],
    files: &[SourceChange],
) -> Result<Vec<String>, Failure> {
    if !paths.iter().any(|path| path.is_dir()) {
        return Ok(Vec::new());
    }
    let changes = cluster::changes(client).await?;
    let has_no_file = |change: &&ChangeSummary| {
        file_names(change).any(|name| repeatable(name).is_none() && files.iter().all(|file| file.name != *name))
    };
    let mut names = Vec::new();
    for summary in changes.iter().filter(|change| is_unfinished(change)).filter(has_no_file).take(MISSING_MAX) {
        let change = client.change(&summary.name).await?.change;
        let is_of_files = change.source.is_some() || change.is_upgrade();
        if is_of_files && !change.steps.last().is_some_and(StepRecord::is_rollback) {
            names.push(change.name);
        }
    }
    Ok(names)
}

/// True when it goes on, or has stopped half-way.
pub(crate) fn is_unfinished(change: &ChangeSummary) -> bool {
    match change.status {
        Status::Reverted | Status::Cancelled => change.steps_settled > 0,
        status => !status.is_final(),
    }
}

/// Only a warning: the change may belong to another folder.
pub(crate) fn warn(context: &Context, name: &str) {
    context.output.say(&sentence!(ChangeNotInFolder { name }));
}
