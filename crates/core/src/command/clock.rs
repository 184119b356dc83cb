//! Repairing the cluster's time after it was moved ahead: stamps never go back by themselves, so that everything that depends on
//! them would be wrong until the clocks have caught up.

use super::{Reply, Role};
use crate::change::{Change, StepStatus};
use crate::ids::Timestamp;
use crate::in_flight::{InFlight, Preparation, Stage};
use crate::message::{Action, Refusal, Situation};
use crate::node::{self, Node};
use crate::release::RESERVATION_MAX_MS;
use crate::state::{Context, State, require_reason};
use crate::version::{Entry, Outcome};

/// Clocks that are further apart than this disagree. Smaller differences go away by themselves.
pub const CLOCKS_DISAGREE_MS: u64 = 5_000;

/// The leader stamps this command with what the clocks of a majority show, even when that is before the newest stamp.
pub(super) fn repair(state: &mut State, context: &mut Context<'_>, reason: &str) -> Result<Reply, Refusal> {
    context.require(Role::Admin, &Action::RepairClock)?;
    require_reason(reason, &Action::RepairClock)?;
    let now = context.stamp;
    // Also when the leader has not yet heard that clocks were corrected: a repair would set the time to the wrong one.
    if state.clock.since_ms(now) <= CLOCKS_DISAGREE_MS {
        return Err(Action::RepairClock.refused(Situation::ClockNotAhead));
    }
    let ahead_seconds = state.clock.since_ms(now).div_ceil(1_000);
    (state.clock, context.at, state.clock_repaired_at) = (now, now, context.index);
    // A wrong clock may have set when they expire.
    state.join_tokens.clear();
    state.set_stamps_back(now);
    context.record(state, Action::SetClockBack { seconds: ahead_seconds }, reason, Vec::new());
    Ok(Reply::Done)
}

impl State {
    /// What was stamped while the time was ahead has just happened: what is kept for a while is kept for all of it from now on. The
    /// audit log keeps its times.
    fn set_stamps_back(&mut self, now: Timestamp) {
        let set_back = &mut |stamp: &mut Timestamp| *stamp = now.min(*stamp);
        self.cluster.iter_mut().for_each(|cluster| set_back(&mut cluster.created_at));
        self.changes.values_mut().for_each(|change| of_change(change, set_back));
        self.log.iter_mut().for_each(|entry| of_entry(entry, set_back));
        self.nodes.values_mut().for_each(|node| of_node(node, set_back));
        self.flights.values_mut().for_each(|flight| of_flight(flight, set_back));
        self.requests.values_mut().for_each(|record| set_back(&mut record.at));
        for token in self.tokens.values_mut() {
            set_back(&mut token.created_at);
            token.used_at.iter_mut().for_each(&mut *set_back);
        }
        self.connections.iter_mut().for_each(|connections| set_back(&mut connections.since));
        for release in &mut self.releases {
            set_back(&mut release.since);
            let latest = Timestamp(now.0.saturating_add(RESERVATION_MAX_MS));
            release.reserved_until = release.reserved_until.map(|until| until.min(latest));
        }
        for session in self.sessions.values_mut() {
            set_back(&mut session.opened_at);
            session.eviction.iter_mut().for_each(|eviction| set_back(&mut eviction.at));
        }
    }
}

fn of_change(change: &mut Change, set_back: &mut impl FnMut(&mut Timestamp)) {
    set_back(&mut change.submitted_at);
    change.holds.values_mut().for_each(|hold| set_back(&mut hold.at));
    for record in &mut change.steps {
        record.approval.iter_mut().for_each(|approval| set_back(&mut approval.at));
        match &mut record.status {
            StepStatus::AwaitingApproval { since: at }
            | StepStatus::Settled { at, .. }
            | StepStatus::Reverted { at, .. }
            | StepStatus::Accepted { at, .. } => set_back(at),
            StepStatus::Queued
            | StepStatus::InFlight { .. }
            | StepStatus::Cancelled
            | StepStatus::RolledBack { .. } => {}
        }
    }
}

fn of_entry(entry: &mut Entry, set_back: &mut impl FnMut(&mut Timestamp)) {
    set_back(&mut entry.at);
    match &mut entry.outcome {
        Outcome::Settled { at, .. } | Outcome::Reverted { at } | Outcome::Accepted { at, .. } => set_back(at),
        Outcome::InFlight => {}
    }
}

fn of_node(node: &mut Node, set_back: &mut impl FnMut(&mut Timestamp)) {
    set_back(&mut node.joined_at);
    node.drift.iter_mut().for_each(|drift| set_back(&mut drift.since));
    match &mut node.status {
        node::Status::CatchingUp { since, .. } | node::Status::Quarantined { since, .. } => set_back(since),
        node::Status::Active => {}
    }
}

fn of_flight(flight: &mut InFlight, set_back: &mut impl FnMut(&mut Timestamp)) {
    set_back(&mut flight.since);
    match &mut flight.stage {
        Stage::Preparing { reports } => {
            for report in reports.values_mut() {
                if let Preparation::NotReady { since, .. } = report {
                    set_back(since);
                }
            }
        }
        Stage::Executing { failures, .. } | Stage::Reverting { failures, .. } => {
            failures.values_mut().for_each(|failure| set_back(&mut failure.at));
        }
        Stage::Settling { .. } => {}
    }
}
