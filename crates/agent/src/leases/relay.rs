//! Renewals that reach another agent than the leader: passed on to it, many in one call, so that an application needs to reach no
//! agent in particular.

use super::{Granted, Leases, NotRenewed, Shared};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use lockstep_consensus::{Answerer, Asked, Proof};
use lockstep_core::command::Actor;
use lockstep_core::{Refusal, SessionId};
use lockstep_proto::view::Announcement;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc, oneshot};

/// Renewals in one call.
const BATCH_MAX: usize = 1_024;
/// Calls on their way to the leader. While they are, the next batch grows.
const CALLS_IN_FLIGHT: usize = 4;

/// What other agents ask of the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Question {
    Renew(Vec<Renewal>),
    /// What is announced to a session that was opened a moment ago.
    Announcement(SessionId),
}

/// What the leader answers.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    /// In the order of the question.
    Renewed(Vec<Renewed>),
    /// `None`: the session is gone.
    Announcement(Option<Announcement>),
    /// Nothing was done.
    Later(String),
}

/// What a client asks when it renews its lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Renewal {
    /// Who asks, as the agent that was asked has found.
    pub(crate) actor: Actor,
    /// What the leader sees for itself that by.
    #[serde(default)]
    pub(crate) proof: Proof,
    pub(crate) session: SessionId,
    /// How many of its units of work have failed since it was opened.
    pub(crate) failures: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Renewed {
    Granted(Granted),
    Refused(Refusal),
    /// Nothing is decided.
    Later(String),
}

/// Renewals that wait for the next call to the leader.
pub(super) struct Relay {
    waiting: mpsc::UnboundedSender<Waiting>,
    queue: Mutex<mpsc::UnboundedReceiver<Waiting>>,
}

struct Waiting {
    renewal: Renewal,
    done: oneshot::Sender<Result<Granted, NotRenewed>>,
}

impl Relay {
    pub(super) fn new() -> Self {
        let (waiting, queue) = mpsc::unbounded_channel();
        Self { waiting, queue: Mutex::new(queue) }
    }

    /// Has the leader renew a lease.
    pub(super) async fn renew(&self, renewal: Renewal) -> Result<Granted, NotRenewed> {
        let (done, outcome) = oneshot::channel();
        // Both ends live as long as the leases; what is lost all the same is asked for again.
        let _ = self.waiting.send(Waiting { renewal, done });
        outcome.await.unwrap_or_else(|_| Err(NotRenewed::Later("this agent is stopping".to_owned())))
    }
}

/// Passes renewals on for as long as this agent runs.
pub(super) async fn run(shared: &Shared) {
    let mut queue = shared.relay.queue.lock().await;
    let mut calls = FuturesUnordered::new();
    loop {
        let mut batch = Vec::new();
        tokio::select! {
            biased;
            Some(()) = calls.next() => {}
            _ = queue.recv_many(&mut batch, BATCH_MAX), if calls.len() < CALLS_IN_FLIGHT => {
                calls.push(pass_on(shared, batch));
            }
        }
    }
}

async fn pass_on(shared: &Shared, batch: Vec<Waiting>) {
    let question = Question::Renew(batch.iter().map(|waiting| waiting.renewal.clone()).collect());
    let outcomes = match shared.cluster.ask_leader(question).await {
        Ok(Answer::Renewed(renewed)) if renewed.len() == batch.len() => renewed,
        Ok(Answer::Later(reason)) => vec![Renewed::Later(reason); batch.len()],
        Ok(_) => vec![Renewed::Later("the leader did not understand the question".to_owned()); batch.len()],
        Err(error) => vec![Renewed::Later(error.to_string()); batch.len()],
    };
    for (waiting, outcome) in batch.into_iter().zip(outcomes) {
        // Whoever asked may have given up.
        let _ = waiting.done.send(match outcome {
            Renewed::Granted(granted) => Ok(granted),
            Renewed::Refused(refusal) => Err(refusal.into()),
            Renewed::Later(reason) => Err(NotRenewed::Later(reason)),
        });
    }
}

impl Leases {
    /// For consensus, which hands questions of other agents over.
    pub(crate) fn answerer(&self) -> Answerer {
        // The leases know consensus: neither may keep the other alive.
        let shared = Arc::downgrade(&self.shared);
        Arc::new(move |Asked { question, by_voter }| {
            let leases = shared.upgrade().map(|shared| Self { shared });
            Box::pin(async move {
                let answer = match (leases, serde_json::from_value(question)) {
                    (Some(leases), Ok(question)) => leases.answer(question, by_voter).await,
                    (None, _) => Answer::Later("the leader is stopping".to_owned()),
                    (_, Err(error)) => Answer::Later(format!("the leader cannot read the question: {error}")),
                };
                serde_json::to_value(answer).unwrap_or_default()
            })
        })
    }

    /// Answers another agent, if this one leads.
    pub(crate) async fn answer(&self, question: Question, by_voter: bool) -> Answer {
        let received = tokio::time::Instant::now();
        if let Err(error) = self.shared.confirm().await {
            return Answer::Later(error.to_string());
        }
        match question {
            Question::Announcement(session) => Answer::Announcement(self.shared.cluster.announcement(session)),
            Question::Renew(renewals) => {
                // An error leaves that session silent, and its client asks again.
                let is_proved =
                    |renewal: &&Renewal| self.shared.cluster.is_proved(&renewal.actor, &renewal.proof, by_voter);
                let proved = renewals.iter().filter(is_proved);
                join_all(proved.map(|renewal| self.shared.resume(renewal.session))).await;
                let renew = |renewal: &Renewal| match self.shared.renew_once(received, renewal) {
                    Ok(Some(granted)) => Renewed::Granted(granted),
                    // One that waits shall not hold up the others.
                    Ok(None) => Renewed::Later("its lease ran out, and the cluster is deciding".to_owned()),
                    Err(NotRenewed::Refused(refusal)) => Renewed::Refused(refusal),
                    Err(error) => Renewed::Later(error.to_string()),
                };
                // No agent renews a lease for a person or program that did not ask it to.
                let unproved = || Renewed::Later("the leader does not know the token that was shown".to_owned());
                let answer = |renewal| if is_proved(&renewal) { renew(renewal) } else { unproved() };
                Answer::Renewed(renewals.iter().map(answer).collect())
            }
        }
    }

    /// What is announced to a session that was opened a moment ago, as the leader knows it; `None` when it is gone.
    pub(crate) async fn announcement(&self, session: SessionId) -> Result<Option<Announcement>, NotRenewed> {
        match self.shared.cluster.ask_leader(Question::Announcement(session)).await? {
            Answer::Announcement(announcement) => Ok(announcement),
            Answer::Later(reason) => Err(NotRenewed::Later(reason)),
            Answer::Renewed(_) => Err(NotRenewed::Later("the leader did not understand the question".to_owned())),
        }
    }
}
