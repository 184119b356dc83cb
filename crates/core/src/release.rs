//! Releases: builds of an application, the changes that each knows, and which of them a step must not break.

use crate::change::NAME_BYTES_MAX;
use crate::connection::{Attribution, Login};
use crate::footprint::Footprint;
use crate::ids::{LogIndex, Timestamp};
use crate::session::Compatibility;
use crate::state::State;
use crate::upgrade::UpgradeFile;
use derive_more::Display;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// How many releases of one application are remembered. The oldest that no step would wait for is forgotten first.
pub const RELEASES_PER_APP_MAX: usize = 50;

/// How many of the releases that operators have added are remembered.
pub const RELEASES_MAX: usize = 2_000;

/// How many of those that the sessions of one identity have declared.
pub const RELEASES_PER_CLIENT_MAX: usize = 100;

/// The size of all names of tables that one release declares.
pub const USES_BYTES_MAX: usize = 16 * 1_024;

/// The longest reservation, in milliseconds.
pub const RESERVATION_MAX_MS: u64 = 24 * 60 * 60 * 1_000;

/// Identifies a release.
#[derive(Clone, Debug, Display, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[display("{app} {version}")]
pub struct ReleaseName {
    /// The application, e.g. `shop`.
    pub app: String,
    /// Its build, e.g. `1.42`. Versions are never compared with each other.
    pub version: String,
}

impl ReleaseName {
    /// True when both parts can be typed in a shell without quotes.
    pub(crate) fn is_valid(&self) -> bool {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.+".contains(&byte);
        [&self.app, &self.version].iter().all(|part| {
            (1..=NAME_BYTES_MAX).contains(&part.len()) && !part.starts_with('-') && part.bytes().all(is_plain)
        })
    }
}

/// What a pipeline or an operator says about a release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declaration {
    /// What it can run on.
    pub compatibility: Compatibility,
    /// Patterns of its database connections. Those whose application name is `APP/VERSION` need none.
    pub logins: BTreeSet<Login>,
    /// How long no node may have seen it before it counts as gone, in milliseconds. `None`: as each agent is configured.
    pub gone_after_ms: Option<u64>,
    /// While it is the newest release of its application, this many earlier ones must remain able to run.
    pub keeps: u32,
    /// All tables and views that it uses, with or without their schema. Empty: it may use any.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub uses: BTreeSet<String>,
}

impl Declaration {
    /// Of a release that keeps the one before it.
    #[must_use]
    pub fn new(compatibility: Compatibility) -> Self {
        Self { compatibility, logins: BTreeSet::new(), gone_after_ms: None, keeps: 1, uses: BTreeSet::new() }
    }

    /// True when the change cannot break the release: the release knows it, or uses nothing that it alters. `files` is empty unless
    /// the change is an upgrade.
    #[must_use]
    pub fn tolerates(&self, change: &str, files: &[UpgradeFile], footprint: Option<&Footprint>) -> bool {
        let is_spared = !self.uses.is_empty() && footprint.is_some_and(|footprint| footprint.spares(&self.uses));
        is_spared || self.compatibility.knows_all(change, files)
    }
}

/// What a pipeline or an operator has last recorded of a release.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[display(rename_all = "snake_case")]
pub enum Mark {
    /// It runs until another release of its application is deployed.
    Deployed,
    /// It runs beside the others until it is retired, as a mobile application or a batch job does.
    Released,
    /// It is gone, and nobody will roll back to it.
    Retired,
}

/// One build of an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// Log index at which it was added.
    pub id: LogIndex,
    /// Unique.
    pub name: ReleaseName,
    /// What it knows, and how it is recognised.
    pub declaration: Declaration,
    /// The identity whose session declared it; `None` if an operator added it.
    pub declared_by: Option<String>,
    /// `None` before it has a mark, and after another release has replaced it.
    pub mark: Option<Mark>,
    /// When it was added, first seen, or last marked.
    pub since: Timestamp,
    /// Log index at which it first ran or was last deployed. This orders the releases of an application.
    pub started_at: Option<LogIndex>,
    /// No step may break it before this time, unless it gets a mark earlier.
    pub reserved_until: Option<Timestamp>,
}

/// Why steps wait for a release. The strongest evidence comes first.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[display(rename_all = "snake_case")]
pub enum Liveness {
    /// A process of it has a session, or a node has seen its connections lately.
    Running,
    /// See [`Mark::Deployed`].
    Deployed,
    /// See [`Mark::Released`].
    Released,
    /// It is about to start.
    Reserved,
    /// No node has seen it lately, but no counter of the server proves that it is gone.
    Unconfirmed,
    /// It is one of the last releases of its application: somebody may roll back to it.
    Kept,
}

impl Release {
    /// A client cannot push releases that others have added out of their order.
    pub(crate) fn lineage(&self) -> (&String, &Option<String>) {
        (&self.name.app, &self.declared_by)
    }

    /// It is known to run.
    pub(crate) fn note_start(&mut self, index: LogIndex, at: Timestamp) {
        if self.started_at.is_none() && self.mark.is_none() {
            (self.started_at, self.since) = (Some(index), at);
        }
    }
}

impl State {
    /// All releases, in the order in which they were added.
    #[must_use]
    pub fn releases(&self) -> &[Release] {
        &self.releases
    }

    /// The release with this name.
    #[must_use]
    pub fn release_named(&self, name: &ReleaseName) -> Option<&Release> {
        self.releases.iter().find(|release| release.name == *name)
    }

    /// The releases that steps wait for, by id. Sessions are left out: each of them blocks by itself.
    #[must_use]
    pub fn protected_releases(&self) -> BTreeMap<LogIndex, Liveness> {
        let mut protected = BTreeMap::new();
        let mut note = |release: &Release, liveness: Liveness| {
            let known = protected.entry(release.id).or_insert(liveness);
            *known = liveness.min(*known);
        };
        for connections in &self.connections {
            if let Attribution::Releases(releases) = self.attribution(&connections.login) {
                let liveness = if connections.is_quiet() { Liveness::Unconfirmed } else { Liveness::Running };
                releases.into_iter().for_each(|release| note(release, liveness));
            }
        }
        for release in &self.releases {
            match release.mark {
                Some(Mark::Deployed) => note(release, Liveness::Deployed),
                Some(Mark::Released) => note(release, Liveness::Released),
                Some(Mark::Retired) | None => {}
            }
            if release.reserved_until.is_some() {
                note(release, Liveness::Reserved);
            }
        }
        let mut lineages: BTreeMap<_, Vec<&Release>> = BTreeMap::new();
        self.started_releases().for_each(|release| lineages.entry(release.lineage()).or_default().push(release));
        for releases in lineages.values() {
            let last = releases.iter().take((releases[0].declaration.keeps as usize).saturating_add(1));
            last.filter(|release| release.mark != Some(Mark::Retired))
                .for_each(|release| note(release, Liveness::Kept));
        }
        protected
    }

    /// The release that an application would be rolled back to: the one that ran before its newest.
    #[must_use]
    pub fn previous_release(&self, app: &str) -> Option<&Release> {
        let (added, declared): (Vec<_>, Vec<_>) = self
            .started_releases()
            .filter(|release| release.name.app == app)
            .partition(|release| release.declared_by.is_none());
        if added.is_empty() { declared } else { added }.get(1).copied()
    }

    /// Newest first.
    fn started_releases(&self) -> impl Iterator<Item = &Release> {
        let mut started: Vec<&Release> =
            self.releases.iter().filter(|release| release.started_at.is_some()).collect();
        started.sort_by_key(|release| Reverse(release.started_at));
        started.into_iter()
    }
}
