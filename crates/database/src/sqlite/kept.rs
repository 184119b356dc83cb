//! A job's connection, for the calls about [kept data](crate::kept).

use super::execute::{Run, run_one};
use super::session::Here;
use super::texts;
use crate::error::Error;
use crate::kept::{self, Rows, Session};
use futures_util::FutureExt as _;
use lockstep_core::Engine;
use lockstep_sql::kept::Call;

/// Within the open transaction.
pub(super) fn run_here(mut here: &Here<'_>, call: &Call) -> Result<(), Error> {
    kept::run(&mut here, call).now_or_never().expect("an open transaction waits for nothing")
}

impl Session for &Here<'_> {
    fn engine(&self) -> Engine {
        Engine::Sqlite
    }

    async fn rows(&mut self, query: &str) -> Result<Rows, Error> {
        texts(self, query)
    }

    async fn write(&mut self, statements: &[String]) -> Result<u64, Error> {
        run_all(self, statements)
    }
}

/// With a transaction for each write, so that the application's writes come between them.
impl Session for Run<'_> {
    fn engine(&self) -> Engine {
        Engine::Sqlite
    }

    async fn rows(&mut self, query: &str) -> Result<Rows, Error> {
        let query = query.to_owned();
        self.session.read_or_cancel(self.cancel, move |here| texts(here, &query)).await
    }

    async fn write(&mut self, statements: &[String]) -> Result<u64, Error> {
        let (statements, begun) = (statements.to_vec(), tokio::time::Instant::now());
        self.attempts.next_transaction();
        self.go_on().await?;
        let rows = Run::write(self, move |here, _| run_all(here, &statements)).await;
        // Writers do not queue: they look again after a while.
        tokio::time::sleep(begun.elapsed()).await;
        rows
    }
}

/// Without the rows that triggers have written.
fn run_all(here: &Here<'_>, statements: &[String]) -> Result<u64, Error> {
    statements.iter().map(|sql| run_one(here, sql).map(|rows| rows.min(here.connection.changes()))).sum()
}
