//! What the lease keeper needs of the cluster. A seam for tests: they bring a state of their own and stop the clock.

use super::relay::{Answer, Question};
use crate::view::announcement;
use async_trait::async_trait;
use lockstep_consensus::{Committed, Consensus, Error, Events, Leadership, Proof, Proposal};
use lockstep_core::command::Actor;
use lockstep_core::session::Eviction;
use lockstep_core::{Command, LogIndex, SessionId, State, Version};
use lockstep_proto::view::Announcement;
use tokio::sync::{broadcast, watch};

/// A session as the lease keeper sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Facts {
    pub(crate) owner: String,
    pub(crate) app: String,
    pub(crate) ttl_ms: u64,
    pub(crate) renew_counter: u64,
    pub(crate) eviction: Option<Eviction>,
    /// True: its lease ran out, and it carries on all the same.
    pub(crate) is_silent: bool,
    pub(crate) announced: Version,
    pub(crate) announced_at: LogIndex,
}

/// The cluster, as far as leases go.
#[async_trait]
pub(crate) trait Cluster: Send + Sync + 'static {
    fn leadership(&self) -> watch::Receiver<Leadership>;
    fn events(&self) -> broadcast::Receiver<Events>;
    /// Those that have a lease, each with its TTL.
    fn sessions(&self) -> Vec<(SessionId, u64)>;
    fn session(&self, session: SessionId) -> Option<Facts>;
    fn announcement(&self, session: SessionId) -> Option<Announcement>;
    fn is_proved(&self, actor: &Actor, proof: &Proof, by_voter: bool) -> bool;
    /// Fails when this agent leads itself, or knows no leader.
    async fn ask_leader(&self, question: Question) -> Result<Answer, Error>;
    /// Succeeds when nobody else led at the time of the call. The log index covers everything that was committed by then.
    async fn confirm_leadership(&self) -> Result<LogIndex, Error>;
    /// Returns once [`Cluster::session`] shows everything up to `index`.
    async fn wait_applied(&self, index: LogIndex) -> Result<(), Error>;
    /// Tells the cluster that a session which carried on without a lease was heard of again.
    async fn resume(&self, session: SessionId) -> Result<Committed, Error>;
    /// Proposes the end of a lease that ran out in this term of this agent; in no other, because a later leader grants anew.
    async fn expire(&self, term: u64, session: SessionId, renew_counter: u64) -> Result<Committed, Error>;
}

/// The sessions of a state that have a lease, each with its TTL.
pub(crate) fn sessions_of(state: &State) -> Vec<(SessionId, u64)> {
    let with_lease = state.sessions().values().filter(|session| state.silent_since(session.id).is_none());
    with_lease.map(|session| (session.id, session.ttl_ms)).collect()
}

/// One live session of a state.
pub(crate) fn facts_of(state: &State, session: SessionId) -> Option<Facts> {
    let session = state.sessions().get(&session)?;
    Some(Facts {
        owner: session.owner.clone(),
        app: session.app.clone(),
        ttl_ms: session.ttl_ms,
        renew_counter: session.renew_counter,
        eviction: session.eviction.clone(),
        is_silent: state.silent_since(session.id).is_some(),
        announced: state.announced(),
        announced_at: announcement::revision(state, session.id),
    })
}

pub(crate) struct Agreed {
    pub(crate) consensus: Consensus,
    /// In whose name sessions expire.
    pub(crate) agent_name: String,
}

#[async_trait]
impl Cluster for Agreed {
    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.consensus.leadership()
    }

    fn events(&self) -> broadcast::Receiver<Events> {
        self.consensus.events()
    }

    fn sessions(&self) -> Vec<(SessionId, u64)> {
        self.consensus.with_state(sessions_of)
    }

    fn session(&self, session: SessionId) -> Option<Facts> {
        self.consensus.with_state(|state| facts_of(state, session))
    }

    fn announcement(&self, session: SessionId) -> Option<Announcement> {
        self.consensus.with_state(|state| announcement::announcement(state, session))
    }

    fn is_proved(&self, actor: &Actor, proof: &Proof, by_voter: bool) -> bool {
        self.consensus.with_state(|state| proof.proves(actor, state, by_voter))
    }

    async fn ask_leader(&self, question: Question) -> Result<Answer, Error> {
        self.consensus.ask_leader(&question).await
    }

    async fn confirm_leadership(&self) -> Result<LogIndex, Error> {
        self.consensus.confirm_leadership().await
    }

    async fn wait_applied(&self, index: LogIndex) -> Result<(), Error> {
        self.consensus.wait_applied(index).await.map(drop)
    }

    async fn resume(&self, session: SessionId) -> Result<Committed, Error> {
        let command = Command::ResumeSession { session };
        self.consensus.propose(Proposal::of_agent(&self.agent_name, command)).await
    }

    async fn expire(&self, term: u64, session: SessionId, renew_counter: u64) -> Result<Committed, Error> {
        let command = Command::ExpireSession { session, renew_counter };
        self.consensus.propose_in_term(term, Proposal::of_agent(&self.agent_name, command)).await
    }
}
