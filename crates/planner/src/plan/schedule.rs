//! Orders operations by their dependencies, so that as many steps as possible come before the first one that waits for clients.
//!
//! A *round* is the early steps of some operations, then their late steps. Each operation goes into the first round that is safe.
//! Both releases can run if only the first round has steps that the new release needs.

use super::arrange::{self, Placed};
use super::operation::Operation;
use super::retention;
use crate::draft::Draft;
use lockstep_core::footprint::Object;
use lockstep_core::step::Phase;

/// Why an operation is not in the first round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Wait {
    /// The operation whose late steps come first.
    pub(super) blocker: usize,
    /// The operation that cannot overtake them: the waiting one, or one that it depends on.
    pub(super) blocked: usize,
}

/// The round of each operation.
pub(super) struct Schedule<'a> {
    pub(super) operations: Vec<Operation<'a>>,
    rounds: Vec<usize>,
    waits: Vec<Option<Wait>>,
}

impl<'a> Schedule<'a> {
    pub(super) fn of(operations: Vec<Operation<'a>>) -> Self {
        let mut schedule = Self { operations, rounds: Vec::new(), waits: Vec::new() };
        loop {
            schedule.assign_rounds();
            let mut blockers =
                schedule.needed_too_late().into_iter().map(|(at, wait)| wait.map_or(at, |wait| wait.blocker));
            let Some(blocker) = blockers.find(|blocker| schedule.operations[*blocker].can_be_early()) else {
                return schedule;
            };
            let Operation { early, late, .. } = &mut schedule.operations[blocker];
            early.append(late);
        }
    }

    fn assign_rounds(&mut self) {
        (self.rounds, self.waits) = (Vec::new(), Vec::new());
        // Only an operation that has late steps, or waits itself, can make another one wait.
        let mut unfinished: Vec<(usize, &Operation<'_>)> = Vec::new();
        for (at, operation) in self.operations.iter().enumerate() {
            let (mut round, mut wait) = (0, None);
            for &(before, earlier) in unfinished.iter().filter(|_| operation.has_steps()) {
                let (its_round, its_wait) = (self.rounds[before], self.waits[before]);
                // Late steps keep their order, so an operation with some follows even one that it can overtake.
                let is_bound = match operation.is_job() {
                    true => earlier.early.iter().any(|placed| arrange::is_needed(&placed.draft)),
                    false => !earlier.early.is_empty() || !operation.late.is_empty(),
                };
                let earliest = if !operation.can_overtake(earlier) {
                    wait = wait.or(its_wait).or(Some(Wait { blocker: before, blocked: at }));
                    its_round + 1
                } else if its_round > 0 && is_bound && operation.meets(earlier) {
                    wait = wait.or(its_wait);
                    its_round
                } else {
                    0
                };
                round = round.max(earliest);
            }
            if round > 0 || !operation.late.is_empty() {
                unfinished.push((at, operation));
            }
            self.rounds.push(round);
            self.waits.push(wait);
        }
    }

    /// The operations with a step that the new release needs, and that runs after the old release has left. Without a [`Wait`], that
    /// step is one of their own late steps.
    pub(super) fn needed_too_late(&self) -> Vec<(usize, Option<Wait>)> {
        let is_needed = |placed: &Placed| arrange::is_needed(&placed.draft);
        let too_late = |(at, operation): (usize, &Operation<'_>)| {
            if operation.late.iter().any(is_needed) {
                return Some((at, None));
            }
            self.waits[at].filter(|_| operation.early.iter().any(is_needed)).map(|wait| (at, Some(wait)))
        };
        self.operations.iter().enumerate().filter_map(too_late).collect()
    }

    /// The postponed DELETEs that the new release needs sooner: it relies on a later statement that cannot run before them.
    pub(super) fn needed_deletes(&self) -> Vec<usize> {
        let blockers =
            Vec::from_iter(self.needed_too_late().into_iter().filter_map(|(_, wait)| Some(wait?.blocker)));
        let is_needed = |at: &usize| {
            let delete = &self.operations[*at];
            let mut later = self.operations[at + 1..].iter().filter(|later| !later.only_removes());
            delete.is_postponed_delete()
                && (blockers.contains(at) || later.any(|later| !later.can_overtake(delete)))
        };
        (0..self.operations.len()).filter(is_needed).collect()
    }

    /// A table, view or other object that the operations up to this one drop, and a later one creates again.
    pub(super) fn absent_after(&self, at: usize) -> Option<&Object> {
        let (first, rest) = self.operations.split_at(at + 1);
        let removed = first.iter().flat_map(|operation| operation.access.claims()).filter(|claim| claim.removes);
        let returns = |object: &&Object| {
            let mut later = rest.iter().flat_map(|operation| operation.access.claims());
            object.table.is_none() && later.any(|claim| claim.writes && !claim.removes && claim.object == **object)
        };
        removed.map(|claim| &claim.object).find(returns)
    }

    /// A function that would be replaced only after a name that it uses is gone.
    pub(super) fn function_replaced_too_late(&self) -> Option<(&str, Wait)> {
        let mut outdating = self.operations.iter().enumerate().filter(|(_, one)| !one.drafts.outdates.is_empty());
        outdating.find_map(|(blocker, earlier)| {
            let mut later = self.operations.iter().enumerate().skip(blocker + 1);
            let (blocked, function) = later.find_map(|(at, one)| Some((at, one.updated_function_of(earlier)?)))?;
            let is_in_time =
                self.rounds[blocked] == self.rounds[blocker] && self.operations[blocked].late.is_empty();
            (!is_in_time).then_some((function, Wait { blocker, blocked }))
        })
    }

    /// All steps, in order.
    pub(super) fn steps(&self) -> Vec<Draft> {
        let (mut steps, mut housekeeping) = (Vec::new(), Vec::new());
        for round in 0..=self.rounds.iter().copied().max().unwrap_or_default() {
            let members = Vec::from_iter((0..self.operations.len()).filter(|at| self.rounds[*at] == round));
            steps.extend(self.early_steps(&members));

            // Steps that skip the retention go before those that wait for it, where their order does not matter.
            let (mut late, mut first_timed) = (Vec::<Placed>::new(), None);
            let mut timed: Vec<&Operation<'_>> = Vec::new();
            for at in self.in_late_order(members) {
                let own = &self.operations[at].late;
                let postponed = own.iter().rev().take_while(|placed| placed.draft.step.is_housekeeping).count();
                let (now, last) =
                    own.split_at(own.len() - if postponed > 0 && self.has_dependents(at) { 0 } else { postponed });
                let operation = &self.operations[at];
                let is_free = timed.iter().all(|earlier| operation.is_independent_of(earlier));
                let mut waits = !is_free;
                for placed in now {
                    waits |= retention::holds_up(&placed.draft);
                    match &mut first_timed {
                        Some(first) if !waits && placed.reached == Phase::Contract => {
                            late.insert(*first, placed.clone());
                            *first += 1;
                        }
                        first => {
                            if waits && placed.reached == Phase::Contract {
                                first.get_or_insert(late.len());
                            }
                            late.push(placed.clone());
                        }
                    }
                }
                timed.extend((waits && !now.is_empty()).then_some(operation));
                housekeeping.extend_from_slice(last);
            }
            steps.extend(arrange::by_phase(late));
        }
        steps.extend(arrange::by_phase(housekeeping));
        arrange::complete(steps)
    }

    /// An old name goes only after the functions that use it have been replaced.
    fn in_late_order(&self, mut members: Vec<usize>) -> Vec<usize> {
        for position in (0..members.len()).rev() {
            let own = self.operations[members[position]].drafts;
            let later = members[position + 1..].iter().map(|at| &self.operations[*at]);
            let is_of_other_table = |one: &&Operation<'_>| {
                !one.late
                    .iter()
                    .flat_map(|placed| &placed.draft.step.targets)
                    .any(|table| own.touches.contains(table))
            };
            let replaces =
                |one: &Operation<'_>| one.drafts.replaces_late.iter().any(|name| own.outdates.contains(name));
            if !own.outdates.is_empty()
                && let Some(passed) =
                    Vec::from_iter(later.take_while(is_of_other_table)).into_iter().rposition(replaces)
            {
                members[position..=position + passed + 1].rotate_left(1);
            }
        }
        members
    }

    /// By phase, except that an operation begins only when the early steps that it depends on have run.
    fn early_steps(&self, members: &[usize]) -> Vec<Draft> {
        let (mut steps, mut segment) = (Vec::new(), Vec::new());
        let mut busy: Vec<&Operation<'_>> = Vec::new();
        for operation in members.iter().map(|at| &self.operations[*at]).filter(|one| !one.early.is_empty()) {
            let depends_on = |earlier: &&Operation<'_>| {
                arrange::meet(earlier.drafts, operation.drafts)
                    || operation.updated_function_of(earlier).is_some()
                    || (operation.meets(earlier) && !operation.is_beside(earlier))
            };
            if busy.iter().any(depends_on) {
                steps.extend(arrange::by_phase(std::mem::take(&mut segment)));
                busy.clear();
            }
            if operation.early.iter().any(|placed| placed.reached != Phase::Expand) {
                busy.push(operation);
            }
            segment.extend_from_slice(&operation.early);
        }
        steps.extend(arrange::by_phase(segment));
        steps
    }

    /// True when a later operation may need its housekeeping done.
    fn has_dependents(&self, at: usize) -> bool {
        let own = &self.operations[at];
        let mut later = self.operations.iter().zip(&self.rounds).skip(at + 1).filter(|(one, _)| one.has_steps());
        later.any(|(other, round)| {
            let follows = *round > self.rounds[at] || !other.late.is_empty();
            follows && !other.is_independent_of(own) && !other.follows_type_of(own)
        })
    }
}
