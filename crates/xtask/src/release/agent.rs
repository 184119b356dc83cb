//! One agent on SQLite, at which installed clients open sessions.

use super::output;
use anyhow::{Result, bail};
use std::fs::{self, File};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

const START_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Ends when it is dropped.
pub(super) struct Agent {
    process: Child,
    pub(super) endpoint: String,
    /// Of the role `client`.
    pub(super) token: String,
}

impl Agent {
    pub(super) fn start(program: &Path, folder: &Path) -> Result<Self> {
        fs::create_dir(folder)?;
        let (database, log) = (folder.join("shard.db"), folder.join("log"));
        File::create(&database)?;
        let endpoint = TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string();
        let process = Command::new(program)
            .args(["agent", "--name", "shard", "--data-dir", "data", "--cluster-bootstrap"])
            .args(["--listen-client", &endpoint, "--listen-peer", "127.0.0.1:0"])
            .args(["--listen-management", "127.0.0.1:0", "--database-engine", "sqlite", "--database-dsn"])
            .arg(database)
            .current_dir(folder)
            .stderr(File::create(&log)?)
            .spawn()?;
        let mut agent = Self { process, endpoint, token: String::new() };

        let mut create_token = Command::new(program);
        create_token.args(["token", "create", "--name", "shop", "--role", "client"]).current_dir(folder);
        create_token.args(["--endpoint", &agent.endpoint, "--token-file", "data/admin-token"]);
        let deadline = Instant::now() + START_TIMEOUT;
        agent.token = loop {
            match output(&mut create_token) {
                Ok(token) => break token,
                Err(error) if agent.process.try_wait()?.is_some() || Instant::now() > deadline => {
                    bail!("the agent has not started: {error}\n{}", fs::read_to_string(&log)?)
                }
                Err(_) => std::thread::sleep(POLL_INTERVAL),
            }
        };
        Ok(agent)
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // Both fail only if it has already ended.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
