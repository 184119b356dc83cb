//! Sandboxes on SQLite. No server sees the statements, so a module that Python loads at its start logs them.

use super::{Entry, Event, utf8};
use crate::Error;
use crate::effect::Names;
use std::path::{Path, PathBuf};

const HOOK: &str = include_str!("lockstep_sqlite_log.py");

const CATALOG_TABLES: [&str; 4] = ["sqlite_master", "sqlite_schema", "sqlite_temp_master", "sqlite_temp_schema"];

/// Adds the module to the fence's `folder`, which also has the database. Returns the path of the log.
pub(super) fn create_log(folder: &Path) -> Result<PathBuf, Error> {
    let log = folder.join("log");
    std::fs::write(folder.join("lockstep_sqlite_log.py"), HOOK)?;
    std::fs::write(&log, "")?;
    Ok(log)
}

pub(super) fn read_log(log: &Path) -> Result<Vec<Entry>, Error> {
    let log = utf8(std::fs::read(log)?)?;
    let entry = |(session, sql): (&str, &str)| Entry {
        session: session.to_owned(),
        event: Event::Executed(sql.to_owned()),
    };
    Ok(log.split('\0').filter_map(|text| text.split_once(' ')).map(entry).collect())
}

pub(super) fn names() -> Names {
    Names { catalog_tables: CATALOG_TABLES.map(str::to_owned).into(), ..Names::default() }
}
