//! What running changes on an empty copy of the schema shows, before anybody submits them.

use crate::comparison::Comparison;
use crate::schema::Schema;
use crate::step::{Prediction, Step};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// A change to rehearse.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub name: String,
    /// What would be submitted.
    pub steps: Vec<Step>,
    /// The statements that the steps were planned for. Empty: the steps were written by hand, and there is nothing to compare with.
    pub statements: Vec<String>,
    /// How many steps have run when the old and the new release must both work. `None`: that is not checked.
    pub meeting_point: Option<usize>,
}

/// Statements to run on an empty copy of the schema, to learn what the code among them executes. PostgreSQL only.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Script {
    /// In order.
    pub statements: Vec<String>,
    /// The positions of the `DO` blocks and function calls to record.
    pub code: Vec<usize>,
}

/// What a `DO` block or a function call did on the copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Recording {
    /// It used only the catalog, and executed this DDL.
    Executed {
        /// In order.
        statements: Vec<String>,
    },
    /// It read or wrote the application's rows, so a node may execute other statements.
    UsesRows,
    /// It failed, a statement before it did, or the server did not report the text of a statement.
    Failed {
        /// What the server says.
        reason: String,
    },
}

/// What a rehearsal showed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// Empty: all changes work.
    pub findings: Vec<Finding>,
    /// What each step will take, in order; empty where no rows were copied.
    pub predictions: Vec<Predicted>,
    /// How both releases fare at the meeting point of the first change. `None`: it has none, or fails, or its statements do.
    pub comparison: Option<Comparison>,
    /// Of the first change, if it has a meeting point. They stay with the agent that has rehearsed.
    #[serde(skip)]
    pub schemas: Option<Schemas>,
}

/// Schemas that the copies had.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schemas {
    /// Before and after the statements.
    pub plain: [Schema; 2],
    /// The objects that a step without a revert changes after the meeting point, before and after it, by the step's position.
    pub drops: BTreeMap<usize, [Schema; 2]>,
}

/// What a step will take.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Predicted {
    /// The change's name.
    pub change: String,
    /// The step's name.
    pub step: String,
    /// What it will take.
    pub prediction: Prediction,
}

/// Something wrong with a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The change's name.
    pub change: String,
    pub problem: Problem,
}

/// What is wrong with a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Problem {
    StepFails {
        /// Name of the step.
        step: String,
        /// What the server says.
        reason: String,
    },
    /// The revert of a step fails.
    RevertFails {
        /// The step's name.
        step: String,
        /// What the server says.
        reason: String,
    },
    /// In the end the schema is not what the statements make of it.
    EndsOtherwise {
        /// What differs, a line each.
        differences: Vec<String>,
    },
    /// In the end only owners or rights are not what the statements make of them, run by the agent's role.
    RightsDiffer {
        /// What differs, a line each.
        differences: Vec<String>,
    },
    /// At the meeting point, a table or column is missing that one of the two releases has.
    MissingAtMeetingPoint {
        /// What is missing, a line each.
        differences: Vec<String>,
    },
    /// After a rollback the schema is not what it was.
    LeavesTraces {
        /// What differs, a line each.
        differences: Vec<String>,
    },
}

impl Problem {
    /// True when the change would stop half-way.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        matches!(self, Self::StepFails { .. } | Self::RevertFails { .. })
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StepFails { step, reason } => write!(formatter, "step `{step}` fails: {reason}"),
            Self::RevertFails { step, reason } => write!(formatter, "the revert of step `{step}` fails: {reason}"),
            Self::EndsOtherwise { differences } => {
                write!(
                    formatter,
                    "the schema will differ from the result of the plain statements: {}",
                    differences.join("; ")
                )
            }
            Self::RightsDiffer { differences } => {
                write!(
                    formatter,
                    "owners or privileges will differ from the result of the plain statements: {}",
                    differences.join("; ")
                )
            }
            Self::MissingAtMeetingPoint { differences } => {
                write!(formatter, "the old and the new release cannot both run: {}", differences.join("; "))
            }
            Self::LeavesTraces { differences } => {
                write!(
                    formatter,
                    "after a rollback the schema will differ from the current one: {}",
                    differences.join("; ")
                )
            }
        }
    }
}
