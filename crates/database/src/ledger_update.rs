//! Transactions that touch only the ledger. They are the same on every server; an adapter says how its ledger is read and written.

use crate::decision::{Begin, Decision, Found, decide};
use crate::error::Error;
use crate::job::Job;
use crate::ledger::{Reached, State};

/// The ledger's row of one job, inside a transaction.
#[async_trait::async_trait]
pub(crate) trait OpenLedger: Send {
    /// The database's name for errors, and the job.
    fn job(&self) -> (&str, &Job);

    /// Locks the job's version, and reads its row and that of its base.
    async fn found(&mut self) -> Result<Found, Error>;

    /// Writes the row, unless a newer decision has.
    async fn write(&mut self, state: State, reached: &Reached) -> Result<(), Error>;

    /// What is left to do for the job. If nothing has to run, the job is finished at once: a moment later, an agent that is gone may
    /// have committed what there was to revert.
    async fn decide(&mut self) -> Result<Decision, Error> {
        let found = self.found().await?;
        let (place, job) = self.job();
        let decision = decide(place, job, found)?;
        if decision == Decision::RecordOnly {
            self.finish(0).await?;
        }
        Ok(decision)
    }

    /// Records that the job is done, and has written this many rows.
    async fn finish(&mut self, rows: u64) -> Result<(), Error> {
        let state = self.job().1.kind.done();
        self.write(state, &Reached { rows_done: rows, rows_written: rows, ..Reached::default() }).await
    }
}

/// What such a transaction does. No application can wait for it.
#[async_trait::async_trait]
pub(crate) trait LedgerUpdate: Sync {
    type Output: Send;

    async fn apply(&self, ledger: &mut dyn OpenLedger) -> Result<Self::Output, Error>;
}

/// See [`OpenLedger::decide`].
pub(crate) struct Decide;

#[async_trait::async_trait]
impl LedgerUpdate for Decide {
    type Output = Decision;

    async fn apply(&self, ledger: &mut dyn OpenLedger) -> Result<Decision, Error> {
        ledger.decide().await
    }
}

/// Writes the claimed row, or finds the one of an earlier attempt.
pub(crate) struct ClaimRow;

#[async_trait::async_trait]
impl LedgerUpdate for ClaimRow {
    type Output = Option<Begin>;

    async fn apply(&self, ledger: &mut dyn OpenLedger) -> Result<Option<Begin>, Error> {
        let begin = ledger.decide().await?.begin(ledger.job().1);
        if let Some(begin) = &begin {
            ledger.write(State::Claimed, &begin.reached).await?;
        }
        Ok(begin)
    }
}

/// Records how far the job is.
pub(crate) struct Confirm {
    pub(crate) state: State,
    pub(crate) reached: Reached,
}

#[async_trait::async_trait]
impl LedgerUpdate for Confirm {
    type Output = ();

    async fn apply(&self, ledger: &mut dyn OpenLedger) -> Result<(), Error> {
        ledger.write(self.state, &self.reached).await
    }
}
