//! Notices: the leader says which receivers there are, which changes are blocked, and what it has delivered.

use super::Reply;
use crate::blocker::Gate;
use crate::ids::{ChangeId, Timestamp};
use crate::message::{Action, Refusal};
use crate::notice::{Channel, Occasion, Topic};
use crate::state::{Context, State};
use std::collections::BTreeSet;

/// The first receiver is told what the unfinished changes wait for, but nothing of those that have ended, nor of nodes.
pub(super) fn subscribe(
    state: &mut State,
    context: &mut Context<'_>,
    channel: Channel,
    occasions: &BTreeSet<Occasion>,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Notify)?;
    if occasions.is_empty() {
        state.outboxes.remove(&channel);
    } else {
        state.outboxes.entry(channel).or_default().occasions.clone_from(occasions);
    }
    if state.outboxes.is_empty() {
        state.noticed.clear();
        return Ok(Reply::Done);
    }
    for change in state.open_changes.clone() {
        state.noticed.entry(change).or_default();
        state.notice(change, context.at);
    }
    Ok(Reply::Done)
}

pub(super) fn record_blocked(
    state: &mut State,
    context: &mut Context<'_>,
    change: ChangeId,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Notify)?;
    let gate = state.overdue_gate(change, context.at).ok_or(Refusal::NotDue { due_at: None })?;
    state.noticed.entry(change).or_default().blocked = Some((gate.step, gate.since));
    state.post(context.at, Occasion::Blocked, &Topic::Change { change, steps: gate.step..gate.step + 1 });
    Ok(Reply::Done)
}

pub(super) fn record_delivery(
    state: &mut State,
    context: &mut Context<'_>,
    channel: Channel,
    number: u64,
) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Notify)?;
    if let Some(outbox) = state.outboxes.get_mut(&channel) {
        outbox.pending.retain(|notice| notice.number > number);
        if outbox.pending.is_empty() {
            outbox.dropped = 0;
        }
    }
    Ok(Reply::Done)
}

impl State {
    /// The changes that are past their deadline at `now`, and have not been recorded as blocked in their present stage. Those whose
    /// turn has not come are left out. Empty without a receiver of notices.
    #[must_use]
    pub fn overdue_changes(&self, now: Timestamp) -> Vec<ChangeId> {
        let waiting = self.turns().into_iter().map(|(change, _)| change);
        let current = self.flights().map(|flight| flight.change).chain(waiting);
        current.filter(|change| self.overdue_gate(*change, now).is_some()).collect()
    }

    fn overdue_gate(&self, change: ChangeId, now: Timestamp) -> Option<Gate> {
        let noticed = self.noticed.get(&change)?;
        let gate = self.standing(&self.changes[&change])?;
        let is_new = noticed.blocked != Some((gate.step, gate.since));
        (is_new && gate.blocked_at <= now).then_some(gate)
    }
}
