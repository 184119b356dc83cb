//! `release list`, `release check` and `connection list`.

use super::look::{Look, Tone, cell, finish};
use super::text::{count, hanging};
use super::{time, who};
use lockstep_core::Timestamp;
use lockstep_core::blocker::CauseKind;
use lockstep_core::objects::listed;
use lockstep_core::release::Liveness;
use lockstep_proto::view::{ConnectionList, Release, Start};

fn or_dash(text: String) -> String {
    if text.is_empty() { "-".to_owned() } else { text }
}

/// Releases, one a line.
pub(crate) fn releases(releases: &[Release], look: Look, now: Timestamp) -> String {
    if releases.is_empty() {
        return "no live releases".to_owned();
    }
    let mut table = look.table(&["RELEASE", "STATE", "WHERE", "SINCE", "BLOCKS"]);
    for release in releases {
        let (tone, state) = match (release.liveness, release.mark) {
            (Some(Liveness::Kept), _) => (Tone::Plain, "kept for a rollback".to_owned()),
            (Some(Liveness::Unconfirmed), _) => (Tone::Care, "gone? confirm it".to_owned()),
            (Some(liveness), _) => (Tone::Plain, liveness.to_string()),
            (None, Some(mark)) => (Tone::Faint, mark.to_string()),
            (None, None) => (Tone::Faint, "not running".to_owned()),
        };
        let sessions = (release.sessions > 0).then(|| count(release.sessions, "session"));
        table.add_row([
            cell(Tone::Strong, &release.name),
            cell(tone, state),
            cell(Tone::Plain, or_dash(listed(sessions.iter().chain(&release.nodes)))),
            cell(Tone::Plain, time::age(release.since, now)),
            cell(Tone::Care, or_dash(listed(&release.blocks))),
        ]);
    }
    finish(table)
}

/// Whether a release may start, why not, and which databases the answer does not cover.
pub(crate) fn start(start: &Start, look: Look) -> String {
    with_warnings(verdict(start, look), start, look)
}

/// As [`start`], for a release that is blocked and is deployed with a pause. Its remaining steps are expected, so they get no remedy.
pub(crate) fn start_after_pause(start: &Start, look: Look) -> String {
    if start.blockers.iter().any(|blocker| blocker.cause != Some(CauseKind::NotInEffect)) {
        return self::start(start, look);
    }
    let not_yet = look.paint(Tone::Bad, "must not start yet");
    with_warnings(format!("{} {not_yet}: the steps that need downtime have not run", start.release), start, look)
}

fn with_warnings(verdict: String, start: &Start, look: Look) -> String {
    let warnings = start.warnings.iter().map(|warning| super::status::warning_line(warning, look));
    std::iter::once(verdict).chain(warnings).collect::<Vec<_>>().join("\n")
}

fn verdict(start: &Start, look: Look) -> String {
    if start.blockers.is_empty() {
        return format!("{} may start", start.release);
    }
    let blockers = start.blockers.iter().map(|blocker| {
        let reason = hanging("  ", &format!("{}: {}", who(blocker), blocker.reason), look.width);
        format!("\n{reason}\n{}", look.paint(Tone::Faint, &hanging("    -> ", &blocker.remedy, look.width)))
    });
    format!("{} {}:{}", start.release, look.paint(Tone::Bad, "must not start yet"), blockers.collect::<String>())
}

/// Who is connected, then the patterns.
pub(crate) fn connections(list: &ConnectionList, look: Look, now: Timestamp) -> String {
    let mut table = look.table(&["USER", "APPLICATION", "RELEASE", "NODES", "SINCE"]);
    for seen in &list.connections {
        let (tone, release) = match seen {
            _ if seen.are_unknown() => (Tone::Care, "unknown".to_owned()),
            _ if seen.is_ignored => (Tone::Faint, "ignored".to_owned()),
            _ if seen.is_quiet => (Tone::Care, format!("{} (no longer seen)", listed(&seen.releases))),
            _ => (Tone::Plain, listed(&seen.releases)),
        };
        table.add_row([
            cell(Tone::Strong, &seen.login.user),
            cell(Tone::Plain, or_dash(seen.login.application.clone())),
            cell(tone, release),
            cell(Tone::Plain, listed(&seen.nodes)),
            cell(Tone::Plain, time::age(seen.since, now)),
        ]);
    }
    let seen =
        if list.connections.is_empty() { "no connections were seen recently".to_owned() } else { finish(table) };
    let rules = list.rules.iter().map(|rule| match &rule.release {
        Some(release) => format!("\n{} is mapped to {release}", rule.pattern),
        None => format!("\n{} is ignored", rule.pattern),
    });
    seen + &look.paint(Tone::Faint, &rules.collect::<String>())
}
