//! How nodes are doing.

use super::table;
use super::text::{self, Tone};
use crate::view::member::{SILENT_AFTER, silence};
use crate::web::dashboard::Scene;
use lockstep_core::node::{Node, Status};
use lockstep_core::progress::Progress;
use lockstep_proto::view::{Health, Member, duration};
use maud::{Markup, html};
use std::collections::BTreeMap;

/// Squares in the map of nodes.
const SQUARES_MAX: usize = 1_200;

pub(crate) fn is_silent(scene: &Scene<'_>, node: &Node) -> bool {
    silence(node.agent_id, scene.around).is_none_or(|age| age > SILENT_AFTER)
}

/// True when its work does not advance.
pub(crate) fn is_stuck(scene: &Scene<'_>, node: &Node) -> bool {
    let waits =
        |work: &Progress| !work.stop_reasons.is_empty() || !work.blockers.is_empty() || work.last_error.is_some();
    let told = scene.around.told_of(node);
    is_silent(scene, node)
        || told.is_none_or(|told| told.database_problem.is_some() || told.work.iter().any(waits))
}

/// The most alarming thing about a node.
pub(crate) fn condition(member: &Member) -> (Tone, &'static str) {
    match (&member.node.status, member.health) {
        (_, Health::Unreachable) => (Tone::Bad, "unreachable"),
        (Status::Quarantined { .. }, _) => (Tone::Bad, "quarantined"),
        _ if member.node.drift.is_some() => (Tone::Care, "drifted"),
        (_, Health::Degraded) => (Tone::Care, "degraded"),
        (_, Health::Unknown) => (Tone::Care, "not heard from"),
        (Status::CatchingUp { .. }, _) => (Tone::Busy, "catching up"),
        (Status::Active, Health::Healthy) => (Tone::Good, "healthy"),
    }
}

/// The troubled ones first.
pub(crate) fn by_urgency(members: &[Member]) -> Vec<&Member> {
    let mut sorted: Vec<&Member> = members.iter().collect();
    sorted.sort_by_key(|member| condition(member).0);
    sorted
}

/// A square for each node, and how many there are in each condition.
pub(crate) fn map(members: &[&Member]) -> Markup {
    let mut counts = BTreeMap::<_, usize>::new();
    members.iter().for_each(|member| *counts.entry(condition(member)).or_default() += 1);
    html! {
        div.map aria-hidden="true" { @for member in members.iter().take(SQUARES_MAX) { i class=(condition(member).0) {} } }
        p.legend {
            @for ((tone, name), count) in counts { a href={ "/nodes?q=" (name.replace(' ', "+")) } { (text::badge(tone, &format!("{count} {name}"))) } }
        }
    }
}

pub(crate) fn table(members: &[&Member]) -> Markup {
    let row = |member: &&Member| {
        let (tone, name) = condition(member);
        [
            html! { (text::node_link(&member.node.name)) @if !member.node.is_primary() { span.faint { " replica" } } },
            text::badge(tone, name),
            html! { (member.node.position) },
            html! { (member.agent.name) @if member.is_leader { span.faint { " leader" } } },
            doing(member, 2),
        ]
    };
    table::table(["Node", "State", "Holds version", "Agent", "Now"], members.iter().map(row), "No node matches.")
}

/// What is wrong with it, and what it does for at most so many steps.
pub(crate) fn doing(member: &Member, steps_max: usize) -> Markup {
    // What an agent has reported before it fell silent is not what it does now.
    let progress = if member.health == Health::Unreachable { &[][..] } else { &member.progress };
    html! {
        @if !member.health_message.is_empty() { div { (text::sentence(&member.health_message)) } }
        @else if progress.is_empty() { span.faint { "idle" } }
        @for progress in progress.iter().take(steps_max) { div { (progress) } }
        @if progress.len() > steps_max { div.faint { "and " (progress.len() - steps_max) " more" } }
        @if let Some(lag_ms) = member.replication_lag_ms { div.faint { (duration(lag_ms)) " behind its primary" } }
    }
}
