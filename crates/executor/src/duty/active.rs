//! What an active node owes.

use super::{Duty, Pace, Place, job, stop};
use lockstep_core::in_flight::{InFlight, Stage};
use lockstep_core::version::Entry;
use lockstep_core::{Fence, LogIndex, Version};

impl Place<'_> {
    /// Apart from the steps in flight: the database must stay what the node has reported.
    pub(super) fn active(&self) -> Duty {
        let pace = match self.node.drift {
            None => Pace::Routine,
            Some(_) if self.state.drift_blocks_a_change(self.node) => Pace::Blocking,
            Some(_) => Pace::Drifted,
        };
        self.lost(|_| true).unwrap_or(Duty::CompareSchema(pace))
    }

    /// For one step in flight. Steps on other tables, and those that share its own, come and go meanwhile. They must not change the answer.
    pub(super) fn step(&self, flight: &InFlight, entry: &Entry) -> Duty {
        let (state, version) = (self.state, flight.version);
        let can_share = |other: &Entry| {
            let (own, other) = (state.step_of(flight), &state.record_of(other).step);
            flight.stage.is_confirmed() && (own.lets_through(other) || other.lets_through(own))
        };
        let is_related = |other: &Entry| {
            other.version <= entry.base
                || other.change == entry.change
                || (state.scope_of(other.change).overlaps(&state.scope_of(flight.change)) && !can_share(other))
        };
        if let Some(duty) = self.lost(is_related) {
            return duty;
        }
        match &flight.stage {
            Stage::Preparing { .. } if self.has_drift(entry) || state.contender(flight).is_some() => Duty::Idle,
            Stage::Preparing { .. } => Duty::Preflight { version },
            Stage::Executing { confirm, executed, .. } => {
                let awaiting = state.trial(version).filter(|trial| trial.awaits(self.node, executed));
                match awaiting.filter(|trial| trial.is_soaking(executed)) {
                    Some(trial) => Duty::Observe { version, canary: trial.node },
                    None if executed.contains_key(&self.node.id) => Duty::Idle,
                    None => self.execute(entry, *confirm),
                }
            }
            // Clients step back first.
            Stage::Reverting { fence, owing, reverted, .. }
                if owing.is_empty() && !reverted.contains(&self.node.id) =>
            {
                self.revert(entry, Fence(fence.0))
            }
            Stage::Settling { .. } | Stage::Reverting { .. } => Duty::Idle,
        }
    }

    /// The first of some versions that the database lacks although the node has reported it, or holds although it was reverted.
    fn lost(&self, matters: impl Fn(&Entry) -> bool) -> Option<Duty> {
        let void = self.ledger.present().filter_map(|(version, _)| self.state.entry(version));
        let void = void.filter(|entry| !entry.is_effective()).map(|entry| ("holds the reverted", entry));
        let (has, entry) =
            self.missing().map(|entry| ("lacks", entry)).chain(void).find(|(_, entry)| matters(entry))?;
        Some(mismatch(has, entry.version))
    }

    fn has_drift(&self, entry: &Entry) -> bool {
        self.state.is_blocked_by_drift(entry.change, self.node)
    }

    pub(super) fn execute(&self, entry: &Entry, confirm: LogIndex) -> Duty {
        let version = entry.version;
        if self.ledger.holds(version) {
            return Duty::ReportExecuted { version };
        }
        let awaits_canary = self.state.trial(version).is_some_and(|trial| !trial.includes(self.node.id));
        let awaits_host = self.node.skips(&self.state.record_of(entry).step)
            && !self.state.host_of(self.node).is_some_and(|host| host.position.holds(version));
        if awaits_canary
            || awaits_host
            || self.has_drift(entry)
            || self.state.awaited_job(self.node, version).is_some()
        {
            return Duty::Idle;
        }
        Duty::Execute(job::forward(self.state, self.node, entry, confirm))
    }

    /// Even a node that never began writes the version down as reverted, with the fence of this decision: nothing that was begun
    /// under the confirmation can take effect afterwards. Only the version's own row says that this was done.
    fn revert(&self, entry: &Entry, fence: Fence) -> Duty {
        let version = entry.version;
        let is_written = self.ledger.rows.get(&version).is_some_and(|row| row.fence >= fence);
        if is_written && !self.ledger.has_begun(version) && !self.ledger.holds(version) {
            return Duty::ReportReverted { version };
        }
        job::revert(self.state, self.node, entry, fence).map_or_else(stop, Duty::Revert)
    }
}

fn mismatch(has: &str, version: Version) -> Duty {
    let reason = format!(
        "its database {has} version {version}: a fail-over lost commits, a backup was restored, or the ledger was changed by hand; the agent brings it up to date"
    );
    Duty::ReportLedgerMismatch { reason }
}
