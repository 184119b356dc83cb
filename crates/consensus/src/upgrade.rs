//! Raises the cluster's format once every agent reads a newer one, and keeps newer commands out of the log until then.
//!
//! Agents report what they read with their soft state, never through the log: an older program could not read such an entry. A report
//! can be out of date, so the leader takes three steps:
//!
//! 1. It asks every agent. While one is down or runs an older program, nothing is written, and any agent can still go back.
//! 2. It has every agent mark its data directory, which older programs then refuse. No agent can go back between its answer and the raise.
//! 3. It appends the raise to a log that is applied to its end, so that no join is ahead of it unseen.
//!
//! Deliberately absent: removing a mark after a raise has failed. Another leader may be relying on it, and a marked directory works in
//! a cluster of the old format too.

use crate::consensus::{Inner, Running};
use crate::peers::Client;
use crate::{Error, Proposal, in_term, read};
use futures_util::future::try_join_all;
use lockstep_core::command::OLDEST_FORMAT;
use lockstep_core::{AgentId, Command, LogIndex, Refusal};
use lockstep_proto::v1;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Between two looks at the reports.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// Between two warnings about a raise that keeps failing.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// What the leader asks of an agent.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Ask,
    Mark,
}

/// A raise that the reports allow.
pub(crate) struct Raise {
    pub(crate) format: u32,
    pub(crate) agents: BTreeSet<AgentId>,
}

/// Runs until consensus stops.
pub(crate) async fn run(inner: Arc<Inner>, running: Arc<Running>) {
    let mut warned_at: Option<Instant> = None;
    loop {
        tokio::time::sleep(LOOK_INTERVAL).await;
        let Some(term) = *inner.leadership.borrow() else { continue };
        let Some(raise) = Raise::allowed(&inner) else { continue };
        match raise.carry_out(&inner, &running, term).await {
            Ok(()) => tracing::info!(format = raise.format, "the cluster's format was raised"),
            Err(error) if warned_at.is_none_or(|at| at.elapsed() > WARNING_INTERVAL) => {
                tracing::warn!(format = raise.format, %error, "the cluster's format is not raised yet; trying again");
                warned_at = Some(Instant::now());
            }
            Err(_) => {}
        }
    }
}

impl Raise {
    /// The raise to the newest format that all agents have reported; `None` when the cluster has that format.
    fn allowed(inner: &Inner) -> Option<Self> {
        let reported = reported_formats(inner);
        inner.replica.with_state(|state| {
            let agents: BTreeSet<AgentId> = state.agents().keys().copied().collect();
            let format = agents.iter().map(|agent| reported.get(agent).copied().unwrap_or(OLDEST_FORMAT)).min()?;
            (format > state.format()).then_some(Self { format, agents })
        })
    }

    pub(crate) async fn carry_out(&self, inner: &Inner, running: &Running, term: u64) -> Result<(), Error> {
        let others = || self.agents.iter().filter(|agent| agent.0 != running.identity.node_id);
        for step in [Step::Ask, Step::Mark] {
            try_join_all(others().map(|agent| self.call(inner, *agent, step))).await?;
        }
        self.append(inner, running, term).await
    }

    async fn call(&self, inner: &Inner, agent: AgentId, step: Step) -> Result<(), Error> {
        let address = inner.peer_address(agent.0).ok_or(Error::NotMember)?;
        let header = Some(inner.peers.header(agent.0));
        let request = v1::PrepareFormatRequest { header, format: self.format, mark: step == Step::Mark };
        let call = |mut client: Client| async move { client.prepare_format(request).await };
        let answer = inner.peers.call(agent.0, &address, inner.config.transfer_timeout, call).await;
        answer.map(drop).map_err(|error| Error::Peer { address, reason: error.to_string() })
    }

    async fn append(&self, inner: &Inner, running: &Running, term: u64) -> Result<(), Error> {
        let only_writer = inner.stamping.write().await;
        let last = running.raft.with_raft_state(|raft| raft.log_ids.last().map_or(0, |id| id.index)).await;
        let deadline = Instant::now() + inner.config.request_timeout;
        inner.wait_applied(LogIndex(last.map_err(Error::stopped)?), deadline).await?;
        inner.replica.with_state(|state| state.check_raise(self.format, &self.agents))?;

        // A removed agent may have to acknowledge the entries that take it out of the Raft group.
        if let Some(leaving) = inner.member_ids().into_iter().find(|id| !self.agents.contains(&AgentId(*id))) {
            let address = inner.peer_address(leaving).unwrap_or_default();
            return Err(Error::Peer { address, reason: "it was removed, and has not left yet".to_owned() });
        }

        let command = Command::RaiseFormat { format: self.format, agents: self.agents.clone() };
        let proposal = Proposal::of_agent(&running.identity.name, command);
        in_term::write(inner, term, proposal, only_writer).await?.result?;
        Ok(())
    }
}

/// The newest format that each agent has lately reported to read, this one included.
pub(crate) fn reported_formats(inner: &Inner) -> BTreeMap<AgentId, u32> {
    let mut formats = inner.soft.formats();
    formats.extend(inner.running().map(|running| (AgentId(running.identity.node_id), inner.config.format_max)));
    formats
}

/// Refuses a command that is newer than the cluster's format.
pub(crate) async fn check_command(inner: &Inner, command: &Command) -> Result<(), Error> {
    if inner.replica.with_state(|state| state.can_log(command)) {
        return Ok(());
    }
    require_format(inner, command.format()).await
}

/// Agents that have just been updated need a moment to report their format, and the leader another to raise it.
pub(crate) async fn wait_for_format(inner: &Inner, needed: u32) -> Result<(), Error> {
    let deadline = Instant::now() + inner.config.request_timeout;
    while inner.replica.with_state(|state| state.format() < needed)
        && reported_formats(inner).values().all(|format| *format >= needed)
        && Instant::now() < deadline
    {
        tokio::time::sleep(LOOK_INTERVAL / 10).await;
    }
    require_format(inner, needed).await
}

/// Fails while the cluster has an older format.
async fn require_format(inner: &Inner, needed: u32) -> Result<(), Error> {
    if inner.replica.with_state(|state| state.format() >= needed) {
        return Ok(());
    }
    // This agent may not have applied the raise yet.
    read::barrier_round(inner).await?;
    let reported = reported_formats(inner);
    inner.replica.with_state(|state| {
        if state.format() >= needed {
            return Ok(());
        }
        let agents = state.agents_to_upgrade(|agent| reported.get(&agent).is_some_and(|format| *format >= needed));
        Err(Refusal::UpgradeFirst { needed, current: state.format(), agents }.into())
    })
}
