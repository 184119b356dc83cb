//! UpgradeService: the ways into `lockstep_rollout::driver`.

use super::host::{Failure, Local};
use super::{Context, schema_dump};
use lockstep_core::{ChangeId, Command, LogIndex};
use lockstep_planner::source::SourceChange;
use lockstep_proto::v1::upgrade_service_server::UpgradeService;
use lockstep_proto::view::{Migrations, PlanOptions, RehearsalMode, SeenChanges, Upgrade, UpgradePlan};
use lockstep_proto::{convert, limits, status, v1};
use lockstep_rollout::driver::{self, Host as _, Submission};
use lockstep_rollout::{Plan, answer, declaration, files};
use std::sync::Arc;
use tonic::{Request, Response, Status};
use uuid::Uuid;

/// Plans and submits the files of releases.
pub(super) struct Upgrades {
    pub(super) context: Arc<Context>,
}

#[tonic::async_trait]
impl UpgradeService for Upgrades {
    async fn plan_upgrade(
        &self,
        request: Request<v1::PlanUpgradeRequest>,
    ) -> Result<Response<v1::PlanUpgradeResponse>, Status> {
        let _permit = self.context.admit_upgrade()?;
        let host = Local::of(&self.context, &request)?;
        let upgrade = upgrade(request.into_inner().upgrade)?;
        let rehearses = !upgrade.skips_rehearsal || self.context.own.requires_rehearsal;
        let plan = match plan_upgrade(&host, &upgrade, |_| rehearses).await {
            Ok((_, plan)) => answer::planned(&upgrade, plan.as_ref()),
            Err(Failure::Rejected(rejection)) => answer::rejected(rejection),
            Err(Failure::Unavailable(status)) => return Err(status),
        };
        Ok(Response::new(v1::PlanUpgradeResponse { plan: Some(plan.into()) }))
    }

    async fn submit_plan(
        &self,
        request: Request<v1::SubmitPlanRequest>,
    ) -> Result<Response<v1::SubmitPlanResponse>, Status> {
        let _permit = self.context.admit_upgrade()?;
        let host = self.submitting_host(&request, &request.get_ref().request_id)?;
        let change_name = submit_upgrade(&host, request.into_inner()).await?;
        Ok(Response::new(v1::SubmitPlanResponse { change_name }))
    }

    async fn plan_files(
        &self,
        request: Request<v1::PlanFilesRequest>,
    ) -> Result<Response<v1::PlanFilesResponse>, Status> {
        let host = Local::of(&self.context, &request)?;
        let _permit = match host.is_operator() {
            true => self.context.admit_upgrade()?,
            false => self.context.admit(&self.context.previews, "plans for viewers")?,
        };
        let planned = match plan_files(host, request.into_inner()).await {
            Ok(plans) => Ok(plans),
            Err(Failure::Rejected(rejection)) => Err(rejection),
            Err(Failure::Unavailable(status)) => return Err(status),
        };
        Ok(Response::new(answer::file_plans(planned).into()))
    }

    async fn submit_reviewed_plan(
        &self,
        request: Request<v1::SubmitReviewedPlanRequest>,
    ) -> Result<Response<v1::SubmitReviewedPlanResponse>, Status> {
        // It may read the schema, but must not be shed because others plan.
        let _permit = self.context.admit_catalog()?;
        let host = self.submitting_host(&request, &request.get_ref().request_id)?;
        let request = request.into_inner();
        super::check_command_format(request.command_format)?;
        let plan = reviewed_plan(&request.plan_json).map_err(|error| status::invalid(&error))?;
        let seen = SeenChanges {
            newest: request.newest_change_id.map(ChangeId),
            own: request.own_change_ids.into_iter().map(ChangeId).collect(),
        };
        self.context.read().await?;
        let (change, revision) =
            accepted(driver::submit(&host, plan, &seen, request.approves_preparation).await?)?;
        Ok(Response::new(v1::SubmitReviewedPlanResponse { change_id: change.0, revision: revision.0 }))
    }

    async fn get_schema_dump(
        &self,
        request: Request<v1::GetSchemaDumpRequest>,
    ) -> Result<Response<v1::GetSchemaDumpResponse>, Status> {
        let _permit = self.context.admit_upgrade()?;
        schema_dump::read(&self.context, &request).await.map(Response::new)
    }
}

fn upgrade(message: Option<v1::Upgrade>) -> Result<Upgrade, Status> {
    convert::required("upgrade", message).map_err(|error| status::invalid(&error))
}

impl Upgrades {
    fn submitting_host<T>(&self, request: &Request<T>, request_id: &str) -> Result<Local, Status> {
        Ok(Local { request_id: super::request(request_id.to_owned())?.0, ..Local::of(&self.context, request)? })
    }
}

async fn plan_files(host: Local, request: v1::PlanFilesRequest) -> Result<Vec<Plan>, Failure> {
    let v1::PlanFilesRequest { paths, name, skipped, options } = request;
    let options: PlanOptions = convert::required("options", options).map_err(|error| status::invalid(&error))?;
    let host = &Local { as_if_settled: options.as_if_settled.clone(), ..host };
    check_names(&paths).map_err(|error| status::invalid(&error))?;
    let migrations = Migrations { paths: paths.into_iter().map(Into::into).collect(), name, skipped };
    let files = host.compute(move || files::changes(&migrations)).await??;
    host.context.read().await?;
    driver::plan(host, files, &options).await
}

/// Names are copied for each file and each statement, so the size of a request does not bound them.
fn check_names(paths: &[v1::MigrationPath]) -> Result<(), convert::Error> {
    const NAME_BYTES_MAX: usize = 4_096;
    let mut lengths = paths
        .iter()
        .flat_map(|path| path.files.iter().map(|file| path.shown.len() + path.parent().len() + file.path.len()));
    if lengths.clone().sum::<usize>() > limits::FOLDER_BYTES_MAX || lengths.any(|length| length > NAME_BYTES_MAX) {
        return Err(convert::Error::new("paths", "have names that are too long"));
    }
    Ok(())
}

/// The caller may have edited the plan, so its change must pass the checks of `SubmitChange`.
fn reviewed_plan(json: &str) -> Result<Plan, convert::Error> {
    const FIELD: &str = "plan_json";
    let mut plan: Plan =
        serde_json::from_str(json).map_err(|error| convert::Error::new(FIELD, error.to_string()))?;
    let message = v1::SubmitUpgradeRequest {
        spec: Some(plan.planned.change.into()),
        files: plan.files.into_iter().map(Into::into).collect(),
        ..Default::default()
    };
    if limits::bytes(&message) > limits::REQUEST_BYTES_MAX {
        let problem = format!("has a change of more than {} bytes; split its files", limits::REQUEST_BYTES_MAX);
        return Err(convert::Error::new(FIELD, problem));
    }
    plan.planned.change = convert::required(FIELD, message.spec)?;
    plan.files = convert::list(FIELD, message.files)?;
    Ok(plan)
}

fn accepted(submission: Submission) -> Result<(ChangeId, LogIndex), Status> {
    match submission {
        Submission::Accepted(change, revision) => Ok((change, revision)),
        Submission::Outdated(reason) => Err(status::plan_outdated(&reason)),
        Submission::NotRehearsed(reason) => Err(status::not_rehearsed(&reason)),
    }
}

/// Returns all files of the release, and the plan of the pending ones, if there are any.
async fn plan_upgrade(
    host: &Local,
    upgrade: &Upgrade,
    rehearses: impl Fn(&Plan) -> bool,
) -> Result<(Vec<SourceChange>, Option<Plan>), Failure> {
    let files = answer::changes(&upgrade.files)?;
    host.context.read().await?;
    let mut options = answer::options(upgrade);
    // The steps then depend on the rehearsal, so a submission needs one to find the same plan.
    if driver::may_run_as_written(&driver::sort(host, files.clone()).await?.pending, upgrade.as_written)
        && (!upgrade.skips_rehearsal || host.context.own.requires_rehearsal)
    {
        options.rehearsal = RehearsalMode::Always;
    }
    let mut plans = driver::plan(host, files.clone(), &options).await?;
    let is_due =
        |plan: &Plan| plan.rehearsal.is_none() && answer::refuse_obstacles(plan).is_ok() && rehearses(plan);
    if plans.first().is_some_and(is_due) {
        driver::rehearse(host, &mut plans, 0).await?;
    }
    Ok((files, plans.pop()))
}

/// Returns the name of the change that has the last file.
async fn submit_upgrade(host: &Local, request: v1::SubmitPlanRequest) -> Result<String, Failure> {
    let (upgrade, context) = (&upgrade(request.upgrade)?, &host.context);
    context.read().await?;
    let changes = host.changes().await?;
    let rehearses =
        |plan: &Plan| context.own.requires_rehearsal && !context.rehearsed.covers(&plan.planned.change);
    let (files, plan) = plan_upgrade(host, upgrade, rehearses).await?;
    if let Some(plan) = &plan {
        answer::refuse_obstacles(plan)?;
        check_accepted(&answer::planned(upgrade, Some(plan)), &request.plan_id, &request.allow)?;
    }

    let (release, mut declaration) =
        (upgrade.release.clone(), declaration(&files, &changes, upgrade.declaration.clone()));
    if plan.is_none() {
        let known = context.consensus.with_state(|state| Some(state.release_named(&release)?.declaration.clone()));
        declaration = lockstep_rollout::repeated(declaration, known.as_ref());
    }
    context
        .propose(Uuid::now_v7().to_string(), host.caller.clone(), Command::AddRelease { release, declaration })
        .await?;
    let Some(plan) = plan else {
        return Ok(driver::sort(host, files).await?.known.pop().map(|known| known.change).unwrap_or_default());
    };
    let name = plan.planned.change.name.clone();
    let seen = SeenChanges { newest: changes.first().map(|change| change.id), own: Vec::new() };
    accepted(driver::submit(host, plan, &seen, true).await?)?;
    Ok(name)
}

/// Fails unless the caller has seen this plan, and allows its risks.
fn check_accepted(plan: &UpgradePlan, plan_id: &str, allow: &[String]) -> Result<(), Status> {
    if plan.id != plan_id {
        return Err(status::plan_outdated(
            "the files or the cluster have changed since this plan was made; plan again",
        ));
    }
    let undecided =
        Vec::from_iter(plan.decisions.iter().map(|risk| risk.code.clone()).filter(|code| !allow.contains(code)));
    if undecided.is_empty() {
        return Ok(());
    }
    Err(status::plan_refused(&format!(
        "the upgrade needs a decision; to accept it, allow: {}",
        undecided.join(", ")
    )))
}
