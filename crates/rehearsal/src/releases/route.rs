//! The ways through an upgrade's steps, and which releases may run along them.

use super::definition::{loose_words, words};
use super::{ReleaseView, Upgrade, rejects_rows};
use crate::Impossible;
use crate::copy::Copy;
use lockstep_core::Engine;
use lockstep_core::step::{Action, ClientRequirement, Step};
use lockstep_database::Limits;
use lockstep_sql::tokens;
use std::collections::BTreeSet;
use std::fmt;

/// A step or its revert.
#[derive(Clone, Copy)]
pub(super) struct Move<'a> {
    pub(super) step: &'a Step,
    pub(super) is_revert: bool,
    /// How many steps are in effect afterwards.
    pub(super) position: usize,
}

impl<'a> Move<'a> {
    fn action(self) -> &'a Action {
        match &self.step.question {
            _ if self.is_revert => self.step.revert.as_ref().unwrap_or(&Action::Nothing),
            // Without an operator's answer, no row of the new release may change.
            Some(question) => &question.if_kept,
            None => &self.step.forward,
        }
    }

    /// False for a switch or a check.
    pub(super) fn has_effect(self) -> bool {
        !matches!(self.action(), Action::Nothing | Action::Assert { .. })
    }

    /// The words of its SQL and of its targets. None if it has no effect.
    pub(super) fn words(self, engine: Engine) -> BTreeSet<String> {
        let mut action = self.action().clone();
        let texts = action.sql_mut().into_iter().map(|sql| &*sql).chain(&self.step.targets);
        texts.filter(|_| self.has_effect()).flat_map(|text| loose_words(engine, text)).collect()
    }

    /// True when it may change or copy existing rows, by itself or through a trigger.
    pub(super) fn may_change_rows(self, engine: Engine) -> bool {
        let changes_rows = |sql: &String| {
            let verb = tokens(engine, sql).next().map(|first| first.text.to_lowercase());
            match verb.as_deref() {
                Some("update" | "delete" | "replace" | "merge" | "truncate" | "with") => true,
                Some("insert") => words(engine, sql).contains("select"),
                Some("create") => {
                    let mut words = tokens(engine, sql).take_while(|piece| piece.text != "(");
                    words.any(|piece| piece.text.eq_ignore_ascii_case("trigger"))
                }
                _ => false,
            }
        };
        match self.action() {
            Action::Backfill(_) => true,
            Action::Statements { statements, .. } => statements.iter().any(changes_rows),
            Action::Nothing | Action::Assert { .. } => false,
        }
    }

    /// The inner error says why it fails. It has worked on an empty copy, and generated rows need not be rows that it is meant for.
    pub(super) async fn execute(self, copy: &mut Copy) -> Result<Result<(), String>, Impossible> {
        self.run(copy, self.action()).await
    }

    /// The same for a step whose question is answered with `repeat`.
    pub(super) async fn repeat(self, copy: &mut Copy) -> Result<Result<(), String>, Impossible> {
        self.run(copy, &self.step.forward).await
    }

    /// True when the step would wait for rows that only an operator can correct.
    pub(super) async fn waits(self, copy: &Copy) -> bool {
        self.step.question.as_ref().is_some_and(|question| !question.is_repeatable)
            && !copy.database().preflight(&self.step.answered(None), &Limits::default()).await.is_empty()
    }

    async fn run(self, copy: &mut Copy, action: &Action) -> Result<Result<(), String>, Impossible> {
        let reason = match copy.execute(self.step, action).await {
            Ok(Ok(_)) => return Ok(Ok(())),
            Ok(Err(reason)) => reason,
            Err(error @ Impossible::Interrupted(_)) => return Err(error),
            Err(error) => error.to_string(),
        };
        Ok(Err(rejects_rows(self, &reason)))
    }
}

impl fmt::Display for Move<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}step `{}`", if self.is_revert { "the revert of " } else { "" }, self.step.name)
    }
}

/// The positions at which a way may turn. A position is the number of steps in effect.
#[derive(Clone, Copy)]
pub(super) struct Route<'a> {
    upgrade: &'a Upgrade<'a>,
    /// A rollback goes no further back.
    pub(super) earliest: usize,
    pub(super) meeting_point: usize,
    /// The last one from which a rollback reaches the meeting point.
    pub(super) turn: usize,
    pub(super) end: usize,
}

impl<'a> Route<'a> {
    pub(super) fn new(upgrade: &'a Upgrade<'a>, meeting_point: usize) -> Self {
        let steps = &upgrade.change.steps;
        let (prepare, finish) = steps.split_at(meeting_point.min(steps.len()));
        Self {
            upgrade,
            earliest: prepare.iter().rposition(Step::blocks_rollback).map_or(0, |last| last + 1),
            meeting_point: prepare.len(),
            turn: prepare.len() + finish.iter().position(Step::blocks_rollback).unwrap_or(finish.len()),
            end: steps.len(),
        }
    }

    /// The moves that lead from no step to each of these positions in turn.
    pub(super) fn through(self, positions: &[usize]) -> Vec<Move<'a>> {
        let (steps, mut moves, mut from) = (&self.upgrade.change.steps, Vec::new(), 0);
        for &to in positions {
            moves.extend((from..to).map(|at| Move { step: &steps[at], is_revert: false, position: at + 1 }));
            moves.extend((to..from).rev().map(|at| Move { step: &steps[at], is_revert: true, position: at }));
            from = to;
        }
        moves
    }

    /// The releases that may run at a position.
    pub(super) fn releases(self, position: usize) -> Vec<ReleaseView<'a>> {
        let breaks_old = |step: &Step| step.requires == ClientRequirement::Understands;
        let finished = self.upgrade.change.steps.get(self.meeting_point..position).unwrap_or_default();
        let old = (!finished.iter().any(breaks_old)).then(|| self.upgrade.old());
        let new = (position >= self.meeting_point).then(|| self.upgrade.new_release());
        old.into_iter().chain(new).collect()
    }
}
