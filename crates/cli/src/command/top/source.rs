//! Reads the cluster again and again. All agents are asked only to find the best one, usually the leader; then only that one is.

use crate::context::{collect, now};
use crate::failure::Failure;
use crate::observe::{self, ANSWER_TIMEOUT};
use crate::view::{Answer, Freshness, Observation, Overview, Status};
use futures_util::future::try_join_all;
use lockstep_client::{Client, Options};
use lockstep_proto::view::RaftRole;
use std::time::Duration;

/// Where pictures come from.
pub(super) struct Source {
    options: Options,
    /// Client addresses of the voters at the last reading: they answer when the given endpoints are down.
    voters: Vec<String>,
    chosen: Option<Chosen>,
}

/// The agent that gave the best answer.
struct Chosen {
    endpoint: String,
    client: Client,
    /// After an election, another agent may know more.
    term: u64,
}

impl Source {
    pub(super) fn new(options: Options) -> Self {
        Self { options, voters: Vec::new(), chosen: None }
    }

    /// The cluster now. Fails when no agent answers.
    pub(super) async fn read(&mut self) -> Result<Overview, Failure> {
        if let Some(chosen) = &self.chosen
            && let Some(overview) = chosen.read().await
        {
            return Ok(overview);
        }
        self.chosen = None;
        let mut options = self.options.clone();
        options
            .endpoints
            .extend(self.voters.iter().filter(|voter| !self.options.endpoints.contains(voter)).cloned());
        let status = observe::status_at(&options).await?;
        let voters = status.status.agents().filter(|member| member.raft_role == Some(RaftRole::Voter));
        self.voters = voters.map(|member| member.agent.addresses.client.clone()).collect();
        if status.freshness == Freshness::Stale {
            return Ok(Overview { status, changes: Vec::new(), releases: None });
        }
        let endpoint = status.answered_by.clone();
        let options = Options {
            endpoints: vec![endpoint.clone()],
            call_timeout: 2 * ANSWER_TIMEOUT,
            connect_timeout: ANSWER_TIMEOUT,
            retry_timeout: Duration::ZERO,
            ..options
        };
        let chosen = Chosen { endpoint, client: Client::connect(options).await?, term: status.status.term };
        self.chosen.insert(chosen).complete(status).await
    }
}

impl Chosen {
    /// `None` when this agent is no longer the one to ask.
    async fn read(&self) -> Option<Overview> {
        let status = self.client.status().await.ok().filter(|status| status.term == self.term)?;
        let answers = vec![Answer { endpoint: self.endpoint.clone(), result: Ok(status) }];
        self.complete(Observation { asked_at: now(), answers, quorum_problem: None }.status()?).await.ok()
    }

    /// Adds changes and releases. Only a cluster with a quorum answers these calls.
    async fn complete(&self, status: Status) -> Result<Overview, Failure> {
        let client = &self.client;
        let gates = status.status.gates.iter().take(Overview::CHANGES_MAX);
        let changes = try_join_all(gates.map(|gate| client.change(&gate.gate.change_name))).await?;
        let mut releases = collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await?;
        releases.retain(|release| release.liveness.is_some());
        Ok(Overview { status, changes, releases: Some(releases) })
    }
}
