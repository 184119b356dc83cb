//! Clients as the databases see them: who is connected, and to which release that belongs.

use crate::drift::matches;
use crate::ids::{ChangeId, NodeId, Timestamp};
use crate::release::{Mark, Release, ReleaseName};
use crate::state::State;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// How many patterns of connections one release can have, and how many can be ignored.
pub const PATTERNS_MAX: usize = 200;

/// What a database knows of a connection. In a pattern, `*` stands for any text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Login {
    /// The database user.
    pub user: String,
    /// `application_name` on PostgreSQL, the attribute `program_name` on MariaDB and MySQL. Empty: none, or not visible.
    pub application: String,
}

impl Login {
    /// The pattern for any user, or any application name.
    pub const ANY: &str = "*";

    /// The pattern of all connections of a database user.
    #[must_use]
    pub fn of_user(user: &str) -> Self {
        Self { user: user.to_owned(), application: Self::ANY.to_owned() }
    }

    /// The user, if this pattern is [that of one](Self::of_user).
    #[must_use]
    pub fn whole_user(&self) -> Option<&String> {
        (self.application == Self::ANY && !self.user.contains('*')).then_some(&self.user)
    }

    /// How closely this pattern describes a login: an application name says more than a user. `None` if it does not match.
    fn fit(&self, login: &Self) -> Option<Fit> {
        let is_match = matches(&self.user, &login.user) && matches(&self.application, &login.application);
        is_match.then_some(if self.application == Self::ANY { Fit::User } else { Fit::Application })
    }

    /// As options of `lockstep connection`.
    pub(crate) fn options(&self) -> String {
        let option = |name, value: &str| format!("--{name}={}", crate::message::quoted(value));
        match self.application.as_str() {
            "" => option("user", &self.user),
            application => format!("{} {}", option("user", &self.user), option("application", application)),
        }
    }
}

impl fmt::Display for Login {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.application.as_str() {
            "" | Self::ANY => write!(formatter, "user {}", self.user),
            application => write!(formatter, "user {} ({application})", self.user),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    User,
    Application,
}

impl Release {
    /// How closely the release describes a login. Its own name counts only if an operator has added it, since any client can declare one,
    /// and only with one of its users, if it has any.
    fn fit(&self, login: &Login) -> Option<Fit> {
        let patterns = &self.declaration.logins;
        let fit = patterns.iter().filter_map(|pattern| pattern.fit(login)).max();
        let is_named = login.application.split_once('/') == Some((&self.name.app, &self.name.version));
        let is_its_user = fit.is_some() || patterns.iter().all(|pattern| pattern.application != Login::ANY);
        if is_named && is_its_user && self.declared_by.is_none() { Some(Fit::Application) } else { fit }
    }
}

/// The connections with one login that nodes have seen lately.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connections {
    pub login: Login,
    /// Never empty.
    pub nodes: BTreeMap<NodeId, Presence>,
    /// When the first node saw them.
    pub since: Timestamp,
}

impl Connections {
    /// True when no node sees them any more, and an operator has to confirm that they are gone.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        self.nodes.values().all(|presence| *presence == Presence::Quiet)
    }
}

/// What one node knows of a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Presence {
    /// It is connected, or was a short while ago.
    Seen,
    /// It has not been seen for a while, but might connect between two looks.
    Quiet,
    /// It has left. Only reported, never stored.
    Gone,
}

/// Whose connections they are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attribution<'a> {
    /// Of one of these releases; of several if they share a user. Never empty.
    Releases(Vec<&'a Release>),
    /// An operator has said that no step needs to wait for them.
    Ignored,
    /// Nobody knows, so they know no change.
    Unknown,
}

/// What an operator says about the connections that match a pattern.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Assignment {
    /// They belong to this release.
    Release(ReleaseName),
    /// No step waits for them.
    Ignored,
    /// The pattern is removed, wherever it stands.
    Nobody,
}

/// What an operator lets one change pass.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Override {
    /// The unknown connections that there were then. Later ones block the change again.
    pub logins: BTreeSet<Login>,
    /// True: also statements that still name what the change removes.
    pub statements: bool,
}

impl State {
    /// Everybody whom nodes have seen lately, by login.
    #[must_use]
    pub fn connections(&self) -> &[Connections] {
        &self.connections
    }

    /// Patterns of the connections that no step waits for.
    #[must_use]
    pub fn ignored_logins(&self) -> &BTreeSet<Login> {
        &self.ignored_logins
    }

    /// What an operator lets this change pass.
    #[must_use]
    pub fn override_of(&self, change: ChangeId) -> Option<&Override> {
        self.overrides.get(&change)
    }

    /// Whose connections these are. Within each application the closest fit decides; a pattern that ignores wins over an equally close one.
    #[must_use]
    pub fn attribution(&self, login: &Login) -> Attribution<'_> {
        let fitting: Vec<(&Release, Fit)> =
            self.releases.iter().filter_map(|release| Some((release, release.fit(login)?))).collect();
        let ignoring = self.ignored_logins.iter().filter_map(|pattern| pattern.fit(login)).max();
        let is_closest = |(release, fit): &&(&Release, Fit)| {
            Some(*fit) > ignoring
                && !fitting.iter().any(|(other, closer)| other.name.app == release.name.app && closer > fit)
        };
        let closest = fitting.iter().filter(is_closest).map(|(release, _)| *release);
        let (retired, others): (Vec<_>, Vec<_>) = closest.partition(|release| release.mark == Some(Mark::Retired));
        match if others.is_empty() { retired } else { others } {
            releases if !releases.is_empty() => Attribution::Releases(releases),
            _ if ignoring.is_some() => Attribution::Ignored,
            _ => Attribution::Unknown,
        }
    }

    /// The unknown connections that no operator has let this change pass.
    pub fn unknown_connections(&self, change: ChangeId) -> impl Iterator<Item = &Connections> {
        let passed = self.override_of(change);
        self.connections.iter().filter(move |Connections { login, .. }| {
            self.attribution(login) == Attribution::Unknown
                && passed.is_none_or(|passed| !passed.logins.contains(login))
        })
    }

    /// The names of the nodes that have seen them.
    pub fn nodes_with<'a>(&'a self, connections: &'a Connections) -> impl Iterator<Item = &'a String> {
        connections.nodes.keys().filter_map(|id| self.nodes.get(id)).map(|node| &node.name)
    }
}
