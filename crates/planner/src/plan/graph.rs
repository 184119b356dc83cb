//! The dependency graph of some statements: the steps of each, and what it reads and writes.

use super::Target;
use super::access::Access;
use super::bystanders::Bystanders;
use super::drafting::{self, Refusals};
use super::operation::{Operation, waits_for_clients};
use super::schedule::Schedule;
use crate::catalog::{Catalog, Known};
use crate::draft::{Drafted, EVERYTHING};
use crate::footprint::Created;
use crate::script::ScriptStatement;
use std::collections::BTreeSet;
use std::iter::repeat_n;

/// More statements are not rewritten, and keep their order on each table.
pub(super) const STATEMENTS_MAX: usize = 2_000;

pub(super) struct Graph<'a> {
    pub(super) drafted: Drafted<'a>,
    /// The catalog after all statements.
    pub(super) after: Catalog,
    pub(super) created: Created,
    /// One for each statement. `None`: only their tables are known.
    accesses: Option<Vec<Access>>,
}

impl<'a> Graph<'a> {
    pub(super) fn of(
        target: Target,
        statements: &'a [ScriptStatement],
        before: &Catalog,
    ) -> Result<Self, Refusals> {
        let (mut after, mut created) = (before.clone(), Created::default());
        let drafted =
            drafting::draft(target, statements, &mut after, |_, drafts, now| created.note(before, now, drafts))?;

        // Comparing the catalog around each statement is slow, and only pays where one must overtake another that waits, or
        // where two could fill their columns in one pass.
        let steps = || drafted.iter().flat_map(|(_, drafts)| &drafts.steps);
        let fills = steps().filter(|draft| !draft.first_values.is_empty()).count();
        let is_worth_it = (steps().any(waits_for_clients) || fills > 1) && statements.len() <= STATEMENTS_MAX;
        let accesses = is_worth_it.then(|| accesses_by_object(target, statements, before)).transpose()?;
        Ok(Self { drafted, after, created, accesses })
    }

    /// An access by object counts every word that might be a name, so it can see a dependency between statements whose rules touch
    /// different tables. Such a dependency causes no gap.
    pub(super) fn schedule(&self) -> Schedule<'_> {
        let of = |accesses: &[Access]| Schedule::of(Operation::all(&self.drafted, accesses));
        let by_tables =
            || of(&Vec::from_iter(self.drafted.iter().map(|(_, drafts)| Access::of_whole_tables(drafts))));
        let is_in_time = |schedule: &Schedule<'_>| {
            schedule.needed_too_late().is_empty() && schedule.function_replaced_too_late().is_none()
        };
        match self.accesses.as_deref().map(of) {
            None => by_tables(),
            // Cascades reach tables that a rule does not list.
            Some(by_object)
                if is_in_time(&by_object) || by_object.operations.iter().any(Operation::is_postponed_delete) =>
            {
                by_object
            }
            Some(by_object) => Some(by_tables()).filter(is_in_time).unwrap_or(by_object),
        }
    }
}

fn accesses_by_object(
    target: Target,
    statements: &[ScriptStatement],
    before: &Catalog,
) -> Result<Vec<Access>, Refusals> {
    let bystanders = Bystanders::of(target.engine, statements, before);
    let (mut accesses, mut previous) = (Vec::new(), bystanders.without(before));
    let mut formless = BTreeSet::new();
    drafting::draft(target, statements, &mut before.clone(), |taken, drafts, now| {
        let tables = drafts.touches.iter().filter(|table| *table != EVERYTHING).chain(now.created_tables());
        formless.extend(tables.filter(|table| now.table(table) == Known::Unknown).cloned());
        let now = bystanders.without(now);
        let mut access = Access::of(target.engine, taken, drafts, [&previous, &now]);
        access.add_formless(taken, formless.iter());
        accesses.extend(repeat_n(access, taken.len()));
        previous = now;
    })?;
    Ok(accesses)
}
