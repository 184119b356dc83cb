//! Waiting for a slot. A tenant needs one for any connection of its own, and keeps both until it reports or waits.

use super::running::Running;
use crate::duty::{Duty, Lane};
use crate::slots::Queue;
use lockstep_core::progress::Activity;
use lockstep_database::Visit;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::Instant;

/// A database's turn.
pub(super) struct Slot {
    queue: Queue,
    /// [`super::Shared::probing`], if this slot counts there.
    probing: Option<watch::Sender<usize>>,
    visit: Visit,
    _permit: OwnedSemaphorePermit,
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.probing.iter().for_each(|probing| probing.send_modify(|count| *count -= 1));
    }
}

impl Duty {
    /// True when it only waits, for something that the ledger does not show.
    pub(super) fn is_passive(&self) -> bool {
        matches!(self, Self::Idle | Self::End | Self::Observe { .. } | Self::AwaitJob { .. })
    }

    pub(super) fn needs_slot(&self) -> bool {
        !self.is_passive() && !matches!(self, Self::AwaitReplication { .. } | Self::Stop { .. })
    }
}

impl Running {
    /// Waits for a slot, unless the lane has one that will do. False when the duty is another one by then.
    pub(super) async fn await_slot(&mut self, duty: &Duty) -> bool {
        let job = duty.job().filter(|_| !self.has_just_executed);
        let queue = match job {
            Some(_) => Queue::Jobs(self.lane),
            // Any number of steps may prepare at once, and must not multiply the connections.
            None if self.parts.settings.is_tenant => Queue::Looks(Lane::Node),
            None => Queue::Looks(self.lane),
        };
        if self.slot.as_ref().is_some_and(|slot| slot.queue == queue || job.is_none()) {
            return true;
        }
        self.slot = None;
        let slots = self.parts.slots.of(queue);
        self.show_if_queued(duty, &slots);
        let since = Instant::now();
        let permit = self.while_owed(duty, slots.acquire_owned()).await;
        self.count_waiting(since.elapsed());
        self.slot = permit.and_then(Result::ok).map(|permit| self.slot_of(queue, permit));
        self.slot.is_some()
    }

    /// A node that the cluster waits for, and that shows no work, would be named as a blocker.
    pub(super) fn show_if_queued(&mut self, duty: &Duty, permits: &Semaphore) {
        let awaited = match duty {
            Duty::Preflight { version } => {
                Some(*version).filter(|version| self.reported_preparation(*version).is_none())
            }
            _ => duty.job().filter(|_| !self.has_just_executed).map(|job| job.version),
        };
        if awaited.is_some() && permits.available_permits() == 0 {
            self.show(Activity::AwaitingItsTurn, awaited);
        }
    }

    /// Waits for the slot that a tenant has done without, thanks to its survey. `None` when the duty is another one by then.
    pub(super) async fn visit(&mut self, duty: &Duty) -> Option<()> {
        (!self.parts.settings.is_tenant || self.await_slot(duty).await).then_some(())
    }

    /// A paused change may stay so for hours, and must not keep a tenant from being copied or dropped.
    pub(super) fn stay_connected(&mut self, stays: bool) {
        if let Some(slot) = &mut self.slot {
            slot.visit = if stays { self.parts.database.visit() } else { Visit::default() };
        }
    }

    /// A slot, if one is free.
    pub(super) fn try_slot(&self, queue: Queue) -> Option<Slot> {
        Some(self.slot_of(queue, self.parts.slots.of(queue).try_acquire_owned().ok()?))
    }

    fn slot_of(&self, queue: Queue, permit: OwnedSemaphorePermit) -> Slot {
        let probing = (!matches!(queue, Queue::Looks(_))).then(|| self.shared.probing.clone());
        probing.iter().for_each(|probing| probing.send_modify(|count| *count += 1));
        Slot { queue, probing, visit: self.parts.database.visit(), _permit: permit }
    }
}
