//! The life of a small cluster up to the middle of a rename, and everything that it has stored by then.

use super::{connect, dump, migrations, start_cluster, write_json};
use crate::agents::{Agent, Agents, check, items, printed, text};
use crate::databases::{batch, connect_owner};
use anyhow::{Result, ensure};
use lockstep_client::Session;
use lockstep_client::session::{SessionOptions, WhenCutOff};
use lockstep_core::Engine;
use lockstep_core::session::Compatibility;
use lockstep_tests::shard::Shards;
use lockstep_tests::wait;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const USERS: u32 = 20;

/// Their answers are kept, and that of `change show` for each change.
const QUESTIONS: [&str; 10] = [
    "change list",
    "cluster audit",
    "cluster status",
    "connection list",
    "kept list",
    "node list",
    "release list --all",
    "session list",
    "token list",
    "version list",
];

struct Story<'a> {
    shards: &'a Shards,
    agents: Agents,
    /// By the name of their holder.
    tokens: BTreeMap<&'static str, String>,
}

/// Writes the data directories, a backup, the databases, the migrations, the tokens and the program's answers.
pub(crate) async fn write(program: &Path, shards: &Shards, folder: &Path) -> Result<()> {
    // Data directories are the same for all engines: one cluster of three is enough.
    let nodes: &[&str] =
        if shards.engine == Engine::Sqlite { &["shard-1", "shard-2", "shard-3"] } else { &["shard-1"] };
    for node in nodes {
        shards.create(node, USERS).await;
        if shards.engine == Engine::Postgres {
            batch(&connect_owner(shards, node).await, "CREATE TYPE mood AS ENUM ('good')").await;
        }
    }
    let (agents, admin_token) = start_cluster(program, shards, nodes).await;
    migrations::write(shards.engine, agents.directory.path())?;
    let mut story = Story { shards, agents, tokens: BTreeMap::from([("admin", admin_token)]) };

    story.grant_access().await;
    story.settle_changes().await;
    story.run_file_as_written().await;
    story.withdraw_changes().await;
    story.accept_drift().await;
    // The first directory gets a log tail behind a snapshot, the second only a log, the third a snapshot of everything.
    story.snapshot(story.agents.first()).await;
    story.begin_rename().await?;
    if let Some(third) = story.agents.all.get(2) {
        story.snapshot(third).await;
    }
    story.keep(folder).await
}

impl Story<'_> {
    async fn run(&self, holder: &str, line: &str) -> Value {
        self.agents.first().run(&self.tokens[holder], line).await
    }

    async fn grant_access(&mut self) {
        for (holder, options) in [
            ("expired", "--role viewer --expires 1s"),
            ("revoked", "--role admin"),
            ("auditor", "--role viewer --expires 36500d"),
            ("pipeline", "--role operator"),
            ("shop", "--role client"),
        ] {
            let created = self.run("admin", &format!("token create --name {holder} {options}")).await;
            self.tokens.insert(holder, text(&created["token"]).to_owned());
        }
        for line in [
            "token revoke revoked",
            "cluster second-person on",
            "cluster second-person off",
            "connection ignore --user backup --reason nightly",
        ] {
            self.run("admin", line).await;
        }
    }

    /// A rehearsal is stored with its change. On the other engines each would start a server.
    fn apply(&self, arguments: &str) -> String {
        let rehearsal = if self.shards.engine == Engine::Sqlite { "" } else { " --no-rehearsal" };
        format!("change apply --yes{rehearsal} {arguments}")
    }

    async fn settle_changes(&self) {
        self.run("admin", "change baseline --yes --to 0001_users migrations").await;
        self.run("pipeline", "node label shard-1 internal").await;
        if self.agents.all.len() > 1 {
            self.run("pipeline", "node park shard-2 --reason maintenance").await;
            self.run("pipeline", "node unpark shard-2").await;
        }
        self.run("pipeline", &self.apply("migrations/0002_orders.sql --waves internal,10%,rest --canary-soak 0s"))
            .await;
        self.on_all_databases("INSERT INTO orders (id, total) VALUES (1, 100), (2, 200), (3, 300)").await;
        self.run("pipeline", &self.apply("migrations --skip 0006_email --skip 0007_notes")).await;
    }

    /// The nodes' rows fail its last statement, which an operator lets each node pass.
    async fn run_file_as_written(&self) {
        self.run("pipeline", "change apply --yes --detach by-hand/visits.sql").await;
        self.run("pipeline", "change approve upgrade-visits").await;
        for agent in &self.agents.all {
            let has_stopped =
                |change: &Value| change["gate"].to_string().contains(&format!("--node {} ", agent.name));
            self.wait("change show upgrade-visits", "the file has stopped", has_stopped).await;
            self.run("pipeline", &format!("change retry upgrade-visits --node {} --statement 4", agent.name))
                .await;
        }
        self.wait_status("upgrade-visits", "settled").await;
    }

    /// Changes are rolled back, one is cancelled, and one fails.
    async fn withdraw_changes(&self) {
        if self.shards.engine == Engine::Postgres {
            self.run("pipeline", &self.apply("withdrawn/mood.sql")).await;
            self.run("pipeline", "change rollback mood --reason unused").await;
            self.wait_status("mood", "rolled_back").await;
        }

        self.run("pipeline", &self.apply("withdrawn/recount.sql --detach")).await;
        self.run("pipeline", "change job recount -- true {node}").await;
        self.run("pipeline", "change rollback recount --reason unused").await;
        self.wait_status("recount", "rolled_back").await;

        self.run("pipeline", &self.apply("withdrawn/fax.sql --urgent")).await;
        self.on_all_databases("UPDATE users SET fax = '123' WHERE id = 1").await;
        self.run("pipeline", "change rollback fax --reason unused").await;
        self.wait_status("fax", "rolled_back").await;

        self.run("pipeline", &self.apply("withdrawn/pager.toml --detach")).await;
        self.run("pipeline", "change pause pager --reason review").await;
        self.run("pipeline", "change resume pager").await;
        self.run("pipeline", "change cancel pager --reason outdated").await;
        self.wait_status("pager", "cancelled").await;

        self.run("pipeline", "change apply --yes --no-rehearsal --detach withdrawn/duplicate.toml").await;
        self.wait_status("duplicate", "reverted").await;
    }

    async fn accept_drift(&self) {
        self.on_all_databases("CREATE TABLE reports (id bigint PRIMARY KEY)").await;
        // A retry makes agents look for drift at once.
        self.run("pipeline", "change retry duplicate").await;
        self.wait_status("duplicate", "reverted").await;
        self.wait("node list", "all nodes have drift", |nodes| items(nodes).iter().all(has_drift)).await;
        self.run("admin", "node accept shard-1 --reason handmade").await;
        self.wait("node list", "no node has drift", |nodes| !items(nodes).iter().any(has_drift)).await;
    }

    /// Leaves both columns in place, with their triggers: the old release and its session still use the old one. The rename is
    /// one of the two files of an upgrade.
    async fn begin_rename(&self) -> Result<()> {
        for line in [
            "release add shop 0.9",
            "release deployed shop 0.9",
            "release add shop 1.0 --needs 0003_handle --understands 0005_tax --user shop_app --gone-after 2h",
            "release deployed shop 1.0",
            "release retire shop 0.9 --reason replaced",
            "release add reports 7 --uses reports --keep 2",
            "release released reports 7",
            "connection map reports 7 --application report-*",
        ] {
            self.run("admin", line).await;
        }
        let options = SessionOptions {
            release: Some("1.0".to_owned()),
            ttl: Duration::from_secs(60 * 60),
            when_cut_off: WhenCutOff::CarryOn,
            ..SessionOptions::new("shop", "web-1", Compatibility::default())
        };
        let client = connect(self.agents.first(), &self.tokens["shop"]).await?;
        // Dropped without being closed, it never expires.
        let _session = Session::open(&client, options).await?;
        self.run("pipeline", "release add shop 2.0 --migrations migrations").await;
        self.run("pipeline", &self.apply("migrations --as-upgrade --until-usable --retention 72h")).await;
        let is_at_rest = |change: &Value| {
            let blockers = change["gate"]["blockers"].as_array();
            blockers.is_some_and(|blockers| blockers.iter().all(|blocker| blocker["is_at_work"] == false))
        };
        self.wait("change show 0006_email", "the rename waits for people only", is_at_rest).await;
        Ok(())
    }

    /// Has an agent write its only snapshot, of the log as it is now.
    async fn snapshot(&self, agent: &Agent) {
        let revision = self.run("admin", "change show 0001_users").await["revision"].to_string();
        // Only openraft reports a snapshot.
        let log_level = ("LOCKSTEP_LOG_LEVEL", "info,openraft::engine::handler::snapshot_handler=info");
        self.restart(agent, &[("LOCKSTEP_RAFT_SNAPSHOT_EVERY_ENTRIES", &revision), log_level]).await;
        let has_snapshot = async || agent.log().contains("update_snapshot").ok_or("none is logged");
        wait::until("the agent has a snapshot", has_snapshot).await;
        self.restart(agent, &[]).await;
    }

    async fn keep(&self, folder: &Path) -> Result<()> {
        let expired = self.agents.first().try_run(&self.tokens["expired"], "change list").await;
        ensure!(!expired.status.success(), "the expired token still works: {}", printed(&expired));
        write_json(&folder.join("tokens.json"), &self.tokens)?;
        write_json(&folder.join("answers.json"), &self.answers().await)?;

        // After a power cut, an agent has a journal to replay.
        for (agent, signal) in self.agents.all.iter().zip(["TERM", "KILL", "KILL"]).rev() {
            agent.stop(signal);
        }
        let directory = self.agents.directory.path();
        let mut tar = Command::new("tar");
        tar.args(["--create", "--gzip", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--file"]);
        tar.arg(folder.join("data-directories.tar.gz")).current_dir(directory);
        check(tar.args(self.agents.all.iter().map(|agent| &agent.name)));
        self.agents.first().run_stopped("cluster backup", &folder.join("backup"));
        check(Command::new("cp").arg("-r").arg(directory.join("migrations")).arg(folder));
        let databases = folder.join("databases");
        fs::create_dir(&databases)?;
        for agent in &self.agents.all {
            dump::write(self.shards, &agent.name, &databases).await?;
        }
        Ok(())
    }

    async fn answers(&self) -> BTreeMap<String, Value> {
        let changes = self.run("admin", "change list").await;
        let shows = items(&changes).iter().map(|change| format!("change show {}", text(&change["name"])));
        let mut answers = BTreeMap::new();
        for question in QUESTIONS.map(str::to_owned).into_iter().chain(shows) {
            let answer = self.run("admin", &question).await;
            answers.insert(question, answer);
        }
        answers
    }

    async fn restart(&self, agent: &Agent, environment: &[(&str, &str)]) {
        agent.stop("TERM");
        agent.start(environment);
        self.agents.wait_whole(&self.tokens["admin"]).await;
    }

    async fn on_all_databases(&self, sql: &str) {
        for agent in &self.agents.all {
            batch(&connect_owner(self.shards, &agent.name).await, sql).await;
        }
    }

    async fn wait(&self, line: &str, what: &str, wanted: impl Fn(&Value) -> bool) {
        self.agents.first().wait(&self.tokens["admin"], line, what, wanted).await;
    }

    async fn wait_status(&self, change: &str, status: &str) {
        let line = format!("change show {change}");
        self.wait(&line, &format!("{change} is {status}"), |change| change["status"] == status).await;
    }
}

fn has_drift(node: &Value) -> bool {
    !node["drift"].is_null()
}
