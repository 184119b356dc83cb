//! Calls of ReleaseService. Those that change something return the log index at which it took effect, and fail with
//! [`crate::Kind::Denied`] without the role for it.

use super::{Client, PageRequest, read, read_page, send};
use crate::{Error, view};
use lockstep_core::LogIndex;
use lockstep_core::connection::{Assignment, Login};
use lockstep_core::release::{Declaration, Mark, ReleaseName};
use lockstep_proto::v1;
use std::time::Duration;

impl Client {
    /// Says what a release knows. Adding it again replaces that; patterns of connections add up.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Invalid`] when a name or the declaration is beyond its limits.
    pub async fn add_release(&self, release: &ReleaseName, declaration: Declaration) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("add release", &request_id);
        let (release, declaration) = (Some(release.clone().into()), Some(declaration.into()));
        let message = v1::AddReleaseRequest { request_id, release, declaration };
        Ok(LogIndex(self.call(call, message, send!(releases, add_release)).await?.message.revision))
    }

    /// Records that a release runs, or is gone. To retire one takes a reason.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when it was never added.
    pub async fn mark_release(&self, release: &ReleaseName, mark: Mark, reason: &str) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("mark release", &request_id);
        let (release, mark) = (Some(release.clone().into()), v1::Mark::from(mark).into());
        let message = v1::MarkReleaseRequest { request_id, release, mark, reason: reason.to_owned() };
        Ok(LogIndex(self.call(call, message, send!(releases, mark_release)).await?.message.revision))
    }

    /// Why a release must not start now. An empty version means the one that ran before the newest of its application.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when there is no such release.
    pub async fn start_blockers(&self, release: &ReleaseName) -> Result<view::Start, Error> {
        const OPERATION: &str = "check release";
        let message = v1::GetStartBlockersRequest { release: Some(release.clone().into()) };
        let answer = self.call(self.reading(OPERATION), message, send!(releases, get_start_blockers)).await?;
        read(OPERATION, "answer", Some(answer.message))
    }

    /// No step may break the release until it gets a mark, or the time has passed.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotNow`] unless it could start now.
    pub async fn reserve_release(&self, release: &ReleaseName, time: Duration) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("reserve release", &request_id);
        let for_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let message = v1::ReserveReleaseRequest { request_id, release: Some(release.clone().into()), for_ms };
        Ok(LogIndex(self.call(call, message, send!(releases, reserve_release)).await?.message.revision))
    }

    /// A page of releases, newest first.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Invalid`] when the page token is none.
    pub async fn list_releases(&self, page: &PageRequest) -> Result<view::Page<view::Release>, Error> {
        const OPERATION: &str = "list releases";
        let message = v1::ListReleasesRequest { page_size: page.size, page_token: page.token() };
        let answer = self.call(self.reading(OPERATION), message, send!(releases, list_releases)).await?.message;
        read_page(OPERATION, answer.releases, answer.next_page_token)
    }

    /// Whom the nodes have seen lately, and the patterns that operators have set.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role viewer.
    pub async fn connections(&self) -> Result<view::ConnectionList, Error> {
        const OPERATION: &str = "list connections";
        let message = v1::ListConnectionsRequest {};
        let answer = self.call(self.reading(OPERATION), message, send!(releases, list_connections)).await?;
        read(OPERATION, "answer", Some(answer.message))
    }

    /// Says whose connections match a pattern. To ignore them takes a reason.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when there is no such release, or no such pattern to remove.
    pub async fn assign_connections(
        &self,
        pattern: Login,
        to: Assignment,
        reason: &str,
    ) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("assign connections", &request_id);
        let (pattern, to) = (Some(pattern.into()), Some(to.into()));
        let message = v1::AssignConnectionsRequest { request_id, pattern, to, reason: reason.to_owned() };
        Ok(LogIndex(self.call(call, message, send!(releases, assign_connections)).await?.message.revision))
    }

    /// Lets one change pass the current unknown connections; with `statements`, also the statement statistics.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when there is no such change.
    pub async fn override_connections(
        &self,
        change: &str,
        statements: bool,
        reason: &str,
    ) -> Result<LogIndex, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("override connections", &request_id);
        let (change, reason) = (change.to_owned(), reason.to_owned());
        let message = v1::OverrideConnectionsRequest { request_id, change, statements, reason };
        Ok(LogIndex(self.call(call, message, send!(releases, override_connections)).await?.message.revision))
    }
}
