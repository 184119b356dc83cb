//! Releases and connections.

use lockstep_core::change::{StepRecord, StepStatus};
use lockstep_core::connection::{Attribution, Connections};
use lockstep_core::release::{Liveness, Mark, Release};
use lockstep_core::{LogIndex, State};
use lockstep_planner::bookkeeping::replaced_version_table;
use lockstep_presentation::sentence;
use lockstep_proto::view;
use std::collections::{BTreeMap, BTreeSet};

/// What it takes to show releases, gathered once for all of them.
pub(crate) struct Releases<'a> {
    state: &'a State,
    protected: BTreeMap<LogIndex, Liveness>,
    nodes: BTreeMap<LogIndex, BTreeSet<&'a String>>,
    /// By application and version.
    sessions: BTreeMap<(&'a String, &'a String), u64>,
}

impl<'a> Releases<'a> {
    pub(crate) fn of(state: &'a State) -> Self {
        let mut this = Self {
            state,
            protected: state.protected_releases(),
            nodes: BTreeMap::new(),
            sessions: BTreeMap::new(),
        };
        for connections in state.connections() {
            for release in releases_of(&state.attribution(&connections.login)) {
                this.nodes.entry(release.id).or_default().extend(state.nodes_with(connections));
            }
        }
        for key in state.sessions().values().filter_map(|session| Some((&session.app, session.release.as_ref()?)))
        {
            *this.sessions.entry(key).or_default() += 1;
        }
        this
    }

    pub(crate) fn show(&self, release: &Release) -> view::Release {
        let sessions = self.sessions.get(&(&release.name.app, &release.name.version)).copied().unwrap_or(0);
        let liveness =
            if sessions > 0 { Some(Liveness::Running) } else { self.protected.get(&release.id).copied() };
        let blocked = liveness.into_iter().flat_map(|liveness| self.state.changes_blocked_by(release, liveness));
        view::Release {
            name: release.name.clone(),
            declaration: release.declaration.clone(),
            mark: release.mark,
            liveness,
            since: release.since,
            nodes: self.nodes.get(&release.id).into_iter().flatten().copied().cloned().collect(),
            sessions,
            blocks: blocked.map(|change| change.name.clone()).collect(),
            start_revision: release.started_at.filter(|_| release.declared_by.is_none()).map(|index| index.0),
        }
    }
}

/// Alembic's table has only the newest version, and some applications refuse to start unless it is their own. Only the operator knows
/// whether this one does.
pub(crate) fn replaced_version(state: &State, release: &Release) -> Option<view::Warning> {
    // A change that only adopts migrations has no files by which a release could know it.
    let changes =
        state.changes().values().filter(|change| change.is_upgrade() || change.steps[0].step.ahead.is_none());
    let (change, table) = changes.rev().find_map(|change| {
        let is_settled = |record: &&StepRecord| matches!(record.status, StepStatus::Settled { .. });
        let mut settled = change.steps.iter().rev().filter(is_settled);
        let (last, table) = settled.find_map(|record| Some((record, replaced_version_table(&record.step)?)))?;
        last.rollback_of.is_none().then_some((change, table))
    })?;
    if release.declaration.compatibility.knows_all(&change.name, &change.files) {
        return None;
    }
    let message = format!(
        "{} has written a newer version into {table}: if {} checks it, it cannot start",
        change.name, release.name
    );
    let remedy = "keep its running processes alive, or roll the newer release back first";
    Some(view::Warning::new("version_replaced", &message, remedy))
}

/// A release that has left is about to come back, and no step would wait for it. Agents cannot always see its connections, and only an
/// operator can record that it runs.
pub(crate) fn unprotected(state: &State, release: &Release) -> Option<view::Warning> {
    let has_run = release.started_at.is_some() || release.mark == Some(Mark::Retired);
    let change = state.changes_blocked_by(release, Liveness::Kept).next().filter(|_| has_run)?;
    if state.protected_releases().contains_key(&release.id) {
        return None;
    }
    let name = &release.name;
    let message =
        format!("{name} counts as gone, so the remaining steps of {} can break it while it runs", change.name);
    Some(view::Warning::new("release_unprotected", message, sentence!(RecordReturn { name })))
}

fn releases_of<'a, 'b>(attribution: &'b Attribution<'a>) -> &'b [&'a Release] {
    if let Attribution::Releases(releases) = attribution { releases } else { &[] }
}

pub(crate) fn connections(state: &State) -> view::ConnectionList {
    let show = |connections: &Connections| {
        let attribution = state.attribution(&connections.login);
        view::Connections {
            login: connections.login.clone(),
            nodes: state.nodes_with(connections).cloned().collect(),
            since: connections.since,
            releases: releases_of(&attribution).iter().map(|release| release.name.clone()).collect(),
            is_ignored: attribution == Attribution::Ignored,
            is_quiet: connections.is_quiet(),
        }
    };
    let mapped = state
        .releases()
        .iter()
        .flat_map(|release| release.declaration.logins.iter().zip(std::iter::repeat(Some(&release.name))));
    let rules = mapped.chain(state.ignored_logins().iter().map(|pattern| (pattern, None)));
    view::ConnectionList {
        connections: state.connections().iter().map(show).collect(),
        rules: rules
            .map(|(pattern, release)| view::ConnectionRule { pattern: pattern.clone(), release: release.cloned() })
            .collect(),
    }
}
