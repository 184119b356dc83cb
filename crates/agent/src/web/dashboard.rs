//! This agent as the host of `lockstep-dashboard`: the callers, rights and views are those of its services.

#[cfg(test)]
mod tests;

use super::admission;
use crate::service::{self, Context, health};
use crate::soft::{self, NodeReport};
use crate::view::member::{SILENT_AFTER, silence};
use crate::view::{self, Surroundings};
use async_trait::async_trait;
use axum::http::Extensions;
use lockstep_core::change::{Change, Status};
use lockstep_core::command::{Actor, Role};
use lockstep_core::node::Node;
use lockstep_core::{Command, Reply, State, Timestamp};
use lockstep_dashboard::{Caller, Host, Look, Refused, Report, Sample, Views};
use lockstep_proto::status;
use lockstep_proto::view::{ChangeSummary, ClusterStatus, Connections, Gate, Member, Release};
use lockstep_tls::ConnectInfo;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

/// How long a page waits for its agent to catch up. After that it is enough that the agent hears a leader: the cluster may be busy.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(100);

pub(super) struct ThisAgent(pub(super) Arc<Context>);

#[async_trait]
impl Host for ThisAgent {
    async fn admit(
        &self,
        connection: &Extensions,
        authorization: Option<&str>,
    ) -> Result<Box<dyn Caller>, Refused> {
        let connection = connection.get::<ConnectInfo>().ok_or(Refused::Unencrypted)?;
        let caller = admission::admit_with(&self.0, connection, authorization, &[Role::Viewer]).await?;
        Ok(Box::new(Admitted { context: Arc::clone(&self.0), caller, is_encrypted: connection.is_tls }))
    }

    fn admit_call(&self) -> Result<OwnedSemaphorePermit, Refused> {
        Ok(self.0.admit_call()?)
    }

    async fn catch_up(&self) -> bool {
        let caught_up = tokio::time::timeout(CATCH_UP_TIMEOUT, self.0.read()).await;
        caught_up.map_or_else(|_| health::serves(&self.0), |read| read.is_ok())
    }

    fn look(&self, look: Look<'_>) {
        self.0.look(|state, around| look(&Moment { state, around }));
    }

    fn sample(&self) -> Sample {
        let heard = soft::heard(&self.0.consensus);
        let current = heard.values().filter(|heard| heard.age <= SILENT_AFTER);
        let reports = Vec::from_iter(current.flat_map(|heard| heard.told.nodes.values()).map(report));
        Sample::of(self.0.consensus.now(), &reports)
    }
}

fn report(node: &NodeReport) -> Report<'_> {
    Report { work: &node.work, readings: &node.readings }
}

struct Admitted {
    context: Arc<Context>,
    caller: service::caller::Caller,
    is_encrypted: bool,
}

#[async_trait]
impl Caller for Admitted {
    fn actor(&self) -> &Actor {
        &self.caller.actor
    }

    fn token_hash(&self) -> &str {
        &self.caller.token_hash
    }

    fn is_encrypted(&self) -> bool {
        self.is_encrypted
    }

    fn may_call(&self, method: &str) -> bool {
        service::may_call(self.caller.actor.role, method)
    }

    async fn propose(&self, request_id: String, command: Command) -> Result<Reply, Refused> {
        let command = service::rollback::complete(&self.context, command, false).await?;
        let committed = self.context.propose(request_id, self.caller.clone(), command).await?;
        committed.result.map_err(|refusal| status::from_refusal(&refusal).into())
    }
}

struct Moment<'a> {
    state: &'a State,
    around: &'a Surroundings,
}

impl Views for Moment<'_> {
    fn state(&self) -> &State {
        self.state
    }

    fn now(&self) -> Timestamp {
        self.around.now
    }

    fn cluster(&self) -> Option<ClusterStatus> {
        view::cluster::status(self.state, self.around)
    }

    fn members(&self) -> Vec<Member> {
        view::cluster::members(self.state, self.around)
    }

    fn status(&self, change: &Change) -> Status {
        view::change::status(self.state, change)
    }

    fn summary(&self, change: &Change) -> ChangeSummary {
        view::change::summary(self.state, change)
    }

    fn gate(&self, change: &Change) -> Option<Gate> {
        view::gate::gate_of(self.state, change.id, self.around)
    }

    fn releases(&self) -> Vec<Release> {
        let releases = view::release::Releases::of(self.state);
        self.state.releases().iter().map(|release| releases.show(release)).collect()
    }

    fn connections(&self) -> Vec<Connections> {
        view::release::connections(self.state).connections
    }

    fn report(&self, node: &Node) -> Option<Report<'_>> {
        self.around.told_of(node).map(report)
    }

    fn is_silent(&self, node: &Node) -> bool {
        silence(node.agent_id, self.around).is_none_or(|age| age > SILENT_AFTER)
    }
}
