//! Retention: the old column or table is kept for a while after clients have left it. The state knows the time by stamps only, so somebody has
//! to say when the time has come: the leader does, and is wrong when its stamp is too early.

use super::Reply;
use crate::blocker::Subject;
use crate::change::{Change, StepRecord, StepStatus};
use crate::ids::{ChangeId, Timestamp};
use crate::message::{Action, Refusal};
use crate::state::{Context, State};
use crate::step::{Phase, Step};

pub(super) fn wake(state: &mut State, context: &mut Context<'_>) -> Result<Reply, Refusal> {
    context.require_agent(&Action::Wake)?;
    let kept = state.turns().into_iter().filter_map(|(change, _)| state.kept_until(change));
    let due_at = kept.chain(state.reservations()).min();
    if due_at.is_none_or(|due| due > context.at) {
        return Err(Refusal::NotDue { due_at });
    }
    for release in &mut state.releases {
        release.reserved_until.take_if(|until| *until <= context.at);
    }
    Ok(Reply::Done)
}

impl State {
    /// The next time at which a retention or a reservation ends; `None` when there is none. One that has come counts for as long as nothing else is waited for:
    /// then it is for the leader to say so.
    #[must_use]
    pub fn due_at(&self) -> Option<Timestamp> {
        let waits = |(change, step): &(ChangeId, usize)| {
            self.turn_blockers(*change, *step).any(|blocker| blocker.subject == Subject::Time(*change))
        };
        let kept = self.turns().into_iter().filter(waits).filter_map(|(change, _)| self.kept_until(change));
        kept.chain(self.reservations()).min()
    }

    fn reservations(&self) -> impl Iterator<Item = Timestamp> {
        self.releases.iter().filter_map(|release| release.reserved_until)
    }

    /// Until when the next step of this change keeps the old form; `None` when it keeps none.
    #[must_use]
    pub fn kept_until(&self, change: ChangeId) -> Option<Timestamp> {
        let step = self.changes.get(&change)?.next_step()?;
        self.retention(change, step).map(|(_, until)| until)
    }

    /// From when until when the old form is kept before the step may take it away: from the last switch of clients on, and for
    /// housekeeping from the step that hid it.
    pub(crate) fn retention(&self, change: ChangeId, step: usize) -> Option<(Timestamp, Timestamp)> {
        let change = &self.changes[&change];
        let record = &change.steps[step];
        // Applications that nobody knows of may still need what is taken away: then a time is better than nothing.
        // Statement statistics need the time, too, before a name goes.
        let removes_names =
            change.footprint.as_ref().is_some_and(|footprint| footprint.removed().next().is_some());
        let loses_nothing = record.step.skips_retention || (record.step.restores_at_once && !removes_names);
        let is_needless = loses_nothing && self.knows_clients();
        if !record.is_contract() || record.is_waived() || is_needless || change.retention_ms == 0 {
            return None;
        }
        let mut left = match record.step.is_housekeeping {
            true => change.last_settled(|step| !step.is_housekeeping)?,
            false => change.switched_at()?,
        };
        if let Some(approval) = record.approval.as_ref().filter(|_| record.drops_journals()) {
            left = left.max(approval.at);
        }
        Some((left, Timestamp(left.0.saturating_add(change.retention_ms))))
    }
}

impl StepRecord {
    fn is_waived(&self) -> bool {
        self.approval.as_ref().is_some_and(|approval| approval.now)
    }
}

impl Change {
    /// True when it is complete for applications, and keeps a hidden column or table until its retention ends.
    #[must_use]
    pub fn awaits_housekeeping(&self) -> bool {
        let mut left = self.left_before_journals();
        self.retention_ms > 0
            && self.is_in_effect()
            && left.clone().any(|record| !record.is_waived())
            && left.all(|record| record.step.is_housekeeping && record.has_not_started())
    }

    /// True when its housekeeping may run early to make room for another change: it only drops a copy, which a rollback rebuilds.
    #[must_use]
    pub fn gives_way(&self) -> bool {
        let mut left = self.left_before_journals().map(|record| &record.step);
        self.awaits_housekeeping()
            && !self.is_held()
            && left.all(|step| step.revert.is_some() && !step.needs_approval)
    }

    /// The unfinished steps that other changes may have to wait for.
    pub fn left_before_journals(&self) -> impl Iterator<Item = &StepRecord> + Clone {
        self.steps.iter().filter(|record| record.is_unfinished() && !record.drops_journals())
    }

    /// When the last switch of clients settled that is in effect.
    pub(crate) fn switched_at(&self) -> Option<Timestamp> {
        self.last_settled(|step| matches!(step.phase, Phase::SwitchWrites | Phase::SwitchReads))
    }

    fn last_settled(&self, is_meant: impl Fn(&Step) -> bool) -> Option<Timestamp> {
        let meant = self.steps.iter().filter(|record| is_meant(&record.step) && !record.is_rollback());
        let settled = meant.filter_map(|record| match record.status {
            StepStatus::Settled { at, .. } => Some(at),
            _ => None,
        });
        settled.max()
    }
}
