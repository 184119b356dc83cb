//! ChangeService.

use super::caller::Caller;
use super::rehearsal::{check_rehearsed, check_sample, record, rehearse};
use super::watch::{Look, PARTS_OF_A_NODE, Streamed, Watch};
use super::{Context, history, pages};
use crate::view;
use futures_util::StreamExt as _;
use lockstep_core::change::Spec;
use lockstep_core::rehearsal;
use lockstep_core::{Command, LogIndex, Refusal, Reply, State, Version};
use lockstep_presentation::{sentence, wording};
use lockstep_proto::v1::change_service_server::ChangeService;
use lockstep_proto::view::{JobRun, Unchanged};
use lockstep_proto::{convert, status, v1};
use std::sync::Arc;
use std::time::Duration;
use tonic::{Request, Response, Status};

/// How often a watch of a change makes sure that its agent still reaches a majority.
const CONTACT_INTERVAL: Duration = Duration::from_secs(5);

/// Submits, steers and shows changes.
pub(super) struct Changes {
    pub(super) context: Arc<Context>,
}

impl Changes {
    /// Proposes a command in the name of whoever sent the request; returns the log index at which it took effect, and how it is if
    /// nothing was to do.
    async fn order<Message>(
        &self,
        request: Request<Message>,
        command: impl FnOnce(Message) -> (String, Command),
    ) -> Result<(u64, Option<v1::Unchanged>), Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let (request_id, command) = command(request.into_inner());
        let committed = self.context.propose(request_id, caller, command).await?;
        let unchanged = match committed.result {
            Ok(Reply::Unchanged { state, since }) => Some(Unchanged { state: state.to_string(), since }.into()),
            _ => None,
        };
        Ok((committed.index.0, unchanged))
    }
}

fn unknown_change(name: &str) -> Status {
    status::from_refusal(&Refusal::UnknownChange { name: name.to_owned() })
}

#[tonic::async_trait]
impl ChangeService for Changes {
    async fn submit_change(
        &self,
        request: Request<v1::SubmitChangeRequest>,
    ) -> Result<Response<v1::SubmitChangeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::SubmitChangeRequest { request_id, spec } = request.into_inner();
        let spec: Spec = convert::required("spec", spec).map_err(|error| status::invalid(&error))?;
        check_rehearsed(&self.context, &spec).await?.map_err(|reason| status::not_rehearsed(&reason))?;
        let command = Command::SubmitChange { spec, defaults: self.context.own.defaults.clone() };
        let (change, revision) = self.context.submit(request_id, caller, command).await?;
        Ok(Response::new(v1::SubmitChangeResponse { change_id: change.0, revision: revision.0 }))
    }

    async fn submit_upgrade(
        &self,
        request: Request<v1::SubmitUpgradeRequest>,
    ) -> Result<Response<v1::SubmitUpgradeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let v1::SubmitUpgradeRequest { request_id, spec, files, approves_preparation, command_format } =
            request.into_inner();
        super::check_command_format(command_format)?;
        let spec: Spec = convert::required("spec", spec).map_err(|error| status::invalid(&error))?;
        let files = convert::list("files", files).map_err(|error| status::invalid(&error))?;
        check_rehearsed(&self.context, &spec).await?.map_err(|reason| status::not_rehearsed(&reason))?;
        let defaults = self.context.own.defaults.clone();
        let command = Command::SubmitUpgrade { spec, files, approves_preparation, defaults, plain_schemas: None };
        let (change, revision) = self.context.submit(request_id, caller, command).await?;
        Ok(Response::new(v1::SubmitUpgradeResponse { change_id: change.0, revision: revision.0 }))
    }

    async fn rehearse_changes(
        &self,
        request: Request<v1::RehearseChangesRequest>,
    ) -> Result<Response<v1::RehearseChangesResponse>, Status> {
        let _permit = self.context.admit_rehearsal()?;
        let caller = Caller::of(&request)?;
        let v1::RehearseChangesRequest { changes, sample_rows } = request.into_inner();
        check_sample(&self.context, &caller, sample_rows).await?;
        let changes: Vec<rehearsal::Change> =
            convert::list("changes", changes).map_err(|error| status::invalid(&error))?;
        let outcome = rehearse(&self.context, &[], &changes, sample_rows).await?;
        Ok(Response::new(outcome.map_err(|reason| status::not_rehearsed(&reason))?.into()))
    }

    async fn record_code(
        &self,
        request: Request<v1::RecordCodeRequest>,
    ) -> Result<Response<v1::RecordCodeResponse>, Status> {
        let _permit = self.context.admit_rehearsal()?;
        let recordings = record(&self.context, &[], &request.into_inner().into()).await?;
        let recordings = recordings.map_err(|reason| status::not_rehearsed(&reason))?;
        Ok(Response::new(v1::RecordCodeResponse { recordings: recordings.into_iter().map(Into::into).collect() }))
    }

    async fn list_tool_histories(
        &self,
        _request: Request<v1::ListToolHistoriesRequest>,
    ) -> Result<Response<v1::ListToolHistoriesResponse>, Status> {
        let _permit = self.context.admit_catalog()?;
        Ok(Response::new(self.context.until_stopping(history::read(&self.context)).await?))
    }

    async fn get_change(
        &self,
        request: Request<v1::GetChangeRequest>,
    ) -> Result<Response<v1::GetChangeResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let name = request.into_inner().name;
        self.context.read().await?;
        let found = self.context.look(|state, around| view::change::change(state, &name, around));
        let change = found.ok_or_else(|| unknown_change(&name))?;
        Ok(Response::new(v1::GetChangeResponse { change: Some(change.into()) }))
    }

    async fn list_changes(
        &self,
        request: Request<v1::ListChangesRequest>,
    ) -> Result<Response<v1::ListChangesResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let v1::ListChangesRequest { page_size, page_token } = request.into_inner();
        let before: Option<u64> = pages::after(&page_token)?;
        self.context.read().await?;
        let (changes, next_page_token) = self.context.consensus.with_state(|state| {
            let following =
                state.changes().values().rev().filter(|change| before.is_none_or(|id| change.id.0 < id));
            let show = |change| view::change::summary(state, change).into();
            pages::page(following, page_size, |change| change.id.to_string(), show)
        });
        Ok(Response::new(v1::ListChangesResponse { changes, next_page_token }))
    }

    type WatchChangeStream = Streamed<v1::WatchChangeResponse>;

    async fn watch_change(
        &self,
        request: Request<v1::WatchChangeRequest>,
    ) -> Result<Response<Self::WatchChangeStream>, Status> {
        let v1::WatchChangeRequest { name, after_revision } = request.into_inner();
        self.context.read().await?;
        let take = move |context: &Context| look_at(context, &name);
        let show = |mut change: lockstep_proto::view::Change, revision| {
            change.revision = revision;
            v1::WatchChangeResponse { change: Some(change.into()) }
        };
        let watch = Watch::stream(&self.context, LogIndex(after_revision), take, show)?;
        // An agent that is cut off would show the same for ever. The client goes on at another one.
        let context = Arc::clone(&self.context);
        let cut_off = async move {
            loop {
                tokio::time::sleep(CONTACT_INTERVAL).await;
                if context.read().await.is_err() {
                    break;
                }
            }
        };
        Ok(Response::new(Box::pin(watch.take_until(cut_off))))
    }

    async fn approve_change(
        &self,
        request: Request<v1::ApproveChangeRequest>,
    ) -> Result<Response<v1::ApproveChangeResponse>, Status> {
        let answer = request.get_ref().late_rows;
        let answer = answer.map(|answer| convert::enumeration::<v1::LateRowsAnswer, _>("late_rows", answer));
        let answer = answer.transpose().map_err(|error| status::invalid(&error))?;
        let command = move |m: v1::ApproveChangeRequest| {
            let command = match answer {
                Some(answer) => {
                    Command::AnswerLateRows { change: m.name, step: m.step.unwrap_or_default(), answer }
                }
                None => Command::ApproveStep { change: m.name, step: m.step, now: m.now_reason },
            };
            (m.request_id, command)
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::ApproveChangeResponse { revision, unchanged }))
    }

    async fn hold_change(
        &self,
        request: Request<v1::HoldChangeRequest>,
    ) -> Result<Response<v1::HoldChangeResponse>, Status> {
        let command = |m: v1::HoldChangeRequest| {
            (m.request_id, Command::HoldChange { change: m.name, hold: m.hold, reason: m.reason })
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::HoldChangeResponse { revision, unchanged }))
    }

    async fn release_change(
        &self,
        request: Request<v1::ReleaseChangeRequest>,
    ) -> Result<Response<v1::ReleaseChangeResponse>, Status> {
        let command =
            |m: v1::ReleaseChangeRequest| (m.request_id, Command::ReleaseChange { change: m.name, hold: m.hold });
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::ReleaseChangeResponse { revision, unchanged }))
    }

    async fn cancel_change(
        &self,
        request: Request<v1::CancelChangeRequest>,
    ) -> Result<Response<v1::CancelChangeResponse>, Status> {
        let command = |m: v1::CancelChangeRequest| {
            (m.request_id, Command::CancelChange { change: m.name, reason: m.reason })
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::CancelChangeResponse { revision, unchanged }))
    }

    async fn accept_change(
        &self,
        request: Request<v1::AcceptChangeRequest>,
    ) -> Result<Response<v1::AcceptChangeResponse>, Status> {
        let command = |m: v1::AcceptChangeRequest| {
            (m.request_id, Command::AcceptChange { change: m.name, reason: m.reason })
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::AcceptChangeResponse { revision, unchanged }))
    }

    async fn get_job(&self, request: Request<v1::GetJobRequest>) -> Result<Response<v1::GetJobResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let name = request.into_inner().name;
        self.context.read().await?;
        let job = self.context.look(|state, around| view::job::job(state, &name, around));
        let unknown = || {
            let jobs =
                self.context.consensus.with_state(|state| lockstep_core::objects::listed(view::job::names(state)));
            let hint =
                if jobs.is_empty() { wording::PREPARE_FIRST.to_owned() } else { format!("the jobs are {jobs}") };
            status::not_found(&format!("no submitted change has a job named `{name}`; {hint}"))
        };
        Ok(Response::new(job.ok_or_else(unknown)?.into()))
    }

    async fn record_job(
        &self,
        request: Request<v1::RecordJobRequest>,
    ) -> Result<Response<v1::RecordJobResponse>, Status> {
        let command = |m: v1::RecordJobRequest| {
            let JobRun { node, version } = m.run.unwrap_or_default().into();
            (m.request_id, Command::RecordJob { job: m.name, node, version })
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::RecordJobResponse { revision, unchanged }))
    }

    async fn rollback_change(
        &self,
        request: Request<v1::RollbackChangeRequest>,
    ) -> Result<Response<v1::RollbackChangeResponse>, Status> {
        let v1::RollbackChangeRequest { request_id, name, reason, force, accepts_loss } =
            request.get_ref().clone();
        let command =
            Command::RollbackChange { change: name, reason, force, drops_data: [].into(), keeps: [].into() };
        let command = super::rollback::complete(&self.context, command, accepts_loss).await?;
        let (revision, unchanged) = self.order(request, |_| (request_id, command)).await?;
        Ok(Response::new(v1::RollbackChangeResponse { revision, unchanged }))
    }

    async fn retry_change(
        &self,
        request: Request<v1::RetryChangeRequest>,
    ) -> Result<Response<v1::RetryChangeResponse>, Status> {
        let command = |m: v1::RetryChangeRequest| match m.resumption {
            None => (m.request_id, Command::RetryChange { change: m.name }),
            Some(v1::Resumption { node, statement }) => {
                (m.request_id, Command::RetryFrom { change: m.name, node, statement: statement as usize })
            }
        };
        let (revision, unchanged) = self.order(request, command).await?;
        Ok(Response::new(v1::RetryChangeResponse { revision, unchanged }))
    }

    async fn list_versions(
        &self,
        request: Request<v1::ListVersionsRequest>,
    ) -> Result<Response<v1::ListVersionsResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let v1::ListVersionsRequest { page_size, page_token } = request.into_inner();
        let before: Option<u64> = pages::after(&page_token)?;
        self.context.read().await?;
        let (versions, next_page_token) = self.context.consensus.with_state(|state| {
            let following = state.version_log().iter().rev().filter(|e| before.is_none_or(|v| e.version.0 < v));
            let show = |entry| view::version::version(state, entry).into();
            pages::page(following, page_size, |entry| entry.version.to_string(), show)
        });
        Ok(Response::new(v1::ListVersionsResponse { versions, next_page_token }))
    }

    async fn get_version(
        &self,
        request: Request<v1::GetVersionRequest>,
    ) -> Result<Response<v1::GetVersionResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let version = Version(request.into_inner().version);
        self.context.read().await?;
        let of = |state: &State| state.entry(version).map(|entry| view::version::version(state, entry));
        let found = self
            .context
            .consensus
            .with_state(of)
            .ok_or_else(|| status::not_found(&sentence!(UnknownVersion { version })))?;
        Ok(Response::new(v1::GetVersionResponse { version: Some(found.into()) }))
    }
}

fn look_at(context: &Context, name: &str) -> Result<Option<Look<lockstep_proto::view::Change>>, Status> {
    let found = context.look(|state, around| view::change::change(state, name, around));
    let mut view = found.ok_or_else(|| unknown_change(name))?;
    let revision = std::mem::take(&mut view.revision);
    view.progress.iter_mut().for_each(|progress| progress.age_ms = 0);
    let parts = view.gate.as_ref().map_or(0, |gate| gate.gate.blockers.len())
        + view.session_titles.len()
        + PARTS_OF_A_NODE * view.node_names.len();
    Ok(Some(Look { revision, is_final: view.status.is_final(), parts, view }))
}
