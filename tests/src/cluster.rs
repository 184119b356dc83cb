//! The DSL in which stories are told: a cluster of real agents, each with a database of its own.

use crate::agent::{ADMIN_TOKEN, Agent, free_address};
use crate::network::Network;
use crate::shard::Shards;
use crate::traffic::{Release, SHORT_TTL, TTL, Traffic};
use crate::wait;
use lockstep_client::{Client, Options, PageRequest, view};
use lockstep_core::change::{Spec, Status};
use lockstep_core::{Engine, Version};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;

/// Users on each shard, unless a story says otherwise.
const ROWS: u32 = 2_000;

/// Voters that a cluster has at most, as configured by default.
const VOTERS_MAX: usize = 5;

/// The name of node `number`, counted from 1.
#[must_use]
pub fn node(number: usize) -> String {
    format!("shard-{number}")
}

/// A cluster in processes of its own. Killed when dropped.
#[derive(Debug)]
pub struct Cluster {
    pub shards: Shards,
    /// Between its agents.
    pub network: Network,
    /// Its agents, by name.
    pub agents: BTreeMap<String, Agent>,
    /// The program of the agents that join, of traffic, and of [`Cluster::program`].
    pub(crate) executable: PathBuf,
    /// Tables of every agent's configuration, beside those that a story does not care for.
    tables: toml::Table,
    /// The databases of each agent, beside the one with its own name.
    tenants: BTreeMap<String, Vec<String>>,
    /// Users on each shard that is added.
    pub(crate) rows: u32,
    /// Run on each shard that is added.
    scripts: Vec<String>,
    next_row: i64,
    expected_errors: Vec<String>,
    directory: TempDir,
}

impl Cluster {
    /// A cluster of `nodes` nodes, all of them active.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start(engine: Engine, nodes: usize) -> Self {
        Self::start_with(engine, nodes, ROWS, toml::Table::new()).await
    }

    /// As [`Cluster::start`], with so many users on each shard and these keys in the table `raft` of the configuration.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start_with(engine: Engine, nodes: usize, rows: u32, raft: toml::Table) -> Self {
        let tables = toml::Table::from_iter([("raft".to_owned(), raft.into())]);
        Self::start_configured(engine, nodes, rows, tables).await
    }

    /// As [`Cluster::start`], with so many users on each shard and these tables in the configuration of every agent.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start_configured(engine: Engine, nodes: usize, rows: u32, tables: toml::Table) -> Self {
        Self::start_on(engine, false, nodes, rows, tables).await
    }

    /// A cluster whose agents watch connections, and ignore those of the administrator. A client counts as gone after `gone_after`, e.g. `1s`.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start_watching(engine: Engine, has_statistics: bool, nodes: usize, gone_after: &str) -> Self {
        let tables = toml::toml! {
            [clients]
            interval = "200ms"
            gone_after = gone_after
        };
        let cluster = Self::start_on(engine, has_statistics, nodes, 100, tables).await;
        let administrator = if engine == Engine::Postgres { "postgres" } else { "root" };
        let (code, said) =
            cluster.program(&["connection", "ignore", "--user", administrator, "--reason", "the test"]).await;
        assert_eq!(code, Some(0), "{said}");
        cluster
    }

    async fn start_on(engine: Engine, has_statistics: bool, nodes: usize, rows: u32, tables: toml::Table) -> Self {
        let executable = crate::agent::program().unwrap_or_else(|error| panic!("{error:#}"));
        Self::start_executable(executable, engine, has_statistics, nodes, rows, tables).await
    }

    /// A cluster whose agents run this program.
    pub(crate) async fn start_executable(
        executable: PathBuf,
        engine: Engine,
        has_statistics: bool,
        nodes: usize,
        rows: u32,
        tables: toml::Table,
    ) -> Self {
        let shards = |directory: &Path| Shards::start_with(engine, directory, has_statistics);
        Self::without_agents(executable, shards, rows, tables).start_agents(nodes).await
    }

    /// A cluster of one node. Each node's database gets these scripts before its agent starts.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start_on_schema(engine: Engine, scripts: Vec<String>) -> Self {
        let executable = crate::agent::program().unwrap_or_else(|error| panic!("{error:#}"));
        let mut cluster =
            Self::without_agents(executable, |directory| Shards::start(engine, directory), 1, toml::Table::new());
        cluster.scripts = scripts;
        cluster.start_agents(1).await
    }

    /// A cluster of one node, on a server that syncs each commit.
    ///
    /// # Panics
    ///
    /// When it does not come up.
    pub async fn start_durable(engine: Engine) -> Self {
        let executable = crate::agent::program().unwrap_or_else(|error| panic!("{error:#}"));
        let shards = |directory: &Path| Shards::start_durable(engine, directory);
        Self::without_agents(executable, shards, 1, toml::Table::new()).start_agents(1).await
    }

    fn without_agents(
        executable: PathBuf,
        start_shards: impl FnOnce(&Path) -> Shards,
        rows: u32,
        tables: toml::Table,
    ) -> Self {
        let directory = tempfile::tempdir().expect("there is room for temporary files");
        Self {
            scripts: Vec::new(),
            shards: start_shards(directory.path()),
            network: Network::default(),
            agents: BTreeMap::new(),
            executable,
            tables,
            tenants: BTreeMap::new(),
            rows,
            next_row: 1_000_000_000,
            expected_errors: Vec::new(),
            directory,
        }
    }

    async fn start_agents(mut self, nodes: usize) -> Self {
        self.add(&node(1), [("bootstrap".to_owned(), true.into())].into_iter().collect(), &[]).await;
        self.wait_status("the first node is active", |status| active(status) == 1).await;
        for number in 2..=nodes {
            self.join(&node(number)).await;
        }
        // Until all voters are in, the loss of the first one can be the loss of the quorum.
        self.wait_status("all nodes are active, and voters as far as there is need", |status| {
            is_whole(status, nodes)
        })
        .await;
        self
    }

    /// A new node with a new database, which joins through the first agent that runs. Does not wait for it.
    ///
    /// # Panics
    ///
    /// When no token is to be had or the agent cannot be started.
    pub async fn join(&mut self, name: &str) {
        self.join_with(name, &[]).await;
    }

    /// As [`Cluster::join`], with the agent's environment.
    ///
    /// # Panics
    ///
    /// As [`Cluster::join`].
    pub async fn join_with(&mut self, name: &str, environment: &[(&str, &str)]) {
        let settings = self.joining().await;
        self.add(name, settings, environment).await;
    }

    /// A new node before a server that follows the one of node `primary`. Does not wait for it.
    ///
    /// # Panics
    ///
    /// When the engine does not replicate, or as [`Cluster::join`].
    pub async fn join_replica(&mut self, name: &str, primary: &str) {
        self.shards.replicate(name, primary).await;
        self.join_existing(name, &[("LOCKSTEP_DATABASE_ROLE", "replica")]).await;
    }

    /// As [`Cluster::join_with`], for a database that exists.
    pub async fn join_existing(&mut self, name: &str, environment: &[(&str, &str)]) {
        let joining = self.joining().await;
        self.add_agent(name, joining, environment).await;
    }

    /// What the table `cluster` of a joining agent's configuration holds.
    async fn joining(&self) -> toml::Table {
        let client = self.client().await;
        let token =
            wait::until("a join token", async || client.issue_join_token(Duration::from_secs(600)).await).await;
        let via = self.agents.values().find(|agent| agent.is_running()).expect("an agent runs");
        // Where others reach it: an agent that is cut off must not get past the proxy.
        let status = self.wait_status("it is a member", |status| member(status, &via.name).is_some()).await;
        let peer = &member(&status, &via.name).expect("it is a member").agent.addresses.peer;
        let peers = vec![toml::Value::from(peer.clone())];
        toml::Table::from_iter([
            ("join".to_owned(), toml::Value::Array(peers)),
            ("join_token".to_owned(), token.join_token.into()),
        ])
    }

    async fn add(&mut self, name: &str, cluster: toml::Table, environment: &[(&str, &str)]) {
        self.shards.create(name, self.rows).await;
        for script in &self.scripts {
            self.sql(name, script).await;
        }
        self.add_agent(name, cluster, environment).await;
    }

    async fn add_agent(&mut self, name: &str, cluster: toml::Table, environment: &[(&str, &str)]) {
        let listen = free_address().expect("a port is free");
        let reached = self.network.proxy(name, listen).await.expect("a port is free");
        let directory = self.directory.path().join(name);
        let settings = self.settings(name, &cluster, &reached.to_string());
        let mut agent =
            Agent::prepare(name, &directory, listen, settings).expect("the configuration can be written");
        agent.executable.clone_from(&self.executable);
        self.agents.insert(name.to_owned(), agent);
        self.start_agent(name, environment);
    }

    fn settings(&self, name: &str, cluster: &toml::Table, advertised_peer: &str) -> toml::Table {
        let table = |pairs: &[(&str, String)]| -> toml::Value {
            let pairs = pairs.iter().map(|(key, value)| ((*key).to_owned(), value.clone().into()));
            toml::Value::Table(pairs.collect())
        };
        let mut settings = toml::Table::from_iter([
            ("cluster".to_owned(), toml::Value::Table(cluster.clone())),
            ("database".to_owned(), self.databases(name)),
            ("advertise".to_owned(), table(&[("peer", advertised_peer.to_owned())])),
            ("log".to_owned(), table(&[("format", "json".to_owned())])),
        ]);
        settings.extend(self.tables.clone());
        settings
    }

    fn databases(&self, agent: &str) -> toml::Value {
        let own = self.shards.settings(agent);
        let Some(tenants) = self.tenants.get(agent) else { return own };
        toml::Value::Array(
            [own].into_iter().chain(tenants.iter().map(|name| self.shards.settings(name))).collect(),
        )
    }

    /// Kills an agent, and starts it with these databases beside its own.
    ///
    /// # Panics
    ///
    /// When it does not run.
    pub fn restart_with_tenants(&mut self, agent: &str, tenants: &[&str]) {
        self.kill(agent);
        self.configure_tenants(agent, tenants);
        self.start_agent(agent, &[]);
    }

    /// Has a running agent reload its settings, with these databases beside its own.
    ///
    /// # Panics
    ///
    /// When it does not run.
    pub fn reload_with_tenants(&mut self, agent: &str, tenants: &[&str]) {
        self.configure_tenants(agent, tenants);
        self.agent(agent).signal("HUP").expect("it runs");
    }

    fn configure_tenants(&mut self, agent: &str, tenants: &[&str]) {
        self.tenants.insert(agent.to_owned(), tenants.iter().map(ToString::to_string).collect());
        self.configure_databases(agent, self.databases(agent));
    }

    pub(crate) fn configure_databases(&mut self, agent: &str, databases: toml::Value) {
        let written = std::fs::read_to_string(self.agent(agent).configuration()).expect("it was written");
        let mut settings: toml::Table = written.parse().expect("it is TOML");
        settings.insert("database".to_owned(), databases);
        self.agent(agent).configure(settings).expect("the configuration can be written");
    }

    /// Starts an agent that does not run, with these variables in its environment.
    ///
    /// # Panics
    ///
    /// When it cannot be started.
    pub fn start_agent(&mut self, name: &str, environment: &[(&str, &str)]) {
        let process = self.agent(name).start(environment).unwrap_or_else(|error| panic!("{name}: {error:#}"));
        self.network.register(process, name);
    }

    /// Kills an agent as a power cut would.
    ///
    /// # Panics
    ///
    /// When it does not run.
    pub fn kill(&mut self, name: &str) {
        self.agent(name).kill().unwrap_or_else(|error| panic!("{name}: {error:#}"));
    }

    /// Waits until all agents are back after a fault, with everything that was decided. Those that do not run are started, as
    /// their supervisors would.
    pub async fn wait_back(&mut self) {
        let cluster = tokio::sync::Mutex::new(self);
        wait::until("all agents are back", async || cluster.lock().await.bring_back().await).await;
    }

    /// Starts agents that do not run; says who is not back.
    async fn bring_back(&mut self) -> Result<(), String> {
        let names: Vec<String> = self.agents.keys().cloned().collect();
        for name in &names {
            if let Some(status) = self.agent(name).ended().map_err(|error| error.to_string())? {
                println!("         {name} has ended by itself: {status}");
            }
            if !self.agent(name).is_running() {
                self.start_agent(name, &[]);
            }
        }
        let newest = self.client().await.status().await.map_err(|error| error.to_string())?;
        for name in &names {
            let status = self.client_at(name).await.status().await.map_err(|error| format!("{name}: {error}"))?;
            if status.revision < newest.revision || status.leader.is_none() || !is_whole(&status, names.len()) {
                return Err(format!("{name}: {status:#?}"));
            }
        }
        Ok(())
    }

    /// Waits until an agent has ended by itself.
    pub async fn wait_end(&mut self, name: &str) {
        let agent = std::cell::RefCell::new(self.agent(name));
        wait::until(&format!("{name} ends by itself"), async || match agent.borrow_mut().ended() {
            Ok(Some(_)) => Ok(()),
            other => Err(format!("{other:?}")),
        })
        .await;
    }

    /// Kills an agent and takes its data directory away; starts it as a new node before the same database.
    ///
    /// # Panics
    ///
    /// When any of that does not work.
    pub async fn wipe(&mut self, name: &str) {
        self.kill(name);
        self.replace(name).await;
    }

    /// Takes away the data directory of an agent that does not run; starts it as a new node before the same database.
    ///
    /// # Panics
    ///
    /// When any of that does not work.
    pub async fn replace(&mut self, name: &str) {
        let mut joining = self.joining().await;
        joining.insert("replace".to_owned(), true.into());
        let listen = self.agent(name).peer_address;
        let reached = self.network.proxy(name, listen).await.expect("a port is free");
        let settings = self.settings(name, &joining, &reached.to_string());
        let agent = self.agent(name);
        std::fs::remove_dir_all(agent.data_directory()).expect("the data directory is there");
        agent.configure(settings).expect("the configuration can be written");
        self.start_agent(name, &[]);
    }

    /// As [`Cluster::wipe`], and its database is a new one, as it was before the first change.
    ///
    /// # Panics
    ///
    /// When any of that does not work.
    pub async fn wipe_with_database(&mut self, name: &str) {
        self.kill(name);
        self.shards.drop_database(name).await;
        self.shards.create(name, self.rows).await;
        let removed = self.client().await.remove_node(name, "its database is lost", true).await;
        removed.expect("an operator may remove a node");
        self.replace(name).await;
    }

    /// One of the agents.
    ///
    /// # Panics
    ///
    /// When there is none of that name.
    pub fn agent(&mut self, name: &str) -> &mut Agent {
        self.agents.get_mut(name).unwrap_or_else(|| panic!("there is no agent {name}"))
    }

    /// Lets [`Cluster::finish`] accept log lines of level ERROR that contain this text.
    pub fn expect_error(&mut self, text: &str) {
        self.expected_errors.push(text.to_owned());
    }

    /// A client that knows all agents that run.
    ///
    /// # Panics
    ///
    /// When none runs.
    pub async fn client(&self) -> Client {
        let running = self.agents.values().filter(|agent| agent.is_running());
        self.client_of(running.map(|agent| agent.client_address.to_string()).collect()).await
    }

    /// Runs the program as an operator does; its exit code, and what it wrote: to its standard output, and, if that is nothing or it
    /// fails, to its standard error.
    ///
    /// # Panics
    ///
    /// When it cannot be run.
    pub async fn program(&self, arguments: &[&str]) -> (Option<i32>, String) {
        let output = self.program_output(arguments).await;
        let is_answer = output.status.success() && !output.stdout.is_empty();
        let said = if is_answer { output.stdout } else { [output.stdout, output.stderr].concat() };
        (output.status.code(), String::from_utf8_lossy(&said).into_owned())
    }

    /// As [`Cluster::program`], with both streams apart.
    ///
    /// # Panics
    ///
    /// When it cannot be run.
    pub async fn program_output(&self, arguments: &[&str]) -> std::process::Output {
        let mut command = tokio::process::Command::new(&self.executable);
        for agent in self.agents.values() {
            command.args(["--endpoint", &agent.client_address.to_string()]);
        }
        command
            .env("LOCKSTEP_TOKEN", ADMIN_TOKEN)
            .args(arguments)
            .stdin(std::process::Stdio::null())
            .kill_on_drop(true);
        command.output().await.expect("the program starts")
    }

    /// A client that knows one agent only.
    ///
    /// # Panics
    ///
    /// When there is none of that name.
    pub async fn client_at(&self, name: &str) -> Client {
        self.client_of(vec![self.agents[name].client_address.to_string()]).await
    }

    async fn client_of(&self, endpoints: Vec<String>) -> Client {
        let options = Options::new(endpoints).with_token(ADMIN_TOKEN).expect("a token");
        Client::connect(options).await.unwrap_or_else(|error| panic!("{error}"))
    }

    /// Starts a process of a release, which works on the shards of all agents that there are now.
    ///
    /// # Panics
    ///
    /// When its session is refused.
    pub fn traffic(&mut self, instance: &str, release: Release) -> Traffic {
        let (row, arguments) = self.traffic_arguments();
        Traffic::start(&self.executable, instance, release, row, TTL, &arguments)
    }

    /// As [`Cluster::traffic`], with a lease that runs out soon after the last renewal.
    ///
    /// # Panics
    ///
    /// When its session is refused.
    pub fn short_lived_traffic(&mut self, instance: &str, release: Release) -> Traffic {
        let (row, arguments) = self.traffic_arguments();
        Traffic::start(&self.executable, instance, release, row, SHORT_TTL, &arguments)
    }

    fn traffic_arguments(&mut self) -> (i64, Vec<String>) {
        let running = self.agents.values().filter(|agent| agent.is_running());
        let endpoints: Vec<_> = running.map(|agent| agent.client_address.to_string()).collect();
        let mut arguments = vec!["--engine".to_owned(), self.shards.engine.to_string()];
        arguments.extend(["--endpoints".to_owned(), endpoints.join(",")]);
        arguments
            .extend(self.agents.keys().flat_map(|name| ["--shard".to_owned(), self.shards.application_dsn(name)]));
        let row = self.next_row;
        self.next_row += 1;
        (row, arguments)
    }

    /// Hands in a change.
    ///
    /// # Panics
    ///
    /// When it is refused.
    pub async fn submit(&self, spec: Spec) {
        self.client().await.submit(spec).await.unwrap_or_else(|error| panic!("{error}"));
    }

    /// Waits until the cluster's status is as wanted.
    pub async fn wait_status(
        &self,
        what: &str,
        wanted: impl Fn(&view::ClusterStatus) -> bool,
    ) -> view::ClusterStatus {
        let client = self.client().await;
        wait::until(what, async || match client.status().await {
            Ok(status) if wanted(&status) => Ok(status),
            Ok(status) => Err(format!("{status:#?}")),
            Err(error) => Err(error.to_string()),
        })
        .await
    }

    /// Waits until a change is as wanted.
    pub async fn wait_change(
        &self,
        name: &str,
        what: &str,
        wanted: impl Fn(&view::Change) -> bool,
    ) -> view::Change {
        let client = self.client().await;
        wait::until(&format!("{name}: {what}"), async || match client.change(name).await {
            Ok(change) if wanted(&change) => Ok(change),
            Ok(change) => Err(format!("{change:#?}")),
            Err(error) => Err(error.to_string()),
        })
        .await
    }

    /// Waits until a change has come to this status. The deadline starts over whenever a backfill has advanced by a thousand rows.
    pub async fn wait_for(&self, change: &str, status: Status) -> view::Change {
        let rows = |view: &view::Change| view.progress.iter().map(|node| node.work.rows_done).sum::<u64>();
        let mut rows_seen = 0;
        loop {
            let has_moved = |view: &view::Change| view.status == status || rows(view) >= rows_seen + 1_000;
            let view = self.wait_change(change, status.name(), has_moved).await;
            if view.status == status {
                return view;
            }
            rows_seen = rows(&view);
        }
    }

    /// Waits until the step in flight of a change is in this stage of the step with this name.
    pub async fn wait_stage(&self, change: &str, step: &str, stage: &str) -> view::Change {
        let client = self.client().await;
        wait::until_briefly(&format!("{change}: {step} is {stage}"), async || {
            let view = client.change(change).await.map_err(|error| error.to_string())?;
            let found = view
                .in_flight
                .as_ref()
                .map(|flight| (&*view.change.steps[flight.step].step.name, flight.stage.name()));
            if found == Some((step, stage)) {
                Ok(view)
            } else {
                Err(format!("{:?}: {:?}", view.status, view.gate))
            }
        })
        .await
    }

    /// The node that leads now.
    pub async fn leader(&self) -> String {
        let leads = |status: &view::ClusterStatus| {
            let leader = status.members.iter().find(|member| member.is_leader);
            leader.map(|leader| leader.node.name.clone())
        };
        // An agent that has just started may know who leads before it knows the members.
        let status = self.wait_status("there is a leader", |status| leads(status).is_some()).await;
        leads(&status).expect("it was waited for")
    }

    /// A node that does not lead now.
    pub async fn follower(&self) -> String {
        let leader = self.leader().await;
        self.agents.keys().find(|name| **name != leader).expect("there is more than one node").clone()
    }

    /// Checks what must hold at the end of every story, and stops the cluster: all agents hold the same state, the version log
    /// is whole, every node is active at the settled version with the same schema, and no agent logged an unexpected ERROR.
    ///
    /// # Panics
    ///
    /// When any of that does not hold.
    pub async fn finish(self) {
        let status = self
            .wait_status("all nodes are active and at the settled version", |status| {
                active(status) == status.members.len()
                    && status.members.iter().all(|member| member.node.position.version == status.settled.version)
            })
            .await;
        let fingerprints: Vec<_> = status.members.iter().map(|member| &member.node.fingerprint).collect();
        assert!(fingerprints.windows(2).all(|pair| pair[0] == pair[1]), "schemas differ: {status:#?}");
        self.check_digests().await;
        self.check_version_log().await;
        self.check_logs();
    }

    async fn check_digests(&self) {
        wait::until("all agents hold the same state", async || {
            let mut digests = BTreeMap::new();
            for name in self.agents.keys().filter(|name| self.agents[*name].is_running()) {
                let status = self.client_at(name).await.status().await.map_err(|error| error.to_string())?;
                digests
                    .entry((status.revision, status.history_digest))
                    .or_insert_with(Vec::new)
                    .push(name.clone());
            }
            if digests.len() == 1 { Ok(()) } else { Err(format!("{digests:#?}")) }
        })
        .await;
    }

    async fn check_version_log(&self) {
        let page = PageRequest { size: 1_000, token: None };
        let versions = self.client().await.list_versions(&page).await.unwrap_or_else(|error| panic!("{error}"));
        let mut entries: Vec<_> = versions.items.into_iter().map(|version| version.entry).collect();
        entries.sort_by_key(|entry| entry.version);
        let mut previous = lockstep_core::version::GENESIS_HASH.to_owned();
        for (index, entry) in entries.iter().enumerate() {
            assert_eq!(entry.version, Version(index as u64 + 1), "the version log has a gap");
            assert_eq!(
                (&entry.previous_hash, &entry.hash),
                (&previous, &entry.compute_hash()),
                "the chain is broken"
            );
            previous.clone_from(&entry.hash);
        }
    }

    fn check_logs(&self) {
        for (name, agent) in &self.agents {
            let log = agent.log();
            let is_expected = |line: &&str| self.expected_errors.iter().any(|text| line.contains(text));
            let unexpected = log.lines().find(|line| line.contains("\"ERROR\"") && !is_expected(line));
            assert!(unexpected.is_none(), "{name} logged: {}", unexpected.unwrap_or_default());
        }
    }
}

fn member<'a>(status: &'a view::ClusterStatus, name: &str) -> Option<&'a view::Member> {
    status.members.iter().find(|member| member.node.name == name)
}

fn is_whole(status: &view::ClusterStatus, nodes: usize) -> bool {
    active(status) == nodes && voters(status) == nodes.min(VOTERS_MAX)
}

fn voters(status: &view::ClusterStatus) -> usize {
    status.members.iter().filter(|member| member.raft_role == Some(view::RaftRole::Voter)).count()
}

fn active(status: &view::ClusterStatus) -> usize {
    status.members.iter().filter(|member| member.node.is_active()).count()
}
