//! Runs the framework's command with the address of a sandbox.

use crate::Error;
use crate::sandbox::Address;
use std::path::Path;
use std::process::Stdio;

/// Lines of a failed command's output that are shown.
const OUTPUT_LINES_MAX: usize = 20;

/// They would lead libpq to another server, or give the command access to the cluster.
const REMOVED_VARIABLES: [&str; 6] = [
    "PGHOSTADDR",
    "PGSERVICE",
    "LOCKSTEP_TOKEN",
    "LOCKSTEP_TOKEN_FILE",
    "LOCKSTEP_OPERATOR_TOKEN",
    "LOCKSTEP_OPERATOR_TOKEN_FILE",
];

/// So that two runs send the same statements. Python's order of sets depends on the seed.
const FIXED_VARIABLES: [(&str, &str); 2] = [("PYTHONHASHSEED", "0"), ("TZ", "UTC")];

/// A framework's migrate command.
#[derive(Clone, Copy, Debug)]
pub struct Command<'a> {
    /// The program and its arguments, with placeholders.
    pub words: &'a [String],
    /// Where it runs, relative to the working directory.
    pub directory: &'a Path,
}

impl Command<'_> {
    pub(crate) async fn run(self, address: &Address) -> Result<(), Error> {
        let placeholders = address.placeholders();
        let mut words = self.words.iter().map(|word| {
            placeholders.iter().fold(word.clone(), |word, (placeholder, value)| word.replace(placeholder, value))
        });
        let program = words.next().unwrap_or_default();
        let mut command = tokio::process::Command::new(&program);
        command
            .args(words)
            .current_dir(Path::new(".").join(self.directory))
            .stdin(Stdio::null())
            .kill_on_drop(true);
        command.envs(FIXED_VARIABLES).envs(address.variables());
        for name in REMOVED_VARIABLES {
            command.env_remove(name);
        }

        let ended = command.output().await.map_err(|source| Error::NotStarted { program, source })?;
        if ended.status.success() {
            return Ok(());
        }
        let printed = [ended.stdout, ended.stderr].map(|bytes| last_lines(&String::from_utf8_lossy(&bytes)));
        Err(Error::CommandFailed { status: ended.status, output: printed.join("\n").trim().to_owned() })
    }
}

fn last_lines(text: &str) -> String {
    let lines = Vec::from_iter(text.trim().lines());
    lines[lines.len().saturating_sub(OUTPUT_LINES_MAX)..].join("\n")
}
