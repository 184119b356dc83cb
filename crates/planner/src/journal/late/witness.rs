//! A table with one row, which shows that a node has run a statement with its journal.
//!
//! A tenant that the new release has built has the statement's results, and an empty journal. A second run could convert or copy its
//! rows twice.

use super::super::table::{Field, Images, Journal, STATE};
use super::{UNKNOWN, UNREPEATABLE, Upgrade};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Witness {
    pub(super) table: Journal,
}

impl Witness {
    /// For the statement, which writes `table`.
    pub(super) fn of(upgrade: &Upgrade<'_, '_>, table: &str) -> Self {
        let engine = upgrade.data().engine;
        let (parts, key) = ([table, &upgrade.origin(), "witness"], vec![Field::digest(engine, "digest")]);
        Self { table: Journal::new(engine, &parts, key, Vec::new(), Images::New) }
    }

    /// The statement that inserts the row.
    pub(super) fn insertion(&self) -> String {
        self.table.upsert("VALUES ('', 0)", &[])
    }

    /// Without the row, it marks those of a batch of `list` that the statement itself may have written.
    pub(super) fn marking(&self, list: &Journal) -> String {
        list.mark(
            UNREPEATABLE,
            &format!("{STATE} = {UNKNOWN} AND NOT EXISTS (SELECT 1 FROM {})", self.table.sql()),
        )
    }
}
