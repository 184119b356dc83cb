//! A job's connection, for the calls about [kept data](crate::kept).

use super::kept_partitions;
use super::statement::is_transactional;
use super::texts;
use super::transaction::{Here, Run, Work};
use crate::error::Error;
use crate::kept::{self, Rows, Session};
use lockstep_core::Engine;
use lockstep_sql::kept::Call;

/// Values are taken as they are: a number 0, and a date of zeros.
const AS_THEY_ARE: &str = "NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES";

pub(super) async fn run(run: &mut Run<'_>, call: &Call) -> Result<(), Error> {
    // A kept copy has the types of its source, but a restored value may not fit.
    let strictly = if matches!(call, Call::Restore(_)) { ",STRICT_ALL_TABLES" } else { "" };
    run.alone(&format!("SET @lockstep_mode = @@sql_mode, SESSION sql_mode = '{AS_THEY_ARE}{strictly}'")).await?;
    match call {
        Call::Keep(keep) if !keep.partitions.is_empty() => Box::pin(kept_partitions::run(run, keep)).await?,
        _ => Box::pin(kept::run(run, call)).await?,
    }
    run.alone("SET SESSION sql_mode = @lockstep_mode").await.map(drop)
}

impl Session for Run<'_> {
    fn engine(&self) -> Engine {
        self.server.engine
    }

    async fn rows(&mut self, query: &str) -> Result<Rows, Error> {
        loop {
            match Run::rows(self, query).await {
                Err(Error::Busy { .. }) => self.pause().await?,
                rows => return rows.map(texts),
            }
        }
    }

    async fn write(&mut self, statements: &[String]) -> Result<u64, Error> {
        let mut rows = 0;
        for sql in statements {
            self.attempts.next_transaction();
            if is_transactional(sql) {
                rows += Run::write(self, &Statement(sql)).await?;
                continue;
            }
            loop {
                match self.alone(sql).await {
                    Err(Error::Busy { .. }) => self.pause().await?,
                    result => break result.map(drop)?,
                }
            }
        }
        Ok(rows)
    }
}

struct Statement<'a>(&'a str);

#[async_trait::async_trait]
impl Work for Statement<'_> {
    type Output = u64;

    async fn run(&self, here: &mut Here<'_>) -> Result<u64, Error> {
        here.run(self.0).await
    }
}
