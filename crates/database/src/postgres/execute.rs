//! Executing and reverting.

use super::connect::Server;
use super::doubt;
use super::here::Here;
use super::lock_mode::LockMode;
use super::logical::publisher::{Publisher, send_assertions};
use super::schemas::shared_writes;
use super::transaction::{Run, Work};
use super::{analyze, as_written, backfill, commits, ledger, one_by_one, preflight, protection, substeps};
use crate::control::Control;
use crate::decision::{self, Decision};
use crate::error::Error;
use crate::job::Job;
use crate::ledger_update::{Decide, OpenLedger as _};
use crate::statement;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::Action;
use lockstep_sql::token::tokens;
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
    let measurement = carry_out(&mut run).await?;
    // Written rows may have fired triggers, whose compiled functions remember the types of columns.
    if measurement.rows == 0 {
        run.release().await;
    }
    Ok(measurement)
}

async fn carry_out(run: &mut Run<'_>) -> Result<Measurement, Error> {
    let (server, job) = (run.server, run.job);
    if decision::may_need_nothing(job) && !run.write(&Decide).await?.is_due() {
        return Ok(run.measurement(0, 0));
    }
    match &job.action {
        Action::Nothing => one_transaction(run, &[]).await,
        Action::Statements { statements, transactional: true } => one_transaction(run, statements).await,
        Action::Statements { statements, .. } if !job.substeps.is_empty() => substeps::run(run, statements).await,
        Action::Statements { statements, transactional: false } => one_by_one::run(run, statements).await,
        Action::Backfill(backfill) => backfill::run(run, backfill).await,
        Action::Assert { assertions } => {
            for assertion in assertions {
                run.alone(preflight::assert_one(server, assertion)).await?;
            }
            send_assertions(run, assertions).await?;
            one_transaction(run, &[]).await
        }
    }
}

/// Statements, ledger row and fence check together.
pub(super) async fn one_transaction(run: &mut Run<'_>, statements: &[String]) -> Result<Measurement, Error> {
    commits::check(&run.server.place, &run.client, &run.job.step_name, statements).await?;
    let publisher = Publisher::prepare(run, statements).await?;
    let rows = run.write(&OneTransaction { statements, publisher }).await?;
    analyze::retyped(run, statements).await;
    Ok(run.measurement(rows, 0))
}

struct OneTransaction<'a> {
    statements: &'a [String],
    publisher: Option<Publisher<'a>>,
}

#[async_trait::async_trait]
impl Work for OneTransaction<'_> {
    type Output = u64;

    const BEGINS_ITSELF: bool = true;

    fn is_of_the_ledger_only(&self) -> bool {
        self.statements.is_empty()
    }

    fn lock_mode(&self) -> Option<LockMode> {
        LockMode::of(&self.statements.iter().map(String::as_str).collect::<Vec<_>>())
    }

    fn may_write_shared(&self, here: &Here<'_>) -> bool {
        self.statements.iter().any(|sql| shared_writes::are_possible(here, sql))
    }

    async fn run(&self, mut here: &Here<'_>) -> Result<u64, Error> {
        let decision = here.decide().await?;
        if !decision.is_due() {
            return Ok(0);
        }
        let in_doubt = decision.undoes_unfinished_work(here.job);
        let statements = &script(here.server, self.publisher, self.statements, in_doubt);
        if decision == Decision::Run && only_define(self.statements) && !self.may_write_shared(here) {
            return ledger::finish_with(here, statements).await;
        }
        let rows = run_all(here, statements, in_doubt).await?;
        here.finish(rows).await?;
        Ok(rows)
    }
}

/// The statements of one transaction, with a publisher's calls around them and the [`protection`] of the objects that they create.
pub(super) fn script(
    server: &Server,
    publisher: Option<Publisher<'_>>,
    statements: &[String],
    in_doubt: bool,
) -> Vec<String> {
    let mut script =
        publisher.map_or_else(|| statements.to_vec(), |publisher| publisher.around(statements, in_doubt));
    script.extend(protection::after(server, statements));
    script
}

/// True when the number of rows is known beforehand: none.
pub(super) fn only_define(statements: &[String]) -> bool {
    let defines = |statement: &String| {
        LockMode::of(&[statement]) != Some(LockMode::RowExclusive) && can_be_sent_ahead(statement)
    };
    !statements.is_empty() && statements.iter().all(defines)
}

/// Returns the number of written rows.
pub(super) async fn run_all(here: &Here<'_>, statements: &[String], in_doubt: bool) -> Result<u64, Error> {
    if !in_doubt && statements.iter().all(|statement| can_be_sent_ahead(statement)) {
        return here.run_together(statements).await;
    }
    let mut rows = 0;
    for statement in statements {
        rows += if in_doubt {
            doubt::run_in_transaction(here, statement).await?
        } else {
            here.client.execute(statement, &[]).await.map_err(|error| here.meaning(statement, &error))?
        };
    }
    Ok(rows)
}

/// COPY may want rows of ours.
fn can_be_sent_ahead(sql: &str) -> bool {
    !statement::begins(&tokens(Engine::Postgres, sql), &["copy"])
}
