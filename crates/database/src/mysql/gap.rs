//! Runs a DDL statement in a gap between transactions.
//!
//! While a statement waits for a table, the server rolls back each transaction that has read the table and now wants to write it. A
//! statement that does not wait harms nobody, so on MariaDB it is tried that way first, many times. MySQL waits for at least
//! a second, so there the agent looks for a moment in which nobody holds the table.

use super::backfill::is_table;
use super::sql::literal;
use super::statement;
use super::transaction::Run;
use crate::error::Error;
use lockstep_core::Engine;
use mysql_async::prelude::Queryable as _;
use std::time::{Duration, Instant};

/// The tries of one search, the pause between two, and the time after which no other begins.
const TRIES: u32 = 200;
const PAUSE: Duration = Duration::from_millis(3);
const SEARCH_MAX: Duration = Duration::from_secs(10);

/// A build needs the lock at its end too, and starts over without it. Up to this size, that costs a second or two.
const REBUILT_BYTES_MAX: u64 = 32 << 20;

/// Takes the statement's locks in a gap where that is possible, and otherwise queues for them.
pub(super) async fn run_or_queue(run: &mut Run<'_>, sql: &str) -> Result<u64, Error> {
    if run.server.engine == Engine::Mysql {
        await_no_readers(run).await;
    } else if let Some(rows) = run_without_waiting(run, sql).await? {
        return Ok(rows);
    }
    run.alone(sql).await
}

/// Only a transaction that has read a table, and not yet written it, can be the victim. Without the performance schema, nobody is seen.
async fn await_no_readers(run: &mut Run<'_>) {
    let names = Vec::from_iter(run.job.targets.iter().map(|target| literal(&lockstep_sql::unquoted(target))));
    let sql = format!(
        "SELECT 1 FROM performance_schema.metadata_locks WHERE OBJECT_SCHEMA = DATABASE() AND OBJECT_NAME IN ({})
         AND LOCK_STATUS = 'GRANTED' GROUP BY OWNER_THREAD_ID, OBJECT_NAME HAVING MIN(LOCK_TYPE = 'SHARED_READ') LIMIT 1",
        names.join(", ")
    );
    for _ in 0..TRIES {
        if names.is_empty() || !matches!(run.first_row(&sql).await, Ok(Some(_))) {
            return;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns the number of rows, or `None` when the statement has to queue: its tables are never free, or are too large to build twice.
async fn run_without_waiting(run: &mut Run<'_>, sql: &str) -> Result<Option<u64>, Error> {
    if statement::may_build(sql) && !has_small_targets(run).await? {
        return Ok(None);
    }
    loop {
        // A setting of the statement itself would reach the replicas.
        run.alone("SET @lockstep_wait = @@lock_wait_timeout, SESSION lock_wait_timeout = 0").await?;
        let result = search(run, sql).await;
        // When that fails, the connection is gone, and so is the setting.
        let _ = run.connection.query_drop("SET SESSION lock_wait_timeout = @lockstep_wait").await;
        if !matches!(result, Ok(None)) {
            return result;
        }
        // One slow transaction may have hidden every gap.
        run.free_at = None;
        let has_ended = run.wait_for_holders().await?;
        run.attempts.begin();
        if !has_ended {
            return Ok(None);
        }
    }
}

async fn search(run: &mut Run<'_>, sql: &str) -> Result<Option<u64>, Error> {
    let began = Instant::now();
    for _ in (0..TRIES).take_while(|_| began.elapsed() < SEARCH_MAX) {
        match run.alone(sql).await {
            Err(Error::Busy { .. }) if !run.gave_way() => tokio::time::sleep(PAUSE).await,
            result => return result.map(Some),
        }
    }
    Ok(None)
}

/// False for a job that names no table.
async fn has_small_targets(run: &mut Run<'_>) -> Result<bool, Error> {
    let targets = &run.job.targets;
    for target in targets {
        let sql = format!(
            "SELECT 1 FROM information_schema.TABLES WHERE {} AND DATA_LENGTH + INDEX_LENGTH > {REBUILT_BYTES_MAX}",
            is_table(target)
        );
        if run.first_row(&sql).await?.is_some() {
            return Ok(false);
        }
    }
    Ok(!targets.is_empty())
}
