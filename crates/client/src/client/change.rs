//! Calls of ChangeService.

use super::{Client, Ordered, PageRequest, Submitted, changes, printable, read, read_page, send};
use crate::call::Call;
use crate::watch::Watch;
use crate::{Error, view};
use lockstep_core::change::Spec;
use lockstep_core::command::FORMAT;
use lockstep_core::rehearsal;
use lockstep_core::upgrade::UpgradeFile;
use lockstep_core::{ChangeId, LogIndex, Version};
use lockstep_proto::{limits, v1};

/// All of them repeat what failed for a while (see [`crate::Options::retry_timeout`]) before they give an error, which then says
/// whether it is worth to go on ([`Error::retryable`]) and whether something may have happened ([`Error::outcome`]).
impl Client {
    /// Runs changes, each on top of the one before it, on an empty copy of the answering agent's database; and on one with so many rows of each
    /// table, to predict what the steps take, if it is not 0.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotNow`] when there is no copy to be had, which says nothing about the changes.
    pub async fn rehearse(
        &self,
        changes: Vec<rehearsal::Change>,
        sample_rows: u64,
    ) -> Result<rehearsal::Outcome, Error> {
        const OPERATION: &str = "rehearse changes";
        let call = Call { timeout: limits::REHEARSAL_TIMEOUT + limits::CALL_TIMEOUT, ..self.reading(OPERATION) };
        let changes = changes.into_iter().map(Into::into).collect();
        let message = v1::RehearseChangesRequest { changes, sample_rows };
        let answer = self.call(call, message, send!(changes, rehearse_changes)).await?.message;
        printable(OPERATION, answer.try_into())
    }

    /// Runs statements on an empty copy of the answering agent's database, and returns what each piece of their code has executed.
    ///
    /// # Errors
    ///
    /// As [`Self::rehearse`].
    pub async fn record_code(&self, script: rehearsal::Script) -> Result<Vec<rehearsal::Recording>, Error> {
        let call =
            Call { timeout: limits::REHEARSAL_TIMEOUT + limits::CALL_TIMEOUT, ..self.reading("record code") };
        let answer = self.call(call, v1::RecordCodeRequest::from(script), send!(changes, record_code)).await?;
        Ok(answer.message.recordings.into_iter().map(Into::into).collect())
    }

    /// What migration tools have recorded in their own tables, in the answering agent's database.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Unsupported`] from an agent that does not read these tables.
    pub async fn tool_histories(&self) -> Result<Vec<view::ToolHistory>, Error> {
        let (call, message) = (self.reading_slowly("list tool histories"), v1::ListToolHistoriesRequest {});
        let answer = self.call(call, message, send!(changes, list_tool_histories)).await?;
        Ok(answer.message.histories.into_iter().map(Into::into).collect())
    }

    /// Hands in a change.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Conflict`] when the name is taken, [`crate::Kind::Invalid`] when the change is not valid.
    pub async fn submit(&self, spec: Spec) -> Result<Submitted, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("submit change", &request_id);
        let message = v1::SubmitChangeRequest { request_id, spec: Some(spec.into()) };
        let answer = self.call(call, message, send!(changes, submit_change)).await?.message;
        Ok(Submitted { change: ChangeId(answer.change_id), revision: LogIndex(answer.revision) })
    }

    /// Submits an upgrade: one change whose steps were planned for these files together. With `approves_preparation`, the caller
    /// approves every step up to the last one that the new release needs, unless the cluster requires a second person.
    ///
    /// # Errors
    ///
    /// As [`Client::submit`], also for the names of the files. [`crate::Kind::Unsupported`] from an agent that knows no upgrades, and
    /// [`crate::Kind::NotNow`] while the cluster still has such an agent.
    pub async fn submit_upgrade(
        &self,
        spec: Spec,
        files: Vec<UpgradeFile>,
        approves_preparation: bool,
    ) -> Result<Submitted, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("submit upgrade", &request_id);
        let files = files.into_iter().map(Into::into).collect();
        let message = v1::SubmitUpgradeRequest {
            request_id,
            spec: Some(spec.into()),
            files,
            approves_preparation,
            command_format: FORMAT,
        };
        let answer = self.call(call, message, send!(changes, submit_upgrade)).await?.message;
        Ok(Submitted { change: ChangeId(answer.change_id), revision: LogIndex(answer.revision) })
    }

    /// One change with its steps, the step in flight and what it waits for.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when there is none of this name.
    pub async fn change(&self, name: &str) -> Result<view::Change, Error> {
        const OPERATION: &str = "get change";
        let message = v1::GetChangeRequest { name: name.to_owned() };
        let answer = self.call(self.reading(OPERATION), message, send!(changes, get_change)).await?.message;
        read(OPERATION, "change", answer.change)
    }

    /// A page of changes, newest first.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Invalid`] when the page token is none.
    pub async fn list_changes(&self, page: &PageRequest) -> Result<view::Page<view::ChangeSummary>, Error> {
        const OPERATION: &str = "list changes";
        let message = v1::ListChangesRequest { page_size: page.size, page_token: page.token() };
        let answer = self.call(self.reading(OPERATION), message, send!(changes, list_changes)).await?.message;
        read_page(OPERATION, answer.changes, answer.next_page_token)
    }

    /// The change as it is, and again each time it moves; ends after its final status. Resumes by itself on another agent when a
    /// stream breaks, and misses no final status; states in between may be left out.
    #[must_use]
    pub fn watch_change(&self, name: &str, after: LogIndex) -> Watch<view::Change> {
        let name = name.to_owned();
        Watch::new(self.clone(), "watch change", after, move |channel, client, after| {
            let message = v1::WatchChangeRequest { name: name.clone(), after_revision: after.0 };
            let request = client.request(message);
            async move { changes(channel).watch_change(request).await }
        })
    }

    /// Consents to the next step of a change.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::NotNow`] when the change was reverted or cancelled.
    pub async fn approve(&self, name: &str) -> Result<Ordered, Error> {
        self.approve_step(name, None, None).await
    }

    /// Consents to one step of a change, by its name; with `now_reason` also before the old form has been kept for as long as the change
    /// says.
    ///
    /// # Errors
    ///
    /// As [`Client::approve`]; [`crate::Kind::Invalid`] with an empty reason.
    pub async fn approve_step(
        &self,
        name: &str,
        step: Option<String>,
        now_reason: Option<String>,
    ) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("approve change", &request_id);
        let message =
            v1::ApproveChangeRequest { request_id, name: name.to_owned(), now_reason, step, late_rows: None };
        let answer = self.call(call, message, send!(changes, approve_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Answers the question of a step about the late rows that either release may have written, for all nodes.
    ///
    /// # Errors
    ///
    /// As [`Client::approve`]; [`crate::Kind::NotNow`] when the step has no open question, or cannot repeat its statement.
    pub async fn answer_late_rows(
        &self,
        name: &str,
        step: &str,
        answer: lockstep_core::late_rows::Answer,
    ) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("answer for late rows", &request_id);
        let message = v1::ApproveChangeRequest {
            request_id,
            name: name.to_owned(),
            now_reason: None,
            step: Some(step.to_owned()),
            late_rows: Some(v1::LateRowsAnswer::from(answer).into()),
        };
        let answer = self.call(call, message, send!(changes, approve_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Pauses a change under the name of a hold; reverting goes on.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::Invalid`] without a reason.
    pub async fn hold(&self, name: &str, hold: &str, reason: &str) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("hold change", &request_id);
        let (name, hold, reason) = (name.to_owned(), hold.to_owned(), reason.to_owned());
        let message = v1::HoldChangeRequest { request_id, name, hold, reason };
        let answer = self.call(call, message, send!(changes, hold_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Lets a held change go on.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::NotFound`] when there is no such change.
    pub async fn release(&self, name: &str, hold: &str) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("release change", &request_id);
        let message = v1::ReleaseChangeRequest { request_id, name: name.to_owned(), hold: hold.to_owned() };
        let answer = self.call(call, message, send!(changes, release_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Stops a change: the step in flight is reverted, later ones never start, settled ones stay.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::NotNow`] when the change has settled.
    pub async fn cancel(&self, name: &str, reason: &str) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("cancel change", &request_id);
        let message = v1::CancelChangeRequest { request_id, name: name.to_owned(), reason: reason.to_owned() };
        let answer = self.call(call, message, send!(changes, cancel_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Ends a step that can be neither executed nor reverted; every database stays as it is.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the operator role, [`crate::Kind::NotNow`] when no step of it is in flight, or that can be
    /// reverted.
    pub async fn accept_change(&self, name: &str, reason: &str) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("accept change", &request_id);
        let message = v1::AcceptChangeRequest { request_id, name: name.to_owned(), reason: reason.to_owned() };
        let answer = self.call(call, message, send!(changes, accept_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// The databases on which a job must run now.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when no change has such a job.
    pub async fn job(&self, name: &str) -> Result<view::Job, Error> {
        const OPERATION: &str = "get job";
        let (call, message) = (self.reading(OPERATION), v1::GetJobRequest { name: name.to_owned() });
        let answer = self.call(call, message, send!(changes, get_job)).await?;
        read(OPERATION, "answer", Some(answer.message))
    }

    /// Records that a job has run on one database.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the operator role, [`crate::Kind::NotNow`] when its change no longer waits for it.
    pub async fn record_job(&self, name: &str, run: view::JobRun) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("record job", &request_id);
        let message = v1::RecordJobRequest { request_id, name: name.to_owned(), run: Some(run.into()) };
        let answer = self.call(call, message, send!(changes, record_job)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Has the settled steps of a change undone. With `force` also if other changes are built on top of it, or some of its steps have no
    /// revert: those stay.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, or administrator with `force`; [`crate::Kind::NotNow`] if it cannot be rolled back.
    pub async fn rollback(&self, name: &str, reason: &str, force: bool) -> Result<Ordered, Error> {
        self.rollback_accepting(name, reason, force, false).await
    }

    /// As [`Client::rollback`]. With `accepts_loss`, also if it drops values that it cannot keep.
    ///
    /// # Errors
    ///
    /// As [`Client::rollback`].
    pub async fn rollback_accepting(
        &self,
        name: &str,
        reason: &str,
        force: bool,
        accepts_loss: bool,
    ) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("roll back change", &request_id);
        let (name, reason) = (name.to_owned(), reason.to_owned());
        let message = v1::RollbackChangeRequest { request_id, name, reason, force, accepts_loss };
        let answer = self.call(call, message, send!(changes, rollback_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// Retries what failed: at once if it is in flight, as versions of their own if it is over.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::NotNow`] when other changes were built on top of it.
    pub async fn retry(&self, name: &str) -> Result<Ordered, Error> {
        self.retry_with(name, None).await
    }

    /// Lets a node go on at a statement of a file that runs as written, and has stopped there. Statements count from 1.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] without the role operator, [`crate::Kind::NotNow`] unless such a file has stopped on the node.
    pub async fn retry_from(&self, name: &str, node: &str, statement: u32) -> Result<Ordered, Error> {
        self.retry_with(name, Some(v1::Resumption { node: node.to_owned(), statement })).await
    }

    async fn retry_with(&self, name: &str, resumption: Option<v1::Resumption>) -> Result<Ordered, Error> {
        let request_id = self.next_request_id();
        let call = self.writing("retry change", &request_id);
        let message = v1::RetryChangeRequest { request_id, name: name.to_owned(), resumption };
        let answer = self.call(call, message, send!(changes, retry_change)).await?.message;
        Ok(ordered(answer.revision, answer.unchanged))
    }

    /// A page of the version log, newest first.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Invalid`] when the page token is none.
    pub async fn list_versions(&self, page: &PageRequest) -> Result<view::Page<view::Version>, Error> {
        const OPERATION: &str = "list versions";
        let message = v1::ListVersionsRequest { page_size: page.size, page_token: page.token() };
        let answer = self.call(self.reading(OPERATION), message, send!(changes, list_versions)).await?.message;
        read_page(OPERATION, answer.versions, answer.next_page_token)
    }

    /// One entry of the version log.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotFound`] when there is none.
    pub async fn version(&self, version: Version) -> Result<view::Version, Error> {
        const OPERATION: &str = "get version";
        let message = v1::GetVersionRequest { version: version.0 };
        let answer = self.call(self.reading(OPERATION), message, send!(changes, get_version)).await?.message;
        read(OPERATION, "version", answer.version)
    }
}

fn ordered(revision: u64, unchanged: Option<v1::Unchanged>) -> Ordered {
    let unchanged = unchanged.map(view::Unchanged::from).map(|unchanged| view::Unchanged {
        state: lockstep_core::text::escape(&unchanged.state, false).unwrap_or(unchanged.state),
        ..unchanged
    });
    Ordered { revision: LogIndex(revision), unchanged }
}
