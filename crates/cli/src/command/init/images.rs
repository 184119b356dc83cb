//! Keeps the agent's passwords and keys out of container images. A build reads no `.gitignore`, and `COPY . .` takes the rest.

use super::settings::unwritable;
use crate::failure::Failure;
use crate::local_agent::DIRECTORY;
use crate::output::Output;
use crate::project;
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

const DOCKER_IGNORE: &str = ".dockerignore";

/// A build reads such a file instead of [`DOCKER_IGNORE`]: Podman's, and one that is named after its Dockerfile.
const OVERRIDING_ENDINGS: [&str; 2] = [".containerignore", ".dockerignore"];

/// How many folders deep a Dockerfile with its own ignore file is looked for, as in `deploy/web/`.
const DEPTH_MAX: usize = 2;

/// Adds the agent's directory to the ignore files of every build whose context may hold it: from the project up to the top of its repository.
pub(super) fn exclude_agent(output: Output) -> Result<(), Failure> {
    for context in project::directories_upwards() {
        let mut files = vec![context.join(DOCKER_IGNORE)];
        add_overriding(&context, 0, &mut files);
        for file in files {
            if add_pattern(&file).map_err(|error| unwritable(&file, &error))? {
                output.say(&format!("added {DIRECTORY} to {}, so that no image gets it", file.display()));
            }
        }
    }
    Ok(())
}

fn add_overriding(folder: &Path, depth: usize, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(Path::new(".").join(folder)).into_iter().flatten().flatten() {
        let (name, path) = (entry.file_name().to_string_lossy().into_owned(), folder.join(entry.file_name()));
        if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            // Without a Dockerfile's name before it, the file belongs to the context of its own folder.
            let is_of_other_context = depth > 0 && OVERRIDING_ENDINGS.contains(&name.as_str());
            let overrides = OVERRIDING_ENDINGS.iter().any(|ending| name.ends_with(ending)) && !is_of_other_context;
            files.extend(overrides.then_some(path));
        } else if depth < DEPTH_MAX && ![".git", "node_modules"].contains(&name.as_str()) {
            add_overriding(&path, depth + 1, files);
        }
    }
}

/// Returns false if the file has the pattern, and no exception after it: the last matching line decides.
fn add_pattern(file: &Path) -> std::io::Result<bool> {
    let pattern = format!("**/{DIRECTORY}");
    let text = match fs::read(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        bytes => String::from_utf8_lossy(&bytes?).into_owned(),
    };
    if text.lines().rev().map(str::trim).take_while(|line| !line.starts_with('!')).any(|line| line == pattern) {
        return Ok(false);
    }
    let separator = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    let mut file = fs::File::options().create(true).append(true).open(file)?;
    writeln!(file, "{separator}# Lockstep's agent: database passwords and private keys\n{pattern}")?;
    Ok(true)
}
