//! What a change waits for: who, since when, and the remedy.

use super::text::{self, Tone};
use crate::view::gate::advancing;
use crate::web::dashboard::Scene;
use crate::web::dashboard::action::Action;
use lockstep_core::blocker::{Blocker, Subject};
use lockstep_proto::view::{Gate, count, who};
use maud::{Markup, html};

/// Every step waits a moment for its clients. That is no news.
const MOMENT_MS: u64 = 2_000;

/// Tells which waits of a gate do not end by themselves as things are.
fn troubled<'a>(scene: &'a Scene<'_>, view: &'a Gate) -> impl Fn(&Blocker) -> bool + 'a {
    let is_advancing = advancing(scene.state, &view.gate, scene.around);
    move |blocker| {
        let has_lasted = view.now.since_ms(blocker.since) >= MOMENT_MS;
        match blocker.subject {
            Subject::Time(_) | Subject::Change(_) => false,
            Subject::Operator(_) => true,
            Subject::Node(id) => {
                let is_stuck = || !blocker.is_at_work || super::node::is_stuck(scene, &scene.state.nodes()[&id]);
                has_lasted && !is_advancing(id) && is_stuck()
            }
            _ => has_lasted,
        }
    }
}

/// `Bad` when it is overdue, `Care` when somebody should look, and `Busy` otherwise.
pub(crate) fn tone(scene: &Scene<'_>, gate: &Gate) -> Tone {
    match gate.is_blocked {
        true => Tone::Bad,
        false if gate.gate.blockers.iter().any(troubled(scene, gate)) => Tone::Care,
        false => Tone::Busy,
    }
}

/// True when it only waits for other changes: those are the cause.
pub(crate) fn is_queued(gate: &Gate) -> bool {
    gate.gate.blockers.iter().all(|blocker| matches!(blocker.subject, Subject::Change(_)))
}

/// With at most so many blockers, the troubled ones first.
pub(crate) fn panel(scene: &Scene<'_>, view: &Gate, blockers_max: usize) -> Markup {
    let (gate, tone) = (&view.gate, tone(scene, view));
    let mut blockers: Vec<&Blocker> = gate.blockers.iter().collect();
    let is_troubled = troubled(scene, view);
    blockers.sort_by_cached_key(|blocker| !is_troubled(blocker));
    html! {
        article id={ "gate-" (gate.change) } class={ "card gate " (tone) } {
            header {
                h3 { (text::change_link(&gate.change_name)) }
                (text::badge(tone, if view.is_blocked { "blocked" } else { "waiting" }))
                span.faint {
                    "step " strong { (gate.step_name) } ": " (gate.stage.replace('_', " ")) " for " (text::age(gate.since, view.now))
                }
            }
            ul {
                @for (index, blocker) in blockers.iter().enumerate().take(blockers_max) {
                    li {
                        div {
                            strong { (subject(blocker)) }
                            span.faint { " for " (text::age(blocker.since, view.now)) }
                            p { (text::sentence(&blocker.reason)) }
                            (remedy(scene, &blocker.remedy))
                        }
                        (button(scene, blocker, &blockers[..index]))
                    }
                }
            }
            @if blockers.len() > blockers_max {
                p.faint {
                    "And " (count((blockers.len() - blockers_max) as u64, "more blocker")) ": " (text::remedy("lockstep cluster why -o json"))
                }
            }
        }
    }
}

/// An agent that is cut off takes the others for dead, so it gives no advice.
pub(crate) fn remedy(scene: &Scene<'_>, remedy: &str) -> Markup {
    html! { @if scene.is_current && !remedy.is_empty() { p.remedy { (text::remedy(remedy)) } } }
}

fn subject(blocker: &Blocker) -> Markup {
    html! {
        @match blocker.subject {
            Subject::Node(_) => { "Node " (text::node_link(&blocker.name)) }
            Subject::Change(_) => { "Change " (text::change_link(&blocker.name)) }
            _ => (text::sentence(&who(blocker))),
        }
    }
}

/// `earlier` are the blockers above it: holds come before an approval.
fn button(scene: &Scene<'_>, blocker: &Blocker, earlier: &[&Blocker]) -> Markup {
    html! {
        @match blocker.subject {
            Subject::Session(id) => (Action::Evict.button(scene, &id.to_string())),
            Subject::Operator(id) => @if let Some(change) = scene.state.changes().get(&id) {
                @let is_hold = earlier.iter().filter(|other| other.subject == blocker.subject).count() < change.holds.len();
                @let action = if is_hold { Action::Resume } else { Action::Approve };
                (action.button(scene, &change.name))
            },
            _ => {}
        }
    }
}
