//! Steps that wait for releases and connections, and releases that wait for steps.

use super::{Wait, inactive};
use crate::blocker::{Blocker, Subject};
use crate::change::{Change, StepRecord};
use crate::connection::{Attribution, Presence};
use crate::ids::NodeId;
use crate::in_flight::{InFlight, Stage};
use crate::message::{Cause, Remedy};
use crate::release::{Liveness, Release};
use crate::session::Incompatibility;
use crate::state::State;
use std::collections::BTreeSet;

impl Release {
    /// Why this step of a change has to wait for the release; `None` if it need not.
    fn blocks(&self, liveness: Liveness, change: &Change, record: &StepRecord) -> Option<Incompatibility> {
        // A release that does not run minds only what would keep it from starting again.
        let is_concerned = liveness != Liveness::Kept || record.requires_understanding();
        let problem = self.declaration.compatibility.problem_with(change, record).filter(|_| is_concerned);
        problem.filter(|problem| matches!(problem, Incompatibility::Needs { .. }) || !self.tolerates(change))
    }

    /// True when the change cannot break the release.
    #[must_use]
    pub fn tolerates(&self, change: &Change) -> bool {
        self.declaration.tolerates(&change.name, &change.files, change.footprint.as_ref())
    }
}

impl State {
    /// The releases and unknown connections that a preparing step waits for.
    pub(super) fn unready_releases<'a>(&'a self, flight: &InFlight) -> Vec<Wait<'a>> {
        let change = &self.changes[&flight.change];
        let record = &change.steps[flight.step];
        if !record.awaits_clients() && !record.is_rollback() {
            return Vec::new();
        }
        let (protected, name) = (self.protected_releases(), change.name.as_str());
        let of_release = |release: &'a Release| {
            let liveness = *protected.get(&release.id)?;
            Some(Wait {
                subject: Subject::Release,
                name: release.name.to_string(),
                cause: Cause::Release { liveness, problem: release.blocks(liveness, change, record)? },
                remedy: match record.is_rollback() {
                    true => Remedy::ReplaceOrResume { release: &release.name, change: name },
                    false if self.is_of_another_app(change, release) => {
                        Remedy::DeclareTables { release: &release.name }
                    }
                    false => Remedy::EndRelease { release: &release.name, liveness },
                },
                since: flight.since,
            })
        };
        let unknown = self.unknown_connections(change.id).filter(|_| record.requires_understanding());
        let unknown = unknown.map(|connections| Wait {
            subject: Subject::Connection,
            name: connections.login.to_string(),
            cause: Cause::UnknownConnection { nodes: self.nodes_with(connections).cloned().collect() },
            remedy: Remedy::AssignConnection { login: &connections.login, change: name },
            since: flight.since.max(connections.since),
        });
        self.releases.iter().filter_map(of_release).chain(unknown).collect()
    }

    /// True when only other applications know the change, so that the next release of this one will not know it either.
    fn is_of_another_app(&self, change: &Change, release: &Release) -> bool {
        let needs_it = |other: &&Release| other.declaration.compatibility.needs_any(&change.name, &change.files);
        let mut knowing = self.releases.iter().filter(needs_it).peekable();
        knowing.peek().is_some() && knowing.all(|other| other.name.app != release.name.app)
    }

    /// True for a step of a rollback that cannot be confirmed while a client needs the change.
    pub(crate) fn is_blocked_rollback(&self, flight: &InFlight) -> bool {
        let change = &self.changes[&flight.change];
        let mut sessions = self.unready_sessions.get(&flight.version).into_iter().flatten();
        matches!(flight.stage, Stage::Preparing { .. })
            && change.steps[flight.step].is_rollback()
            && (sessions.any(|id| self.sessions[id].compatibility.needs_any(&change.name, &change.files))
                || !self.unready_releases(flight).is_empty())
    }

    /// Whom a confirmed step would break on this node. They have connected since the node reported that it was ready.
    #[must_use]
    pub fn latecomers(&self, flight: &InFlight, node: NodeId) -> Vec<Blocker> {
        let change = &self.changes[&flight.change];
        let record = &change.steps[flight.step];
        if !record.requires_understanding() && !record.is_rollback() {
            return Vec::new();
        }
        let here = self.connections.iter().filter(|seen| seen.nodes.get(&node) == Some(&Presence::Seen));
        let names: BTreeSet<String> = here
            .flat_map(|seen| match self.attribution(&seen.login) {
                Attribution::Releases(releases) => {
                    releases.iter().map(|release| release.name.to_string()).collect()
                }
                Attribution::Unknown | Attribution::Ignored => vec![seen.login.to_string()],
            })
            .collect();
        self.unready_releases(flight)
            .into_iter()
            .filter(|wait| names.contains(&wait.name))
            .map(Blocker::from)
            .collect()
    }

    /// The unfinished changes that wait, or will wait, for a release.
    pub fn changes_blocked_by(&self, release: &Release, liveness: Liveness) -> impl Iterator<Item = &Change> {
        self.unfinished_changes().filter(move |change| {
            let mut left = change.steps.iter().filter(|record| record.is_unfinished());
            left.any(|record| release.blocks(liveness, change, record).is_some())
        })
    }

    /// Why a release must not be started now. Empty: all that it needs is on every node, and nothing breaks it.
    #[must_use]
    pub fn start_blockers(&self, release: &Release) -> Vec<Blocker> {
        self.start_waits(release).map(Blocker::from).collect()
    }

    pub(crate) fn start_waits<'a>(&'a self, release: &'a Release) -> impl Iterator<Item = Wait<'a>> {
        let compatibility = &release.declaration.compatibility;
        let of_change = |name: &'a String, cause, remedy| {
            let change = self.change_named(name);
            let subject = change.map_or(Subject::Cluster, |change| Subject::Change(change.id));
            Wait {
                subject,
                name: name.clone(),
                cause,
                remedy,
                since: change.map_or(release.since, Change::moved_at),
            }
        };
        // All files of an upgrade make one blocker.
        let mut reported = BTreeSet::new();
        let missing = compatibility.needs.iter().filter_map(move |name| match self.change_named(name) {
            None => Some(of_change(name, Cause::NotSubmitted { change: name.clone() }, Remedy::Apply)),
            Some(change) if change.is_usable() && !change.is_being_undone() => None,
            Some(Change { id, name, .. }) => reported
                .insert(*id)
                .then(|| of_change(name, Cause::NotInEffect, Remedy::ShowChange { change: name })),
        });
        let partly_known = self.partly_known_upgrades(compatibility);
        let partly_known =
            partly_known.filter(|(upgrade, _)| !release.tolerates(upgrade)).map(move |(upgrade, file)| {
                let cause = Cause::KnowsPartOfUpgrade { file: file.name.clone() };
                of_change(&upgrade.name, cause, Remedy::RollBack { change: &upgrade.name })
            });
        let breaking = self.breaking_changes(compatibility).filter(|change| !release.tolerates(change));
        let mut breaking: Vec<&String> = breaking.map(|change| &change.name).collect();
        breaking.sort();
        breaking.dedup();
        let breaking =
            breaking.into_iter().map(move |change| of_change(change, Cause::Breaks, Remedy::RollBack { change }));
        let doubt = self.doubt().map(|doubt| Wait {
            subject: Subject::Cluster,
            name: "cluster".to_owned(),
            cause: Cause::Unproved { doubt },
            remedy: Remedy::Why,
            since: self.clock,
        });
        missing.chain(partly_known).chain(breaking).chain(self.nodes.values().filter_map(inactive)).chain(doubt)
    }
}
