//! Sessions: the leases of application clients.

use crate::ids::{SessionId, Timestamp, Version};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What a client release can run on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compatibility {
    /// Names of changes that the release cannot run without. It is refused until they are
    /// [usable](crate::change::Change::is_usable), and it blocks their rollback.
    #[serde(default)]
    pub needs: BTreeSet<String>,
    /// Names of changes whose old *and* new form the release can use, whichever is announced.
    #[serde(default)]
    pub understands: BTreeSet<String>,
    /// Saves listing old changes: the release uses nothing that a change removes whose name sorts up to this one, byte by byte.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub knows_up_to: Option<String>,
}

impl Compatibility {
    /// True when the release can do without what this change removes.
    #[must_use]
    pub fn knows(&self, change: &str) -> bool {
        let is_old = self.knows_up_to.as_deref().is_some_and(|newest| change <= newest);
        is_old || self.understands.contains(change) || self.needs.contains(change)
    }

    /// All changes that it names.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.needs.iter().chain(&self.understands).chain(&self.knows_up_to)
    }
}

/// Why a client cannot run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "problem", rename_all = "snake_case")]
pub enum Incompatibility {
    /// A change that it needs is not in effect, or is about to be rolled back.
    #[error("it needs change {change} to be in effect")]
    Needs {
        /// Name of the change.
        change: String,
    },
    /// A change that it does not name removes something, or switches clients to something else.
    #[error("it is not compatible with change {change}")]
    DoesNotUnderstand {
        /// Name of the change.
        change: String,
    },
}

/// A client's lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    /// Log index of its opening.
    pub id: SessionId,
    /// The name of the identity that opened it; nobody else with the role *client* may use it.
    #[serde(default)]
    pub owner: String,
    /// The application, e.g. `shop`.
    pub app: String,
    /// The process, e.g. a host name with a process id.
    pub instance: String,
    /// The version of the application's release, if the client has named it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// What it can run on.
    pub compatibility: Compatibility,
    /// The newest version that it has acknowledged.
    pub acknowledged: Version,
    /// How long the lease lasts after a renewal, in milliseconds.
    pub ttl_ms: u64,
    /// True: the client goes on when it cannot renew its lease, so that the session never expires by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub carries_on: bool,
    /// When it was opened.
    pub opened_at: Timestamp,
    /// Moves with every command of the client itself; an Expire that saw another value is void.
    pub renew_counter: u64,
    /// Set when an operator evicts it: it is not renewed any more, and gone when its lease has expired.
    #[serde(default)]
    pub eviction: Option<Eviction>,
}

/// An operator's order to let a session go.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Eviction {
    /// Why; the client is told.
    pub reason: String,
    pub by: String,
    pub at: Timestamp,
}

impl Session {
    /// `app/instance`, as operators see it.
    #[must_use]
    pub fn title(&self) -> String {
        format!("{}/{}", self.app, self.instance)
    }

    /// About how much memory it takes: its texts, and what each of them and the session itself need beside.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        const BESIDE_SESSION: usize = 512;
        const BESIDE_NAME: usize = 64;
        let names = self.compatibility.names().map(|name| name.len() + BESIDE_NAME).sum::<usize>();
        let release = self.release.as_ref().map_or(0, String::len);
        (BESIDE_SESSION + self.owner.len() + self.app.len() + self.instance.len() + release + names) as u64
    }

    /// Whether both are sessions of one process, or of one that was started in its place.
    pub(crate) fn is_same_instance(&self, other: &Self) -> bool {
        (&self.owner, &self.app, &self.instance) == (&other.owner, &other.app, &other.instance)
    }
}

/// The shortest lease, in milliseconds: below it a busy client cannot renew in time.
pub const TTL_MIN_MS: u64 = 1_000;

/// The longest lease, in milliseconds: a dead client holds the next step for that long.
pub const TTL_MAX_MS: u64 = 60 * 60 * 1_000;

/// The longest name of an application, an instance or an understood change, in bytes.
pub const NAME_BYTES_MAX: usize = crate::change::NAME_BYTES_MAX;

/// How many changes a client can name.
pub const UNDERSTANDS_MAX: usize = 1_000;

/// How many bytes their names have together at most. Every agent keeps them for every session.
pub const UNDERSTANDS_BYTES_MAX: usize = 32 * 1024;

/// How many sessions one identity can have.
pub const SESSIONS_PER_OWNER_MAX: u64 = 100_000;

/// How much memory the sessions of one identity can take on every agent, in bytes as [`Session::bytes`] counts them: 30,000 sessions that
/// name 20 changes each, or 700 of the largest.
pub const BYTES_PER_OWNER_MAX: u64 = 64 * 1024 * 1024;

/// What the sessions of one identity take together. Kept as they come and go, so that opening one does not look at all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// How many there are.
    pub sessions: u64,
    /// The sum of [`Session::bytes`].
    pub bytes: u64,
}

impl Usage {
    /// With one session more.
    #[must_use]
    pub fn with(self, session: &Session) -> Self {
        Self { sessions: self.sessions + 1, bytes: self.bytes + session.bytes() }
    }

    /// With that session less.
    #[must_use]
    pub fn without(self, session: &Session) -> Self {
        Self { sessions: self.sessions.saturating_sub(1), bytes: self.bytes.saturating_sub(session.bytes()) }
    }
}
