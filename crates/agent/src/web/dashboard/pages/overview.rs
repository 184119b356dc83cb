//! The first page: the cluster in ten seconds. What needs a person comes first, and every list is cut short.

use crate::view;
use crate::web::dashboard::Scene;
use crate::web::dashboard::parts::layout::{Page, Tab};
use crate::web::dashboard::parts::text::{self, Tone};
use crate::web::dashboard::parts::{gate, lane, node, release};
use lockstep_core::change::Status;
use lockstep_proto::view::{ClusterStatus, Gate, Member, Warning, count};
use maud::{Markup, html};

const GATES_MAX: usize = 5;
const BLOCKERS_MAX: usize = 3;
const WARNINGS_MAX: usize = 5;
const LANES_MAX: usize = 10;
const LANE_NODES_MAX: usize = 4;
/// Of nodes, releases and finished changes.
const ROWS_MAX: usize = 6;

pub(crate) fn page(scene: &Scene<'_>) -> Page {
    let Some(status) = view::cluster::status(scene.state, scene.around) else {
        return Page::new(
            Tab::Overview,
            "No cluster",
            html! { h1 { "This agent is not yet a member of a cluster" } },
        );
    };
    let toned = status.gates.iter().map(|view| (gate::tone(scene, view), view));
    let mut waiting: Vec<(Tone, &Gate)> = toned.filter(|(tone, _)| *tone != Tone::Busy).collect();
    waiting.sort_by_key(|(tone, view)| (gate::is_queued(view), *tone));
    let members = node::by_urgency(&status.members);
    let (tone, verdict) = verdict(scene, &status, &waiting, &members);
    let releases = release::live(scene);
    let finished = scene.state.changes().values().rev();
    let finished = finished.filter(|change| view::change::status(scene.state, change).is_final());
    let contents = html! {
        header #verdict class=(tone) { h1 { (verdict) } (facts(&status)) }
        @if !waiting.is_empty() {
            section #blocked {
                h2.spoken { "What is waiting" }
                @for (_, view) in waiting.iter().take(GATES_MAX) { (gate::panel(scene, view, BLOCKERS_MAX)) }
                (more(waiting.len(), GATES_MAX, "/changes"))
            }
        }
        @if !status.warnings.is_empty() { (warnings(scene, &status.warnings)) }
        @if !status.gates.is_empty() { (lanes(scene, &status.gates)) }
        section #nodes {
            h2 { "Nodes" }
            div.card {
                @if members.len() > ROWS_MAX { (node::map(&members)) }
                (node::table(scene, &members[..members.len().min(ROWS_MAX)]))
            }
            (more(members.len(), ROWS_MAX, "/nodes"))
        }
        @if !releases.is_empty() {
            section #releases {
                h2 { "Releases" }
                div.card { (release::table(scene, releases.iter().take(ROWS_MAX))) }
                (more(releases.len(), ROWS_MAX, "/clients"))
            }
        }
        @if finished.clone().next().is_some() {
            section #finished { h2 { "Finished lately" } div.card { (super::changes::table(scene, finished.take(ROWS_MAX))) } }
        } @else if status.gates.is_empty() {
            p #first .empty { "No change has been submitted yet: " (text::remedy("lockstep change apply migrations/")) }
        }
    };
    Page::new(Tab::Overview, verdict, contents)
}

/// The worst that is true.
fn verdict(
    scene: &Scene<'_>,
    status: &ClusterStatus,
    waiting: &[(Tone, &Gate)],
    members: &[&Member],
) -> (Tone, String) {
    let blocked = waiting.iter().filter(|(tone, _)| *tone == Tone::Bad).count();
    let troubled: Vec<Tone> =
        members.iter().map(|member| node::condition(member).0).filter(|tone| *tone < Tone::Busy).collect();
    let running = scene.state.unfinished_changes().filter(|change| change.status(false) != Status::Housekeeping);
    let findings = [
        (Tone::Bad, blocked, "change", ["is blocked", "are blocked"]),
        (Tone::Care, waiting.len(), "change", ["is waiting", "are waiting"]),
        (
            troubled.first().copied().unwrap_or(Tone::Care),
            troubled.len(),
            "node",
            ["needs attention", "need attention"],
        ),
        (Tone::Care, status.warnings.len(), "warning", ["needs attention", "need attention"]),
        (Tone::Busy, running.count(), "change", ["is in progress", "are in progress"]),
    ];
    match findings.into_iter().filter(|(_, number, ..)| *number > 0).min_by_key(|(tone, ..)| *tone) {
        _ if !scene.is_current => (Tone::Bad, "No contact with the cluster".to_owned()),
        Some((tone, number, what, verbs)) => {
            (tone, format!("{} {}", count(number as u64, what), verbs[usize::from(number > 1)]))
        }
        None => (Tone::Good, "Nothing is waiting".to_owned()),
    }
}

fn facts(status: &ClusterStatus) -> Markup {
    let facts = [
        ("Settled version", status.settled.to_string()),
        ("Databases", format!("{} × {}", status.members.len(), status.engine)),
        ("Client sessions", status.sessions.to_string()),
        ("Leader", status.leader.and_then(|id| status.agent_name(id)).unwrap_or("none").to_owned()),
        ("This agent", status.agent_name(status.this_agent).unwrap_or("not a member").to_owned()),
    ];
    html! { dl.facts { @for (name, value) in facts { div { dt { (name) } dd { (value) } } } } }
}

fn warnings(scene: &Scene<'_>, warnings: &[Warning]) -> Markup {
    html! {
        section #warnings {
            h2 { "Warnings" }
            div.card.gate.care {
                ul {
                    @for warning in warnings.iter().take(WARNINGS_MAX) {
                        li { div { p { (text::brief(&warning.message)) } (gate::remedy(scene, &warning.remedy)) } }
                    }
                }
                @if warnings.len() > WARNINGS_MAX {
                    p.faint { "And " (warnings.len() - WARNINGS_MAX) " more: " (text::remedy("lockstep cluster status")) }
                }
            }
        }
    }
}

fn lanes(scene: &Scene<'_>, gates: &[Gate]) -> Markup {
    html! {
        section #lanes {
            h2 { "In progress" }
            @for view in gates.iter().take(LANES_MAX) {
                (lane::lane(scene, &scene.state.changes()[&view.gate.change], view, LANE_NODES_MAX))
            }
            (more(gates.len(), LANES_MAX, "/changes"))
        }
    }
}

fn more(total: usize, shown: usize, path: &str) -> Markup {
    html! { @if total > shown { p.more { a href=(path) { "Show all " (total) } } } }
}
