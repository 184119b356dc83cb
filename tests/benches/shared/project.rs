//! A project's directory, with a database and the agent that `init` starts.

use anyhow::{Result, ensure};
use lockstep_tests::agent::free_address;
use lockstep_tests::shard::Shards;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

/// Its agent is stopped when it is dropped.
pub(crate) struct Project {
    pub(crate) directory: PathBuf,
    program: PathBuf,
    dsn: String,
}

impl Project {
    pub(crate) async fn create(shards: &Shards, name: &str, program: &Path) -> Result<Self> {
        shards.create(name, 1).await;
        let directory = shards.directory().join(name);
        std::fs::create_dir(&directory)?;
        Ok(Self { directory, program: program.to_owned(), dsn: shards.agent_dsn(name) })
    }

    /// `migrate` is the framework's command, if the migrations are code.
    pub(crate) fn init(&self, migrate: &[String]) -> Result<()> {
        let mut init = self.command("init --app shop --release 0 --user shop_app");
        for listener in ["client", "peer", "management"] {
            init.arg(format!("--listen-{listener}={}", free_address()?));
        }
        seconds(init.arg(&self.dsn).arg("--").args(migrate)).map(drop)
    }

    /// Returns the seconds that it took.
    pub(crate) fn run(&self, arguments: &str) -> Result<f64> {
        seconds(&mut self.command(arguments))
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.args(arguments.split(' ')).current_dir(&self.directory);
        command
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        if let Ok(process) = std::fs::read_to_string(self.directory.join(".lockstep/agent.pid")) {
            let _ = Command::new("kill").args(["-KILL", process.trim()]).status();
        }
    }
}

/// How long a command takes to succeed.
pub(crate) fn seconds(command: &mut Command) -> Result<f64> {
    let begun = Instant::now();
    let output = command.stdin(Stdio::null()).output()?;
    let said = [output.stdout, output.stderr].concat();
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&said));
    Ok(begun.elapsed().as_secs_f64())
}
