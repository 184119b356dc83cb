//! Signals.

use super::{Agent, Loader};
use crate::{Config, Error};
use std::sync::Arc;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// What a process that is killed by its second SIGINT exits with, by the custom of shells.
const EXIT_AT_ONCE: i32 = 130;

/// Starts an agent and runs it until a signal comes or it ends by itself.
pub(super) async fn until_told(config: Config, load: Loader) -> Result<(), Error> {
    let (mut signals, mut hangups) = (Signals::listen()?, listen(SignalKind::hangup())?);
    let mut agent = tokio::select! {
        started = Agent::start(config) => started?,
        () = signals.next() => return Ok(()),
    };
    let outcome = loop {
        let reread = async {
            hangups.recv().await;
            // A `dsn_command` may take its time.
            let load = Arc::clone(&load);
            tokio::task::spawn_blocking(move || load()).await.map_err(|error| error.to_string())?
        };
        let loaded = tokio::select! {
            outcome = agent.ended() => break outcome,
            () = signals.next() => break Ok(()),
            loaded = reread => loaded,
        };
        if let Err(error) = loaded.and_then(|config| agent.reload(&config).map_err(|error| error.to_string())) {
            tracing::error!(error, "cannot reload the settings; the old ones stay in force");
        }
    };
    tokio::select! {
        () = agent.shutdown() => outcome,
        () = signals.next() => {
            tracing::warn!("told to stop a second time: ending at once");
            std::process::exit(EXIT_AT_ONCE)
        }
    }
}

fn listen(kind: SignalKind) -> Result<Signal, Error> {
    signal(kind).map_err(|error| Error::Ended { part: "listening for signals", reason: error.to_string() })
}

struct Signals {
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    fn listen() -> Result<Self, Error> {
        Ok(Self { interrupt: listen(SignalKind::interrupt())?, terminate: listen(SignalKind::terminate())? })
    }

    async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }
}
