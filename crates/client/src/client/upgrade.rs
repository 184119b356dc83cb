//! Calls of UpgradeService, and the wait for a release.

use super::{Client, Submitted, read, send};
use crate::call::Call;
use crate::{Error, view};
use lockstep_core::release::ReleaseName;
use lockstep_core::{ChangeId, LogIndex};
use lockstep_proto::{limits, v1};
use std::time::Duration;
use tokio::time::Instant;

/// Between two checks of a release.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

const PLANNING_TIMEOUT: Duration = limits::PLANNING_TIMEOUT.saturating_add(limits::CALL_TIMEOUT);

impl Client {
    /// Has an agent plan and rehearse the files that the cluster does not have yet. Changes nothing. What is wrong with the files is
    /// in [`view::UpgradePlan::problems`].
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Unsupported`] from an agent that cannot plan.
    pub async fn plan_upgrade(&self, upgrade: &view::Upgrade) -> Result<view::UpgradePlan, Error> {
        const OPERATION: &str = "plan upgrade";
        let call = self.reading_slowly(OPERATION);
        let message = v1::PlanUpgradeRequest { upgrade: Some(upgrade.clone().into()) };
        read(OPERATION, "plan", self.call(call, message, send!(upgrades, plan_upgrade)).await?.message.plan)
    }

    /// Declares the release and submits its plan, which the cluster then runs by itself. `allow` has the codes of the decisions that
    /// are accepted. Returns the name of the change. Repeating the call is safe.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotNow`] when the plan is outdated, has problems, or needs a decision that is not allowed.
    pub async fn submit_plan(
        &self,
        upgrade: &view::Upgrade,
        plan_id: &str,
        allow: &[&str],
    ) -> Result<String, Error> {
        let request_id = self.next_request_id();
        let call = Call { timeout: PLANNING_TIMEOUT, ..self.writing("submit plan", &request_id) };
        let message = v1::SubmitPlanRequest {
            request_id,
            plan_id: plan_id.to_owned(),
            upgrade: Some(upgrade.clone().into()),
            allow: allow.iter().map(|code| (*code).to_owned()).collect(),
        };
        Ok(self.call(call, message, send!(upgrades, submit_plan)).await?.message.change_name)
    }

    /// Has an agent plan files with all options of the command line. Changes nothing. The answer's texts are not escaped for printing.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Denied`] if a viewer asks for a rehearsal, and from an agent that has no such call.
    pub async fn plan_files(
        &self,
        migrations: &view::Migrations,
        options: &view::PlanOptions,
    ) -> Result<view::FilePlans, Error> {
        let view::Migrations { paths, name, skipped } = migrations.clone();
        let paths = paths.into_iter().map(Into::into).collect();
        let message = v1::PlanFilesRequest { paths, name, skipped, options: Some(options.clone().into()) };
        Ok(self
            .call(self.reading_slowly("plan files"), message, send!(upgrades, plan_files))
            .await?
            .message
            .into())
    }

    /// Submits one plan of [`Self::plan_files`] as it is. `approves_preparation` is as in [`Self::submit_upgrade`].
    ///
    /// # Errors
    ///
    /// [`crate::Kind::NotNow`] when the plan is outdated, or lacks a rehearsal that the agent requires.
    pub async fn submit_reviewed_plan(
        &self,
        plan_json: &str,
        seen: &view::SeenChanges,
        approves_preparation: bool,
    ) -> Result<Submitted, Error> {
        let request_id = self.next_request_id();
        let call = Call { timeout: PLANNING_TIMEOUT, ..self.writing("submit change", &request_id) };
        let message = v1::SubmitReviewedPlanRequest {
            request_id,
            plan_json: plan_json.to_owned(),
            newest_change_id: seen.newest.map(|id| id.0),
            own_change_ids: seen.own.iter().map(|id| id.0).collect(),
            approves_preparation,
            command_format: lockstep_core::command::FORMAT,
        };
        let answer = self.call(call, message, send!(upgrades, submit_reviewed_plan)).await?.message;
        Ok(Submitted { change: ChangeId(answer.change_id), revision: LogIndex(answer.revision) })
    }

    /// SQL that creates an empty copy of the answering agent's database, with the rows of its migration tool's tables. Unlike
    /// other answers, its texts are not escaped for printing.
    ///
    /// # Errors
    ///
    /// [`crate::Kind::Unsupported`] from an agent that has no such call.
    pub async fn schema_dump(&self) -> Result<view::SchemaDump, Error> {
        self.schema_dump_with(None).await
    }

    /// The same, also with the rows of a history table that Lockstep does not know. Naming one needs an administrator's token.
    ///
    /// # Errors
    ///
    /// As [`Self::schema_dump`].
    pub async fn schema_dump_with(&self, history_table: Option<&str>) -> Result<view::SchemaDump, Error> {
        const OPERATION: &str = "get schema dump";
        let call = self.reading_slowly(OPERATION);
        let request = v1::GetSchemaDumpRequest { history_table: history_table.map(str::to_owned) };
        let answer = self.call(call, request, send!(upgrades, get_schema_dump)).await?;
        answer.message.try_into().map_err(|error| Error::unreadable(OPERATION, &error))
    }

    /// Waits until a release may start, or `timeout` has passed. Returns the last answer, which has no blockers in the first case.
    ///
    /// # Errors
    ///
    /// As [`Self::start_blockers`].
    pub async fn wait_for_release(&self, release: &ReleaseName, timeout: Duration) -> Result<view::Start, Error> {
        let begun = Instant::now();
        loop {
            let start = self.start_blockers(release).await?;
            if start.blockers.is_empty() || begun.elapsed() >= timeout {
                return Ok(start);
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}
