//! ReleaseService.

use super::caller::Caller;
use super::{Context, kept, pages};
use crate::view::{self, Surroundings};
use lockstep_core::release::{Release, ReleaseName};
use lockstep_core::{Command, State};
use lockstep_proto::convert::{self, required};
use lockstep_proto::v1::release_service_server::ReleaseService;
use lockstep_proto::view::Start;
use lockstep_proto::{status, v1};
use std::sync::Arc;
use tonic::{Request, Response, Status};

/// Knows releases and connections.
pub(super) struct Releases {
    pub(super) context: Arc<Context>,
}

impl Releases {
    /// Proposes the command that `read` makes of a request, under the request id that it finds there. Returns the log index.
    async fn order<M>(
        &self,
        request: Request<M>,
        read: impl FnOnce(M) -> Result<(String, Command), convert::Error>,
    ) -> Result<u64, Status> {
        let _permit = self.context.admit_call()?;
        let caller = Caller::of(&request)?;
        let (request_id, command) = read(request.into_inner()).map_err(|error| status::invalid(&error))?;
        Ok(self.context.propose(request_id, caller, command).await?.index.0)
    }

    async fn read<T>(&self, look: impl FnOnce(&State) -> T) -> Result<T, Status> {
        let _permit = self.context.admit_call()?;
        self.context.read().await?;
        Ok(self.context.consensus.with_state(look))
    }
}

fn start(state: &State, name: &ReleaseName, around: &Surroundings) -> Result<Start, Status> {
    let release = match name.version.is_empty() {
        true => state.previous_release(&name.app).ok_or_else(|| {
            status::not_found(&format!(
                "no earlier release of {} is known to have run; name its version",
                name.app
            ))
        }),
        false => state.release(name).map_err(|refusal| status::from_refusal(&refusal)),
    }?;
    let mut warnings = view::cluster::uncovered(state, around);
    warnings.extend(view::release::replaced_version(state, release));
    warnings.extend(view::release::unprotected(state, release));
    let mut blockers = state.start_blockers(release);
    blockers.iter_mut().for_each(|blocker| view::job::advise(state, blocker));
    Ok(Start { release: release.name.clone(), blockers, warnings })
}

#[tonic::async_trait]
impl ReleaseService for Releases {
    async fn add_release(
        &self,
        request: Request<v1::AddReleaseRequest>,
    ) -> Result<Response<v1::AddReleaseResponse>, Status> {
        let revision = self.order(request, |v1::AddReleaseRequest { request_id, release, declaration }| {
            let (release, declaration) = (required("release", release)?, required("declaration", declaration)?);
            Ok((request_id, Command::AddRelease { release, declaration }))
        });
        Ok(Response::new(v1::AddReleaseResponse { revision: revision.await? }))
    }

    async fn mark_release(
        &self,
        request: Request<v1::MarkReleaseRequest>,
    ) -> Result<Response<v1::MarkReleaseResponse>, Status> {
        let revision = self.order(request, |v1::MarkReleaseRequest { request_id, release, mark, reason }| {
            let (release, mark) = (required("release", release)?, convert::mark(mark)?);
            Ok((request_id, Command::MarkRelease { release, mark, reason }))
        });
        Ok(Response::new(v1::MarkReleaseResponse { revision: revision.await? }))
    }

    async fn get_start_blockers(
        &self,
        request: Request<v1::GetStartBlockersRequest>,
    ) -> Result<Response<v1::GetStartBlockersResponse>, Status> {
        let name = required("release", request.into_inner().release).map_err(|error| status::invalid(&error))?;
        let _permit = self.context.admit_call()?;
        self.context.read().await?;
        Ok(Response::new(self.context.look(|state, around| start(state, &name, around))?.into()))
    }

    async fn reserve_release(
        &self,
        request: Request<v1::ReserveReleaseRequest>,
    ) -> Result<Response<v1::ReserveReleaseResponse>, Status> {
        let revision = self.order(request, |v1::ReserveReleaseRequest { request_id, release, for_ms }| {
            Ok((request_id, Command::ReserveRelease { release: required("release", release)?, for_ms }))
        });
        Ok(Response::new(v1::ReserveReleaseResponse { revision: revision.await? }))
    }

    async fn list_releases(
        &self,
        request: Request<v1::ListReleasesRequest>,
    ) -> Result<Response<v1::ListReleasesResponse>, Status> {
        let v1::ListReleasesRequest { page_size, page_token } = request.into_inner();
        let before = pages::after(&page_token)?.unwrap_or(u64::MAX);
        let page = self.read(|state| {
            let all = view::release::Releases::of(state);
            let following = state.releases().iter().rev().filter(|release| release.id.0 < before);
            pages::page(
                following,
                page_size,
                |release| release.id.0.to_string(),
                |release: &Release| all.show(release).into(),
            )
        });
        let (releases, next_page_token) = page.await?;
        Ok(Response::new(v1::ListReleasesResponse { releases, next_page_token }))
    }

    async fn list_connections(
        &self,
        _: Request<v1::ListConnectionsRequest>,
    ) -> Result<Response<v1::ListConnectionsResponse>, Status> {
        Ok(Response::new(self.read(view::release::connections).await?.into()))
    }

    async fn assign_connections(
        &self,
        request: Request<v1::AssignConnectionsRequest>,
    ) -> Result<Response<v1::AssignConnectionsResponse>, Status> {
        let revision = self.order(request, |v1::AssignConnectionsRequest { request_id, pattern, to, reason }| {
            let (pattern, to) = (required("pattern", pattern)?, required("to", to)?);
            Ok((request_id, Command::AssignConnections { pattern, to, reason }))
        });
        Ok(Response::new(v1::AssignConnectionsResponse { revision: revision.await? }))
    }

    async fn override_connections(
        &self,
        request: Request<v1::OverrideConnectionsRequest>,
    ) -> Result<Response<v1::OverrideConnectionsResponse>, Status> {
        let revision =
            self.order(request, |v1::OverrideConnectionsRequest { request_id, change, statements, reason }| {
                Ok((request_id, Command::OverrideConnections { change, statements, reason }))
            });
        Ok(Response::new(v1::OverrideConnectionsResponse { revision: revision.await? }))
    }

    async fn list_kept_data(
        &self,
        _: Request<v1::ListKeptDataRequest>,
    ) -> Result<Response<v1::ListKeptDataResponse>, Status> {
        let _permit = self.context.admit_catalog()?;
        self.context.read().await?;
        Ok(Response::new(kept::list(&self.context).await?.into()))
    }

    async fn restore_kept_data(
        &self,
        request: Request<v1::RestoreKeptDataRequest>,
    ) -> Result<Response<v1::RestoreKeptDataResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let change_name = kept::restore(&self.context, Caller::of(&request)?, request.into_inner()).await?;
        Ok(Response::new(v1::RestoreKeptDataResponse { change_name }))
    }

    async fn discard_kept_data(
        &self,
        request: Request<v1::DiscardKeptDataRequest>,
    ) -> Result<Response<v1::DiscardKeptDataResponse>, Status> {
        let _permit = self.context.admit_call()?;
        let change_name = kept::discard(&self.context, Caller::of(&request)?, request.into_inner()).await?;
        Ok(Response::new(v1::DiscardKeptDataResponse { change_name }))
    }
}
