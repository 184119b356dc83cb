//! Follows announcements: adopts each as the application allows, and acknowledges it once nothing follows an older one.

use super::is_gone;
use super::options::SessionOptions;
use super::shared::{Shared, State};
use crate::call::backoff;
use crate::{Client, view};
use lockstep_core::LogIndex;
use lockstep_proto::limits;
use std::sync::Arc;
use tokio::sync::watch;

/// Follows what is announced to one session.
pub(super) struct Follower {
    pub(super) client: Client,
    pub(super) shared: Arc<Shared>,
    pub(super) options: SessionOptions,
}

impl Follower {
    /// Until the session is over. `first` is what was announced when it opened; `announced` says how new the
    /// leader's announcement is.
    pub(super) async fn run(self, first: view::Announcement, announced: watch::Receiver<LogIndex>) {
        let acknowledged = (!first.must_acknowledge).then_some(first.revision);
        let (sender, receiver) = watch::channel(first);
        tokio::select! {
            biased;
            () = self.shared.until(State::is_over) => {}
            () = self.listen(sender, announced) => {}
            () = self.adopt_all(receiver) => {}
            () = self.acknowledge_all(acknowledged) => {}
        }
    }

    /// Hands on the newest announcement, over as many streams as it takes.
    async fn listen(&self, sender: watch::Sender<view::Announcement>, mut announced: watch::Receiver<LogIndex>) {
        let mut pauses = backoff();
        loop {
            let after = sender.borrow().revision;
            let mut watch = self.client.watch_session(self.shared.id, after);
            let mut is_stuck = false;
            while !is_stuck {
                tokio::select! {
                    biased;
                    next = watch.next() => match next {
                        Some(Ok(announcement)) => self.told(announcement, &sender),
                        // That the session is gone can be the mistake of an agent that lags; the next renewal tells.
                        _ => break,
                    },
                    stuck = missed(&mut announced, &sender) => is_stuck = stuck,
                }
            }
            tracing::debug!(session = %self.shared.id, is_stuck, "watch of the session begins anew");
            tokio::time::sleep(pauses.next().unwrap_or(limits::RETRY_PAUSE_MAX)).await;
        }
    }

    fn told(&self, announcement: view::Announcement, sender: &watch::Sender<view::Announcement>) {
        if let Some(eviction) = announcement.eviction.clone()
            && self.shared.evict(eviction.clone())
        {
            tracing::warn!(session = %self.shared.id, by = eviction.by, reason = eviction.reason, "session is being evicted");
        }
        // An eviction comes with what its agent knows, which may be old.
        if announcement.revision > sender.borrow().revision {
            sender.send_replace(announcement);
        }
    }

    /// Adopts one announcement after the other; leaves out those that were replaced before their turn came.
    async fn adopt_all(&self, mut announcements: watch::Receiver<view::Announcement>) {
        while announcements.changed().await.is_ok() {
            let announcement = announcements.borrow_and_update().clone();
            self.adopt(&announcement, &mut announcements).await;
        }
    }

    /// Makes new units of work follow the announcement, unless there is a newer one while the callback fails.
    async fn adopt(
        &self,
        announcement: &view::Announcement,
        announcements: &mut watch::Receiver<view::Announcement>,
    ) {
        let mut pauses = backoff();
        // The callback is never cut short: only between two calls may a newer announcement take over.
        while let Err(error) = self.options.acknowledge.run(announcement.clone()).await {
            tracing::warn!(session = %self.shared.id, version = %announcement.version, %error, "callback failed; calling it again");
            self.shared.set_problem(format!("the callback for version {} failed: {error}", announcement.version));
            let pause = pauses.next().unwrap_or(limits::RETRY_PAUSE_MAX);
            tokio::select! {
                biased;
                () = tokio::time::sleep(pause) => {}
                _ = announcements.changed() => {
                    announcements.mark_changed();
                    return;
                }
            }
        }
        self.shared.adopt(announcement);
    }

    /// Acknowledges the oldest announcement in use each time that it is a newer one. Newer announcements do not interrupt this: with
    /// many changes and long units of work, there may always be one.
    async fn acknowledge_all(&self, mut acknowledged: Option<LogIndex>) {
        loop {
            self.shared.until(|state| Some(state.oldest_in_use().0) > acknowledged).await;
            let (revision, version) = self.shared.read(State::oldest_in_use);
            match self.client.acknowledge(self.shared.id, revision).await {
                Ok(()) => {
                    acknowledged = Some(revision);
                    self.shared.acknowledged(version);
                }
                Err(error) => {
                    tracing::debug!(session = %self.shared.id, %error, "acknowledgement failed");
                    if !error.retryable() && !is_gone(&error) {
                        self.client.endpoints().rotate();
                    }
                    tokio::time::sleep(limits::RETRY_PAUSE_MAX).await;
                }
            }
        }
    }
}

/// Waits for the next renewal. True when the leader announced something newer than was told, then as at the renewal before: the
/// watch is stuck, e.g. in a proxy that buffers.
async fn missed(announced: &mut watch::Receiver<LogIndex>, told: &watch::Sender<view::Announcement>) -> bool {
    let was_behind = *announced.borrow_and_update() > told.borrow().revision;
    if announced.changed().await.is_err() {
        return std::future::pending().await;
    }
    was_behind && *announced.borrow() > told.borrow().revision
}
