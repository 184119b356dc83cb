//! Roles: what whoever asks may do.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// What an actor may do. Found by the agent that authenticated it, never claimed by the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// May only read.
    Viewer,
    /// Holds sessions of its own, and nothing else.
    Client,
    /// Reads, holds sessions, submits and steers changes.
    Operator,
    /// All that an operator may do; also membership, tokens, evictions.
    Admin,
    /// An agent of the cluster: reports for its own node, expires sessions. No person's role includes it, and it includes none.
    Agent,
}

impl Role {
    /// The roles that a token can have.
    pub const OF_TOKENS: [Self; 4] = [Self::Viewer, Self::Client, Self::Operator, Self::Admin];

    /// True when this role includes `other`.
    #[must_use]
    pub fn includes(self, other: Self) -> bool {
        match self {
            Self::Admin => other != Self::Agent,
            Self::Operator => matches!(other, Self::Operator | Self::Client | Self::Viewer),
            Self::Viewer | Self::Client | Self::Agent => self == other,
        }
    }

    /// As people write it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Client => "client",
            Self::Operator => "operator",
            Self::Admin => "admin",
            Self::Agent => "agent",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.name())
    }
}

/// The text names no role that a token can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a role is viewer, client, operator or admin")]
pub struct UnknownRole;

impl FromStr for Role {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, UnknownRole> {
        Self::OF_TOKENS.into_iter().find(|role| role.name() == text).ok_or(UnknownRole)
    }
}
