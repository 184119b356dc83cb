//! Says in which batch a backfill failed. Errors are read by everybody who may read a change, so the only keys that they show are
//! integers: any other could be an e-mail address or a secret. Such a batch is named by its position.

use crate::error::Error;
use lockstep_core::step::Backfill;

/// The rows of one batch.
pub(crate) struct FailedBatch<'a> {
    pub(crate) backfill: &'a Backfill,
    /// The key before its first row (empty for the first batch) and the key of its last. `None` if they must not be shown.
    pub(crate) bounds: Option<(&'a [String], &'a [String])>,
    /// How many rows were done before it.
    pub(crate) rows_before: u64,
    pub(crate) rows: u64,
}

impl FailedBatch<'_> {
    /// The error with the place of the batch, if a row can have caused it.
    pub(crate) fn locate(&self, mut error: Error) -> Error {
        if let Error::Statement { message, .. } | Error::ForeignKey { message, .. } = &mut error {
            *message = format!("{message}; in the batch of {} {}", self.backfill.table, self.place());
        }
        error
    }

    fn place(&self) -> String {
        let key = tuple(&self.backfill.key);
        match self.bounds {
            Some(([], until)) => format!("with {key} <= {}", tuple(until)),
            Some((after, until)) => format!("with {key} > {} and {key} <= {}", tuple(after), tuple(until)),
            // Other sessions work on the batches around it, and applications add and delete rows.
            None => {
                let (first, last) = (self.rows_before + 1, self.rows_before + self.rows);
                format!("at about rows {first} to {last} in the order of {key}")
            }
        }
    }
}

fn tuple(parts: &[String]) -> String {
    match parts {
        [only] => only.clone(),
        _ => format!("({})", parts.join(", ")),
    }
}
