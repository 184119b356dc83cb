//! Views of sessions.

use lockstep_core::session::{self, Eviction};
use lockstep_core::step::Phase;
use lockstep_core::{LogIndex, Timestamp, Version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A live session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    /// From the replicated state.
    #[serde(flatten)]
    pub session: session::Session,
    /// Time until the leader takes the lease for over, in milliseconds; `None` when the answering agent is not the leader.
    pub remaining_ms: Option<u64>,
    /// The version that it has been told of and has not acknowledged.
    pub owed_version: Option<Version>,
    /// When its lease ran out, if it carries on all the same.
    pub silent_since: Option<Timestamp>,
}

/// What a client is told to use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announcement {
    /// Log index at which this was decided, or any later one of a state where it holds.
    pub revision: LogIndex,
    /// The newest version in use, for people. Two announcements can have the same one.
    pub version: Version,
    /// The phase that each change has reached at that version, by name: only changes that the session understands and that have
    /// begun.
    pub phases: BTreeMap<String, Phase>,
    /// True: the cluster waits for this session to acknowledge `revision`.
    pub must_acknowledge: bool,
    /// Set: the session is evicted.
    pub eviction: Option<Eviction>,
}
