//! The changes of the files and folders that a command line names.

use crate::{Problem, Rejection};
use lockstep_planner::source::{self, File, SourceChange};
use lockstep_presentation::sentence;
use lockstep_proto::view::{MigrationFile, MigrationPath, Migrations};
use std::path::Path;

/// In the order of the paths, and within a folder in the order of their numbers.
pub fn changes(migrations: &Migrations) -> Result<Vec<SourceChange>, Rejection> {
    let invalid = |message: String| Rejection::new(Problem::InvalidFiles, message);
    let mut changes = Vec::new();
    for path in &migrations.paths {
        changes.extend(of_path(path).map_err(|error| invalid(error.to_string()))?);
    }
    match (&migrations.name, &mut changes[..]) {
        (None, _) => {}
        (Some(name), [only]) => only.name.clone_from(name),
        (Some(_), all) => {
            return Err(invalid(sentence!(NameForSeveral { count: all.len() })));
        }
    }
    changes.retain(|change| !migrations.skipped.contains(&change.name));
    Ok(changes)
}

/// The changes of one folder or file.
pub fn of_path(
    MigrationPath { shown, files, parent }: &MigrationPath,
) -> Result<Vec<SourceChange>, source::Error> {
    let files = files.iter().cloned().map(|MigrationFile { path, text }| {
        let shown =
            if parent.is_some() { shown.clone() } else { Path::new(shown).join(&path).display().to_string() };
        File { path, shown, text }
    });
    match parent {
        Some(parent) => files.map(|file| source::file(file, Some(parent))).collect(),
        None => source::folder(shown, files.collect()),
    }
}
