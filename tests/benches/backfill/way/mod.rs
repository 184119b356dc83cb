//! The ways in which a change can be made.

mod by_hand;
mod lockstep;
mod peer;

use crate::change::Change;
use crate::ground::Place;
use anyhow::{Result, ensure};
use lockstep::Agent;
use std::fmt;
use std::time::Duration;

pub(crate) use peer::Peer;

const PAUSE: Duration = Duration::from_secs(10);

/// A way to make a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    /// The plain statement, handed to Lockstep with `copy.by_log = true`.
    Lockstep,
    /// The same with `copy.by_log = false`.
    Triggers,
    /// The statement with `-- lockstep: copy`, by the log.
    Copy,
    /// A copy by the log that is paused in its backfill, and never ends.
    Paused,
    /// A nullable column, batches by the key, then NOT NULL. For [`Change::FilledColumn`] only.
    ByHand,
    /// The plain statement with a lock timeout, repeated until it succeeds.
    Retry,
    /// The plain statement, run as it stands.
    Plain,
    /// Another tool.
    Peer(Peer),
}

/// A way with everything that must run before the clock starts.
pub(crate) enum Ready {
    Lockstep(Box<Agent>),
    Copy(Box<Agent>),
    Paused { _agent: Box<Agent> },
    ByHand,
    Retry,
    Plain,
    Peer(Peer),
}

impl fmt::Display for Way {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Lockstep => "Lockstep",
            Self::Triggers => "Lockstep with triggers",
            Self::Copy => "Lockstep with `copy`",
            Self::Paused => "Lockstep, paused",
            Self::ByHand => "hand-written loop",
            Self::Retry => "lock timeout and retry",
            Self::Plain => "plain `ALTER`",
            Self::Peer(peer) => peer.name(),
        })
    }
}

impl Way {
    pub(crate) async fn prepare(self, place: &Place) -> Result<Ready> {
        Ok(match self {
            Self::Lockstep | Self::Triggers => {
                Ready::Lockstep(Box::new(Agent::start(place, self == Self::Lockstep).await?))
            }
            Self::Copy => Ready::Copy(Box::new(Agent::start(place, true).await?)),
            Self::Paused => {
                let agent = Agent::start(place, true).await?;
                agent.pause_in_backfill(&Change::WiderKey.statement(place.engine), place).await?;
                Ready::Paused { _agent: Box::new(agent) }
            }
            Self::ByHand => Ready::ByHand,
            Self::Retry => Ready::Retry,
            Self::Plain => Ready::Plain,
            Self::Peer(peer) => Ready::Peer(peer),
        })
    }
}

impl Ready {
    /// Makes the change. Returns the duration of its backfill, if the way reports one.
    pub(crate) async fn run(&self, change: Change, place: &Place) -> Result<Option<Duration>> {
        let statement = change.statement(place.engine);
        match self {
            Self::Lockstep(agent) => return agent.apply(&statement, place).await,
            Self::Copy(agent) => return agent.apply(&format!("-- lockstep: copy\n{statement}"), place).await,
            Self::ByHand => {
                ensure!(change == Change::FilledColumn, "there is no hand-written loop for {change:?}");
                return by_hand::fill(place).await.map(Some);
            }
            Self::Paused { .. } => tokio::time::sleep(PAUSE).await,
            Self::Retry => by_hand::retry(&statement, place).await?,
            Self::Plain => place.connection.batch(&statement).await?,
            Self::Peer(peer) => peer.run(change, place).await?,
        }
        Ok(None)
    }
}

/// Every way in every round, with its position. Each round begins with another way, so that none always finds the server fresh.
pub(crate) fn in_turns(ways: &[Way], rounds: usize) -> impl Iterator<Item = (usize, Way)> {
    let of_round = move |round| ways.iter().copied().enumerate().cycle().skip(round).take(ways.len());
    (0..rounds).flat_map(of_round)
}
