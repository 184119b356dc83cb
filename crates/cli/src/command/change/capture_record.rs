//! The project's record of the sources of its last capture.

use super::files;
use crate::failure::Failure;
use crate::project::Project;
use lockstep_capture::Sources;
use std::path::PathBuf;

pub(crate) const FILE: &str = "lockstep.sum";

pub(crate) const CAPTURE_AND_COMMIT: &str = "run `lockstep change capture`, and commit the files";

pub(crate) fn path(project: &Project) -> PathBuf {
    project.root.join(FILE)
}

/// `None` if the project has no such file.
pub(crate) fn read(project: &Project) -> Result<Option<Sources>, Failure> {
    let path = path(project);
    if !path.exists() {
        return Ok(None);
    }
    Sources::parse(&files::text(&path)?).map(Some).map_err(|line| {
        Failure::usage(format!("{}: line {line} is not valid", path.display())).hint(CAPTURE_AND_COMMIT)
    })
}

/// The project's sources as they are now.
pub(crate) fn present(project: &Project) -> Result<Sources, Failure> {
    Sources::find(&project.root, &project.sources).map_err(|error| Failure::usage(error.to_string()))
}
