//! Objects that differ from the expected schema. Nodes that differ in the same way are shown together.

use crate::Scene;
use crate::parts::layout::{Page, Tab};
use crate::parts::table::table;
use crate::parts::{gate, release, text};
use lockstep_core::drift::Difference;
use lockstep_core::node::Node;
use lockstep_core::objects::listed;
use lockstep_proto::view::count;
use maud::{Markup, html};
use std::collections::BTreeMap;

const GROUPS_MAX: usize = 15;

pub(crate) fn page(scene: &Scene<'_>) -> Page {
    let mut groups = BTreeMap::<_, Vec<&Node>>::new();
    for node in scene.state.nodes().values() {
        if let Some(drift) = &node.drift {
            groups.entry(&drift.objects).or_default().push(node);
        }
    }
    let drifted = groups.values().map(Vec::len).sum::<usize>() as u64;
    let title = if drifted == 0 { "No drift".to_owned() } else { format!("Drift on {}", count(drifted, "node")) };
    let contents = html! {
        header #title { h1 { (title) } }
        @if groups.is_empty() { p.card.empty { "No node has reported an object that differs from the expected schema." } }
        @for nodes in groups.values().take(GROUPS_MAX) {
            section { h2 { (listed(nodes.iter().map(|node| &node.name))) } (card(scene, nodes)) }
        }
        @if groups.len() > GROUPS_MAX { p.more { a href="/nodes?q=drifted" { "Show all " (drifted) } } }
    };
    Page::new(Tab::Drift, title, contents)
}

/// Of nodes that have the same drift.
pub(super) fn card(scene: &Scene<'_>, nodes: &[&Node]) -> Markup {
    let Some((node, drift)) = nodes.first().and_then(|node| Some((node, node.drift.as_ref()?))) else {
        return html! {};
    };
    let definition = |text: &Option<String>| html! { @match text { Some(text) => code { (text) }, None => span.faint { "none" } } };
    let row = |one: &Difference| [html! { (one.object) }, definition(&one.found), definition(&one.expected)];
    let blocked =
        scene.state.unfinished_changes().filter(|change| scene.state.is_blocked_by_drift(change.id, node));
    let blocked: Vec<String> = blocked.map(|change| change.name.clone()).collect();
    let repair = scene.state.repair(node).advice();
    html! {
        div.card.gate.care {
            p { "Differs in " strong { (listed(drift.objects.keys())) } ", first seen " (text::ago(drift.since, scene.views.now())) "." }
            (table(["Object", "Found", "Expected"], drift.differences.iter().map(row), ""))
            @if drift.left_out > 0 { p.faint { "And " (drift.left_out) " more." } }
            @if !blocked.is_empty() { p { "It blocks:" } (release::changes(scene, &blocked)) }
            (gate::remedy(scene, &repair.text, &repair.commands))
        }
    }
}
