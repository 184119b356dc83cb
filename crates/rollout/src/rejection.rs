//! Why files cannot be submitted, or a release cannot be rolled back.

use lockstep_planner::plan::Error;
use lockstep_presentation::wording;
use serde::{Deserialize, Serialize};

/// What is wrong. Its name in snake case is its code: never rename one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Problem {
    /// The files are no migrations, or cannot be read as statements.
    InvalidFiles,
    /// The planner refuses a statement.
    Refused,
    /// An earlier change must end first.
    UnfinishedChange,
    /// The old and the new release cannot both run.
    NoOverlap,
    /// Another change has the name, or the same text under another name.
    NameTaken,
    /// A file was edited after it was submitted.
    FileEdited,
    /// The change of a file has ended without settling.
    EarlierFailure,
    /// A step or a revert fails on a copy of the schema.
    RehearsalFailed,
    /// On the copy, the steps give another schema than the statements.
    RehearsalDiffers,
    /// There is no copy to rehearse on.
    NotRehearsed,
    /// A newer release needs the changes, too.
    NeededByNewerRelease,
    /// The release's changes cannot be reverted, or are not known.
    CannotRollBack,
}

/// A [`Problem`] in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub problem: Problem,
    /// What failed, with names.
    pub message: String,
    /// What to do, one thing each.
    pub hints: Vec<String>,
    /// The statements that the planner refuses, in order.
    pub refusals: Vec<Refusal>,
    /// The file that the planner has stopped at, if it has.
    pub file: Option<String>,
}

/// A statement that the planner refuses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Refusal {
    /// The file's name.
    pub file: String,
    /// Of the statement's first word.
    pub line: usize,
    /// Stays the same in later releases.
    pub code: String,
    pub reason: String,
    pub remedy: String,
}

impl Rejection {
    /// Without hints.
    pub fn new(problem: Problem, message: impl Into<String>) -> Self {
        Self { problem, message: message.into(), hints: Vec::new(), refusals: Vec::new(), file: None }
    }

    /// With one more thing to do.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// With the way out that is left when all others fail.
    pub(crate) fn offering_as_written(self) -> Self {
        self.hint(wording::RUN_AS_WRITTEN)
    }

    /// The name by which programs know its problem.
    #[must_use]
    pub fn code(&self) -> String {
        heck::AsSnakeCase(format!("{:?}", self.problem)).to_string()
    }
}

impl From<&Error> for Rejection {
    fn from(error: &Error) -> Self {
        let (Error::Refused { file, .. } | Error::Invalid { file, .. }) = error;
        let file = Some(file.clone());
        let Error::Refused { others, .. } = error else {
            return Self { file, ..Self::new(Problem::InvalidFiles, error.to_string()) };
        };
        let refusal = |error: &Error| {
            let Error::Refused { file, line, refusal, .. } = error.clone() else { return None };
            Some(Refusal { file, line, code: refusal.code, reason: refusal.reason, remedy: refusal.remedy })
        };
        Self {
            hints: others.iter().map(|other| format!("also refused: {other}")).collect(),
            refusals: std::iter::once(error).chain(others).filter_map(refusal).collect(),
            file,
            ..Self::new(Problem::Refused, error.to_string())
        }
    }
}
