//! What a ledger means for a job: pure, so that the rules of exactly-once stand in one place for all engines.

use crate::error::Error;
use crate::job::{Job, Kind};
use crate::ledger::{Reached, Row, State};
use lockstep_core::Fence;
use lockstep_core::step::Action;

/// What an adapter read of the ledger, with the job's version locked or inside the transaction that will write it.
pub struct Found {
    /// The row of the version on which the job builds.
    pub base: Option<Row>,
    /// The job's own row.
    pub row: Option<Row>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Decision {
    /// Nothing: the ledger has the version as wanted.
    AlreadyDone,
    /// Write the row and raise the fence: there is nothing to undo.
    RecordOnly,
    /// Run the action, from the beginning.
    Run,
    /// Run the action from where this row of an earlier attempt stopped; what came last before the stop is in doubt.
    Resume(Box<Row>),
}

impl Decision {
    /// True when the action has to be run.
    pub(crate) fn is_due(&self) -> bool {
        matches!(self, Self::Run | Self::Resume(_))
    }

    /// True for a revert of work that did not get to its end: what it should undo may not be there.
    pub(crate) fn undoes_unfinished_work(&self, job: &Job) -> bool {
        job.kind == Kind::Revert && matches!(self, Self::Resume(_))
    }

    /// Where work in several transactions begins; `None` when nothing has to be run.
    pub(crate) fn begin(self, job: &Job) -> Option<Begin> {
        let undoes_unfinished_work = self.undoes_unfinished_work(job);
        match self {
            Self::AlreadyDone | Self::RecordOnly => None,
            Self::Resume(row) if row.kind == job.kind => {
                Some(Begin { reached: Reached::of(*row), resumed: true, undoes_unfinished_work })
            }
            Self::Run | Self::Resume(_) => Some(Begin { undoes_unfinished_work, ..Begin::default() }),
        }
    }
}

/// Where work in several transactions begins.
#[derive(Debug, Default)]
pub(crate) struct Begin {
    pub(crate) reached: Reached,
    /// True: an earlier attempt may have done the next statement without recording it.
    pub(crate) resumed: bool,
    /// True: what a revert should undo may not be there.
    pub(crate) undoes_unfinished_work: bool,
}

/// True when the ledger is asked before anything else: what is done already must not fail because its table has gone since, and
/// to revert what never began takes no lock.
pub(crate) fn may_need_nothing(job: &Job) -> bool {
    job.kind == Kind::Revert || matches!(job.action, Action::Backfill(_) | Action::Assert { .. })
}

/// The rules. See the table of tests below.
///
/// # Errors
///
/// When the row is of another history or a newer decision, or the database lacks the version that the job builds on.
pub fn decide(database: &str, job: &Job, found: Found) -> Result<Decision, Error> {
    if let Some(row) = &found.row
        && row.hash != job.hash
    {
        return Err(Error::HashMismatch {
            database: database.to_owned(),
            version: job.version,
            stored: row.hash.clone(),
            offered: job.hash.clone(),
        });
    }
    check_fence(database, found.row.as_ref().map(|row| row.fence).unwrap_or_default(), job.fence)?;
    match job.kind {
        Kind::Forward => forward(database, job, found),
        Kind::Revert => Ok(found.row.map_or(Decision::RecordOnly, revert)),
        // However far the version got here: the ledger says what was decided, and nothing is run.
        Kind::Accept => Ok(Decision::RecordOnly),
    }
}

/// Refuses a job whose decision is older than one that has already written its row.
pub(crate) fn check_fence(database: &str, stored: Fence, offered: Fence) -> Result<(), Error> {
    if stored > offered {
        return Err(Error::Fenced { database: database.to_owned(), stored, offered });
    }
    Ok(())
}

fn forward(database: &str, job: &Job, found: Found) -> Result<Decision, Error> {
    match found.row {
        Some(row) if row.state == State::Executed => return Ok(Decision::AlreadyDone),
        Some(row) if row.state == State::Reverted || row.kind != Kind::Forward => {
            return Err(Error::AlreadyReverted { database: database.to_owned(), version: job.version });
        }
        _ => {}
    }
    if job.base.0 > 0 && found.base.is_none_or(|row| row.state != State::Executed) {
        return Err(Error::BaseMismatch { database: database.to_owned(), version: job.version, base: job.base });
    }
    Ok(found.row.map_or(Decision::Run, |row| Decision::Resume(Box::new(row))))
}

fn revert(row: Row) -> Decision {
    match row.state {
        State::Reverted => Decision::RecordOnly,
        State::Accepted => Decision::AlreadyDone,
        State::Claimed if row.is_untouched() => Decision::RecordOnly,
        State::Claimed => Decision::Resume(Box::new(row)),
        State::Executed => Decision::Run,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::Patience;
    use lockstep_core::Version;

    /// The row of version 5 and its fence; that of its base, version 4; what the job asks, under fence 50; what comes of it.
    const TABLE: &str = "
        row                | fence | base             | asks    | outcome
        none               | -     | executed forward | forward | Run
        none               | -     | none             | forward | builds on version 4
        none               | -     | claimed forward  | forward | builds on version 4
        none               | -     | reverted revert  | forward | builds on version 4
        claimed forward    | 50    | executed forward | forward | Resume
        claimed forward, 0 | 50    | executed forward | forward | Resume
        claimed forward    | 51    | executed forward | forward | fence 50 is stale
        claimed forward    | 50    | none             | forward | builds on version 4
        claimed revert     | 50    | executed forward | forward | was reverted
        executed forward   | 50    | executed forward | forward | AlreadyDone
        executed forward   | 51    | executed forward | forward | fence 50 is stale
        reverted revert    | 50    | executed forward | forward | was reverted
        accepted accept    | 50    | executed forward | forward | was reverted
        other hash         | 50    | executed forward | forward | was written with hash
        none               | -     | executed forward | revert  | RecordOnly
        claimed forward    | 40    | executed forward | revert  | Resume
        claimed forward, 0 | 40    | executed forward | revert  | RecordOnly
        claimed revert, 0  | 50    | executed forward | revert  | Resume
        claimed revert     | 50    | executed forward | revert  | Resume
        executed forward   | 40    | executed forward | revert  | Run
        executed forward   | 51    | executed forward | revert  | fence 50 is stale
        reverted revert    | 50    | executed forward | revert  | RecordOnly
        accepted accept    | 50    | executed forward | revert  | AlreadyDone
        other hash         | 40    | executed forward | revert  | was written with hash
        none               | -     | executed forward | accept  | RecordOnly
        claimed forward    | 40    | executed forward | accept  | RecordOnly
        claimed revert     | 40    | executed forward | accept  | RecordOnly
        executed forward   | 40    | executed forward | accept  | RecordOnly
        reverted revert    | 40    | executed forward | accept  | RecordOnly
        accepted accept    | 50    | executed forward | accept  | RecordOnly
        claimed forward    | 51    | executed forward | accept  | fence 50 is stale
    ";

    #[test]
    fn follows_the_table() {
        for line in TABLE.lines().map(str::trim).filter(|line| !line.is_empty()).skip(1) {
            let cells: Vec<&str> = line.split('|').map(str::trim).collect();
            let outcome = match decide("shop", &job(cells[3]), found(&cells)) {
                Ok(decision) => format!("{decision:?}"),
                Err(error) => error.to_string(),
            };
            assert!(outcome.contains(cells[4]), "{line}\n{outcome}");
        }
    }

    fn job(kind: &str) -> Job {
        Job {
            version: Version(5),
            base: Version(4),
            hash: "right".to_owned(),
            step_name: "step".to_owned(),
            action: Action::Nothing,
            fence: Fence(50),
            kind: Kind::from_name(kind).unwrap(),
            targets: vec![],
            part: None,
            substeps: Vec::new(),
            subscribers: Default::default(),
            as_written: None,
            scope: Default::default(),
            patience: Patience::default(),
        }
    }

    fn found(cells: &[&str]) -> Found {
        // The fences of other rows do not count.
        Found { row: row(cells[0], cells[1]), base: row(cells[2], "99") }
    }

    fn row(cell: &str, fence: &str) -> Option<Row> {
        let (cell, cursor) = cell.split_once(", ").map_or((cell, None), |(row, cursor)| (row, Some(cursor)));
        let (state, kind) = match cell {
            "none" => return None,
            "other hash" => ("executed", "forward"),
            words => words.split_once(' ').unwrap(),
        };
        Some(Row {
            version: Version(5),
            hash: if cell == "other hash" { "wrong" } else { "right" }.to_owned(),
            step_name: "step".to_owned(),
            state: State::from_name(state).unwrap(),
            kind: Kind::from_name(kind).unwrap(),
            fence: Fence(fence.parse().unwrap()),
            cursor: cursor.map(str::to_owned),
            rows_done: 0,
            rows_written: 0,
            batches: 0,
            updated_at_ms: 0,
        })
    }
}
