//! An agent of the demo, as a process of its own. It is ended when dropped.

use super::program;
use anyhow::{Context, Result, bail};
use lockstep_core::Engine;
use lockstep_rehearsal::local_server::free_port;
use std::fs::File;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::process::Child;

fn free_address() -> Result<SocketAddr> {
    Ok((Ipv4Addr::LOCALHOST, free_port()?).into())
}

pub(super) struct Agent {
    /// Its node's name.
    pub(super) name: String,
    /// Where clients reach it.
    pub(super) client_address: SocketAddr,
    /// Where other agents reach it.
    pub(super) peer_address: SocketAddr,
    /// Where its dashboard is.
    pub(super) management_address: SocketAddr,
    /// Of the first agent: the administrator's token.
    pub(super) admin_token: PathBuf,
    configuration: PathBuf,
    log: PathBuf,
    process: Option<Child>,
}

impl Agent {
    /// Writes its configuration and starts it. `cluster` is the table of that name: how it becomes a member.
    pub(super) fn start(
        directory: &Path,
        name: &str,
        engine: Engine,
        dsn: &str,
        cluster: toml::Table,
    ) -> Result<Self> {
        let [client_address, peer_address, management_address] =
            [free_address()?, free_address()?, free_address()?];
        let (configuration, log) = (directory.join(format!("{name}.toml")), directory.join(format!("{name}.log")));
        let data = directory.join(format!("{name}.data"));
        let admin_token = data.join("admin-token");
        let text = |text: String| toml::Value::String(text);
        let table = |pairs: &[(&str, String)]| -> toml::Value {
            toml::Table::from_iter(pairs.iter().map(|(key, value)| ((*key).to_owned(), text(value.clone()))))
                .into()
        };
        let settings = toml::Table::from_iter([
            ("name".to_owned(), text(name.to_owned())),
            ("data_dir".to_owned(), text(data.display().to_string())),
            ("cluster".to_owned(), cluster.into()),
            ("database".to_owned(), table(&[("engine", engine.name().to_owned()), ("dsn", dsn.to_owned())])),
            ("clients".to_owned(), table(&[("interval", "500ms".to_owned()), ("gone_after", "2s".to_owned())])),
            (
                "listen".to_owned(),
                table(&[
                    ("client", client_address.to_string()),
                    ("peer", peer_address.to_string()),
                    ("management", management_address.to_string()),
                ]),
            ),
        ]);
        std::fs::write(&configuration, toml::to_string(&settings)?).context("cannot write a configuration")?;
        let name = name.to_owned();
        let mut agent = Self {
            name,
            client_address,
            peer_address,
            management_address,
            admin_token,
            configuration,
            log,
            process: None,
        };
        agent.restart()?;
        Ok(agent)
    }

    /// Starts it again after [`Agent::kill`].
    pub(super) fn restart(&mut self) -> Result<()> {
        let log = File::options().create(true).append(true).open(&self.log)?;
        let mut command = program()?;
        command.args(["agent", "--config"]).arg(&self.configuration);
        command.stdout(Stdio::null()).stderr(log);
        self.process = Some(command.spawn().context("cannot start an agent")?);
        Ok(())
    }

    /// Kills it as a power cut would.
    pub(super) async fn kill(&mut self) -> Result<()> {
        if let Some(mut process) = self.process.take() {
            process.kill().await?;
        }
        Ok(())
    }

    /// An error that quotes its log, if it has ended by itself.
    pub(super) fn check(&mut self) -> Result<()> {
        let Some(status) = self.process.as_mut().map(Child::try_wait).transpose()?.flatten() else {
            return Ok(());
        };
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        let end: Vec<&str> = log.lines().rev().take(5).collect();
        bail!("agent {} ended with {status}: {}", self.name, end.into_iter().rev().collect::<Vec<_>>().join("\n"))
    }

    /// Its process id, while it runs.
    pub(super) fn process_id(&self) -> Option<u32> {
        self.process.as_ref().and_then(Child::id)
    }
}
