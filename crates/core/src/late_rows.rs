//! Late rows: those that clients wrote after a data statement had run, and that it would have changed.
//!
//! Deliberately absent: their number. Each node counts its own, and reports that as an obstacle.

use crate::change::{Change, StepRecord};
use crate::release::ReleaseName;
use crate::step::{Action, Assertion, Step};
use derive_more::Display;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// What a step asks before it migrates late rows that either release may have written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// A precondition of the step until the question is answered: the node has no such rows.
    pub check: Assertion,
    /// Runs in place of the step's forward action after [`Answer::Keep`].
    pub if_kept: Action,
    /// False when Lockstep cannot repeat the statement. [`Answer::Repeat`] is refused then.
    pub is_repeatable: bool,
}

/// An operator's answer to a [`Question`], for all nodes.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[display(rename_all = "snake_case")]
pub enum Answer {
    /// The statement is repeated for these rows.
    Repeat,
    /// They stay as they are.
    Keep,
}

impl Question {
    /// The query of a guard that always finds its problem.
    const ALWAYS: &str = "SELECT 'its later rows are not migrated' AS lockstep_problem, 'answer `release finish --late-rows keep`. \
        To migrate those rows instead, roll the new release back, and prepare it again' AS remedy";

    /// For the next step, when an older `release` has run again after its late rows were migrated.
    pub(crate) fn about_return(release: &ReleaseName, step: &Step) -> Self {
        let name = format!("{release} has not run again since its late rows were migrated");
        let check = Assertion { name, violations_query: Self::ALWAYS.to_owned(), names_remedies: false };
        Self { check, if_kept: step.forward.clone(), is_repeatable: false }
    }

    /// True when it is asked because an older release has run again, whatever the rows are.
    #[must_use]
    pub fn is_about_return(&self) -> bool {
        self.check.violations_query == Self::ALWAYS
    }
}

impl Step {
    /// True for the step after the deployment that creates the tables for late rows, and any journal that is missing.
    pub(crate) fn creates_lists_of_late_rows(&self) -> bool {
        self.follows_deployment && self.forward != Action::Nothing
    }

    /// The step as nodes run it with this answer, or without one.
    #[must_use]
    pub fn answered(&self, answer: Option<Answer>) -> Cow<'_, Self> {
        let Some(Question { check, if_kept, .. }) = self.question.as_deref() else { return Cow::Borrowed(self) };
        let mut step = Self { question: None, ..self.clone() };
        match answer {
            None => step.preconditions.push(check.clone()),
            Some(Answer::Keep) => step.forward = if_kept.clone(),
            Some(Answer::Repeat) => {}
        }
        Cow::Owned(step)
    }
}

impl Change {
    /// True when all that is left to do is to drop its journals. It counts as settled then, and holds up no other change.
    #[must_use]
    pub fn only_keeps_journals(&self) -> bool {
        let mut left = self.steps.iter().filter(|record| record.is_unfinished()).peekable();
        left.peek().is_some() && left.all(StepRecord::drops_journals)
    }
}

impl StepRecord {
    /// Its question, until the step has run.
    #[must_use]
    pub fn pending_question(&self) -> Option<&Question> {
        self.step.question.as_deref().filter(|_| self.is_unfinished())
    }

    /// See [`Step::drops_journals`].
    #[must_use]
    pub fn drops_journals(&self) -> bool {
        self.step.drops_journals
    }
}
