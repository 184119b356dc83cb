//! One transaction of a job. Its `BEGIN` and `COMMIT` can travel with other statements, which the driver's own transactions cannot do.

use super::connect::{Server, commit_meaning, meaning, unanswered};
use super::pipeline;
use super::prepared::PreparedQueries;
use crate::error::Error;
use crate::job::Job;
use futures_util::{FutureExt as _, TryFutureExt as _};
use std::sync::atomic::{AtomicBool, Ordering};
use tokio_postgres::Client;

/// See the module. Dropping an open one rolls it back.
pub(super) struct Here<'a> {
    pub(super) server: &'a Server,
    pub(super) client: &'a Client,
    pub(super) queries: &'a PreparedQueries,
    pub(super) job: &'a Job,
    is_open: AtomicBool,
}

impl<'a> Here<'a> {
    /// Sends nothing yet.
    pub(super) fn new(server: &'a Server, client: &'a Client, queries: &'a PreparedQueries, job: &'a Job) -> Self {
        Self { server, client, queries, job, is_open: AtomicBool::new(false) }
    }

    pub(super) fn meaning(&self, statement: &str, error: &tokio_postgres::Error) -> Error {
        meaning(&self.server.place, statement, error)
    }

    pub(super) fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Relaxed)
    }

    /// Opens the transaction if necessary, and runs `first` in it. A cancellation can hit `BEGIN`, so whatever is sent before its answer
    /// must do no harm outside a transaction.
    pub(super) async fn begin(&self, first: &str) -> Result<(), Error> {
        let sql = if self.is_open.swap(true, Ordering::Relaxed) { first } else { &format!("BEGIN; {first}") };
        self.client.batch_execute(sql).await.map_err(|error| self.meaning(sql, &error))
    }

    /// Sends all statements before the first is answered. Returns the number of written rows.
    pub(super) async fn run_together(&self, statements: &[String]) -> Result<u64, Error> {
        // The extended protocol takes one statement: the server refuses a second one, wherever it hides.
        let answers = Vec::from_iter(
            statements
                .iter()
                .map(|sql| self.client.execute_typed(sql, &[]).map_err(|error| self.meaning(sql, &error))),
        );
        Ok(pipeline::all(answers).await?.iter().sum())
    }

    /// As [`Here::run_together`], with a commit that opens the next transaction.
    pub(super) async fn run_and_commit(&self, statements: &[String]) -> Result<u64, Error> {
        self.run_together(&[statements, &["COMMIT AND CHAIN".to_owned()]].concat()).await.map_err(unanswered)
    }

    pub(super) async fn commit(&self) -> Result<(), Error> {
        let committed = self.client.batch_execute("COMMIT").await;
        committed.map_err(|error| commit_meaning(&self.server.place, &self.job.step_name, &error))?;
        self.is_open.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// Sends the commit right behind `last`, so that a slow network, or an agent that hangs, holds no lock. `last` must send all its
    /// writes when it is first polled, and may fail only if the server has rejected one.
    pub(super) async fn commit_behind<T>(&self, last: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        Ok(pipeline::both(last, self.commit()).await.map_err(unanswered)?.0)
    }
}

impl Drop for Here<'_> {
    fn drop(&mut self) {
        if self.is_open() {
            // Sent, but not awaited.
            self.client.batch_execute("ROLLBACK").now_or_never();
        }
    }
}
