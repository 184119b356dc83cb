//! What a node owes that catches up, or is parked or quarantined: one version after the other.

use super::{Duty, Pace, Place, detour, job, stop};
use lockstep_core::Fence;
use lockstep_core::in_flight::Stage;
use lockstep_core::step::Action;
use lockstep_database::Job;

impl Place<'_> {
    pub(super) fn late(&self) -> Duty {
        self.step_back().or_else(|| self.next()).unwrap_or_else(|| self.caught_up())
    }

    fn caught_up(&self) -> Duty {
        let position = self.ledger.position(self.state);
        let is_known = position == self.node.position && self.state.in_doubt(self.node).is_none();
        match is_known && self.state.stays_parked(self.node) {
            true => Duty::CompareSchema(Pace::Routine),
            false => Duty::ReportCaughtUp { position },
        }
    }

    /// The database holds, whole or half, what the cluster has reverted or is reverting.
    fn step_back(&self) -> Option<Duty> {
        self.ledger.present().rev().find_map(|(version, row)| {
            let entry = self.state.entry(version)?;
            let fence = match self.state.flight(version).map(|flight| &flight.stage) {
                Some(Stage::Reverting { owing, .. }) if !owing.is_empty() => return Some(Duty::Idle),
                Some(Stage::Reverting { fence, .. }) => Fence(fence.0),
                // Once reverted, the row itself keeps the version out: its fence need not rise.
                None if !entry.is_effective() => row.fence,
                _ => return None,
            };
            Some(job::revert(self.state, self.node, entry, fence).map_or_else(stop, Duty::CatchUp))
        })
    }

    /// Steps on one table ran in the order of their confirmation, which need not be that of their versions.
    fn next(&self) -> Option<Duty> {
        let missing = self.missing().filter_map(|entry| Some((self.state.confirmation(entry)?, entry)));
        let (confirm, entry) = missing.min_by_key(|(confirm, _)| *confirm)?;
        let job = job::forward(self.state, self.node, entry, confirm);
        if let Some(fence) = detour::skipped(self.state, self.ledger, entry) {
            return Some(Duty::CatchUp(Job { action: Action::Nothing, targets: Vec::new(), fence, ..job }));
        }
        Some(match self.state.awaited_job(self.node, entry.version) {
            Some(name) => Duty::AwaitJob { version: entry.version, name: name.to_owned() },
            None => Duty::CatchUp(job),
        })
    }
}
