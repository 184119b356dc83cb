//! The plain statement, handed to the `lockstep` command; one agent, as it comes.

use crate::ground::Place;
use anyhow::{Context as _, Result, ensure};
use lockstep_client::{Client, Options};
use lockstep_core::step::Phase;
use lockstep_database::plain::Value;
use lockstep_tests::agent::{self, ADMIN_TOKEN, free_address, program};
use lockstep_tests::wait;
use std::process::Stdio;
use std::time::Duration;

const CHANGE: &str = "0001_accounts";

/// An agent beside the database. Killed when dropped.
pub(crate) struct Agent {
    client: Client,
    agent: agent::Agent,
}

impl Agent {
    /// Starts it and waits until its node is active.
    pub(super) async fn start(place: &Place, by_log: bool) -> Result<Self> {
        let database = [
            ("engine".to_owned(), toml::Value::from(place.engine.name())),
            ("dsn".to_owned(), place.dsn.clone().into()),
        ];
        let bootstrap = [("bootstrap".to_owned(), toml::Value::from(true))];
        let settings = toml::Table::from_iter([
            ("cluster".to_owned(), toml::Value::Table(toml::Table::from_iter(bootstrap))),
            ("copy".to_owned(), toml::toml! { by_log = by_log }.into()),
            ("database".to_owned(), toml::Value::Table(toml::Table::from_iter(database))),
        ]);
        let mut agent = agent::Agent::prepare("shard-1", &place.folder, free_address()?, settings)?;
        agent.start(&[])?;
        let client =
            Client::connect(Options::new([agent.client_address.to_string()]).with_token(ADMIN_TOKEN)?).await?;
        wait::until("the node is active", async || match client.status().await {
            Ok(status) if status.members.iter().any(|member| member.node.is_active()) => Ok(()),
            Ok(_) => Err("it is not".to_owned()),
            Err(error) => Err(error.to_string()),
        })
        .await;
        Ok(Self { client, agent })
    }

    /// Applies a statement with every approval, no retention and no rehearsal, and waits until it has settled. Returns the duration of
    /// its backfill, if it has one.
    pub(super) async fn apply(&self, statement: &str, place: &Place) -> Result<Option<Duration>> {
        self.submit(statement, place).await?;
        self.change(&["approve", CHANGE, "--all"]).await?;
        self.change(&["wait", CHANGE]).await?;

        let change = self.client.change(CHANGE).await?.change;
        let backfill = change.steps.iter().find(|record| record.step.phase == Phase::Backfill);
        let measured = backfill.and_then(|record| record.measurements.values().next());
        Ok(measured.map(|measured| Duration::from_millis(measured.duration_ms)))
    }

    /// Returns once the copy has rows, and is paused.
    pub(super) async fn pause_in_backfill(&self, statement: &str, place: &Place) -> Result<()> {
        self.submit(statement, place).await?;
        wait::until("the copy has rows", async || {
            let tables = place.connection.query("SHOW TABLES LIKE 'lockstep_new%'", &[]).await?;
            let copy = tables.iter().flatten().find_map(Value::as_text).context("no copy")?;
            place.connection.query(&format!("SELECT 1 FROM `{copy}` LIMIT 1"), &[]).await?.pop().context("no row")
        })
        .await;
        self.change(&["pause", CHANGE, "--reason", "benchmark"]).await
    }

    async fn submit(&self, statement: &str, place: &Place) -> Result<()> {
        let file = place.folder.join(format!("{CHANGE}.sql")).display().to_string();
        std::fs::write(&file, statement)?;
        self.change(&["apply", "--yes", "--detach", "--no-rehearsal", "--retention=0s", &file]).await
    }

    async fn change(&self, arguments: &[&str]) -> Result<()> {
        let mut command = tokio::process::Command::new(program()?);
        command.env("LOCKSTEP_TOKEN", ADMIN_TOKEN);
        command.args(["--endpoint", &self.agent.client_address.to_string(), "change"]).args(arguments);
        let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await?;
        ensure!(
            output.status.success(),
            "lockstep change {arguments:?}: {}\nthe agent's log: {}",
            String::from_utf8_lossy(&output.stderr),
            self.agent.log()
        );
        Ok(())
    }
}
