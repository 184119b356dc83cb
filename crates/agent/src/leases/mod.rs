//! Leases of sessions: renewals live in the leader's memory, and only the end of a lease goes into the log.
//!
//! Why this is safe (invariant 8). A client stops one TTL, less a margin, after it *sent* the last renewal that was answered.
//!
//! * A leader lets a lease run out one TTL, plus the margin, after it *received* that renewal: later.
//! * A renewal is answered only after a round of heartbeats that began after its receipt: whoever answers was the leader at that
//!   moment. A later leader grants every session one full TTL from its own beginning: later still.
//! * The end of a lease is proposed in the term in which it ran out, or not at all: a leader that was paused and deposed cannot end
//!   leases that its successor renewed.
//! * A renewal that reaches another agent is passed on: the leader receives it later still.
//! * Only a state that shows everything committed before the renewal can say that a session is gone.
//! * Once a lease has run out and the cluster is being told, renewals wait for the outcome: nobody is told "go on" and forgotten.
//!
//! A session whose client carries on without a lease is never forgotten for that. The cluster notes that it is silent, and waits.
//!
//! Deliberately absent: what an expiry means for the step in flight; that is decided at apply.

mod book;
pub(crate) mod cluster;
mod keeper;
pub(crate) mod relay;
#[cfg(test)]
mod tests;

use book::{Book, Outcome};
pub(crate) use cluster::{Agreed, Cluster};
use lockstep_consensus::Error;
use lockstep_core::command::Role;
use lockstep_core::{LogIndex, Refusal, SessionId, Version};
pub(crate) use relay::Renewal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The leases of this agent, if it leads. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Leases {
    shared: Arc<Shared>,
}

struct Shared {
    cluster: Arc<dyn Cluster>,
    /// `None` while another agent leads.
    book: Mutex<Option<Book>>,
    /// Counts what may let a waiting renewal go on: the outcome of an expiry, the end of a term.
    decisions: watch::Sender<u64>,
    relay: relay::Relay,
}

/// A renewal that was granted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Granted {
    /// Counted by the client from when it sent the request.
    pub(crate) ttl: Duration,
    /// What was left before.
    pub(crate) remaining: Duration,
    /// The version that is announced, as the leader knows it.
    pub(crate) announced: Version,
    /// Log index at which that was decided.
    pub(crate) announced_at: LogIndex,
}

/// Why a lease is not renewed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotRenewed {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    Consensus(#[from] Error),
    /// Nothing is decided. Retryable.
    #[error("{0}")]
    Later(String),
}

impl Leases {
    pub(crate) fn new(cluster: Arc<dyn Cluster>) -> Self {
        let (book, decisions) = (Mutex::new(None), watch::Sender::new(0));
        Self { shared: Arc::new(Shared { cluster, book, decisions, relay: relay::Relay::new() }) }
    }

    /// Makes a session's lease last for another TTL from now on. Where another agent leads, that one does it.
    ///
    /// # Errors
    ///
    /// [`NotRenewed::Refused`] when the session is gone or is being evicted; anything else says nothing of the session, and is
    /// retryable at any agent.
    pub(crate) async fn renew(&self, renewal: Renewal) -> Result<Granted, NotRenewed> {
        let received = Instant::now();
        if self.shared.book().is_none() {
            return self.shared.relay.renew(renewal).await;
        }
        self.shared.confirm().await?;
        let mut decisions = self.shared.decisions.subscribe();
        loop {
            decisions.mark_unchanged();
            self.shared.resume(renewal.session).await?;
            if let Some(granted) = self.shared.renew_once(received, &renewal)? {
                return Ok(granted);
            }
            // The sender lives as long as this handle.
            let _ = decisions.changed().await;
        }
    }

    /// What is left of a lease, if this agent leads.
    pub(crate) fn remaining(&self, session: SessionId) -> Option<Duration> {
        self.shared.book().as_ref()?.remaining(Instant::now(), session)
    }

    /// How many units of work have failed lately, by application; none if this agent does not lead.
    pub(crate) fn failures(&self) -> BTreeMap<String, u64> {
        self.shared.book().as_mut().map(|book| book.failures(Instant::now())).unwrap_or_default()
    }

    /// Keeps the leases for as long as this agent runs.
    pub(crate) async fn keep(&self) {
        tokio::join!(keeper::keep(&self.shared), relay::run(&self.shared));
    }
}

impl Shared {
    fn book(&self) -> MutexGuard<'_, Option<Book>> {
        // Every change of the book is complete before anything that could panic.
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes sure that nobody else leads, and that the state shows everything committed before: a leader that was just elected may
    /// not have applied it all yet, and would not know sessions that live.
    async fn confirm(&self) -> Result<(), Error> {
        let committed = self.cluster.confirm_leadership().await?;
        self.cluster.wait_applied(committed).await
    }

    /// Gives a session its lease back that carried on without one: the cluster must know before the client does.
    async fn resume(&self, session: SessionId) -> Result<(), Error> {
        let facts = self.cluster.session(session);
        if facts.is_some_and(|facts| facts.is_silent && facts.eviction.is_none()) {
            // A refusal means that the session is gone by now, which the next look tells.
            self.cluster.resume(session).await?;
        }
        Ok(())
    }

    /// `None` while the cluster decides whether the session has expired or carries on. Only after [`Shared::confirm`].
    fn renew_once(&self, received: Instant, renewal: &Renewal) -> Result<Option<Granted>, NotRenewed> {
        let Renewal { session, failures, ref actor, .. } = *renewal;
        let facts = self.cluster.session(session).ok_or(Refusal::UnknownSession { session })?;
        if facts.owner != actor.name && !actor.role.includes(Role::Operator) {
            let (actor, role) = (actor.name.clone(), actor.role);
            let action = lockstep_core::message::Action::RenewSession { session, owner: facts.owner };
            return Err(Refusal::Denied { actor, action, role, needed: Role::Operator }.into());
        }
        if let Some(eviction) = facts.eviction {
            return Err(Refusal::SessionEvicting { session, by: eviction.by, reason: eviction.reason }.into());
        }
        if facts.is_silent {
            return Ok(None);
        }
        let mut book = self.book();
        let book = book.as_mut().ok_or(Error::NotLeader { leader: None })?;
        let now = Instant::now();
        // The state may know a session before its event has been seen here.
        book.add(now, session, facts.ttl_ms);
        match book.renew(now, received, session) {
            Outcome::Unknown => Err(Refusal::UnknownSession { session }.into()),
            Outcome::Expiring => Ok(None),
            Outcome::Renewed { remaining, ttl } => {
                book.note_failures(now, session, &facts.app, failures);
                let (announced, announced_at) = (facts.announced, facts.announced_at);
                Ok(Some(Granted { ttl, remaining, announced, announced_at }))
            }
        }
    }

    fn decided(&self) {
        self.decisions.send_modify(|count| *count += 1);
    }
}
