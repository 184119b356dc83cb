//! What the demo's story is told on: shards, agents, a project's folder, and the releases that run.

use super::agent::Agent;
use super::app::Report;
use super::shards::Shards;
use super::shop::{Shop, ShopRelease};
use super::summary::Summary;
use super::{NODES, program, shard_name};
use crate::project::{self, Project};
use anyhow::{Context, Result, bail, ensure};
use lockstep_client::{Client, Options};
use lockstep_core::step::Phase;
use lockstep_core::{Engine, LogIndex};
use lockstep_proto::view::Driver;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::process::Command;
use tokio::sync::watch;
use tokio::task::JoinHandle;

const FOLDER: &str = "migrations";

/// Between two looks at the cluster.
const PAUSE: Duration = Duration::from_millis(50);

/// How long a killed agent stays away.
const OUTAGE: Duration = Duration::from_secs(2);

/// How long anything in the demo may take before it is given up.
const PATIENCE: Duration = Duration::from_secs(300);

/// The demo's cluster with its applications.
pub(super) struct Stage {
    pub(super) shards: Shards,
    client: Client,
    agents: Vec<Agent>,
    /// Where the commands are run.
    project: PathBuf,
    running: BTreeMap<&'static str, Shop>,
    report: Report,
    label: watch::Sender<String>,
    labels: Vec<String>,
    spread_max: Arc<AtomicU64>,
    watcher: JoinHandle<()>,
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.watcher.abort();
    }
}

impl Stage {
    /// Makes the shards, and a cluster of agents before them.
    pub(super) async fn build(directory: &Path, engine: Engine, rows: u32) -> Result<Self> {
        println!("# three {engine} shards with {rows} users each, and an agent beside each");
        let shards = Shards::create(engine, directory, NODES, rows).await?;
        let first_settings = [("bootstrap".to_owned(), true.into())].into_iter().collect();
        let first = Agent::start(directory, &shard_name(1), engine, &shards.dsns[0], first_settings)?;
        let mut agents = vec![first];
        let token = join_token(&mut agents[0]).await?;
        for number in 2..=NODES {
            let via = vec![toml::Value::from(agents[0].peer_address.to_string())];
            let settings = [("join".to_owned(), via.into()), ("join_token".to_owned(), token.clone().into())];
            let settings = settings.into_iter().collect();
            agents.push(Agent::start(directory, &shard_name(number), engine, &shards.dsns[number - 1], settings)?);
        }
        let client = connect(&agents).await?;
        let spread_max = Arc::new(AtomicU64::new(0));
        let mut stage = Self {
            shards,
            project: write_project(directory, engine, &agents)?,
            watcher: tokio::spawn(watch_spread(client.clone(), Arc::clone(&spread_max))),
            client,
            agents,
            running: BTreeMap::new(),
            report: Report::default(),
            label: watch::Sender::default(),
            labels: Vec::new(),
            spread_max,
        };
        stage.label("no change");
        stage
            .wait_until("the agents form a cluster", async |client| {
                Ok(client.status().await?.members.iter().filter(|member| member.node.is_active()).count() == NODES)
            })
            .await?;
        Ok(stage)
    }

    /// Adds a file to the project, and shows it.
    pub(super) fn write_migration(&self, name: &str, sql: &str) -> Result<()> {
        println!("\n$ cat {FOLDER}/{name}\n{sql}");
        Ok(std::fs::write(self.project.join(FOLDER).join(name), sql)?)
    }

    /// The flag by which agents recognise a release's connections. SQLite has no users.
    pub(super) fn user_flag(&self, release: ShopRelease) -> String {
        match self.shards.engine {
            Engine::Sqlite => String::new(),
            _ => format!(" --user {}", release.user),
        }
    }

    fn command(&self, line: &str) -> Result<Command> {
        let mut command = program()?;
        command.args(line.split(' ')).current_dir(&self.project);
        command.env("LOCKSTEP_TOKEN_FILE", &self.agents[0].admin_token);
        Ok(command)
    }

    /// Shows a command line, and returns its run.
    fn show(&self, line: &str) -> Result<impl Future<Output = Result<()>> + use<>> {
        println!("$ lockstep {line}");
        let (mut child, line) = (self.command(line)?.spawn()?, line.to_owned());
        Ok(async move {
            let status =
                tokio::time::timeout(PATIENCE, child.wait()).await.context("a command does not end")??;
            ensure!(status.success(), "`lockstep {line}` ended with {status}");
            Ok(())
        })
    }

    /// Runs a command as a person would see it.
    pub(super) async fn run(&self, line: &str) -> Result<()> {
        self.show(line)?.await
    }

    /// Runs a command that is no part of the story.
    pub(super) async fn run_quietly(&self, line: &str) -> Result<()> {
        let output = self.command(line)?.output().await?;
        ensure!(output.status.success(), "lockstep {line}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    /// As [`Stage::run`]. Once `change` is past its first phase, an agent is killed and started again.
    pub(super) async fn run_and_kill_an_agent(&mut self, line: &str, change: &str) -> Result<()> {
        let command = self.show(line)?;
        let outage = async {
            self.wait_until("the upgrade begins", async |client| {
                let found = client.change(change).await?;
                let phase = |step: usize| found.change.steps[step].step.phase;
                Ok(found.in_flight.as_ref().is_some_and(|flight| phase(flight.step) != Phase::Expand))
            })
            .await?;
            let victim = &mut self.agents[NODES - 1];
            victim.kill().await?;
            println!("\r# the agent of {} is killed, and started again {OUTAGE:?} later", victim.name);
            tokio::time::sleep(OUTAGE).await;
            victim.restart()
        };
        tokio::try_join!(command, outage).map(|_| ())
    }

    /// Starts a release of the application.
    pub(super) async fn start(&mut self, release: ShopRelease) -> Result<()> {
        let connections = self.shards.connect_as(release.user).await?;
        self.running.insert(release.version, Shop::start(release, connections, &self.label).await);
        let columns = release.columns.join(" and ");
        println!("# shop {} starts: it reads and writes {columns} on every shard", release.version);
        Ok(())
    }

    /// Stops a release, and waits until no agent sees its connections.
    pub(super) async fn stop(&mut self, release: ShopRelease) -> Result<()> {
        let shop = self.running.remove(release.version).context("the release does not run")?;
        self.report.add(shop.stop().await?);
        println!("# shop {} stops", release.version);
        self.wait_until("the agents see that it has stopped", async |client| {
            let seen = client.connections().await?.connections;
            Ok(seen.iter().all(|seen| seen.login.user != release.user || seen.is_quiet))
        })
        .await
    }

    /// Tells the releases what is going on, so that latencies can be told apart.
    pub(super) fn label(&mut self, label: &str) {
        if self.labels.iter().all(|known| known != label) {
            self.labels.push(label.to_owned());
        }
        self.label.send_replace(label.to_owned());
    }

    /// An error of `is_so` counts as a no.
    async fn wait_until(&mut self, what: &str, is_so: impl AsyncFn(&Client) -> Result<bool>) -> Result<()> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            match is_so(&self.client).await {
                Ok(true) => return Ok(()),
                answer if Instant::now() > deadline => bail!("waited in vain until {what}: {answer:?}"),
                _ => tokio::time::sleep(PAUSE).await,
            }
            self.agents.iter_mut().try_for_each(Agent::check)?;
        }
    }

    /// What the releases that have stopped have counted.
    pub(super) fn sum_up(&mut self) -> Summary {
        Summary {
            report: std::mem::take(&mut self.report),
            labels: std::mem::take(&mut self.labels),
            spread_max: self.spread_max.load(Ordering::Relaxed),
        }
    }

    /// Says what can be tried on the cluster that stays.
    pub(super) fn keep(&self) {
        println!("The cluster stays until Ctrl-C. In another terminal:\n");
        println!("  cd {}", self.project.display());
        println!(
            "  export LOCKSTEP_ENDPOINTS={} LOCKSTEP_TOKEN_FILE={}",
            self.agents[0].client_address,
            self.agents[0].admin_token.display()
        );
        for command in ["release prepare 1.3", "release list", "top", "cluster status", "change show 0001_email"] {
            println!("  lockstep {command}");
        }
        println!(
            "\n  http://{}/  # dashboard; sign in with the token in that file",
            self.agents[0].management_address
        );
        for agent in &self.agents {
            println!("  kill -9 {:<10} # {}", agent.process_id().unwrap_or_default(), agent.name);
        }
        for dsn in &self.shards.dsns {
            println!("  # database: {dsn}");
        }
    }
}

/// Writes what `lockstep init` would, and returns the project's directory.
fn write_project(directory: &Path, engine: Engine, agents: &[Agent]) -> Result<PathBuf> {
    let root = directory.join("shop");
    std::fs::create_dir_all(root.join(FOLDER))?;
    let mut allow = Vec::new();
    println!("# {} says that the shop names its columns, and prepares no statements", project::FILE);
    if engine == Engine::Sqlite {
        println!("# it also allows two hazards of SQLite: the shop uses neither RETURNING nor OR REPLACE");
        allow.extend(["stale_returning", "conflict_clauses_differ"].map(str::to_owned));
    }
    let project = Project {
        root: root.clone(),
        app: "shop".to_owned(),
        folder: FOLDER.into(),
        endpoints: agents.iter().map(|agent| agent.client_address.to_string()).collect(),
        allow,
        driver: Driver { names_columns: Some(true), prepares_statements: Some(false) },
        ..Project::default()
    };
    let text = project.to_toml().map_err(|failure| anyhow::anyhow!(failure.message))?;
    std::fs::write(root.join(project::FILE), text)?;
    Ok(root)
}

async fn connect(agents: &[Agent]) -> Result<Client> {
    let endpoints = agents.iter().map(|agent| agent.client_address.to_string());
    let token = tokio::fs::read_to_string(&agents[0].admin_token).await?;
    Ok(Client::connect(Options::new(endpoints).with_token(&token)?).await?)
}

/// The first agent needs a moment before it can give a token.
async fn join_token(first: &mut Agent) -> Result<String> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let token = async {
            let client = connect(std::slice::from_ref(first)).await?;
            anyhow::Ok(client.issue_join_token(Duration::from_secs(600)).await?.join_token)
        };
        match token.await {
            Ok(token) => return Ok(token),
            Err(error) if Instant::now() > deadline => return Err(error),
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
        first.check()?;
    }
}

async fn watch_spread(client: Client, spread_max: Arc<AtomicU64>) {
    let mut watch = client.watch_status(LogIndex(0));
    // A watch ends when its agents are gone for long: the story finds out by itself.
    while let Some(Ok(status)) = watch.next().await {
        spread_max.fetch_max(status.version_spread, Ordering::Relaxed);
    }
}
