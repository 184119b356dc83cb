//! Views of the cluster and its members.

use super::{Gate, NodeProgress};
use lockstep_core::advice::{Advice, RemedyCommand};
use lockstep_core::node::{Agent, Node};
use lockstep_core::{AgentId, Engine, LogIndex, Position, Timestamp, Version, audit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The cluster as one agent sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// Random and unique.
    pub cluster_id: String,
    /// The engine of all its databases.
    pub engine: Engine,
    /// The leader; `None` when the answering agent knows none.
    pub leader: Option<AgentId>,
    /// The current Raft term.
    pub term: u64,
    /// The answering agent.
    pub this_agent: AgentId,
    /// The answering agent's program version.
    pub this_program_version: String,
    /// Members, by name.
    pub members: Vec<Member>,
    /// The settled versions.
    pub settled: Position,
    /// The version that clients are told to use.
    pub announced_version: Version,
    /// Digest of what came of every command so far; equal at equal `revision` on all agents.
    pub history_digest: String,
    /// Log index up to which the answering agent has applied.
    pub revision: LogIndex,
    /// Number of live sessions.
    pub sessions: u64,
    /// See [`lockstep_core::State::spread`]. At most 1.
    pub version_spread: u64,
    /// What each unfinished change waits for, those with a step in flight first.
    pub gates: Vec<Gate>,
    /// What an operator should look at.
    pub warnings: Vec<Warning>,
    /// `None` when the answering agent's release does not report it.
    #[serde(default)]
    pub format: Option<ClusterFormat>,
}

/// The format of what the agents store and replicate. The cluster raises it once every agent reads a newer one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterFormat {
    /// The cluster's format.
    pub current: u32,
    /// The newest format that any agent reads.
    pub newest: u32,
    /// Names of the agents that block the raise to `newest`: they run an older release, or have not reported lately.
    pub blocked_by: Vec<String>,
}

/// Something that an operator should look at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    /// Short and stable, e.g. `clock`, `disk`, `version_skew`.
    pub kind: String,
    /// What, with names and numbers.
    pub message: String,
    /// The action that resolves the warning.
    pub remedy: String,
    /// The commands in `remedy`, for programs.
    #[serde(default)]
    pub remedies: Vec<RemedyCommand>,
}

impl Warning {
    /// A warning with what to do about it.
    pub fn new(kind: &str, message: impl Into<String>, advice: impl Into<Advice>) -> Self {
        let Advice { text: remedy, commands: remedies } = advice.into();
        Self { kind: kind.to_owned(), message: message.into(), remedy, remedies }
    }
}

/// A member with what is known of it outside the replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// From the replicated state.
    #[serde(flatten)]
    pub node: Node,
    /// Who looks after it.
    pub agent: Agent,
    /// What its agent is in Raft; `None` when the answering agent does not know.
    pub raft_role: Option<RaftRole>,
    /// True when its agent leads, as the answering agent knows.
    pub is_leader: bool,
    /// How it is doing.
    pub health: Health,
    /// Why it is not healthy; empty when it is.
    pub health_message: String,
    /// Time since it was last heard from, in milliseconds.
    pub last_seen_age_ms: Option<u64>,
    /// Log index up to which the leader knows its log.
    pub matched_index: Option<LogIndex>,
    /// What it is doing now, one for each step that it works on.
    pub progress: Vec<NodeProgress>,
    /// How far its database is behind the one that it follows, in milliseconds; `None` when it follows none, or does not tell.
    pub replication_lag_ms: Option<u64>,
}

/// What a member is in Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RaftRole {
    /// Its vote counts.
    Voter,
    /// Receives the log and does not vote.
    Learner,
}

/// How a member is doing, as the answering agent knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Health {
    /// Heard from lately, and its database answers.
    Healthy,
    /// Heard from lately, but something is wrong.
    Degraded,
    /// Not heard from lately.
    Unreachable,
    /// Only the leader hears from all members, and the answering agent is not the leader.
    Unknown,
}

impl RaftRole {
    /// As operators read it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Voter => "voter",
            Self::Learner => "learner",
        }
    }
}

impl Health {
    /// As operators read it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Degraded => "degraded",
            Self::Unreachable => "unreachable",
            Self::Unknown => "unknown",
        }
    }
}

impl ClusterStatus {
    /// One member for each agent: the healthiest of its nodes.
    pub fn agents(&self) -> impl Iterator<Item = &Member> {
        let mut agents = BTreeMap::new();
        for member in &self.members {
            let known = agents.entry(&member.agent.name).or_insert(member);
            if member.health == Health::Healthy {
                *known = member;
            }
        }
        agents.into_values()
    }

    /// The name of an agent; `None` when it is no member.
    #[must_use]
    pub fn agent_name(&self, id: AgentId) -> Option<&str> {
        self.members.iter().find(|member| member.agent.id == id).map(|member| member.agent.name.as_str())
    }
}

/// A record of the audit log, in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// Log index of the command.
    pub index: LogIndex,
    /// Time of the command.
    pub at: Timestamp,
    /// The caller who gave the command.
    pub actor: String,
    /// What, e.g. `evict session 17 (shop/a)`.
    pub action: String,
    /// Why, if the command gave a reason.
    pub reason: String,
    /// What the command overrode; empty unless it was forced.
    pub overridden: Vec<String>,
}

impl From<&audit::Record> for AuditRecord {
    fn from(record: &audit::Record) -> Self {
        Self {
            index: record.index,
            at: record.at,
            actor: record.actor.clone(),
            action: record.action.to_string(),
            reason: record.reason.to_string(),
            overridden: record.overridden.iter().map(ToString::to_string).collect(),
        }
    }
}
