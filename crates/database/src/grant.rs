//! A right that the agent's role lacks, with the statement that gives it.

use crate::preflight::lacking;
use lockstep_core::in_flight::Obstacle;

/// A missing right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    /// What is missing, with names.
    pub reason: String,
    /// For an administrator to run in this database.
    pub statement: String,
    /// Who decides on it.
    pub need: Need,
}

/// How much a [`Grant`] is needed, and whether it is safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The agent needs it.
    Required,
    /// The agent needs it, but could then act as a superuser. No program should run it.
    MakesSuperuser,
    /// The tables' owner needs it. The agent's role can run it, and an administrator who is no superuser cannot.
    RequiredOfAgent,
    /// The agent works without it, but some plans then stop. A provider may withhold it.
    Preferred,
    /// Another role probably needs it, to use the tables that the agent creates.
    Advised,
}

impl Grant {
    pub(crate) fn required(reason: String, statement: String) -> Self {
        Self { reason, statement, need: Need::Required }
    }

    pub(crate) fn obstacle(self) -> Obstacle {
        lacking(self.reason, &self.statement)
    }
}
