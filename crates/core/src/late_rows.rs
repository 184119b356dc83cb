//! Late rows: those that clients wrote after a data statement had run, and that it would have changed.
//!
//! Deliberately absent: their number. Each node counts its own, and reports that as an obstacle.

use crate::change::{Change, StepRecord};
use crate::connection::Login;
use crate::drift::matches;
use crate::release::{Release, ReleaseName};
use crate::state::State;
use crate::step::{Action, Assertion, Step};
use derive_more::Display;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// What a step asks before it migrates late rows that either release may have written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// A precondition of the step until the question is answered: the node has no such rows.
    pub check: Assertion,
    /// Runs in place of the step's forward action after [`Answer::Keep`].
    pub if_kept: Action,
    /// False when Lockstep cannot repeat the statement. [`Answer::Repeat`] is refused then.
    pub is_repeatable: bool,
    /// True when it is asked because an older release has run again, whatever the rows are.
    #[serde(default, skip_serializing_if = "crate::change::is_false")]
    pub is_about_return: bool,
    /// Set if it is about the rows that this job has missed. A second run of the job settles it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<String>,
}

/// The database users by which the writes of a new release can be told from those of the older ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writers {
    /// Those of the older releases.
    pub old: BTreeSet<String>,
    /// Those of the new release.
    pub new: BTreeSet<String>,
}

/// What a release is to an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// It belongs to the upgrade's application, and does not know the upgrade.
    Old,
    /// It knows the upgrade.
    New,
    /// It belongs to another application.
    Other,
}

impl Writers {
    /// For these releases, each with its logins. `None` unless the old and the new ones have users of their own.
    #[must_use]
    pub fn of(releases: &[(Side, &BTreeSet<Login>)]) -> Option<Self> {
        let users = |side: Side| {
            let logins = releases.iter().filter(|(own, _)| *own == side).flat_map(|(_, logins)| *logins);
            Some(BTreeSet::from_iter(logins.filter_map(Login::whole_user).cloned()))
                .filter(|users| !users.is_empty())
        };
        let writers = Self { old: users(Side::Old)?, new: users(Side::New)? };
        releases.iter().all(|(side, logins)| writers.fit(*side, logins)).then_some(writers)
    }

    /// False when a release with these logins may connect as a user of another side.
    fn fit(&self, side: Side, logins: &BTreeSet<Login>) -> bool {
        let may_use = |users: &BTreeSet<String>| {
            logins.iter().any(|login| users.iter().any(|user| matches(&login.user, user)))
        };
        match side {
            Side::Old => !logins.is_empty() && !may_use(&self.new),
            Side::New => !logins.is_empty() && !may_use(&self.old),
            Side::Other => !may_use(&self.old) && !may_use(&self.new),
        }
    }
}

impl State {
    /// False when a release that may have run since the change was submitted contradicts them, as when a later one takes the old user.
    pub(crate) fn confirms_writers(&self, change: &Change, writers: &Writers) -> bool {
        let Some(own) = self.release_of(change) else { return false };
        let protected = self.protected_releases();
        let may_have_run =
            |release: &&Release| protected.contains_key(&release.id) || release.since >= change.submitted_at;
        self.releases.iter().filter(may_have_run).all(|Release { name, declaration, .. }| {
            let side = match declaration.compatibility.knows_all(&change.name, &change.files) {
                _ if name.app != own.app => Side::Other,
                true => Side::New,
                false => Side::Old,
            };
            writers.fit(side, &declaration.logins)
        })
    }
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
        Self { check, if_kept: step.forward.clone(), is_repeatable: false, is_about_return: true, job: None }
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
