//! What a rehearsal finds when it tries the releases after each step of an upgrade.
//!
//! The plain files are the specification. The old release must get what it would get from the database before them, and the new release
//! what it would get after them. These two databases are the *twins* of the copy on which the steps run.

use crate::text::DETAILS;
use serde::{Deserialize, Serialize};
use std::fmt;

/// What was tried, and what differed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// Touched tables that took generated rows.
    pub tables: u32,
    /// Generated statements whose answers were compared.
    pub statements: u32,
    /// Statements from the server's statistics that were prepared at each step.
    pub application_statements: u32,
    /// Where the copy does not behave as a twin does.
    pub differences: Vec<Difference>,
    /// What could not be tried, and why; a line each.
    pub not_tried: Vec<String>,
}

/// Whom a difference concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Release {
    /// The one that runs before the upgrade.
    Old,
    /// The one that brings the files.
    New,
    Both,
}

/// How the copy differs from a twin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// A generated statement fails.
    Fails,
    /// A statement of the application can no longer be prepared.
    ApplicationFails,
    /// Existing rows are missing or have other values.
    ReadsDiffer,
    /// A write stores other values.
    WritesDiffer,
    /// A write succeeds that both twins reject, or that a unique key of the new release does.
    Accepts,
    /// An object or a right is missing, or has a definition that neither twin has.
    Definition,
    /// In the end, a row that the release wrote on the way is missing or has other values.
    WriteLost,
}

/// One way in which the copy differs from a twin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub release: Release,
    pub effect: Effect,
    /// The table, view or other object, as that release's schema names it.
    pub object: String,
    /// The statement that shows it. For [`Effect::Definition`], the part of the object; for [`Effect::WriteLost`], the table.
    pub statement: String,
    /// The twin's answer.
    pub expected: String,
    /// The copy's answer.
    pub found: String,
    /// True: only a rollback has it.
    pub is_of_rollback: bool,
    /// The step after which it shows first, or after whose revert. `None`: the meeting point or the end has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_step: Option<String>,
    /// The names of the columns, triggers, functions and views that the files redefine, and that the answer may depend on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub redefined: Vec<String>,
}

impl Difference {
    /// What goes wrong and when, without the statement and its answers.
    #[must_use]
    pub fn summary(&self) -> String {
        let object = &self.object;
        let who = match self.release {
            Release::Old => "the old release",
            Release::New => "the new release",
            Release::Both => "either release",
        };
        let what = match self.effect {
            Effect::Fails => format!("a statement of {who} fails on {object}"),
            Effect::ApplicationFails => format!("one of your application's statements fails on {object}"),
            Effect::ReadsDiffer => format!("{who} reads unexpected data from {object}"),
            Effect::WritesDiffer => format!("a write of {who} stores unexpected values in {object}"),
            Effect::Accepts => format!("{object} accepts a write of {who} that it should reject"),
            Effect::Definition => format!("{object} does not have the definition that {who} expects"),
            Effect::WriteLost => {
                format!("a write of {who} to {object} is lost or altered by the end of the upgrade")
            }
        };
        match (&self.after_step, self.is_of_rollback) {
            (Some(step), false) => format!("{what}, after step `{step}`"),
            (Some(step), true) => format!("{what}, after the revert of step `{step}`"),
            (None, true) => format!("{what}, during a rollback"),
            (None, false) => what,
        }
    }

    /// What was compared and both answers, each with its label.
    #[must_use]
    pub fn details(&self) -> [(&'static str, &str); 3] {
        let subject = match self.effect {
            Effect::WriteLost => "table",
            Effect::Definition => "object",
            _ => "statement",
        };
        [(subject, &self.statement), ("expected", &self.expected), ("actual", &self.found)]
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let details = self.details().map(|(label, value)| format!("{label}: {value}"));
        write!(formatter, "{}{DETAILS}{}", self.summary(), details.join("; "))
    }
}
