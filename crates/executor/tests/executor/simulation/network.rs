//! The log, and each agent's copy of it: late, and sometimes cut off.

use super::{chance, delay};
use crate::commands;
use lockstep_core::progress::Progress;
use lockstep_core::{Command, LogIndex, NodeId, Refusal, Reply, State};
use lockstep_database::Health;
use lockstep_executor::{Neighbours, ProgressSink, Replica, ReportError, Reporter, StateSource};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::watch;

/// What is committed.
#[derive(Default)]
pub(super) struct Log {
    pub(super) state: State,
    pub(super) commands: Vec<Command>,
    /// Reports that their senders have given up on, and that arrive all the same.
    pub(super) delayed: Vec<Command>,
}

impl Log {
    pub(super) fn commit(&mut self, command: Command) -> Result<Reply, Refusal> {
        self.commands.push(command.clone());
        commands::apply(&mut self.state, command)
    }
}

#[derive(Default)]
pub(super) struct Follower {
    state: State,
    commands_applied: usize,
    pub(super) is_cut_off: bool,
}

/// One agent's way to the log.
pub(super) struct Link {
    log: Arc<Mutex<Log>>,
    follower: Mutex<Follower>,
    applied: watch::Sender<LogIndex>,
}

impl Link {
    pub(super) fn new(log: &Arc<Mutex<Log>>) -> Self {
        let follower = Follower { state: log.lock().unwrap().state.clone(), ..Follower::default() }.into();
        Self { log: Arc::clone(log), follower, applied: watch::Sender::default() }
    }

    pub(super) fn follower(&self) -> MutexGuard<'_, Follower> {
        self.follower.lock().unwrap()
    }

    /// Applies some of the commands that the agent lacks; false when it is cut off.
    pub(super) fn replicate(&self, commands_max: usize) -> bool {
        let (mut follower, log) = (self.follower(), self.log.lock().unwrap());
        if follower.is_cut_off {
            return false;
        }
        for command in log.commands[follower.commands_applied..].iter().take(commands_max) {
            let _ = commands::apply(&mut follower.state, command.clone());
            follower.commands_applied += 1;
            self.applied.send_replace(follower.state.applied());
        }
        true
    }
}

#[async_trait::async_trait]
impl StateSource for Link {
    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.subscribe()
    }

    fn with_state(&self, look: &mut dyn FnMut(&State)) {
        look(&self.follower().state);
    }

    async fn catch_up(&self) -> Result<(), String> {
        delay().await;
        self.replicate(usize::MAX).then_some(()).ok_or_else(|| "cut off".to_owned())
    }
}

#[async_trait::async_trait]
impl Reporter for Link {
    async fn report(&self, report: Command) -> Result<(), ReportError> {
        delay().await;
        if self.follower().is_cut_off {
            self.log.lock().unwrap().delayed.extend(chance(3).then_some(report));
            return Err(ReportError::Unavailable("cut off".to_owned()));
        }
        let result = self.log.lock().unwrap().commit(report);
        delay().await;
        Ok(result.map(drop)?)
    }
}

impl Neighbours for Link {
    fn replicas(&self, _: NodeId) -> Vec<Replica> {
        Vec::new()
    }

    fn client_failures(&self) -> BTreeMap<String, u64> {
        BTreeMap::new()
    }
}

impl ProgressSink for Link {
    fn progress(&self, _: Vec<Progress>) {}

    fn health(&self, _: &Health) {}
}
