//! Data that a rollback has kept: the values of the tables and columns that it dropped.
//!
//! Deliberately absent: a list in the replicated state. The steps of a rollback say what a node may have kept, and the node says what it has.

use crate::step::Action;
use crate::substep::Substep;
use serde::{Deserialize, Serialize};

/// The code by which a caller accepts a rollback that cannot keep all data.
pub const LOSES_DATA: &str = "loses_data";

/// Replaces a step's revert in a rollback, and keeps the data that the revert would destroy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeepingRevert {
    pub action: Action,
    /// As [`crate::Step::substeps`], with `action` as the forward action.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub substeps: Vec<Substep>,
}

/// Which values a restore may replace. In each mode, it adds the missing rows of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreMode {
    /// Only a column's default.
    Defaults,
    /// Any value of a column: before a release starts, it is the migration's.
    Columns,
    /// Any value of a row with the same key.
    Overwrite,
}

/// Why a row was not restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The table or column is missing, or cannot hold the value unchanged.
    DefinitionDiffers,
    /// The table has no primary key by which the rows of a column could be found.
    NoKey,
    /// Triggers of the application would fire.
    Triggers,
    /// The row that had the column's value is gone.
    RowGone,
    /// The row that a foreign key points at is gone, or stays kept.
    ParentGone,
    /// A row with the same key has other values, and may be another row.
    OtherValues,
    /// A unique key, a check or a type rejects it.
    Rejected,
}

impl Cause {
    pub const ALL: [Self; 7] = [
        Self::DefinitionDiffers,
        Self::NoKey,
        Self::Triggers,
        Self::RowGone,
        Self::ParentGone,
        Self::OtherValues,
        Self::Rejected,
    ];

    /// As it is stored beside a kept row.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::DefinitionDiffers => "definition_differs",
            Self::NoKey => "no_key",
            Self::Triggers => "triggers",
            Self::RowGone => "row_gone",
            Self::ParentGone => "parent_gone",
            Self::OtherValues => "other_values",
            Self::Rejected => "rejected",
        }
    }

    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.name() == name)
    }
}
