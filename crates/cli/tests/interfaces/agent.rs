//! A cluster of one agent on SQLite, and the real program to command it.

use lockstep_agent::{Agent, Config};
use lockstep_core::Engine;
use lockstep_database::plain;
use std::path::Path;
use std::process::{Command, Output};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::runtime::Runtime;

const PATIENCE: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

const SETTINGS: &str = r#"
name = "shard"
data_dir = "data"
listen = { client = "127.0.0.1:0", peer = "127.0.0.1:0", management = "127.0.0.1:0" }
cluster = { bootstrap = true }
throttle = { free_disk = "off" }
"#;

pub(crate) struct Cluster {
    agent: Option<Agent>,
    pub(crate) endpoint: String,
    pub(crate) management: String,
    pub(crate) runtime: Runtime,
    folder: TempDir,
}

impl Cluster {
    /// `settings` are more lines for `agent.toml`.
    pub(crate) fn start(settings: &str) -> Self {
        Self::with_databases(&[("shard", "")], settings)
    }

    /// Each database has a name and a schema.
    pub(crate) fn with_databases(databases: &[(&str, &str)], settings: &str) -> Self {
        let (folder, runtime) = (tempfile::tempdir().unwrap(), Runtime::new().unwrap());
        let tables = databases.iter().map(|(name, schema)| {
            let dsn = folder.path().join(format!("{name}.db")).display().to_string();
            std::fs::write(&dsn, "").unwrap();
            let connection = runtime.block_on(plain::connect(Engine::Sqlite, &dsn)).unwrap();
            runtime.block_on(connection.batch(schema)).unwrap();
            format!("{{ name = '{name}', engine = 'sqlite', dsn = '{dsn}' }}")
        });
        let (file, tables) = (folder.path().join("agent.toml"), Vec::from_iter(tables).join(", "));
        std::fs::write(&file, format!("{SETTINGS}database = [{tables}]\n{settings}")).unwrap();

        let agent = runtime.block_on(Agent::start(Config::load(Some(&file), [], []).unwrap().config)).unwrap();
        let (endpoint, management) = (agent.client_address().to_string(), agent.management_address().to_string());
        let cluster = Self { agent: Some(agent), endpoint, management, runtime, folder };
        until("the agent has its node", || cluster.try_run("node show shard").status.success().then_some(()));
        cluster
    }

    pub(crate) fn stop(&mut self) {
        if let Some(agent) = self.agent.take() {
            self.runtime.block_on(agent.shutdown());
        }
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn admin_token(&self) -> String {
        std::fs::read_to_string(self.folder().join("data/admin-token")).unwrap().trim().to_owned()
    }

    /// Submits a change that creates a table of the same name, and waits until it is applied.
    pub(crate) fn create_table(&self, name: &str) {
        let statement = format!("CREATE TABLE {name} (id integer PRIMARY KEY, mail text);");
        std::fs::write(self.folder().join(format!("{name}.sql")), statement).unwrap();
        self.run(&format!("change apply {name}.sql --yes --no-rehearsal"));
    }

    /// Returns the JSON that the command has printed.
    pub(crate) fn run(&self, line: &str) -> String {
        let output = self.try_run(line);
        assert!(output.status.success(), "lockstep {line}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    pub(crate) fn try_run(&self, line: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_lockstep"));
        command.args(line.split(' ')).args(["--output", "json", "--endpoint", &self.endpoint]);
        command.args(["--token-file", "data/admin-token"]).current_dir(self.folder()).output().unwrap()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.stop();
    }
}

pub(crate) fn until<T>(what: &str, mut condition: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + PATIENCE;
    loop {
        if let Some(result) = condition() {
            return result;
        }
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}
