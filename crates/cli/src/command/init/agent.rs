//! Starts the project's agent as a process that outlives this one, and waits for its nodes.

use super::settings::{unwritable, write_private};
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::local_agent::LocalAgent;
use crate::output::Output;
use lockstep_agent::Config;
use lockstep_client::Client;
use std::fs::File;
use std::io::ErrorKind;
use std::net::TcpListener;
use std::os::unix::fs::OpenOptionsExt as _;
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::{Child, Command};

/// How long the agent may take to get all its nodes active, without `--timeout`.
const START_TIMEOUT: Duration = Duration::from_secs(120);

/// Between two questions to an agent that is starting.
const PAUSE: Duration = Duration::from_millis(100);

/// Lines of the agent's log that an error quotes.
const LOG_LINES_MAX: usize = 3;

/// Where clients reach the agent.
pub(super) fn endpoint(config: &Config) -> String {
    config.advertise.client.clone().unwrap_or_else(|| config.listen.client.to_string())
}

/// Starts the agent unless it runs, and returns once its nodes are members. `own` reaches this agent.
pub(super) async fn ensure_running(
    local: &LocalAgent,
    config: &Config,
    own: &Context,
    output: Output,
) -> Result<Client, Failure> {
    let is_listening =
        TcpListener::bind(config.listen.client).is_err_and(|error| error.kind() == ErrorKind::AddrInUse);
    let mut started = if is_listening { None } else { Some(start(local)?) };
    let deadline = Instant::now() + own.patience().unwrap_or(START_TIMEOUT);
    let client = loop {
        let failure = match joined(config, own).await {
            Ok(client) => break client,
            Err(failure) => failure,
        };
        if let Some(Ok(Some(status))) = started.as_mut().map(Child::try_wait) {
            // The id may be given to another process.
            let _ = std::fs::remove_file(local.process_id());
            return Err(Failure::new(
                Exit::Failed,
                format!("the agent has ended ({status}):\n{}", end_of_log(local)),
            )
            .hint("fix the cause, and repeat the command"));
        }
        if is_listening && failure.exit != Exit::NotYet {
            let problem = format!(
                "{} is in use, and this project's agent does not answer there: {failure}",
                config.listen.client
            );
            return Err(Failure::new(failure.exit, problem).hint(format!(
                "stop the program that uses it, or change `listen` in {}",
                local.settings().display()
            )));
        }
        if Instant::now() >= deadline {
            return Err(Failure::new(Exit::NotYet, format!("the agent is not ready: {failure}")).hint(format!(
                "it keeps trying, and {} says more; then repeat the command",
                local.log().display()
            )));
        }
        tokio::time::sleep(PAUSE).await;
    };

    let verb = if is_listening { "already runs" } else { "runs" };
    output.say(&format!(
        "the agent {verb} on {}; to stop it: kill $(cat {})",
        endpoint(config),
        local.process_id().display()
    ));
    Ok(client)
}

fn start(local: &LocalAgent) -> Result<Child, Failure> {
    let log = File::options().create(true).append(true).mode(0o600).open(local.log());
    let log = log.map_err(|error| unwritable(&local.log(), &error))?;
    let failed = |error: std::io::Error| Failure::new(Exit::Failed, format!("cannot start the agent: {error}"));

    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    command.args(["agent", "--config"]).arg(std::path::absolute(local.settings()).map_err(failed)?);
    // Variables would override the file, and one of them may be an administrator's URL.
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"LOCKSTEP_")) {
        command.env_remove(name);
    }
    // In a group of its own, neither Ctrl-C nor a closing terminal reaches it.
    let child =
        command.process_group(0).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn().map_err(failed)?;
    write_private(&local.process_id(), &format!("{}\n", child.id().unwrap_or_default()))?;
    Ok(child)
}

/// A client, if all the agent's databases have joined. Each call reads the token again, because a new agent is still writing it.
async fn joined(config: &Config, own: &Context) -> Result<Client, Failure> {
    let status = own.last_client().await?.status().await?;
    // A node that has fallen behind or has drifted is not for this command to wait for.
    let is_new_cluster = status.announced_version == lockstep_core::Version(0);
    let is_ready = |name: &&String| {
        status
            .members
            .iter()
            .any(|member| member.node.name == **name && (member.node.is_active() || !is_new_cluster))
    };
    let mut names = config.database.iter().map(|database| database.name.as_ref().unwrap_or(&config.name));
    let Some(name) = names.find(|name| !is_ready(name)) else { return own.client().await };
    let reasons = status.warnings.iter().filter(|warning| warning.kind == "not_joined");
    let reasons = String::from_iter(reasons.map(|warning| format!("; {}", warning.message)));
    Err(Failure::new(Exit::NotYet, format!("node {name} is not active{reasons}")))
}

fn end_of_log(local: &LocalAgent) -> String {
    let log = std::fs::read_to_string(local.log()).unwrap_or_default();
    let lines = Vec::from_iter(log.lines().map(|line| format!("  {line}")));
    lines[lines.len().saturating_sub(LOG_LINES_MAX)..].join("\n")
}
