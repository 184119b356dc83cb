//! A project's folder, in which commands run as a newcomer types them: with no flag or variable for the cluster.

use lockstep_core::Engine;
use lockstep_database::plain::{self, Connection};
use lockstep_tests::agent::{free_address, program};
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// A project named `shop` and its databases. Its agent is killed when it is dropped.
pub(crate) struct Shop {
    pub(crate) shards: Shards,
    pub(crate) urls: Vec<String>,
    /// For clients, peers and management.
    pub(crate) addresses: [SocketAddr; 3],
    pub(crate) root: PathBuf,
    /// For every command.
    pub(crate) variables: Vec<(&'static str, String)>,
    _directory: TempDir,
}

impl Shop {
    /// Each database has the table `users`, and the agent has the documented rights.
    pub(crate) async fn new(engine: Engine, nodes: &[&str]) -> Self {
        Self::with(engine, nodes, false).await
    }

    pub(crate) async fn with(engine: Engine, nodes: &[&str], has_statistics: bool) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let shards = Shards::start_with(engine, directory.path(), has_statistics);
        for node in nodes {
            shards.create(node, 3).await;
        }
        let root = directory.path().join("shop");
        fs::create_dir_all(root.join(".git")).unwrap();
        let urls = nodes.iter().map(|node| shards.agent_dsn(node)).collect();
        Self {
            shards,
            urls,
            addresses: [(); 3].map(|()| free_address().unwrap()),
            root,
            variables: Vec::new(),
            _directory: directory,
        }
    }

    pub(crate) fn write(&self, path: &str, text: &str) {
        let path = self.root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root.join(path)).unwrap()
    }

    pub(crate) async fn sql(&self, nodes: &[&str], sql: &str) {
        for node in nodes {
            self.shards.connect(node).await.batch(sql).await.unwrap();
        }
    }

    pub(crate) fn command(&self) -> Command {
        let mut command = Command::new(program().unwrap());
        command
            .current_dir(&self.root)
            .env("HOME", &self.root)
            .env("LOCKSTEP_TIMEOUT", "120s")
            .envs(self.variables.iter().cloned())
            .stdin(Stdio::null());
        for (key, address) in ["CLIENT", "PEER", "MANAGEMENT"].iter().zip(self.addresses) {
            command.env(format!("LOCKSTEP_LISTEN_{key}"), address.to_string());
        }
        command
    }

    #[track_caller]
    pub(crate) fn run(&self, line: &str, code: i32, expected: &str) -> String {
        check(self.command().args(line.split_whitespace()), code, expected)
    }

    /// Repeats a command with the flags that its messages offer, until it exits with `code`. Returns the output of each attempt.
    #[track_caller]
    pub(crate) fn accepting(&self, line: &str, code: i32) -> Vec<String> {
        let (mut line, mut said) = (line.to_owned(), Vec::new());
        loop {
            let output = self.command().args(line.split_whitespace()).output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            let flags = text.lines().find_map(|line| Some(line.split_once("to accept it, add: ")?.1.to_owned()));
            said.push(text);
            match flags.as_ref().filter(|flags| !line.contains(*flags)) {
                _ if output.status.code() == Some(code) && flags.is_none() => return said,
                Some(flags) => line = format!("{line} {flags}"),
                None => panic!("{line}: {}\n{}", output.status, said.join("\n")),
            }
        }
    }

    #[track_caller]
    pub(crate) fn init(&self, more: &[&str], code: i32, expected: &str) -> String {
        check(self.command().arg("init").args(&self.urls).args(more), code, expected)
    }

    /// Runs `init`, and returns a connection of the application once the agent has seen it.
    pub(crate) async fn start_release_1(&self) -> Connection {
        let pool = plain::connect(self.shards.engine, &self.shards.application_dsn("eu")).await.unwrap();
        self.init(&["--release", "1", "--user", "shop_app"], 0, "--old-release-stopped");
        let is_seen = async || {
            Some(self.run("release list", 0, "")).filter(|list| !list.contains(" eu ")).map_or(Ok(()), Err)
        };
        wait::until("the release is seen", is_seen).await;
        pool
    }

    /// An `init` that must fail, and write nothing.
    #[track_caller]
    pub(crate) fn refuses(&self, more: &[&str], code: i32, expected: &str) -> String {
        let entries = || fs::read_dir(&self.root).unwrap().count();
        let before = entries();
        let output = self.init(more, code, expected);
        assert_eq!(entries(), before, "{output}");
        output
    }

    /// The names of the cluster's changes, oldest first.
    pub(crate) fn changes(&self) -> String {
        let changes: Vec<serde_json::Value> =
            serde_json::from_str(&self.run("change list -o json -q", 0, "")).unwrap();
        Vec::from_iter(changes.iter().rev().map(|change| change["name"].as_str().unwrap())).join(" ")
    }

    pub(crate) fn kill_agent(&self) {
        let file = self.root.join(".lockstep/agent.pid");
        let Ok(id) = fs::read_to_string(&file) else { return };
        let _ = Command::new("kill").args(["-KILL", id.trim()]).status();
        let _ = fs::remove_file(file);
    }

    /// Kills the agent, and waits until another one can take its ports.
    pub(crate) async fn stop_agent(&self) {
        self.kill_agent();
        let is_free =
            |address: &SocketAddr| TcpListener::bind(address).map(drop).map_err(|error| error.to_string());
        wait::until("the agent's ports are free", async || self.addresses.iter().try_for_each(is_free)).await;
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        if std::thread::panicking() && self.root.join(".lockstep/agent.pid").exists() {
            let why = self.command().args(["cluster", "why", "--timeout", "5s"]).output();
            eprintln!("{}", String::from_utf8_lossy(&why.map(|why| why.stdout).unwrap_or_default()));
        }
        self.kill_agent();
    }
}

/// Runs a command, and returns all its output.
#[track_caller]
pub(crate) fn check(command: &mut Command, code: i32, expected: &str) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(
        output.status.code() == Some(code) && text.contains(expected),
        "{command:?}: {}\n{text}",
        output.status
    );
    text
}
