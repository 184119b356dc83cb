//! Updates a live cluster from an earlier commit to the working tree. The story is in `tests/src/update.rs`.

use crate::chore::{TEST_FEATURES, command, run};
use crate::earlier::{self, Profile};
use crate::servers;
use anyhow::{Context, Result};
use std::path::Path;

/// The oldest commit whose clusters are updated while they run.
pub(crate) const OLDEST_COMMIT: &str = "b42eec03";

/// `program`: the earlier program, if it is already built.
pub(crate) fn update(commit: &str, program: Option<&Path>, engine: &str) -> Result<()> {
    let old = match program {
        Some(path) => {
            path.canonicalize().with_context(|| format!("cannot find the program {}", path.display()))?
        }
        None => earlier::program(commit, Profile::Debug)?,
    };
    if engine != "sqlite" {
        servers::set_up()?;
    }
    // With the features of the tests, so that their build is reused.
    let build = ["build", "--workspace", "--bin", "lockstep", "--example", "update"];
    run(&mut command("cargo", &build, &TEST_FEATURES))?;
    let example = std::env::current_exe()?.with_file_name("examples/update");
    run(std::process::Command::new(example).arg(old).arg(engine))
}
