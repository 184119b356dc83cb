//! Notices: what the world outside is told of changes and nodes. They wait in a replicated outbox until the leader has delivered them, so that
//! a new leader neither loses nor repeats one. Where they go is a secret of the agents, and never in the state.
//!
//! Without an outbox nothing is recorded, and nothing here runs.

use crate::change::{Change, Status, StepRecord, StepStatus};
use crate::event::Event;
use crate::ids::{ChangeId, Timestamp};
use crate::state::{Context, State};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

/// How many notices an outbox keeps; one more drops the oldest.
pub const PENDING_MAX: usize = 1_000;

/// A receiver of notices. Each has its own outbox, so that one that is down does not hold up the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Channel {
    /// A chat, or a program of the operators.
    Webhook,
    /// An OpenTelemetry collector.
    Traces,
}

/// What happened to a change or a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Occasion {
    /// A step's turn has come, and it waits for an operator's approval.
    NeedsApproval,
    /// A step has waited for longer than its change's deadline.
    Blocked,
    /// See [`Status::Housekeeping`].
    Applied,
    /// See [`Status::Settled`].
    Settled,
    /// See [`Status::Reverted`].
    Reverted,
    /// See [`Status::Cancelled`].
    Cancelled,
    /// See [`Status::RolledBack`].
    RolledBack,
    /// See [`Status::Accepted`].
    Accepted,
    /// See [`crate::node::Status::Quarantined`].
    Quarantined,
    /// See [`crate::parking`].
    Parked,
}

impl Occasion {
    pub const ALL: [Self; 10] = [
        Self::NeedsApproval,
        Self::Blocked,
        Self::Applied,
        Self::Settled,
        Self::Reverted,
        Self::Cancelled,
        Self::RolledBack,
        Self::Accepted,
        Self::Quarantined,
        Self::Parked,
    ];

    /// As operators write it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::NeedsApproval => "needs_approval",
            Self::Blocked => "blocked",
            Self::Applied => "applied",
            Self::Settled => "settled",
            Self::Reverted => "reverted",
            Self::Cancelled => "cancelled",
            Self::RolledBack => "rolled_back",
            Self::Accepted => "accepted",
            Self::Quarantined => "quarantined",
            Self::Parked => "parked",
        }
    }

    /// True when a step or a node waits; false when a run of steps has ended.
    #[must_use]
    pub fn is_wait(self) -> bool {
        matches!(self, Self::NeedsApproval | Self::Blocked | Self::Quarantined | Self::Parked)
    }

    fn of_end(status: Status) -> Option<Self> {
        match status {
            Status::Settled => Some(Self::Settled),
            Status::Reverted => Some(Self::Reverted),
            Status::Cancelled => Some(Self::Cancelled),
            Status::RolledBack => Some(Self::RolledBack),
            Status::Accepted => Some(Self::Accepted),
            Status::Queued
            | Status::AwaitingApproval
            | Status::Running
            | Status::Housekeeping
            | Status::Reverting => None,
        }
    }
}

/// One occasion of one change or node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// Its place in its outbox, from 1.
    pub number: u64,
    pub at: Timestamp,
    pub occasion: Occasion,
    #[serde(flatten)]
    pub topic: Topic,
}

/// What a notice is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Topic {
    /// The details are read from the change when the notice is sent.
    Change {
        change: ChangeId,
        /// Positions of the step that waits, or of the run of steps that has ended. Housekeeping, a rollback and a retry are runs of
        /// their own.
        steps: Range<usize>,
    },
    /// The details are kept here: the node may have caught up, or be gone, when the notice is sent.
    Node {
        /// Name of the node.
        node: String,
        reason: String,
    },
}

/// The notices that one receiver has not got yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outbox {
    /// What the receiver wants to know of; never empty.
    pub occasions: BTreeSet<Occasion>,
    /// Oldest first; at most [`PENDING_MAX`].
    pub pending: VecDeque<Notice>,
    /// The number of the newest notice.
    pub recorded: u64,
    /// How many were dropped for lack of room since it was last empty.
    pub dropped: u64,
}

/// What has been noticed of an unfinished change, so that nothing is noticed twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Noticed {
    /// Position of the step with which its present run began.
    first_step: usize,
    /// Position of the newest step that needed an approval.
    approval: Option<usize>,
    /// Position of the newest step that was blocked, and when the stage began in which it was.
    pub(crate) blocked: Option<(usize, Timestamp)>,
    is_applied: bool,
}

impl Noticed {
    /// What is new about the change, if anything.
    fn advance(&mut self, change: &Change) -> Option<(Occasion, Range<usize>)> {
        if change.only_keeps_journals() {
            let next = change.next_step().filter(|next| self.first_step < *next)?;
            return Some((
                Occasion::of_end(change.status(false))?,
                std::mem::replace(&mut self.first_step, next)..next,
            ));
        }
        if !change.steps.iter().any(StepRecord::is_unfinished) {
            // That it has settled was announced before its journals went.
            change.steps[self.first_step.min(change.steps.len())..]
                .iter()
                .find(|record| !record.drops_journals())?;
            return Some((Occasion::of_end(change.status(false))?, self.first_step..change.steps.len()));
        }
        let next = change.next_step()?;
        let record = &change.steps[next];
        if !self.is_applied && self.first_step < next && change.awaits_housekeeping() {
            self.is_applied = true;
            return Some((Occasion::Applied, std::mem::replace(&mut self.first_step, next)..next));
        }
        let is_asking = matches!(record.status, StepStatus::AwaitingApproval { .. }) && record.awaits_approval();
        if is_asking && self.approval != Some(next) {
            self.approval = Some(next);
            return Some((Occasion::NeedsApproval, next..next + 1));
        }
        None
    }
}

/// Records what an accepted command has done to changes.
pub(crate) fn record(state: &mut State, context: &Context<'_>) {
    if state.outboxes.is_empty() {
        return;
    }
    for event in &context.events {
        if let Event::ChangeSubmitted { change }
        | Event::ChangeUpdated { change }
        | Event::StepMoved { change, .. } = event
        {
            state.notice(*change, context.at);
        }
    }
}

impl State {
    /// The outbox of a receiver; `None` when the cluster has no such receiver.
    #[must_use]
    pub fn outbox(&self, channel: Channel) -> Option<&Outbox> {
        self.outboxes.get(&channel)
    }

    /// Records what is new about a change. Looking twice records nothing twice.
    pub(crate) fn notice(&mut self, id: ChangeId, at: Timestamp) {
        let unfinished = self.changes[&id].steps.iter().position(StepRecord::is_unfinished);
        if let Some(first_step) = unfinished {
            self.noticed.entry(id).or_insert(Noticed { first_step, ..Noticed::default() });
        }
        while let Some(noticed) = self.noticed.get_mut(&id)
            && let Some((occasion, steps)) = noticed.advance(&self.changes[&id])
        {
            if unfinished.is_none() {
                self.noticed.remove(&id);
            }
            self.post(at, occasion, &Topic::Change { change: id, steps });
        }
        if unfinished.is_none() && self.changes[&id].steps.last().is_some_and(StepRecord::drops_journals) {
            self.noticed.remove(&id);
        }
    }

    /// Puts a notice into each outbox that wants it.
    pub(crate) fn post(&mut self, at: Timestamp, occasion: Occasion, topic: &Topic) {
        for outbox in self.outboxes.values_mut().filter(|outbox| outbox.occasions.contains(&occasion)) {
            outbox.recorded += 1;
            outbox.pending.push_back(Notice { number: outbox.recorded, at, occasion, topic: topic.clone() });
            if outbox.pending.len() > PENDING_MAX {
                outbox.pending.pop_front();
                outbox.dropped += 1;
            }
        }
    }
}
