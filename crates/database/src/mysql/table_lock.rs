//! Locks a table for a last check and the statement that depends on it.

use super::gap::run_or_queue;
use super::transaction::Run;
use super::under_lock::{self, AFTER_BACKUP};
use crate::error::Error;
use crate::job::Job;

/// [`release`] must follow, also after an error.
pub(super) async fn take(run: &mut Run<'_>, table: &str) -> Result<(), Error> {
    run.alone(AFTER_BACKUP).await?;
    // The server ends the session of an agent that hangs with the lock.
    run_or_queue(run, &format!("LOCK TABLES {table} WRITE; SET SESSION wait_timeout = 3")).await.map(drop)
}

/// If it fails, the lock ends with the connection or with the ledger's next transaction.
pub(super) async fn release(run: &mut Run<'_>) {
    let _ = under_lock::release(run, "UNLOCK TABLES; SET SESSION wait_timeout = 31536000").await;
}

/// The error for a check that has failed: the job tries again after a pause.
pub(super) fn busy(place: &str, job: &Job) -> Error {
    Error::Busy { database: place.to_owned(), what: job.step_name.clone(), attempts: 1, waited_ms: 0 }
}
