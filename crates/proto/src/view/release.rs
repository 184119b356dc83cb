//! Views of releases and connections.

use super::Warning;
use lockstep_core::Timestamp;
use lockstep_core::blocker::Blocker;
use lockstep_core::connection::Login;
use lockstep_core::release::{Declaration, Liveness, Mark, ReleaseName};
use serde::{Deserialize, Serialize};

/// One build of an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// Application and version of the release.
    #[serde(flatten)]
    pub name: ReleaseName,
    /// What it knows, and how it is recognised.
    pub declaration: Declaration,
    /// `None` before it has a mark, and after another release has replaced it.
    pub mark: Option<Mark>,
    /// Why steps wait for it; `None`: they do not.
    pub liveness: Option<Liveness>,
    /// When it was added, first seen, or last marked.
    pub since: Timestamp,
    /// Names of the nodes that have seen it lately.
    pub nodes: Vec<String>,
    /// How many sessions it has.
    pub sessions: u64,
    /// Names of the unfinished changes that wait, or will wait, for it.
    pub blocks: Vec<String>,
    /// The revision at which it first ran or was last deployed. `None` if it has not run, or if only its sessions have declared it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_revision: Option<u64>,
}

/// Whether a release may start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    /// Application and version of the release.
    pub release: ReleaseName,
    /// None: it may.
    pub blockers: Vec<Blocker>,
    /// Databases that the answer does not cover: they have not joined, are catching up, parked or quarantined, or lack objects.
    pub warnings: Vec<Warning>,
}

/// The connections with one login that nodes have seen lately.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connections {
    /// The login that these connections use.
    #[serde(flatten)]
    pub login: Login,
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// When the first node saw them.
    pub since: Timestamp,
    /// The releases that they may belong to.
    pub releases: Vec<ReleaseName>,
    /// True: no step waits for them.
    pub is_ignored: bool,
    /// True: no node sees them any more, and an operator has to confirm that they are gone.
    pub is_quiet: bool,
}

impl Connections {
    /// True when they block every step that would break an old release.
    #[must_use]
    pub fn are_unknown(&self) -> bool {
        self.releases.is_empty() && !self.is_ignored
    }
}

/// A pattern, and whose connections match it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionRule {
    /// The logins that the rule matches.
    pub pattern: Login,
    /// `None`: they are ignored.
    pub release: Option<ReleaseName>,
}

/// Who is connected, and the patterns that operators have set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionList {
    /// One entry for each login.
    pub connections: Vec<Connections>,
    /// Those of releases first.
    pub rules: Vec<ConnectionRule>,
}
