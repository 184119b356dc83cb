//! Why a command was refused at apply. A refusal changes nothing but the record of its request id.

use super::{Action, Flaw, JoinProblem, Objection, Situation, Staleness, TextFlaw};
use crate::command::Role;
use crate::connection::Login;
use crate::engine::Engine;
use crate::ids::{LogIndex, RequestId, SessionId, Timestamp, Version};
use crate::objects::listed;
use crate::release::ReleaseName;
use crate::session::Incompatibility;
use serde::{Deserialize, Serialize};

/// Why a command was refused: what, with which names, and what to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Refusal {
    #[error("the cluster has not been bootstrapped; start its first agent with `bootstrap = true`")]
    NotBootstrapped,
    #[error("this is already cluster {cluster_id}; start the agent with a join token instead of `bootstrap`")]
    AlreadyBootstrapped { cluster_id: String },
    #[error("there is no change named `{name}`; `lockstep change list` shows all")]
    UnknownChange { name: String },
    #[error("there is no node named `{name}`; `lockstep node list` shows all")]
    UnknownNode { name: String },
    #[error("there is no agent named `{name}`; `lockstep node list` shows all")]
    UnknownAgent { name: String },
    #[error("session {session} is not a live session; open a new one")]
    UnknownSession { session: SessionId },
    #[error("the name `{name}` is taken by another {what}; choose another one")]
    NameTaken { what: Named, name: String },
    #[error(
        "{file} (SHA-256 {sha256}) is not what change `{name}` was made of: that was {known_file} (SHA-256 {known_sha256}), and the edit would reach no database; restore its old text, and put the remaining statements into a new file"
    )]
    SourceDiffers { name: String, file: String, sha256: String, known_file: String, known_sha256: String },
    #[error("`{subject}` is for {found}, but this is a cluster of {expected} databases")]
    WrongEngine { subject: String, found: Engine, expected: Engine },
    #[error("change `{name}` is not valid: {problem}")]
    InvalidChange { name: String, problem: Flaw },
    #[error("request id `{request}` was used for another request; a new request needs a new id")]
    RequestReused { request: RequestId },
    #[error("client {client} cannot run: {problem}")]
    ClientIncompatible {
        client: String,
        #[serde(flatten)]
        problem: Incompatibility,
    },
    #[error("client {client} is not valid: {problem}")]
    InvalidSession { client: String, problem: Flaw },
    #[error("node `{node}` may not join: {problem}")]
    JoinRefused { node: String, problem: JoinProblem },
    #[error("{actor} may not {action}: that needs the role {needed}, and it has the role {role}")]
    Denied { actor: String, action: Action, role: Role, needed: Role },
    #[error("{actor} submitted change `{change}` and cannot approve it: somebody else must")]
    SecondPersonNeeded { actor: String, change: String },
    #[error("there is no token named `{name}`; `lockstep token list` shows all")]
    UnknownToken { name: String },
    #[error("token `{name}` is not valid: {problem}")]
    InvalidToken { name: String, problem: Flaw },
    #[error("`{field}` {problem}")]
    InvalidText { field: String, problem: TextFlaw },
    #[error("the reason to {action} is too long; write at most {bytes_max} bytes")]
    ReasonTooLong { action: Action, bytes_max: usize },
    #[error("to {action}, give a reason: it goes into the audit log")]
    ReasonMissing { action: Action },
    #[error("to {action} would pass a gate that waits for {}; repeat with force to override", listed(blockers))]
    NeedsForce { action: Action, blockers: Vec<Objection> },
    #[error("change `{change}` cannot be rolled back: {situation}")]
    RollbackRefused { change: String, situation: Box<Situation> },
    #[error("cannot {action}: {situation}")]
    WrongState { action: Action, situation: Box<Situation> },
    #[error("the report of node `{node}` on version {version} is out of date: {state}")]
    StaleReport { node: String, version: Version, state: Staleness },
    #[error("session {session} cannot acknowledge announcement {revision}: the newest one is {newest}")]
    UnknownAnnouncement { session: SessionId, revision: LogIndex, newest: LogIndex },
    #[error("session {session} moved since the lease keeper looked; it does not expire")]
    ExpiryVoid { session: SessionId },
    #[error("no timer is due")]
    NotDue { due_at: Option<Timestamp> },
    #[error("session {session} is being evicted by {by}: {reason}; stop using it")]
    SessionEvicting { session: SessionId, by: String, reason: String },
    #[error("there is no release `{release}`; add it: lockstep release add {release} --migrations FOLDER")]
    UnknownRelease { release: ReleaseName },
    #[error(
        "connections of {pattern} are neither mapped nor ignored; `lockstep connection list` shows all patterns"
    )]
    UnknownPattern { pattern: Login },
    #[error("the request is not valid: {problem}")]
    InvalidRelease { problem: Flaw },
    #[error("release {release} cannot start now: {}", listed(blockers))]
    CannotStart { release: ReleaseName, blockers: Vec<Objection> },
    #[error("the request needs format {needed}, and the cluster has format {current}; {}", upgrade_remedy(agents))]
    UpgradeFirst { needed: u32, current: u32, agents: Vec<String> },
}

fn upgrade_remedy(agents: &[String]) -> String {
    if agents.is_empty() {
        return "all agents are upgraded, so try again in a moment".to_owned();
    }
    format!("upgrade these agents first: {}", listed(agents))
}

/// What has a unique name.
#[derive(Clone, Copy, Debug, derive_more::Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[display(rename_all = "snake_case")]
pub enum Named {
    Change,
    Token,
}

impl Action {
    /// The refusal of this action because of how things stand.
    #[must_use]
    pub fn refused(&self, situation: impl Into<Situation>) -> Refusal {
        Refusal::WrongState { action: self.clone(), situation: Box::new(situation.into()) }
    }
}

/// How a caller should take a refusal. Each maps to one gRPC code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// What was named is not there.
    NotFound,
    /// What should be made is there already.
    Conflict,
    /// The request can never succeed.
    Invalid,
    /// The request may succeed once the cluster has moved.
    NotNow,
    /// The caller may not.
    Denied,
}

impl Refusal {
    /// How a caller should take it.
    #[must_use]
    pub fn class(&self) -> Class {
        match self {
            Self::UnknownChange { .. }
            | Self::UnknownNode { .. }
            | Self::UnknownAgent { .. }
            | Self::UnknownSession { .. }
            | Self::UnknownRelease { .. }
            | Self::UnknownPattern { .. }
            | Self::UnknownToken { .. } => Class::NotFound,
            Self::AlreadyBootstrapped { .. }
            | Self::NameTaken { .. }
            | Self::SourceDiffers { .. }
            | Self::RequestReused { .. } => Class::Conflict,
            Self::WrongEngine { .. }
            | Self::InvalidChange { .. }
            | Self::InvalidSession { .. }
            | Self::InvalidRelease { .. }
            | Self::InvalidToken { .. }
            | Self::InvalidText { .. }
            | Self::ReasonTooLong { .. }
            | Self::ReasonMissing { .. } => Class::Invalid,
            Self::Denied { .. } | Self::SecondPersonNeeded { .. } => Class::Denied,
            Self::NotBootstrapped
            | Self::ClientIncompatible { .. }
            | Self::CannotStart { .. }
            | Self::JoinRefused { .. }
            | Self::NeedsForce { .. }
            | Self::RollbackRefused { .. }
            | Self::WrongState { .. }
            | Self::StaleReport { .. }
            | Self::UnknownAnnouncement { .. }
            | Self::ExpiryVoid { .. }
            | Self::NotDue { .. }
            | Self::UpgradeFirst { .. }
            | Self::SessionEvicting { .. } => Class::NotNow,
        }
    }
}
