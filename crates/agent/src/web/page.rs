//! The status page: what `lockstep cluster why`, `cluster status` and `change show` tell, with the blockers first. Read-only.

use crate::view::{self, Surroundings};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use lockstep_core::blocker::Blocker;
use lockstep_core::change::{Status, StepRecord, StepStatus};
use lockstep_core::node;
use lockstep_core::step::Action;
use lockstep_core::{State, Timestamp};
use lockstep_proto::view::{Change, ChangeSummary, ClusterStatus, Gate, Health, Member, duration, printable, who};
use maud::{DOCTYPE, Markup, html};

pub(super) const STYLE: &str = include_str!("assets/style.css");
/// Replaces the page's contents every other second, so that it is live.
pub(super) const SCRIPT: &str = include_str!("assets/live.js");

/// Changes that the first page lists, newest first.
const CHANGES_SHOWN_MAX: usize = 50;
/// Blockers of one step that are listed.
const BLOCKERS_SHOWN_MAX: usize = 20;

/// Shown as it is now, by nobody's frame, and with nothing from elsewhere.
pub(super) fn respond(page: &Markup) -> Response {
    let headers = [
        (header::CACHE_CONTROL, "no-store"),
        (
            header::CONTENT_SECURITY_POLICY,
            "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
        ),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
    ];
    (headers, page.0.clone()).into_response()
}

fn layout(title: &str, contents: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Lockstep" }
                link rel="stylesheet" href="/style.css";
                script src="/live.js" defer {}
            }
            body {
                main { (contents) }
                footer #age role="status" {}
            }
        }
    }
}

/// The whole cluster.
pub(super) fn overview(state: &State, around: &Surroundings) -> Markup {
    let Some(status) = view::cluster::status(state, around).and_then(|status| printable(status).ok()) else {
        return layout("no cluster", &html! { h1 { "This agent is not yet a member of a cluster" } });
    };
    let newest = state.changes().values().rev().take(CHANGES_SHOWN_MAX);
    let changes: Vec<ChangeSummary> =
        newest.filter_map(|change| printable(view::change::summary(state, change)).ok()).collect();
    let title = if status.gates.iter().any(|gate| gate.is_blocked) { "BLOCKED" } else { "cluster" };
    layout(
        title,
        &html! {
            (headline(&status))
            (waiting(status.gates.first()))
            @for gate in status.gates.iter().take(CHANGES_SHOWN_MAX).skip(1) { (waiting(Some(gate))) }
            (warnings(&status))
            h2 { "Nodes" }
            (members(&status.members))
            h2 { "Changes" }
            (list(&changes, around.now))
            @if state.changes().len() > changes.len() {
                p.faint { "The newest " (changes.len()) " of " (state.changes().len()) ". All: " code { "lockstep change list" } }
            }
        },
    )
}

fn headline(status: &ClusterStatus) -> Markup {
    let name = |id| status.agent_name(id);
    let is_told_another = !status.settled.holds(status.announced_version);
    html! {
        header {
            h1 { "Version " (status.settled) " settled" @if is_told_another { small { ", clients use " (status.announced_version) } } }
            p.faint {
                (status.engine) " · " "nodes: " (status.members.len()) " · client sessions: " (status.sessions) " · "
                @match status.leader.and_then(name) {
                    Some(leader) => { "leader " (leader) }
                    None => strong.bad { "no leader: the cluster accepts nothing" }
                }
                " · seen by " (name(status.this_agent).unwrap_or("this agent"))
            }
        }
    }
}

/// What the next step waits for.
fn waiting(gate: Option<&Gate>) -> Markup {
    let Some(Gate { gate, is_blocked, now }) = gate else {
        return html! { section.calm { h2 { "Nothing is waiting" } } };
    };
    let shown = &gate.blockers[..gate.blockers.len().min(BLOCKERS_SHOWN_MAX)];
    html! {
        section.blocked[*is_blocked].waiting[!is_blocked] {
            h2 {
                a href=(link(&gate.change_name)) { (gate.change_name) }
                ": " (gate.stage.replace('_', " ")) " for " (age(gate.since, *now))
                @if *is_blocked { " " strong { "BLOCKED" } }
            }
            p { "Step " (gate.step + 1) ": " (gate.step_name) @if let Some(version) = gate.version { " (version " (version) ")" } }
            @if !shown.is_empty() {
                table {
                    thead { tr { th { "Blocked by" } th { "For" } th { "Why, and what to do" } } }
                    tbody { @for blocker in shown { (blocker_row(blocker, *now)) } }
                }
            }
            @if gate.blockers.len() > shown.len() {
                p { "and " (gate.blockers.len() - shown.len()) " more: " code { "lockstep cluster why -o json" } }
            }
        }
    }
}

fn blocker_row(blocker: &Blocker, now: Timestamp) -> Markup {
    html! {
        tr {
            td { strong { (who(blocker)) } }
            td { (age(blocker.since, now)) }
            td { (blocker.reason) @if !blocker.remedy.is_empty() { p.remedy { "→ " (blocker.remedy) } } }
        }
    }
}

fn warnings(status: &ClusterStatus) -> Markup {
    html! {
        @if !status.warnings.is_empty() {
            section.waiting {
                h2 { "Warnings" }
                ul { @for warning in &status.warnings { li { (warning.message) p.remedy { "→ " (warning.remedy) } } } }
            }
        }
    }
}

fn members(members: &[Member]) -> Markup {
    html! {
        table {
            thead { tr { th { "Node" } th { "State" } th { "Version" } th { "Agent" } th { "Doing" } } }
            tbody {
                @for member in members {
                    @let (state_class, state) = node_state(&member.node);
                    tr {
                        td { strong { (member.node.name) } @if member.agent.name != member.node.name { span.faint { " on " (member.agent.name) } } @if member.is_leader { span.faint { " leader" } } }
                        td class=(state_class) { (state) }
                        td { (member.node.position) }
                        td class=(health_class(member.health)) {
                            (member.health.name())
                            @if !member.health_message.is_empty() { ": " (member.health_message) }
                        }
                        td {
                            @for progress in &member.progress { div { (progress) } }
                            @if let Some(lag) = member.replication_lag_ms { p.faint { (duration(lag)) " behind its primary" } }
                        }
                    }
                }
            }
        }
    }
}

fn node_state(node: &node::Node) -> (&'static str, &'static str) {
    match node.status {
        node::Status::Active if node.drift.is_some() => ("bad", "drift"),
        node::Status::Active => ("good", "active"),
        node::Status::CatchingUp { .. } => ("care", "catching up"),
        node::Status::Quarantined { .. } => ("bad", "quarantined"),
    }
}

fn health_class(health: Health) -> &'static str {
    match health {
        Health::Healthy => "good",
        Health::Degraded => "care",
        Health::Unreachable => "bad",
        Health::Unknown => "faint",
    }
}

fn list(changes: &[ChangeSummary], now: Timestamp) -> Markup {
    html! {
        @if changes.is_empty() {
            p.faint { "None yet: " code { "lockstep change apply migrations/" } }
        } @else {
            table {
                thead { tr { th { "Change" } th { "Status" } th { "Steps" } th { "Submitted" } } }
                tbody {
                    @for change in changes {
                        tr {
                            td { a href=(link(&change.name)) { (change.name) } @if !change.description.is_empty() { p.faint { (change.description) } } }
                            td class=(status_class(change.status)) { (words(change.status, change.is_held)) }
                            td { (change.steps_settled) "/" (change.steps_total) }
                            td { (age(change.submitted_at, now)) " ago by " (change.submitted_by) }
                        }
                    }
                }
            }
        }
    }
}

fn words(status: Status, is_held: bool) -> String {
    let name = status.name().replace('_', " ");
    if is_held && !status.is_final() { format!("{name}, paused") } else { name }
}

fn status_class(status: Status) -> &'static str {
    match status {
        Status::Settled => "good",
        Status::Queued => "faint",
        Status::AwaitingApproval
        | Status::Running
        | Status::Housekeeping
        | Status::RolledBack
        | Status::Accepted => "care",
        Status::Reverting | Status::Reverted | Status::Cancelled => "bad",
    }
}

/// One change; `None` when there is none of this name.
pub(super) fn change(state: &State, name: &str, around: &Surroundings) -> Option<Markup> {
    let Change { change, status, gate, progress, .. } =
        printable(view::change::change(state, name, around)?).ok()?;
    let contents = html! {
        nav { a href="/" { "← cluster" } }
        header {
            h1 { (change.name) " " small class=(status_class(status)) { (words(status, change.is_held())) } }
            p { (change.description) }
            p.faint { "submitted " (age(change.submitted_at, around.now)) " ago by " (change.submitted_by) }
            @for hold in change.holds.values() { p.care { "paused by " (hold.by) ": " (hold.reason) } }
        }
        @if gate.is_some() { (waiting(gate.as_ref())) }
        @if !progress.is_empty() { ul { @for progress in &progress { li { (progress.node_name) ": " (progress) } } } }
        table {
            thead { tr { th { "Step" } th { "Phase" } th { "Version" } th { "State" } } }
            tbody { @for record in &change.steps { (step(record)) } }
        }
    };
    Some(layout(&change.name, &contents))
}

fn step(record: &StepRecord) -> Markup {
    let (class, state, version) = match &record.status {
        StepStatus::Queued => ("faint", "queued".to_owned(), None),
        StepStatus::AwaitingApproval { .. } => ("care", "awaiting approval".to_owned(), None),
        StepStatus::InFlight { version } => ("care", "in flight".to_owned(), Some(version)),
        StepStatus::Settled { version, .. } => ("good", "settled".to_owned(), Some(version)),
        StepStatus::Reverted { version, reason, .. } => ("bad", format!("reverted: {reason}"), Some(version)),
        StepStatus::Accepted { version, by, reason, .. } => {
            ("care", format!("accepted by {by}: {reason}"), Some(version))
        }
        StepStatus::Cancelled => ("faint", "cancelled".to_owned(), None),
        StepStatus::RolledBack { version, by, .. } => {
            ("care", format!("rolled back by version {by}"), Some(version))
        }
    };
    html! {
        tr {
            td {
                strong { (record.step.name) }
                @if let Action::Statements { statements, .. } = &record.step.forward {
                    details { summary { "SQL" } pre { @for statement in statements { (statement) ";\n" } } }
                }
            }
            td { (record.step.phase) }
            td { @if let Some(version) = version { (version) } }
            td class=(class) { (state) }
        }
    }
}

/// Names of changes mean nothing in a URL.
fn link(change: &str) -> String {
    format!("/changes/{change}")
}

fn age(since: Timestamp, now: Timestamp) -> String {
    match now.since_ms(since) {
        0..1_000 => "0s".to_owned(),
        ms => duration(ms),
    }
}
