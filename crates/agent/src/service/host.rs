//! This agent as the host of the driver, for one call.

use super::caller::Caller;
use super::{Context, catalog, log_copy, rehearsal, survey, usage};
use crate::view;
use futures_util::FutureExt as _;
use lockstep_core::as_written::Trial;
use lockstep_core::command::Role;
use lockstep_core::rehearsal::{Change, Outcome, Problem, Recording, Script};
use lockstep_core::usage::{Finding, Question};
use lockstep_core::{Command, Step};
use lockstep_planner::bookkeeping::HistoryTable;
use lockstep_planner::name::Words;
use lockstep_planner::script::STACK_BYTES;
use lockstep_presentation::wording;
use lockstep_proto::status;
use lockstep_proto::view::{Catalog, ChangeSummary};
use lockstep_rollout::ahead::Alike;
use lockstep_rollout::driver::{Host, Submission};
use lockstep_rollout::{Cluster, Plan, Rejection, obstacles};
use std::sync::Arc;
use tokio::sync::{SemaphorePermit, oneshot};
use tonic::{Request, Status};

/// Why there is no plan.
pub(super) enum Failure {
    /// Because of the files, which the answer says.
    Rejected(Rejection),
    /// Because of the agent.
    Unavailable(Status),
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<Status> for Failure {
    fn from(status: Status) -> Self {
        Self::Unavailable(status)
    }
}

impl From<Failure> for Status {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Rejected(rejection) => status::plan_refused(&rejection.message),
            Failure::Unavailable(status) => status,
        }
    }
}

/// Acts with the rights of the caller.
pub(super) struct Local {
    pub(super) context: Arc<Context>,
    pub(super) caller: Caller,
    /// Empty in a call that submits nothing.
    pub(super) request_id: String,
    /// See [`PlanOptions::as_if_settled`](lockstep_proto::view::PlanOptions::as_if_settled).
    pub(super) as_if_settled: Vec<String>,
}

impl Local {
    pub(super) fn of<T>(context: &Arc<Context>, request: &Request<T>) -> Result<Self, Status> {
        let (request_id, as_if_settled) = Default::default();
        Ok(Self { context: Arc::clone(context), caller: Caller::of(request)?, request_id, as_if_settled })
    }

    /// The remaining steps of the changes that count as settled, in their order.
    fn prelude(&self) -> Vec<Step> {
        self.context.consensus.with_state(|state| {
            let changes = state.unfinished_changes().filter(|change| self.as_if_settled.contains(&change.name));
            let remaining = changes.flat_map(|change| &change.steps).filter(|record| record.is_unfinished());
            remaining.map(|record| record.step.clone()).collect()
        })
    }

    /// Only an operator's SQL may run, even on a copy.
    pub(super) fn is_operator(&self) -> bool {
        self.caller.actor.role.includes(Role::Operator)
    }

    fn require_operator(&self) -> Result<(), Status> {
        if self.is_operator() { Ok(()) } else { Err(status::denied("a rehearsal needs the role operator")) }
    }

    async fn await_rehearsal_turn(&self) -> Result<SemaphorePermit<'_>, Status> {
        let turn = async { self.context.rehearsals.acquire().await.map_err(|_| status::stopping()) };
        self.context.until_stopping(turn).await
    }
}

impl Host for Local {
    type Error = Failure;

    async fn change(&self, name: &str) -> Result<Option<lockstep_proto::view::Change>, Failure> {
        Ok(self.context.look(|state, around| view::change::change(state, name, around)))
    }

    async fn changes(&self) -> Result<Vec<ChangeSummary>, Failure> {
        Ok(self.context.consensus.with_state(view::change::summaries))
    }

    async fn cluster(&self) -> Result<Cluster, Failure> {
        let mut cluster = self.context.look(view::cluster::for_planning).ok_or_else(super::cluster::no_cluster)?;
        for change in cluster.changes.iter_mut().filter(|change| self.as_if_settled.contains(&change.name)) {
            (change.status, change.footprint) = (lockstep_core::change::Status::Settled, None);
        }
        Ok(cluster)
    }

    async fn catalog(&self) -> Result<Catalog, Failure> {
        let (catalog, prelude) = (catalog::read(&self.context).await?, self.prelude());
        if prelude.is_empty() {
            return Ok(catalog);
        }
        self.require_operator()?;
        let _turn = self.await_rehearsal_turn().await?;
        let projected = rehearsal::catalog_after(&self.context, &prelude, catalog).boxed().await?;
        Ok(projected.map_err(|reason| obstacles::unrehearsed(&reason).hint(wording::SUBMIT_WITHOUT_REHEARSAL))?)
    }

    async fn kept_catalog(&self, words: &Words) -> Option<Catalog> {
        if self.as_if_settled.is_empty() { catalog::kept(&self.context, words).await } else { None }
    }

    async fn survey(&self, declared: &[HistoryTable], words: Option<&Words>) -> Vec<Alike> {
        // A plan shows whether such a table has a value, and a file can declare any table.
        let declared = if self.caller.actor.role.includes(Role::Operator) { declared } else { &[] };
        survey::ask(&self.context, declared, words).boxed().await
    }

    async fn log_copy_obstacle(&self) -> Option<String> {
        log_copy::obstacle(&self.context).await
    }

    /// One such thread runs at a time, also if its caller has left.
    async fn compute<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
        let result = async {
            let turn = Arc::clone(&self.context.planner).lock_owned().await;
            let (sender, receiver) = oneshot::channel();
            let thread = std::thread::Builder::new().name("planner".to_owned()).stack_size(STACK_BYTES);
            let started = thread.spawn(move || drop((sender.send(work()), turn)));
            started.map_err(|error| status::overloaded(&format!("the planner cannot be started: {error}")))?;
            receiver
                .await
                .map_err(|_| status::internal("the planner has failed on these files; the agent's log says why"))
        };
        Ok(self.context.until_stopping(result).await?)
    }

    async fn look_up(&self, questions: &[Question]) -> Vec<Finding> {
        usage::look_up(&self.context, questions).await
    }

    async fn record(&self, script: &Script) -> Result<Result<Vec<Recording>, String>, Failure> {
        if !self.is_operator() {
            return Ok(Err("that needs the role operator".to_owned()));
        }
        let _turn = self.await_rehearsal_turn().await?;
        Ok(rehearsal::record(&self.context, &self.prelude(), script).boxed().await?)
    }

    async fn rehearse(&self, changes: &[Change], sample_rows: u64) -> Result<Result<Outcome, String>, Failure> {
        self.require_operator()?;
        rehearsal::check_sample(&self.context, &self.caller, sample_rows).await?;
        let _turn = self.await_rehearsal_turn().await?;
        Ok(rehearsal::rehearse(&self.context, &self.prelude(), changes, sample_rows).boxed().await?)
    }

    async fn try_file(
        &self,
        change: &Change,
        steps: &[usize],
    ) -> Result<Result<Result<Trial, Problem>, String>, Failure> {
        self.require_operator()?;
        let _turn = self.await_rehearsal_turn().await?;
        Ok(rehearsal::try_file(&self.context, &self.prelude(), change, steps).boxed().await?)
    }

    async fn propose(&self, plan: &Plan, approves_preparation: bool) -> Result<Submission, Failure> {
        let (spec, defaults) = (plan.planned.change.clone(), self.context.own.defaults.clone());
        if let Err(reason) = rehearsal::check_rehearsed(&self.context, &spec).await? {
            return Ok(Submission::NotRehearsed(reason));
        }
        let command = match plan.files.is_empty() {
            true => Command::SubmitChange { spec, defaults },
            false => Command::SubmitUpgrade {
                spec,
                files: plan.files.clone(),
                approves_preparation,
                defaults,
                plain_schemas: None,
            },
        };
        let (change, revision) =
            self.context.submit(self.request_id.clone(), self.caller.clone(), command).await?;
        Ok(Submission::Accepted(change, revision))
    }
}
