//! SQLite's session for [a file as written](crate::as_written). The ledger is written in the file's own transactions.

use super::execute::{self, Run};
use super::ledger;
use crate::as_written::{Code, Cursor, FileSession, Repeat, Uncommitted};
use crate::decision::{Begin, decide};
use crate::error::Error;
use crate::ledger_update::Confirm;
use lockstep_core::Engine;
use lockstep_sql::session::needs_autocommit;

#[async_trait::async_trait]
impl FileSession for Run<'_> {
    async fn claim(&mut self) -> Result<Option<Begin>, Error> {
        execute::claim_row(self).await
    }

    async fn go_on(&mut self) -> Result<(), Error> {
        Run::go_on(self).await
    }

    async fn record(&mut self, cursor: Cursor) -> Result<(), Error> {
        self.write(move |here, job| {
            let Confirm { state, reached } = cursor.row();
            ledger::check_fence(here, job)?;
            ledger::write(here, job, state, &reached)
        })
        .await
    }

    /// A trigger of SQLite can leave nothing in a session.
    async fn code(&mut self) -> Result<Vec<Code>, Error> {
        Ok(Vec::new())
    }

    fn can_join(&self, sql: &str) -> bool {
        !needs_autocommit(Engine::Sqlite, sql)
    }

    fn repeat(&self, _sql: &str) -> Repeat {
        Repeat::Always
    }

    async fn run_together(
        &mut self,
        statements: Vec<String>,
        from: Cursor,
        to: Cursor,
    ) -> Result<(), Uncommitted> {
        self.attempts.next_transaction();
        let written = self.write(move |here, job| {
            from.require(here.place, job, decide(here.place, job, ledger::found(here, job)?)?)?;
            for sql in &statements {
                execute::run_one(here, sql)?;
            }
            let Confirm { state, reached } = to.row();
            ledger::write(here, job, state, &reached)
        });
        written.await.map_err(Uncommitted::Failed)
    }

    async fn run_alone(&mut self, sql: &str) -> Result<(), Error> {
        self.attempts.next_transaction();
        execute::run_alone(self, sql.to_owned()).await
    }
}
