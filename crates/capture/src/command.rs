//! Runs the framework's command with the address of a database.

use crate::Error;
use crate::address::Address;
use std::path::Path;
use std::process::Stdio;

/// Lines of a failed command's output that are shown.
const OUTPUT_LINES_MAX: usize = 20;

/// They would colour the output, or lead libpq to another server.
const REMOVED_VARIABLES: [&str; 3] = ["FORCE_COLOR", "PGHOSTADDR", "PGSERVICE"];

/// They would give a project's code access to the cluster. The pipelines in `deploy/ci` keep a secret in the last two.
pub const TOKEN_VARIABLES: [&str; 4] =
    ["LOCKSTEP_TOKEN", "LOCKSTEP_TOKEN_FILE", "LOCKSTEP_OPERATOR_TOKEN", "LOCKSTEP_OPERATOR_TOKEN_FILE"];

const FIXED_VARIABLES: [(&str, &str); 7] = [
    // So that two runs send the same statements. Python's order of sets depends on the seed.
    ("PYTHONHASHSEED", "0"),
    ("TZ", "UTC"),
    // In a pipeline, Knex colours its output even without a terminal.
    ("NO_COLOR", "1"),
    // Rails's preloader would run the command in a process with older settings, and without Lockstep's files.
    ("DISABLE_SPRING", "1"),
    // MikroORM would leave a snapshot of each throwaway database among the migrations.
    ("MIKRO_ORM_MIGRATIONS_SNAPSHOT_ON_MIGRATE", "false"),
    // With `NODE_ENV=test`, Kysely would list nothing.
    ("CONSOLA_LEVEL", "3"),
    // A run on a throwaway database is nothing to report.
    ("PRISMA_DISABLE_TELEMETRY", "1"),
];

/// A framework's migrate command.
#[derive(Clone, Copy, Debug)]
pub struct Command<'a> {
    /// The program and its arguments, with placeholders.
    pub words: &'a [String],
    /// Where it runs, relative to the working directory.
    pub directory: &'a Path,
}

impl Command<'_> {
    /// Returns its standard output.
    pub(crate) async fn run(self, address: &Address) -> Result<String, Error> {
        let placeholders = address.placeholders();
        // `env PYTHONPATH=...` would hide our modules.
        let python_folders =
            String::from_iter(address.python_folders.iter().map(|folder| format!("{}:", folder.display())));
        let mut words = self.words.iter().map(|word| {
            let word = word
                .strip_prefix("PYTHONPATH=")
                .map_or_else(|| word.clone(), |own| format!("PYTHONPATH={python_folders}{own}"));
            placeholders.iter().fold(word, |word, (placeholder, value)| word.replace(placeholder, value))
        });
        let program = words.next().unwrap_or_default();
        let mut command = tokio::process::Command::new(&program);
        command
            .args(words)
            .current_dir(Path::new(".").join(self.directory))
            .stdin(Stdio::null())
            .kill_on_drop(true);
        command.envs(FIXED_VARIABLES).envs(address.environment());
        for name in REMOVED_VARIABLES.into_iter().chain(TOKEN_VARIABLES) {
            command.env_remove(name);
        }

        let ended = command.output().await.map_err(|source| Error::NotStarted { program, source })?;
        if ended.status.success() {
            return Ok(String::from_utf8_lossy(&ended.stdout).into_owned());
        }
        let printed = [ended.stdout, ended.stderr].map(|bytes| last_lines(&String::from_utf8_lossy(&bytes)));
        Err(Error::CommandFailed { status: ended.status, output: printed.join("\n").trim().to_owned() })
    }
}

fn last_lines(text: &str) -> String {
    // Node.js, Ruby and Rake print the error first, and then its callers.
    let is_caller = |line: &str| {
        line.starts_with("    at ")
            || line.starts_with("\tfrom ")
            || (line.contains(":in ") && line.ends_with('\'') && !line.contains("': "))
    };
    let lines = Vec::from_iter(text.trim().lines().filter(|line| !is_caller(line)));
    lines[lines.len().saturating_sub(OUTPUT_LINES_MAX)..].join("\n")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_long_stack_does_not_hide_the_error() {
        for caller in ["    at load (node:internal/modules:1:2)\n", "\tfrom a.rb:1:in 'up'\n"] {
            assert_eq!(super::last_lines(&format!("Error: no module\n{}", caller.repeat(50))), "Error: no module");
        }
    }
}
