//! Two columns that hold the same, each in its own form, while clients move from the one to the other.
//!
//! Making the second column and taking the first away are mirror images: each step of the one, with its two directions exchanged
//! and in reverse order, is a step of the other. So the way back is as careful as the way there.

use crate::draft::{Draft, switch};
use crate::rules::dialect::Dialect;
use crate::rules::rule::TableInfo;
use crate::rules::strategy::guard;
use lockstep_core::step::{Action, Assertion, Backfill, Phase, RowWrite};

/// The steps that build a column beside another one, by their roles.
pub(crate) struct ShadowColumn {
    /// The column, for messages.
    pub(crate) shown: String,
    /// Adds the column and its triggers. It carries the preconditions.
    pub(crate) add: Draft,
    /// Keeps the revert of `add` from dropping what somebody has put on the column since.
    pub(crate) revert_guard: String,
    pub(crate) fill: Draft,
    pub(crate) not_null: Option<Draft>,
    /// Give it the indexes and constraints of the other column.
    pub(crate) attach: Vec<Draft>,
}

/// The steps that take a column away, by their roles.
pub(crate) struct Retirement {
    /// Drop its indexes and constraints.
    pub(crate) detach: Vec<Draft>,
    /// After these it needs no value.
    pub(crate) release: Vec<Draft>,
    /// Drops the column and its triggers, once an operator approves.
    pub(crate) drop: Draft,
}

impl ShadowColumn {
    /// Builds the column, compares it with the other one, and sends clients to `what`.
    pub(crate) fn introduce(self, compare: Draft, what: &str) -> Vec<Draft> {
        Self::introduce_all(vec![self], compare, what)
    }

    /// The same for several columns of one table.
    pub(crate) fn introduce_all(columns: Vec<Self>, compare: Draft, what: &str) -> Vec<Draft> {
        let (mut steps, mut fills, mut attach) = (Vec::new(), Vec::new(), Vec::new());
        for mut column in columns {
            guard::protect_revert(&mut column.add, column.revert_guard);
            steps.push(column.add);
            fills.push(column.fill);
            attach.extend(column.not_null.into_iter().chain(column.attach));
        }
        steps.into_iter().chain(fills).chain(attach).chain([compare]).chain(switches(what)).collect()
    }

    /// Says that its fill may write any row again, because no client can give the column another value. Such fills share one pass.
    pub(crate) fn sharing_its_pass(mut self) -> Self {
        if let Action::Backfill(Backfill { write: RowWrite::Set(set) | RowWrite::Copy(set), .. }) =
            &self.fill.step.forward
        {
            self.fill.first_values = vec![set.clone()];
        }
        self
    }

    /// The mirror image.
    pub(crate) fn retire(self) -> Retirement {
        let mut drop = self.add.reversed();
        (drop.step.name, drop.step.needs_approval) = (format!("drop {}", self.shown), true);
        let detach = self.attach.into_iter().rev().map(Draft::reversed).collect();
        let release = self.not_null.into_iter().chain([self.fill]).map(Draft::reversed).collect();
        Retirement { detach, release, drop }
    }
}

impl Retirement {
    /// Says that the column is hidden by then, and an exact copy of the other one: the approval to hide it is enough.
    pub(crate) fn of_hidden_copy(mut self) -> Self {
        self.drop.step.needs_approval = false;
        self
    }

    /// In the usual order, followed by `last`.
    pub(crate) fn steps(self, last: impl IntoIterator<Item = Draft>) -> impl Iterator<Item = Draft> {
        Self::steps_of_all(vec![self]).chain(last)
    }

    /// The mirror image of [`ShadowColumn::introduce_all`].
    pub(crate) fn steps_of_all(columns: Vec<Self>) -> impl Iterator<Item = Draft> {
        let (mut detach, mut release, mut drops) = (Vec::new(), Vec::new(), Vec::new());
        for column in columns.into_iter().rev() {
            detach.extend(column.detach);
            release.extend(column.release);
            drops.push(column.drop);
        }
        detach.into_iter().chain(release).chain(drops)
    }
}

/// Clients write `what`, and then read it.
pub(crate) fn switches(what: &str) -> [Draft; 2] {
    [
        switch(Phase::SwitchWrites, format!("let clients write {what}")),
        switch(Phase::SwitchReads, format!("let clients read {what}")),
    ]
}

/// Proof that both columns hold the same.
pub(crate) fn compare(shown: &str, are_equal: Assertion) -> Draft {
    Draft::proof(format!("verify the backfill of {shown}"), vec![are_equal])
        .why("Clients switch to the new column only once it matches the old column in every row.")
}

/// A rollback begins with this: values that the old type does not hold would fail in the middle of it, and so would clients' writes.
pub(crate) fn fits<D: Dialect>(found: &TableInfo<D>, column: &str, old_type: &str, misfits: &str) -> Draft {
    let shown = found.display_name(column);
    let check = found.no_row(format!("every value of {shown} fits {old_type}"), misfits);
    on_rollback(&fits_name(&shown), check)
        .why("No-op; a rollback begins here, and only if every value fits the old column.")
}

/// A rollback goes on only if every value of the new column is in the old one.
pub(crate) fn came_back<D: Dialect>(found: &TableInfo<D>, column: &str, differs: &str) -> Draft {
    let shown = found.display_name(column);
    on_rollback(
        &came_back_name(&shown),
        found.no_row(format!("every value of {shown} is in both columns"), differs),
    )
}

pub(crate) fn fits_name(columns: &str) -> String {
    format!("check the values of {columns} (rollback only)")
}

pub(crate) fn came_back_name(columns: &str) -> String {
    format!("compare the columns of {columns} (rollback only)")
}

/// One step with the checks that these make in a rollback.
pub(crate) fn checks_together(steps: impl Iterator<Item = Draft>, name: String) -> Option<Draft> {
    let mut all = steps.reduce(|mut all, next| {
        if let (Some(Action::Assert { assertions }), Some(Action::Assert { assertions: more })) =
            (&mut all.step.revert, next.step.revert)
        {
            assertions.extend(more);
        }
        all
    })?;
    all.step.name = name;
    Some(all)
}

fn on_rollback(name: &str, check: Assertion) -> Draft {
    let revert = Action::Assert { assertions: vec![check] };
    Draft::new(name, Phase::Contract, Action::Nothing, Some(revert)).restored_at_once()
}

/// Follows the Contract step after which `what` has a definition that the new release needs, so that the release waits for that step.
pub(crate) fn in_effect(what: &str) -> Draft {
    Draft::traceless(format!("confirm that {what} has its new definition"), Phase::Validate, Action::Nothing)
        .why("No-op; a release that needs the new definition may start after this step.")
}
