//! Who uses the databases: releases, connections and sessions, and the changes that each holds up.

use crate::Scene;
use crate::action::Action;
use crate::parts::layout::{Page, Tab};
use crate::parts::release;
use crate::parts::table::{self, Listing, PAGE_ROWS};
use crate::parts::text::{self, Tone};
use lockstep_core::SessionId;
use lockstep_core::blocker::Subject;
use lockstep_core::objects::listed;
use lockstep_core::session::Session;
use lockstep_presentation::wording;
use lockstep_proto::view::Connections;
use maud::{Markup, html};
use std::collections::BTreeMap;

pub(crate) fn page(scene: &Scene<'_>) -> Page {
    let releases = release::live(scene);
    let mut connections = scene.views.connections();
    connections.sort_by_key(|seen| !seen.are_unknown());
    let rest = |total: usize, command: &str| {
        html! { @if total > PAGE_ROWS { p.faint { "And " (total - PAGE_ROWS) " more: " (text::command(command)) } } }
    };
    let contents = html! {
        header #title { h1 { "Clients" } }
        section #releases {
            h2 { "Releases" }
            div.card { (release::table(scene, releases.iter().take(PAGE_ROWS))) (rest(releases.len(), wording::RELEASE_LIST)) }
        }
        section #connections {
            h2 { "Database connections" }
            div.card { (connection_table(scene, &connections)) (rest(connections.len(), wording::CONNECTION_LIST)) }
        }
        section #sessions { header { h2 { "Sessions" } (table::search(scene, "Application or instance")) } (sessions(scene)) }
    };
    Page::new(Tab::Clients, "Clients", contents)
}

fn connection_table(scene: &Scene<'_>, connections: &[Connections]) -> Markup {
    let row = |seen: &Connections| {
        let release = html! {
            @if seen.are_unknown() { (text::badge(Tone::Care, "unknown")) div.faint { "blocks every step that could break it" } }
            @else if seen.is_ignored { (text::badge(Tone::Faint, "ignored")) }
            @else { (listed(&seen.releases)) @if seen.is_quiet { " " (text::badge(Tone::Care, "no longer seen")) } }
        };
        [
            html! { strong { (seen.login.user) } },
            html! { (seen.login.application) },
            release,
            html! { (listed(&seen.nodes)) },
            text::ago(seen.since, scene.views.now()),
        ]
    };
    let rows = connections.iter().take(PAGE_ROWS).map(row);
    table::table(["User", "Application", "Release", "Nodes", "Since"], rows, "No connection was seen recently.")
}

/// Those that hold a change up first.
fn sessions(scene: &Scene<'_>) -> Markup {
    let mut held_up = BTreeMap::<SessionId, Vec<String>>::new();
    for gate in scene.state.gates() {
        for blocker in &gate.blockers {
            if let Subject::Session(id) = blocker.subject {
                held_up.entry(id).or_default().push(gate.change_name.clone());
            }
        }
    }
    let mut sessions: Vec<&Session> = scene.state.sessions().values().collect();
    sessions.sort_by_key(|session| !held_up.contains_key(&session.id));
    let Listing { items, pager } = Listing::of(scene, sessions, |session| session.title());
    let row = |session: &Session| {
        let state = html! {
            @if session.eviction.is_some() { (text::badge(Tone::Care, "being evicted")) }
            @else {
                @let is_silent = scene.state.silent_since(session.id).is_some();
                div.actions.spread {
                    (if is_silent { text::badge(Tone::Care, "silent") } else { text::badge(Tone::Good, "live") })
                    (Action::Evict.button(scene, &session.id.to_string()))
                }
            }
        };
        [
            html! { strong { (session.title()) } div.faint { "session " (session.id) @if let Some(release) = &session.release { ", release " (release) } } },
            html! { (session.acknowledged) },
            text::ago(session.opened_at, scene.views.now()),
            release::changes(scene, held_up.get(&session.id).map_or(&[], Vec::as_slice)),
            state,
        ]
    };
    let headings = ["Client", "Uses version", "Opened", "Holds up", "State"];
    html! { div.card { (table::table(headings, items.into_iter().map(row), "No session is open.")) } (pager) }
}
