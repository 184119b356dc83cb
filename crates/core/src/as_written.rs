//! Files that run [as written](crate::Step::is_as_written): what a trial on a copy shows of one, and where a node goes on in one.

use crate::comparison::Comparison;
use crate::facts::Facts;
use crate::ids::LogIndex;
use crate::schema::Schema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// An operator's decision for a node on which a file has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resumption {
    /// The statement to run next, counted from 1. One more than there are: the file is complete.
    pub statement: usize,
    /// Log index of the decision. The ledger notes it, so that it is carried out once.
    pub ordered_at: LogIndex,
}

/// What a file did on a copy with generated rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trial {
    /// After the file and all files before it.
    pub schema: Schema,
    pub facts: Facts,
    /// For each step that runs a part of the file, the tables and other objects whose definitions it changes.
    pub changed: Vec<BTreeSet<String>>,
    /// What the old release loses, if only for a moment.
    pub losses: BTreeSet<Loss>,
    /// By table that becomes a partition under its own name: what stays with that partition, such as views and rights.
    pub left_behind: BTreeMap<String, Vec<String>>,
    /// The old release's tables on which its requests would wait.
    pub locked: BTreeMap<String, Locked>,
    /// How long it held such locks on the copy.
    pub locked_ms: u64,
    /// The setting `locks.queue_wait_max` of the agent that tried it.
    pub lock_ms_max: u64,
    /// True: earlier files already need a pause, so the old release was not tried.
    pub is_in_pause: bool,
    /// How the old release fares beside it.
    pub comparison: Comparison,
}

/// Something that a file takes from the old release.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, derive_more::Display)]
pub enum Loss {
    #[display("drops or renames table {_0}")]
    Table(String),
    /// A column, after the name of its table.
    #[display("drops or renames column {_0}.{_1}")]
    Column(String, String),
    /// All rows of a table.
    #[display("empties table {_0}")]
    Rows(String),
}

/// What a file does with a table while requests wait. The last is the longest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Locked {
    /// It changes the definition or a few rows.
    Briefly,
    /// It reads or writes all rows.
    Scanned,
    /// It adds a column, and computes a value for each row.
    Filled,
}
