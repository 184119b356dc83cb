//! The one way from files to a submitted change: [`sort`], [`plan`], [`submit`].
//!
//! An agent runs it for its callers. A command line runs it only where its agent cannot, as with an agent of an older release.
//!
//! Deliberately absent: waiting for other changes, and asking a person. Both can take longer than a call.

use crate::known::Sorted;
use crate::obstacles::refuse_unsubmittable;
use crate::plan::add_rehearsal;
use crate::{
    Basis, Cluster, Plan, PlanContext, Planned, Rehearsal, Rejection, Upgrade, ahead, as_written, needs_schema,
    risks,
};
use lockstep_core::as_written::Trial;
use lockstep_core::change::Spec;
use lockstep_core::rehearsal::{self, Outcome, Recording, Script};
use lockstep_core::usage::{Finding, Question};
use lockstep_core::{ChangeId, Engine, Footprint, LogIndex};
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::name::Words;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::sentence;
use lockstep_proto::view::{self, ChangeSummary, PlanOptions, RehearsalMode, SeenChanges};

/// A cluster, as the driver reaches it.
#[allow(async_fn_in_trait, reason = "every caller knows its host's type, and so whether the futures are `Send`")]
pub trait Host {
    /// Why the cluster cannot answer, or the files cannot be planned.
    type Error: From<Rejection>;

    /// The change or upgrade that answers to this name.
    async fn change(&self, name: &str) -> Result<Option<view::Change>, Self::Error>;

    /// The newest changes, newest first.
    async fn changes(&self) -> Result<Vec<ChangeSummary>, Self::Error>;

    /// All that plans depend on, apart from the catalog.
    async fn cluster(&self) -> Result<Cluster, Self::Error>;

    /// The schema of one node.
    async fn catalog(&self) -> Result<view::Catalog, Self::Error>;

    /// The agreed schema, if the host has kept it. The objects that these words name are read now, and only tables that are read have
    /// sizes. It may not show recent drift of other objects.
    async fn kept_catalog(&self, _words: &Words) -> Option<view::Catalog> {
        None
    }

    /// The nodes' history tables, among them the `declared` ones. With `words`, also their objects that these name. If only a silent node
    /// has a migration, the preconditions of its steps stop it.
    async fn survey(&self, _declared: &[HistoryTable], _words: Option<&Words>) -> Vec<ahead::Alike> {
        Vec::new()
    }

    /// Why some node cannot copy a table by its binary log, although the settings ask for that.
    async fn log_copy_obstacle(&self) -> Option<String>;

    /// Runs the planner, which needs a large stack and may take seconds.
    async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Self::Error>;

    /// One finding for each question.
    async fn look_up(&self, questions: &[Question]) -> Vec<Finding>;

    /// Runs code on a copy of the schema. The inner error says why there is no copy.
    async fn record(&self, script: &Script) -> Result<Result<Vec<Recording>, String>, Self::Error>;

    /// Runs steps on a copy of the schema. The inner error says why there is no copy.
    async fn rehearse(
        &self,
        changes: &[rehearsal::Change],
        sample_rows: u64,
    ) -> Result<Result<Outcome, String>, Self::Error>;

    /// Tries a file that runs as written on a copy with generated rows. `change` ends with the file, and `steps` are the positions of the
    /// steps that run it. The text says why there is no copy; the innermost error names a step that fails.
    async fn try_file(
        &self,
        change: &rehearsal::Change,
        steps: &[usize],
    ) -> Result<Result<Result<Trial, rehearsal::Problem>, String>, Self::Error>;

    /// Hands the change of a plan to the cluster.
    async fn propose(&self, plan: &Plan, approves_preparation: bool) -> Result<Submission, Self::Error>;
}

/// The outcome of [`submit`]. The texts are for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Submission {
    /// The cluster has the change, since this log index.
    Accepted(ChangeId, LogIndex),
    /// Another change of the same objects was submitted after the plan was made.
    Outdated(String),
    /// The agent requires a rehearsal, and the plan has not passed one there.
    NotRehearsed(String),
}

/// Finds out which files the cluster already has.
pub async fn sort<H: Host>(host: &H, files: Vec<SourceChange>) -> Result<Sorted, H::Error> {
    let mut sorted = Sorted::default();
    for file in files {
        let namesake = host.change(&file.name).await?;
        sorted.add(file, namesake.as_ref())?;
    }
    let changes = host.changes().await?;
    sorted.refuse_superseded(&changes)?;
    for name in sorted.former_names(&changes) {
        host.change(name).await?.map_or(Ok(()), |found| sorted.refuse_renumbered(name, &found))?;
    }
    Ok(sorted)
}

/// Plans the pending files, has the nodes look for the causes of their risks, and rehearses the plans. Changes nothing.
pub async fn plan<H: Host>(
    host: &H,
    files: Vec<SourceChange>,
    options: &PlanOptions,
) -> Result<Vec<Plan>, H::Error> {
    let pending = sort(host, files).await?.pending;
    if pending.is_empty() {
        return Ok(Vec::new());
    }

    match ahead::Survey::of(host, &pending).await? {
        Some(survey) => Ok(vec![Box::pin(survey.plan(host, pending, options)).await?]),
        None => plan_pending(host, pending, options).await,
    }
}

/// [`plan`], for files that no node has.
pub(crate) async fn plan_pending<H: Host>(
    host: &H,
    pending: Vec<SourceChange>,
    options: &PlanOptions,
) -> Result<Vec<Plan>, H::Error> {
    if may_run_as_written(&pending, options.as_written) {
        return Ok(vec![Box::pin(as_written::plan(host, pending, options)).await?]);
    }
    let mut plans = plan_statements(host, pending, options).await??;
    assess(host, &mut plans, options).await;
    if needs_rehearsal(&plans, options) {
        rehearse(host, &mut plans, options.sample_rows).await?;
    }
    Ok(plans)
}

/// True when [`plan`] may need a rehearsal to find the steps of these files.
#[must_use]
pub fn may_run_as_written(files: &[SourceChange], is_allowed: bool) -> bool {
    is_allowed || files.iter().any(SourceChange::runs_as_written)
}

/// Has the nodes look for the causes of the plans' risks.
pub(crate) async fn assess<H: Host>(host: &H, plans: &mut [Plan], options: &PlanOptions) {
    let questions = risks::questions(plans, options.driver);
    let findings = if questions.is_empty() { Vec::new() } else { host.look_up(&questions).await };
    complete(plans, options, questions.into_iter().zip(findings));
}

/// The parts of [`plan`] that need no cluster.
pub fn plan_offline(context: &PlanContext, files: &[SourceChange], options: &PlanOptions) -> Planned {
    let mut plans = context.plan(files, options.grouping)?;
    complete(&mut plans, options, []);
    Ok(plans)
}

/// If the files' code is in the way, it runs on a copy of the schema, and they are planned again.
pub(crate) async fn plan_statements<H: Host>(
    host: &H,
    files: Vec<SourceChange>,
    options: &PlanOptions,
) -> Result<Planned, H::Error> {
    let (mut cluster, grouping) = (host.cluster().await?, options.grouping);
    let may_copy = matches!(cluster.engine, Engine::Mariadb | Engine::Mysql) && needs_schema(&files);
    let log_copy_obstacle = if may_copy { host.log_copy_obstacle().await } else { None };
    // The schema is read last: a change that ends in between must still count as unfinished.
    if needs_schema(&files) {
        let words = Words::of(files.iter().map(|change| change.file.text.as_str()));
        if !may_run_as_written(&files, false)
            && let Some(kept) = host.kept_catalog(&words).await
        {
            let cluster = Cluster { catalog: Some(kept), ..cluster.clone() };
            let (files, obstacle) = (files.clone(), log_copy_obstacle.clone());
            let attempt = move || {
                PlanContext::of_cluster(cluster).with_log_copy_obstacle(obstacle).plan_additions(&files, grouping)
            };
            if let Some(plans) = host.compute(attempt).await? {
                return Ok(Ok(plans));
            }
        }
        cluster.catalog = Some(host.catalog().await?);
    }
    let writers = cluster.writers(options);
    let first_attempt = move || {
        let context =
            PlanContext::of_cluster(cluster).with_log_copy_obstacle(log_copy_obstacle).with_writers(writers);
        let planned = context.plan(&files, grouping);
        let code = context.code_to_record(&files, &planned);
        (context, files, planned, code)
    };
    let (context, files, planned, code) = host.compute(first_attempt).await?;
    let Some(code) = code else { return Ok(planned) };
    let recordings = host.record(code.script()).await?;
    host.compute(move || context.plan_recorded(&files, grouping, (&code, recordings), planned)).await
}

/// Gives plans the caller's settings, and the answers about their risks.
fn complete(plans: &mut [Plan], options: &PlanOptions, answers: impl IntoIterator<Item = (Question, Finding)>) {
    risks::add_answers(plans, options.driver, answers);
    for change in plans.iter_mut().map(|plan| &mut plan.planned.change) {
        change.retention_ms = options.retention_ms.or(change.retention_ms);
        change.limits = options.limits.over(&change.limits);
        change.canary.clone_from(&options.canary);
        change.waves.clone_from(&options.waves);
        change.is_urgent = options.is_urgent;
    }
}

pub(crate) fn needs_rehearsal(plans: &[Plan], options: &PlanOptions) -> bool {
    let is_submittable = || refuse_unsubmittable(plans, options).is_ok();
    let is_decided =
        |plan: &Plan| plan.files.is_empty() || Upgrade::of(plan.clone()).undecided(&options.allow).is_empty();
    match options.rehearsal {
        RehearsalMode::Never => false,
        RehearsalMode::Always => true,
        RehearsalMode::IfSubmittable => is_submittable(),
        RehearsalMode::IfDecided => is_submittable() && plans.iter().all(is_decided),
    }
}

/// Rehearses plans, and adds the results to them. That a cluster cannot rehearse says nothing against a plan.
pub async fn rehearse<H: Host>(host: &H, plans: &mut [Plan], sample_rows: u64) -> Result<(), H::Error> {
    let changes = Vec::from_iter(plans.iter().map(Plan::to_rehearse));
    match host.rehearse(&changes, sample_rows).await? {
        Ok(outcome) => add_rehearsal(plans, outcome),
        Err(reason) => {
            for plan in plans {
                plan.rehearsal = Some(Rehearsal::Impossible { reason: reason.clone() });
            }
        }
    }
    Ok(())
}

/// Submits a plan, unless another change has outdated it.
pub async fn submit<H: Host>(
    host: &H,
    mut plan: Plan,
    seen: &SeenChanges,
    approves_preparation: bool,
) -> Result<Submission, H::Error> {
    if plan.basis != Basis::ByHand
        && let Some(other) = rebase(host, &mut plan.planned.change, seen).await?
    {
        let name = &plan.planned.change.name;
        return Ok(Submission::Outdated(sentence!(PlanOutdated { other, name })));
    }
    match host.propose(&plan, approves_preparation).await? {
        // An agent knows only its own rehearsals, since its last start.
        Submission::NotRehearsed(refusal) if matches!(plan.rehearsal, Some(Rehearsal::Done { .. })) => {
            match host.rehearse(&[plan.to_rehearse()], 0).await? {
                Ok(_) => host.propose(&plan, approves_preparation).await,
                Err(reason) => Ok(Submission::NotRehearsed(format!("{refusal}: {reason}"))),
            }
        }
        submission => Ok(submission),
    }
}

/// Bases a change on what the caller's earlier changes have really made, so that nodes notice what happens from now on. Returns the
/// name of somebody else's change that may have outdated it.
async fn rebase<H: Host>(host: &H, spec: &mut Spec, seen: &SeenChanges) -> Result<Option<String>, H::Error> {
    let Some(footprint) = &mut spec.footprint else { return Ok(None) };
    let mut overlapping = newer_overlapping(host, footprint, seen).await?;
    if !overlapping.is_empty() || footprint.claims.iter().any(|claim| claim.seen.is_none()) {
        let schema = host.catalog().await?.common_schema();
        footprint.note_seen(&schema, &schema);
        // The schema may show a change that was submitted while it was read.
        overlapping = newer_overlapping(host, footprint, seen).await?;
    }
    // A repeated request must propose the same command to get the first answer. For any other, the name is taken.
    if let Some(namesake) = overlapping.iter().find(|other| other.name == spec.name) {
        spec.footprint.clone_from(&namesake.footprint);
        return Ok(None);
    }
    Ok(overlapping.into_iter().find(|other| !seen.own.contains(&other.id)).map(|other| other.name))
}

/// The changes of the same objects that were submitted after planning began. Unlike in a list, finished ones have their footprints too.
async fn newer_overlapping<H: Host>(
    host: &H,
    footprint: &Footprint,
    seen: &SeenChanges,
) -> Result<Vec<ChangeSummary>, H::Error> {
    let mut changes = host.changes().await?;
    changes.retain(|change| Some(change.id) > seen.newest);
    for change in &mut changes {
        change.footprint = host.change(&change.name).await?.and_then(|found| found.change.footprint);
    }
    changes.retain(|change| !Footprint::are_apart(change.footprint.as_ref(), Some(footprint)));
    Ok(changes)
}
