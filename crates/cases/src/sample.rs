//! The cases that `cargo xtask test` runs on real servers, as `tests/cases/sample.txt` lists them.

use crate::case::root;
use crate::{Case, ENGINES, Kind};
use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use std::path::Path;

const LIST: &str = "tests/cases/sample.txt";

/// The sample of an engine.
///
/// # Errors
///
/// The list names a file that is no case of its section's engine.
pub fn of(engine: Engine) -> Result<Vec<Case>> {
    let cases = Kind::ALL.into_iter().map(|kind| Case::all(kind, engine)).collect::<Result<Vec<_>>>()?.concat();
    let list = std::fs::read_to_string(root().join(LIST))?;
    let is_title = |line: &str| ENGINES.iter().any(|engine| line == format!("[{engine}]"));
    let section = list.lines().skip_while(|line| *line != format!("[{engine}]")).skip(1);
    let lines = section.take_while(|line| !is_title(line));

    let find = |path: &str| {
        let case = cases.iter().find(|case| case.path().as_deref() == Some(Path::new(path)));
        case.cloned().with_context(|| format!("{LIST}: {engine} has no case {path}"))
    };
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(find).collect()
}
