//! Questions about the use of a table, which decide whether a hazard of a plan is real. Nodes answer them when a change is planned.
//!
//! Neither questions nor findings are stored.

use serde::{Deserialize, Serialize};

/// What a node looks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// A publication contains the table.
    Publication,
    /// The application reads all its columns with `*`.
    SelectAll,
    /// The application inserts into it without a list of columns.
    InsertByPosition,
}

/// A topic, for one table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Question {
    /// What to look for.
    pub topic: Topic,
    /// As the schema names it.
    pub table: String,
}

/// The answer to a [`Question`]. That of several nodes is the greatest of theirs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Finding {
    /// It is not so.
    Absent,
    /// The database cannot tell.
    Unknown { reason: String },
    Present {
        /// E.g. the publication, or a statement without its values.
        evidence: String,
    },
}

impl Finding {
    /// Of a database that cannot tell.
    #[must_use]
    pub fn unknown(reason: impl Into<String>) -> Self {
        Self::Unknown { reason: reason.into() }
    }
}

/// The three kinds of warning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HazardKind {
    /// Rows are deleted, values change or are lost, or writes of the running release can be rejected. Always a decision.
    Effect,
    /// Something can go wrong. A decision, unless the nodes or the project's answers rule it out.
    #[default]
    Risk,
    /// Worth knowing. Never a decision.
    Note,
}
