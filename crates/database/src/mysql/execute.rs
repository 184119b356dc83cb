//! Executing and reverting.

use super::connect::Server;
use super::doubt;
use super::transaction::{Here, Run, Work};
use super::{as_written, backfill, engines, one_by_one, preflight, statement};
use crate::control::Control;
use crate::decision::{self, Decision};
use crate::error::Error;
use crate::job::{Job, Kind};
use crate::ledger_update::{Decide, OpenLedger as _};
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::Action;
use mysql_async::Conn;
use tokio::sync::watch;

pub(super) async fn execute(
    server: &Server,
    job: &Job,
    progress: &watch::Sender<Progress>,
    control: &Control,
) -> Result<Measurement, Error> {
    if job.runs_as_written() {
        return Box::pin(as_written::execute(server, job, progress, control)).await;
    }
    let mut run = Run::new(server, job, progress, control).await?;
    let result = execute_in(&mut run).await;
    run.finish().await;
    result
}

async fn execute_in(run: &mut Run<'_>) -> Result<Measurement, Error> {
    if decision::may_need_nothing(run.job) {
        let is_done = match run.write(&Decide).await? {
            Decision::Resume(row) if run.job.kind == Kind::Revert => {
                one_by_one::revert_if_untouched(run, &row).await?
            }
            decision => !decision.is_due(),
        };
        if is_done {
            return Ok(run.measurement(0, 0));
        }
    }
    if let Action::Statements { statements, .. } = &run.job.action {
        check(&run.server.place, &mut run.connection, &run.job.step_name, statements).await?;
    }
    match &run.job.action {
        Action::Nothing => one_transaction(run, &[]).await,
        // What commits by itself cannot be part of a transaction, whatever the step says.
        Action::Statements { statements, transactional }
            if *transactional && statements.iter().all(|sql| statement::is_transactional(sql)) =>
        {
            one_transaction(run, statements).await
        }
        Action::Statements { statements, .. } => one_by_one::run(run, statements).await,
        Action::Backfill(backfill) => backfill::run(run, backfill).await,
        Action::Assert { assertions } => {
            for assertion in assertions {
                preflight::assert_one(run, assertion).await?;
            }
            one_transaction(run, &[]).await
        }
    }
}

/// Refuses what could not be done exactly once.
pub(super) async fn check(
    place: &str,
    connection: &mut Conn,
    step: &str,
    statements: &[String],
) -> Result<(), Error> {
    statement::check(step, statements)?;
    engines::check(place, connection, step, statements).await
}

/// Statements, ledger row and fence check together.
pub(super) async fn one_transaction(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    let rows = run.write(&OneTransaction { statements }).await?;
    Ok(run.measurement(rows, 0))
}

struct OneTransaction<'a> {
    statements: &'a [String],
}

#[async_trait::async_trait]
impl Work for OneTransaction<'_> {
    type Output = u64;

    fn is_of_the_ledger_only(&self) -> bool {
        self.statements.is_empty()
    }

    async fn run(&self, here: &mut Here<'_>) -> Result<u64, Error> {
        let decision = here.decide().await?;
        if !decision.is_due() {
            return Ok(0);
        }
        let rows = self.run_all(here, decision.undoes_unfinished_work(here.job)).await?;
        here.finish(rows).await?;
        Ok(rows)
    }
}

impl OneTransaction<'_> {
    async fn run_all(&self, here: &mut Here<'_>, undoes_unfinished_work: bool) -> Result<u64, Error> {
        let mut rows = 0;
        for statement in self.statements {
            super::transaction::refuse_several(here.place, here.connection, statement).await?;
            rows += doubt::run(here, statement, undoes_unfinished_work).await?;
        }
        Ok(rows)
    }
}
