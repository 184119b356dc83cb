//! `cluster why`: what the next move waits for, in one screen.

use super::gate;
use super::look::{Look, Tone};
use super::status::warning_line;
use super::{Detail, answered, at_work};
use crate::view::{Status, Why};
use lockstep_core::blocker::Subject;
use lockstep_proto::view::{NodeProgress, Warning};

/// What the next move waits for, who said so, and who could not be asked.
pub(crate) fn why(status: &Status, detail: Detail, look: Look) -> String {
    let now = status.asked_at;
    let mut parts: Vec<String> = answered::banner(status, look).into_iter().collect();
    let (gates, mut attention) = (status.gates(), Why::of(status).attention);
    match (gates.is_empty(), attention.is_empty()) {
        (true, true) => parts.push(look.paint(Tone::Good, "nothing is waiting: no step is running or queued")),
        (true, false) => parts.push(look.paint(Tone::Care, "no step is running, but this needs an operator:")),
        (false, _) => {
            let section = |waiting| gate::section(waiting, look, now);
            parts.push(gates.iter().map(section).collect::<Vec<_>>().join("\n\n"));
            // Nodes are named above if a change waits for them.
            attention
                .retain(|warning| ["catching_up", "reverted", "left_behind"].contains(&warning.kind.as_str()));
        }
    }
    parts.extend(attention.iter().map(|warning| format!("\n{}", warning_line(warning, look))));
    let working = working(status);
    if !working.is_empty() {
        parts.push(String::new());
        parts.extend(working.into_iter().map(at_work));
    }
    parts.push(String::new());
    parts.extend(cut_off(status).map(|warning| warning_line(warning, look)));
    parts.push(match detail {
        Detail::Short => look.paint(Tone::Faint, &answered::agent(status)),
        Detail::Statements => answered::line(status, look),
    });
    parts.extend(answered::silent(status, look));
    parts.join("\n")
}

/// Agents that have lost the others.
fn cut_off(status: &Status) -> impl Iterator<Item = &Warning> {
    status.findings.iter().filter(|warning| warning.kind == "cut_off")
}

/// Long work of nodes that are no blockers: the reasons of blockers tell already what they do.
fn working(status: &Status) -> Vec<&NodeProgress> {
    let blockers = || status.status.gates.iter().flat_map(|gate| &gate.gate.blockers);
    let is_named =
        |report: &&NodeProgress| blockers().any(|blocker| blocker.subject == Subject::Node(report.node));
    let reports = status.status.members.iter().flat_map(|member| &member.progress);
    let is_long = |report: &&NodeProgress| report.work.rows_done > 0 || report.work.rows_total.is_some();
    reports.filter(is_long).filter(|report| !is_named(report)).collect()
}
