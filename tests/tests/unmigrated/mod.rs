//! A cluster of the first format, unpacked from its fixture.

use lockstep_client::{Client, Options, view};
use lockstep_core::Engine;
use lockstep_tests::agent::{Agent, free_address, program};
use lockstep_tests::cluster::node;
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

pub(crate) fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("released/format-1")
}

/// What the program printed, and its exit code.
#[derive(Debug)]
pub(crate) struct Ran {
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ran {
    pub(crate) fn of(command: &mut Command) -> Self {
        let output = command.output().expect("the program starts");
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        Self { code: output.status.code(), stdout, stderr }
    }

    #[track_caller]
    pub(crate) fn succeeds(self) -> Self {
        assert_eq!(self.code, Some(0), "{self:#?}");
        self
    }

    #[track_caller]
    pub(crate) fn fails(self, code: i32, message: &str) {
        assert!(self.code == Some(code) && self.stderr.contains(message), "expected {code}, {message}: {self:#?}");
    }

    #[track_caller]
    pub(crate) fn json(self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {self:#?}"))
    }
}

/// Agents are numbered from 1.
pub(crate) struct Fixture {
    agents: Vec<Agent>,
    pub(crate) shards: Shards,
    /// In the repository.
    pub(crate) source: PathBuf,
    directory: TempDir,
}

impl Fixture {
    pub(crate) async fn unpack(name: &str, engine: Engine) -> Self {
        let (source, directory) = (fixtures().join(name), tempfile::tempdir().expect("there is room"));
        let archive = source.join("cluster.tar.gz");
        Ran::of(Command::new("tar").args(["--no-same-owner", "-xzf"]).arg(archive).current_dir(&directory))
            .succeeds();
        let shards = Shards::start(engine, directory.path());
        let mut fixture = Self { agents: Vec::new(), shards, source, directory };

        while let name = node(fixture.agents.len() + 1)
            && fixture.path(&name).exists()
        {
            fixture.restore_database(&name).await;
            let data = fixture.add_agent().data_directory();
            fs::rename(fixture.path(&name).join("data"), data).expect("the archive has a data directory");
        }
        fixture
    }

    async fn restore_database(&self, name: &str) {
        let empty = match self.shards.engine {
            Engine::Sqlite => return,
            Engine::Postgres => "DROP TABLE users; DROP SCHEMA lockstep",
            Engine::Mariadb | Engine::Mysql => "DROP TABLE users",
        };
        // With the roles and rights that the docs recommend.
        self.shards.create(name, 1).await;
        let dump = fs::read_to_string(self.path(&format!("{name}.sql"))).expect("the archive has a dump");
        self.sql(name, &format!("{empty}; {dump}")).await;
    }

    /// The next agent, with an empty data directory.
    pub(crate) fn add_agent(&mut self) -> &Agent {
        let name = node(self.agents.len() + 1);
        let settings = toml::Table::from_iter([("database".to_owned(), self.shards.settings(&name))]);
        let peer = free_address().expect("a port is free");
        let agent =
            Agent::prepare(&name, &self.path("agents").join(&name), peer, settings).expect("there is room");
        fs::remove_file(agent.data_directory().join("admin-token")).expect("it was prepared");
        self.agents.push(agent);
        self.agent(self.agents.len())
    }

    pub(crate) fn agent(&self, number: usize) -> &Agent {
        &self.agents[number - 1]
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// As an administrator.
    pub(crate) async fn sql(&self, name: &str, sql: &str) {
        self.shards.connect(name).await.batch(sql).await.unwrap_or_else(|error| panic!("{name}: {error}"));
    }

    /// The program with these words, and no token.
    pub(crate) fn command(&self, words: &str) -> Command {
        let mut command = Command::new(program().expect("it was built"));
        command
            .args(words.split(' '))
            .current_dir(&self.directory)
            .env("HOME", self.directory.path())
            .stdin(Stdio::null());
        command.env("LOCKSTEP_ENDPOINTS", self.agent(1).client_address.to_string());
        command
    }

    /// The program with the settings of an agent.
    pub(crate) fn command_at(&self, number: usize, words: &str) -> Command {
        let mut command = self.command(words);
        command.arg("--config").arg(self.agent(number).configuration());
        command
    }

    pub(crate) fn run_at(&self, number: usize, words: &str) -> Ran {
        Ran::of(&mut self.command_at(number, words))
    }

    fn admin_token(&self) -> PathBuf {
        self.agent(1).data_directory().join("admin-token")
    }

    /// Calls the cluster as its administrator.
    pub(crate) fn call(&self, words: &str) -> Ran {
        Ran::of(self.command(words).args(["--output", "json", "--token-file"]).arg(self.admin_token()))
    }

    /// Migrates all agents, starts the first, and lets the others join it.
    pub(crate) async fn migrate_and_start(&mut self) -> view::ClusterStatus {
        self.run_at(1, "cluster migrate --first").succeeds();
        self.start_first(&[]);
        for number in 2..=self.agents.len() {
            self.run_at(number, "cluster migrate").succeeds();
            self.join(number).await;
        }
        self.wait_active(self.agents.len()).await
    }

    pub(crate) fn start_first(&mut self, environment: &[(&str, &str)]) {
        self.agents[0].start(environment).expect("the agent starts");
    }

    /// The variables with which an agent joins the first.
    pub(crate) async fn joining(&self) -> [(&'static str, String); 3] {
        let client = self.client().await;
        let token =
            wait::until("a join token", async || client.issue_join_token(Duration::from_secs(600)).await).await;
        [
            ("LOCKSTEP_CLUSTER_JOIN", self.agent(1).peer_address.to_string()),
            ("LOCKSTEP_CLUSTER_JOIN_TOKEN", token.join_token),
            ("LOCKSTEP_CLUSTER_REPLACE", "true".to_owned()),
        ]
    }

    pub(crate) async fn join(&mut self, number: usize) {
        let joining = self.joining().await;
        let environment = joining.each_ref().map(|(name, value)| (*name, value.as_str()));
        self.agents[number - 1].start(&environment).expect("the agent starts");
    }

    /// Waits until so many nodes are active at the addresses of this test, each after it has compared its schema.
    pub(crate) async fn wait_active(&self, count: usize) -> view::ClusterStatus {
        let client = self.client().await;
        let is_back = |member: &&view::Member| {
            let is_its = |agent: &Agent| agent.client_address.to_string() == member.agent.addresses.client;
            member.node.is_active() && self.agents.iter().any(is_its)
        };
        wait::until("the nodes are active", async || match client.status().await {
            Ok(status) if status.members.iter().filter(is_back).count() == count => Ok(status),
            other => Err(format!("{other:#?}")),
        })
        .await
    }

    async fn client(&self) -> Client {
        let token = wait::until("the first token", async || fs::read_to_string(self.admin_token())).await;
        let options = Options::new([self.agent(1).client_address.to_string()]).with_token(token.trim());
        Client::connect(options.expect("a token")).await.expect("the options are right")
    }

    /// What the old program answered.
    pub(crate) fn answer(&self, words: &str) -> Value {
        let file = self.source.join("answers").join(format!("{}.json", words.replace(' ', "-")));
        serde_json::from_slice(&fs::read(file).expect("the fixture has the answer")).expect("it is JSON")
    }
}

/// The content of every file below a folder.
pub(crate) fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(folder).expect("the folder exists") {
        let entry = entry.expect("it can be listed");
        let name = PathBuf::from(entry.file_name());
        if entry.path().is_dir() {
            found.extend(files(&entry.path()).into_iter().map(|(inner, content)| (name.join(inner), content)));
        } else {
            found.insert(name, fs::read(entry.path()).expect("it can be read"));
        }
    }
    found
}
