//! The cluster as the host of the driver, through calls that every released agent has.

use super::known::namesake;
use crate::context::collect;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_client::{Client, Error, Kind, Submitted, view};
use lockstep_core::as_written::Trial;
use lockstep_core::change::Status;
use lockstep_core::command::{AS_WRITTEN_FORMAT, FLEETS_FORMAT, OLDEST_FORMAT};
use lockstep_core::job::JOBS_FORMAT;
use lockstep_core::rehearsal::{Change, Outcome, Problem, Recording, Script};
use lockstep_core::usage::{Finding, Question};
use lockstep_presentation::wording;
use lockstep_proto::reason::Reason;
use lockstep_rollout::driver::{Host, Submission};
use lockstep_rollout::{Cluster, Plan};
use std::collections::BTreeSet;
use std::time::Duration;

/// Before a busy agent is asked again.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Older changes are taken to have ended.
const CHANGES_MAX: usize = 1_000;

/// The cluster's newest changes, newest first.
pub(crate) async fn changes(client: &Client) -> Result<Vec<view::ChangeSummary>, Failure> {
    collect(CHANGES_MAX, |page| async move { client.list_changes(&page).await }).await
}

/// A cluster behind a client.
pub(super) struct Remote<'a>(pub(super) &'a Client);

impl Host for Remote<'_> {
    type Error = Failure;

    async fn change(&self, name: &str) -> Result<Option<view::Change>, Failure> {
        namesake(self.0, name).await
    }

    async fn changes(&self) -> Result<Vec<view::ChangeSummary>, Failure> {
        changes(self.0).await
    }

    async fn cluster(&self) -> Result<Cluster, Failure> {
        let client = self.0;
        let (status, changes) = (client.status().await?, changes(client).await?);
        let mut giving_way = BTreeSet::new();
        for change in changes.iter().filter(|change| change.status == Status::Housekeeping) {
            giving_way.extend(client.change(&change.name).await?.change.gives_way().then(|| change.name.clone()));
        }
        Ok(Cluster {
            id: status.cluster_id,
            format: status.format.map_or(OLDEST_FORMAT, |format| format.current),
            engine: status.engine,
            node_count: status.members.len(),
            has_subscribers: status.members.iter().any(|member| member.node.subscriber.is_some()),
            has_own_indexes: status.members.iter().any(|member| !member.node.own_indexes.is_empty()),
            warnings: status.warnings,
            changes,
            giving_way,
            catalog: None,
            releases: collect(usize::MAX, |page| async move { client.list_releases(&page).await }).await?,
            connections: client.connections().await?.connections,
        })
    }

    /// An agent that cannot plan only reports on its own node, in the catalog.
    async fn log_copy_obstacle(&self) -> Option<String> {
        None
    }

    async fn catalog(&self) -> Result<view::Catalog, Failure> {
        self.0.catalog().await.map_err(|error| {
            let is_of_older_release = error.kind() == Kind::Unsupported;
            let failure = Failure::from(error);
            if is_of_older_release || failure.exit == Exit::Failed {
                return failure.hint("--engine ENGINE --schema FILE plans against a file with the schema");
            }
            failure
        })
    }

    async fn compute<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
        Ok(work())
    }

    async fn look_up(&self, questions: &[Question]) -> Vec<Finding> {
        self.0.look_up_usage(questions).await.unwrap_or_else(|error| {
            vec![Finding::unknown(format!("the agent cannot look ({})", error.problem().message)); questions.len()]
        })
    }

    async fn record(&self, script: &Script) -> Result<Result<Vec<Recording>, String>, Failure> {
        let recordings = in_turn(async || self.0.record_code(script.clone()).await).await;
        Ok(recordings.map_err(|error| error.problem().message.clone()))
    }

    async fn rehearse(&self, changes: &[Change], sample_rows: u64) -> Result<Result<Outcome, String>, Failure> {
        match in_turn(async || self.0.rehearse(changes.to_vec(), sample_rows).await).await {
            Err(error) if has_reason(&error, Reason::NotRehearsed) => Ok(Err(error.problem().message.clone())),
            answer => Ok(Ok(answer?)),
        }
    }

    async fn try_file(&self, _: &Change, _: &[usize]) -> Result<Result<Result<Trial, Problem>, String>, Failure> {
        Ok(Err("only an agent that plans can try a file as written".to_owned()))
    }

    async fn propose(&self, plan: &Plan, approves_preparation: bool) -> Result<Submission, Failure> {
        let spec = plan.planned.change.clone();
        if spec.has_job() {
            refuse_older_format(self.0, "a job", JOBS_FORMAT).await?;
        }
        if spec.has_file_as_written() {
            refuse_older_format(self.0, "a file as written", AS_WRITTEN_FORMAT).await?;
        }
        if !spec.waves.is_empty() {
            refuse_older_format(self.0, "--waves", FLEETS_FORMAT).await?;
        }
        submission(match plan.files.is_empty() {
            true => self.0.submit(spec).await,
            false => self.0.submit_upgrade(spec, plan.files.clone(), approves_preparation).await,
        })
    }
}

/// Reads an agent's answer to a submission.
pub(super) fn submission(answer: Result<Submitted, Error>) -> Result<Submission, Failure> {
    match answer {
        Ok(Submitted { change, revision }) => Ok(Submission::Accepted(change, revision)),
        Err(error) if has_reason(&error, Reason::PlanOutdated) => Ok(Submission::Outdated(error.to_string())),
        Err(error) if has_reason(&error, Reason::NotRehearsed) => Ok(Submission::NotRehearsed(error.to_string())),
        Err(error) => Err(error.into()),
    }
}

fn has_reason(error: &Error, reason: Reason) -> bool {
    error.problem().reason == reason.name()
}

/// Repeats a call for as long as the agents are busy with the plans or rehearsals of others.
pub(super) async fn in_turn<T>(ask: impl AsyncFn() -> Result<T, Error>) -> Result<T, Error> {
    loop {
        match ask().await {
            Err(error) if error.kind() == Kind::Overloaded => tokio::time::sleep(BUSY_PAUSE).await,
            answer => return answer,
        }
    }
}

/// An older agent would accept the change without this feature.
pub(super) async fn refuse_older_format(client: &Client, feature: &str, needed: u32) -> Result<(), Failure> {
    if client.status().await?.format.is_some_and(|format| format.current >= needed) {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Failed,
        format!("{feature} needs a cluster of format {needed}, and nothing was submitted"),
    )
    .hint(wording::UPGRADE_AGENTS))
}
