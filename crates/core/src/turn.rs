//! Which changes wait for each other. There are two rules:
//!
//! 1. **Per object while waiting.** Changes whose footprints conflict ([`Claim::conflicts_with`]) run one after the other, in the order
//!    of submission. All others prepare their steps at the same time.
//! 2. **Per table while executing.** A step is confirmed only while no other confirmed step has one of its tables
//!    ([`Scope::overlaps`]), and while the nodes have room for it. Only new columns may [pass a backfill](Step::lets_through).

use crate::change::Change;
use crate::footprint::{Claim, Footprint, Scope};
use crate::ids::ChangeId;
use crate::in_flight::{InFlight, Stage};
use crate::state::State;
use crate::step::{Action, RowWrite, Step};
use std::collections::BTreeMap;

/// Steps that are executed at the same time. Each takes two connections to every database.
pub const EXECUTING_MAX: usize = 8;

/// Why a step is not confirmed while another one is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Contention {
    /// They have a table in common.
    Table,
    /// Both read or write a large table, and no more such steps may run at once.
    HeavyWork,
    /// [`EXECUTING_MAX`] steps are being executed.
    Capacity,
}

/// What the changes further ahead in the queue write and read, by table.
#[derive(Default)]
struct Taken<'a>(BTreeMap<&'a str, Vec<&'a Claim>>);

impl<'a> Taken<'a> {
    fn meets(&self, footprint: &Footprint) -> bool {
        footprint.claims.iter().any(|claim| {
            let taken = self.0.get(claim.object.owner()).map(|claims| &claims[..]).unwrap_or_default();
            taken.iter().any(|taken| claim.conflicts_with(taken))
        })
    }

    fn add(&mut self, footprint: &'a Footprint) {
        for claim in &footprint.claims {
            self.0.entry(claim.object.owner()).or_default().push(claim);
        }
    }
}

impl Change {
    /// True when it makes no difference which of the two runs first, or is rolled back first. A change without a footprint is never
    /// independent.
    #[must_use]
    pub fn is_independent_of(&self, other: &Self) -> bool {
        Footprint::are_apart(self.footprint.as_ref(), other.footprint.as_ref())
    }
}

impl Step {
    /// True when `other`, of an independent change, may run between two of this step's batches. Each node is at another batch then, so
    /// the rows must end the same wherever that is. A copy of a table, a DELETE and a restore let nothing through.
    #[must_use]
    pub fn lets_through(&self, other: &Self) -> bool {
        let updates_rows = matches!(&self.forward, Action::Backfill(batches)
            if matches!(batches.write, RowWrite::Set(_) | RowWrite::Copy(_)) && !batches.is_work_list());
        updates_rows && !self.changes_schema() && other.only_adds_columns
    }
}

impl State {
    /// The next step of each change that has none in flight and waits for no other change, in order.
    pub(crate) fn turns(&self) -> Vec<(ChangeId, usize)> {
        let (mut taken, mut turns) = (Taken::default(), Vec::new());
        for (place, change) in self.queue().into_iter().enumerate() {
            let is_free = change.footprint.as_ref().map_or(place == 0, |footprint| !taken.meets(footprint));
            if is_free && self.flight_of(change.id).is_none() {
                turns.extend(change.next_step().map(|step| (change.id, step)));
            }
            let Some(footprint) = &change.footprint else { break };
            taken.add(footprint);
        }
        let settled =
            self.open_changes.iter().map(|id| &self.changes[id]).filter(|change| change.only_keeps_journals());
        let idle = settled.filter(|change| self.flight_of(change.id).is_none());
        turns.extend(idle.filter_map(|change| Some((change.id, change.next_step()?))));
        turns
    }

    /// The unfinished changes, in the order in which conflicting ones run: those that have begun, urgent ones, the rest.
    pub(crate) fn queue(&self) -> Vec<&Change> {
        let mut queue: Vec<&Change> = self.unfinished_changes().collect();
        queue.sort_by_cached_key(|change| {
            (self.flight_of(change.id).is_none(), !change.is_in_effect(), !change.is_urgent)
        });
        queue
    }

    /// The change that must end before this one can go on; `None` when its turn has come.
    pub(crate) fn blocker_of(&self, change: &Change) -> Option<&Change> {
        let mut before = self.queue().into_iter().take_while(|before| before.id != change.id);
        before.find(|before| !change.only_keeps_journals() && !before.is_independent_of(change))
    }

    /// The confirmed step that a preparing one has to wait for, and why.
    #[must_use]
    pub fn contender(&self, flight: &InFlight) -> Option<(&InFlight, Contention)> {
        let mut confirmed = self.flights().filter(|other| other.stage.is_confirmed()).peekable();
        confirmed.peek()?;
        let scope = self.scope_of(flight.change);
        let can_pass = |other: &InFlight| {
            matches!(other.stage, Stage::Executing { .. })
                && self.step_of(other).lets_through(self.step_of(flight))
        };
        if let Some(other) =
            confirmed.find(|other| !can_pass(other) && self.scope_of(other.change).overlaps(&scope))
        {
            return Some((other, Contention::Table));
        }
        let change = &self.changes[&flight.change];
        let is_heavy = |flight: &&InFlight| self.step_of(flight).is_heavy;
        let working = || self.flights().filter(|other| self.is_working(other));
        let heavy = working().filter(is_heavy).nth(change.heavy_steps_max.max(1) as usize - 1);
        let heavy = heavy.filter(|_| is_heavy(&flight) && !change.is_urgent);
        heavy
            .map(|other| (other, Contention::HeavyWork))
            .or_else(|| working().nth(EXECUTING_MAX - 1).map(|other| (other, Contention::Capacity)))
    }

    /// A step that is paused, or keeps failing, takes no room from others.
    fn is_working(&self, flight: &InFlight) -> bool {
        matches!(&flight.stage, Stage::Executing { failures, .. } if failures.is_empty())
            && !self.changes[&flight.change].is_held()
    }

    /// The tables and other objects that the steps of a change use.
    ///
    /// # Panics
    ///
    /// Never for an id of this state: changes are not deleted.
    #[must_use]
    pub fn scope_of(&self, change: ChangeId) -> Scope {
        Scope::of(self.changes[&change].footprint.as_ref())
    }
}
