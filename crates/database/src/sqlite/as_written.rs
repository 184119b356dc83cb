//! SQLite's session for [a file as written](crate::as_written). The ledger is written in the file's own transactions.

use super::execute::{self, Run};
use super::ledger;
use super::orphans::{Orphans, can_leave_orphans};
use super::session::Here;
use crate::as_written::{Code, Cursor, FileSession, Repeat, Uncommitted};
use crate::decision::{Begin, decide};
use crate::error::Error;
use crate::ledger_update::Confirm;
use lockstep_core::Engine;
use lockstep_sql::session::{needs_autocommit, suspends_foreign_keys};
use rusqlite::config::DbConfig::SQLITE_DBCONFIG_ENABLE_FKEY;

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
            let is_on_copy = job.as_written.is_some_and(|file| file.is_on_copy);
            let run_all = || statements.iter().try_for_each(|sql| run_one(here, sql, is_on_copy));
            let (all, writes) =
                (job.statements(), |part: &[String]| part.iter().any(|sql| can_leave_orphans(sql)));
            // Between two transactions, a rebuild may have orphans for a moment.
            if !is_on_copy && writes(&statements) && !writes(&all[to.done..]) {
                // If earlier transactions have written, the old orphans cannot be told from theirs.
                let before =
                    if writes(&all[..from.done]) { Orphans::default() } else { Orphans::count(here, all)? };
                run_all()?;
                Orphans::count(here, all)?.refuse_new(here, &before)?;
            } else {
                run_all()?;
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

/// Unlike the pragma for foreign keys, the connection's option can change within a transaction.
fn run_one(here: &Here<'_>, sql: &str, is_on_copy: bool) -> Result<(), Error> {
    let enforce = |is_on| here.own(here.connection.set_db_config(SQLITE_DBCONFIG_ENABLE_FKEY, is_on));
    let suspends = suspends_foreign_keys(sql, is_on_copy)
        && here.own(here.connection.db_config(SQLITE_DBCONFIG_ENABLE_FKEY))?;
    if !suspends {
        return execute::run_one(here, sql).map(drop);
    }
    enforce(false)?;
    let outcome = execute::run_one(here, sql);
    enforce(true)?;
    outcome.map(drop)
}
