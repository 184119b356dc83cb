//! Drizzle's list of its migrations.

use super::{Error, File};
use serde::Deserialize;
use std::collections::BTreeMap;

const PATH: &str = "meta/_journal.json";

#[derive(Deserialize)]
struct Journal {
    entries: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    tag: String,
    when: u64,
}

/// The time of each migration in milliseconds, by its name. Empty without a journal, or if an older client has not read it.
/// Fails unless it lists exactly the `names` of the folder: Drizzle runs no other file.
pub(super) fn times(files: &[File], names: &[&String]) -> Result<BTreeMap<String, u64>, Error> {
    let Some(file) = files.iter().find(|file| file.path == PATH && !file.text.is_empty()) else {
        return Ok(BTreeMap::new());
    };
    let invalid = |problem: String| Error::Journal { file: file.shown.clone(), problem };
    let journal: Journal = serde_json::from_str(file.text.trim_start_matches('\u{feff}'))
        .map_err(|error| invalid(error.to_string()))?;
    let times = BTreeMap::from_iter(journal.entries.into_iter().map(|entry| (entry.tag, entry.when)));
    if let Some(name) = names.iter().find(|name| !times.contains_key(**name)) {
        return Err(invalid(format!("it does not list {name}; add an entry, or remove that file")));
    }
    if let Some(name) = times.keys().find(|name| !names.contains(name)) {
        return Err(invalid(format!("it lists {name}, whose file is missing")));
    }
    Ok(times)
}
