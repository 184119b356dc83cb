//! How far a file has run on one database, as its row of the ledger says.

use crate::decision::Decision;
use crate::error::Error;
use crate::job::Job;
use crate::ledger::{Reached, State};
use crate::ledger_update::Confirm;
use lockstep_core::LogIndex;
use std::fmt;

/// Stored as `DONE RUNNING ORDERED_AT`, such as `3 1 0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cursor {
    /// The number of finished statements.
    pub(crate) done: usize,
    /// So many statements after those were sent, and may have been committed.
    pub(crate) running: usize,
    /// Of the newest [decision](lockstep_core::as_written::Resumption) that was carried out.
    pub(crate) ordered_at: LogIndex,
    pub(crate) total: usize,
}

impl Cursor {
    pub(super) fn new(total: usize) -> Self {
        Self { done: 0, running: 0, ordered_at: LogIndex::default(), total }
    }

    /// The stored cursor of the same file. `None` if it is not readable.
    pub(super) fn read(self, stored: Option<&str>) -> Option<Self> {
        let Some(stored) = stored else { return Some(Self::new(self.total)) };
        let [done, running, ordered_at] = Vec::from_iter(stored.split(' '))[..] else { return None };
        let (done, running, ordered_at) = (done.parse().ok()?, running.parse().ok()?, ordered_at.parse().ok()?);
        Some(Self { done, running, ordered_at: LogIndex(ordered_at), ..self })
            .filter(|read| read.done < self.total)
    }

    pub(super) fn at(self, done: usize) -> Self {
        Self { done: done.min(self.total), running: 0, ..self }
    }

    pub(super) fn is_at_end(self) -> bool {
        self.done == self.total
    }

    /// Fails unless the ledger still stands here. The next attempt then reads it again.
    pub(crate) fn require(self, place: &str, job: &Job, found: Decision) -> Result<(), Error> {
        match found {
            Decision::Resume(row) if self.read(row.cursor.as_deref()) == Some(self) => Ok(()),
            _ => Err(Error::Cancelled { database: place.to_owned(), what: job.step_name.clone() }),
        }
    }

    /// The ledger's row for it.
    pub(crate) fn row(self) -> Confirm {
        let cursor = (!self.is_at_end()).then(|| format!("{} {} {}", self.done, self.running, self.ordered_at.0));
        let state = if self.is_at_end() { State::Executed } else { State::Claimed };
        Confirm { state, reached: Reached { cursor, ..Reached::default() } }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.done {
            0 if self.running > 0 => write!(formatter, "no statement of the file has finished"),
            0 => write!(formatter, "no statement of the file is committed"),
            1 => write!(formatter, "statement 1 of {} has run", self.total),
            done => write!(formatter, "statements 1 to {done} of {} have run", self.total),
        }
    }
}
