//! ClusterService.

use super::caller::Caller;
use super::watch::{Look, PARTS_OF_A_NODE, Streamed, Watch};
use super::{Context, catalog, check_secret, pages, tenant};
use crate::view;
use lockstep_consensus::JoinToken;
use lockstep_core::command::Reply;
use lockstep_core::{Command, LogIndex, Refusal, State, Timestamp};
use lockstep_proto::limits::USAGE_QUESTIONS_MAX;
use lockstep_proto::v1::cluster_service_server::ClusterService;
use lockstep_proto::view::{ClusterStatus, Member, Warning};
use lockstep_proto::{convert, status, v1};
use std::sync::Arc;
use tonic::{Request, Response, Status};

/// Shows and administers the cluster.
pub(super) struct Clusters {
    pub(super) context: Arc<Context>,
}

pub(super) fn no_cluster() -> Status {
    status::no_quorum("this agent is not (yet) a member of a cluster; ask another one, or again")
}

#[tonic::async_trait]
impl ClusterService for Clusters {
    async fn get_status(
        &self,
        _request: Request<v1::GetStatusRequest>,
    ) -> Result<Response<v1::GetStatusResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let mut status = self.context.look(view::cluster::status).ok_or_else(no_cluster)?;
        let own = &self.context.own;
        // Not in the metrics: it is the default, and must not start an alert after an upgrade.
        status.warnings.extend((!own.requires_rehearsal).then(|| {
            let message = format!("agent {} accepts changes that were not rehearsed", own.agent_name);
            Warning::new("rehearsal", message, "set `rehearsal.required = true` on every agent")
        }));
        Ok(Response::new(v1::GetStatusResponse { status: Some(status.into()) }))
    }

    type WatchStatusStream = Streamed<v1::WatchStatusResponse>;

    async fn watch_status(
        &self,
        request: Request<v1::WatchStatusRequest>,
    ) -> Result<Response<Self::WatchStatusStream>, Status> {
        let after = LogIndex(request.into_inner().after_revision);
        let show = |mut status: ClusterStatus, revision| {
            status.revision = revision;
            v1::WatchStatusResponse { status: Some(status.into()) }
        };
        Ok(Response::new(Watch::stream(&self.context, after, look_at, show)?))
    }

    async fn get_gates(
        &self,
        _request: Request<v1::GetGatesRequest>,
    ) -> Result<Response<v1::GetGatesResponse>, Status> {
        let _permit = self.context.admit_call()?;
        self.context.read().await?;
        let (gates, revision) =
            self.context.look(|state, around| (view::gate::gates(state, around), state.applied().0));
        Ok(Response::new(v1::GetGatesResponse { gates: gates.into_iter().map(Into::into).collect(), revision }))
    }

    async fn list_nodes(
        &self,
        request: Request<v1::ListNodesRequest>,
    ) -> Result<Response<v1::ListNodesResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let v1::ListNodesRequest { page_size, page_token } = request.into_inner();
        self.context.read().await?;
        let members = self.context.look(view::cluster::members);
        let following = members.into_iter().filter(|member| member.node.name > page_token);
        let (members, next_page_token) = pages::page(following, page_size, |m| m.node.name.clone(), Member::into);
        Ok(Response::new(v1::ListNodesResponse { members, next_page_token }))
    }

    async fn get_node(
        &self,
        request: Request<v1::GetNodeRequest>,
    ) -> Result<Response<v1::GetNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let name = request.into_inner().name;
        self.context.read().await?;
        let found =
            self.context.look(|state, around| Some(view::member::member(state, state.node_named(&name)?, around)));
        let member = found.ok_or_else(|| status::from_refusal(&Refusal::UnknownNode { name }))?;
        Ok(Response::new(v1::GetNodeResponse { member: Some(member.into()) }))
    }

    async fn remove_node(
        &self,
        request: Request<v1::RemoveNodeRequest>,
    ) -> Result<Response<v1::RemoveNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::RemoveNodeRequest { request_id, name, reason, force, is_agent } = request.into_inner();
        let command = match is_agent {
            true => Command::RemoveAgent { agent: name, reason, force },
            false => Command::RemoveNode { node: name, reason, force },
        };
        let committed = self.context.propose(request_id, caller, command).await?;
        Ok(Response::new(v1::RemoveNodeResponse { revision: committed.index.0 }))
    }

    async fn create_node(
        &self,
        request: Request<v1::CreateNodeRequest>,
    ) -> Result<Response<v1::CreateNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let by = Caller::of(&request)?.actor.name;
        let created = self.context.until_stopping(tenant::create(&self.context, request.get_ref())).await?;
        tracing::info!(node = request.get_ref().name, by, created.is_new, "a tenant is ready");
        Ok(Response::new(created))
    }

    async fn park_node(
        &self,
        request: Request<v1::ParkNodeRequest>,
    ) -> Result<Response<v1::ParkNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::ParkNodeRequest { request_id, name, reason } = request.into_inner();
        let command = Command::ParkNode { node: name, reason, percent_max: None };
        let committed = self.context.propose(request_id, caller, command).await?;
        Ok(Response::new(v1::ParkNodeResponse { revision: committed.index.0 }))
    }

    async fn unpark_node(
        &self,
        request: Request<v1::UnparkNodeRequest>,
    ) -> Result<Response<v1::UnparkNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::UnparkNodeRequest { request_id, name } = request.into_inner();
        let command = Command::UnparkNode { node: name };
        let committed = self.context.propose(request_id, caller, command).await?;
        Ok(Response::new(v1::UnparkNodeResponse { revision: committed.index.0 }))
    }

    async fn label_node(
        &self,
        request: Request<v1::LabelNodeRequest>,
    ) -> Result<Response<v1::LabelNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::LabelNodeRequest { request_id, name, add, remove } = request.into_inner();
        let command = Command::LabelNode {
            node: name,
            add: add.into_iter().collect(),
            remove: remove.into_iter().collect(),
        };
        let committed = self.context.propose(request_id, caller, command).await?;
        Ok(Response::new(v1::LabelNodeResponse { revision: committed.index.0 }))
    }

    async fn accept_node(
        &self,
        request: Request<v1::AcceptNodeRequest>,
    ) -> Result<Response<v1::AcceptNodeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::AcceptNodeRequest { request_id, name, reason } = request.into_inner();
        let command = Command::AcceptNode { node: name, reason };
        let committed = self.context.propose(request_id, caller, command).await?;
        let had_drift = Some(!matches!(committed.result, Ok(Reply::Unchanged { .. })));
        Ok(Response::new(v1::AcceptNodeResponse { revision: committed.index.0, had_drift }))
    }

    async fn repair_clock(
        &self,
        request: Request<v1::RepairClockRequest>,
    ) -> Result<Response<v1::RepairClockResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::RepairClockRequest { request_id, reason } = request.into_inner();
        let committed = self.context.propose(request_id, caller, Command::RepairClock { reason }).await?;
        Ok(Response::new(v1::RepairClockResponse { revision: committed.index.0 }))
    }

    async fn issue_join_token(
        &self,
        request: Request<v1::IssueJoinTokenRequest>,
    ) -> Result<Response<v1::IssueJoinTokenResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::IssueJoinTokenRequest { request_id, secret, expires_at_ms } = request.into_inner();
        check_secret(&secret)?;
        let token_hash = lockstep_core::token::hash(&secret);
        let command = Command::IssueJoinToken { token_hash, expires_at: Timestamp(expires_at_ms) };
        let committed = self.context.propose(request_id, caller, command).await?;
        let cluster_id = |state: &State| state.cluster().map(|cluster| cluster.id.clone());
        let cluster_id = self.context.consensus.with_state(cluster_id).ok_or_else(no_cluster)?;
        let own = self.context.consensus.credentials().credentials().ok_or_else(no_cluster)?;
        let join_token = JoinToken { cluster_id, secret, authority: own.authority() }.to_string();
        Ok(Response::new(v1::IssueJoinTokenResponse { join_token, revision: committed.index.0 }))
    }

    async fn get_catalog(
        &self,
        _request: Request<v1::GetCatalogRequest>,
    ) -> Result<Response<v1::GetCatalogResponse>, Status> {
        let _permit = self.context.admit_catalog()?;
        let catalog = self.context.until_stopping(catalog::read(&self.context)).await?;
        Ok(Response::new(catalog::response(catalog)?))
    }

    async fn look_up_usage(
        &self,
        request: Request<v1::LookUpUsageRequest>,
    ) -> Result<Response<v1::LookUpUsageResponse>, Status> {
        let _permit = self.context.admit_catalog()?;
        let questions = request.into_inner().questions;
        if questions.len() > USAGE_QUESTIONS_MAX {
            let problem = format!("has more than {USAGE_QUESTIONS_MAX} items");
            return Err(status::invalid(&convert::Error::new("questions", problem)));
        }
        let questions = questions.into_iter().map(TryInto::try_into).collect::<Result<Vec<_>, _>>();
        let questions = questions.map_err(|error| status::invalid(&error))?;
        let findings = self
            .context
            .until_stopping(async { Ok(super::usage::look_up(&self.context, &questions).await) })
            .await?;
        Ok(Response::new(v1::LookUpUsageResponse { findings: findings.into_iter().map(Into::into).collect() }))
    }

    async fn list_audit(
        &self,
        request: Request<v1::ListAuditRequest>,
    ) -> Result<Response<v1::ListAuditResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let v1::ListAuditRequest { page_size, page_token } = request.into_inner();
        let before: Option<u64> = pages::after(&page_token)?;
        self.context.read().await?;
        let (records, next_page_token) = self.context.consensus.with_state(|state| {
            let following = state.audit().iter().rev().filter(|r| before.is_none_or(|index| r.index.0 < index));
            pages::page(
                following,
                page_size,
                |record| record.index.to_string(),
                |record| lockstep_proto::view::AuditRecord::from(record).into(),
            )
        });
        Ok(Response::new(v1::ListAuditResponse { records, next_page_token }))
    }
}

/// Ages are left out of what is compared, or the status would move all the time. The digest moves with the revision.
fn look_at(context: &Context) -> Result<Option<Look<ClusterStatus>>, Status> {
    const PARTS_OF_A_STATUS: usize = 1_000;
    let found = context.look(view::cluster::status);
    // An agent that has just joined or started has not read its state yet.
    let Some(mut view) = found else { return Ok(None) };
    let revision = std::mem::take(&mut view.revision);
    for member in &mut view.members {
        member.last_seen_age_ms = member.last_seen_age_ms.map(|age_ms| age_ms / 10_000 * 10_000);
        for progress in &mut member.progress {
            progress.age_ms = 0;
        }
    }
    let parts = PARTS_OF_A_STATUS
        + PARTS_OF_A_NODE * view.members.len()
        + view.gates.iter().map(|gate| gate.gate.blockers.len()).sum::<usize>();
    Ok(Some(Look { revision, is_final: false, parts, view }))
}
