//! A job's connection, for the calls about [kept data](crate::kept).

use super::connect::meaning;
use super::execute::{run_all, script};
use super::here::Here;
use super::lock_mode::LockMode;
use super::logical::publisher::Publisher;
use super::texts;
use super::transaction::{Run, Work};
use crate::error::Error;
use crate::kept::{self, Rows, Session};
use futures_util::TryFutureExt as _;
use lockstep_core::Engine;
use lockstep_sql::kept::Call;

pub(super) async fn run(run: &mut Run<'_>, call: &Call, publisher: Option<Publisher<'_>>) -> Result<(), Error> {
    if let Call::Keep(_) = call {
        run.wait_for_holders(Some(LockMode::AccessExclusive)).await?;
    }
    Box::pin(kept::run(&mut Job { run, publisher }, call)).await
}

struct Job<'a, 'b, 'c> {
    run: &'a mut Run<'b>,
    publisher: Option<Publisher<'c>>,
}

impl Session for Job<'_, '_, '_> {
    fn engine(&self) -> Engine {
        Engine::Postgres
    }

    fn tenant(&self) -> Option<&str> {
        self.run.server.tenant.as_deref()
    }

    fn template(&self) -> Option<&str> {
        self.run.job.part.as_ref()?.template()
    }

    async fn rows(&mut self, query: &str) -> Result<Rows, Error> {
        loop {
            let answer = self
                .run
                .client
                .simple_query(query)
                .map_err(|error| meaning(&self.run.server.place, query, &error));
            match self.run.alone(answer).await {
                Err(Error::Busy { .. }) => self.run.pause().await?,
                answer => return answer.map(|messages| texts(&messages)),
            }
        }
    }

    async fn write(&mut self, statements: &[String]) -> Result<u64, Error> {
        self.run.attempts.next_transaction();
        let statements = Statements(script(self.run.server, None, statements, false));
        self.run.write(&statements).await
    }

    fn for_subscribers(&self, sql: &str) -> Vec<String> {
        self.publisher.map(|publisher| publisher.message(sql, false)).unwrap_or_default()
    }
}

struct Statements(Vec<String>);

#[async_trait::async_trait]
impl Work for Statements {
    type Output = u64;

    fn may_write_shared(&self, _here: &Here<'_>) -> bool {
        false
    }

    async fn run(&self, here: &Here<'_>) -> Result<u64, Error> {
        run_all(here, &self.0, false).await
    }
}
