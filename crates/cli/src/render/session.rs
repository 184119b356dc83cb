//! `session list` and `session show`.

use super::look::{Look, Tone, cell, finish};
use super::{facts, time};
use lockstep_core::Timestamp;
use lockstep_core::session::Compatibility;
use lockstep_proto::view::Session;

/// Live sessions, one a line.
pub(crate) fn sessions(sessions: &[Session], look: Look, now: Timestamp) -> String {
    if sessions.is_empty() {
        return "no live sessions".to_owned();
    }
    let mut table = look.table(&["SESSION", "CLIENT", "USES VERSION", "OWES", "NEEDS", "LEASE LEFT", "OPENED"]);
    for view in sessions {
        let session = &view.session;
        let (tone, owed) = owed(view);
        let (lease_tone, lease) = lease(view, now);
        table.add_row([
            cell(Tone::Strong, session.id),
            cell(Tone::Plain, session.title()),
            cell(Tone::Plain, session.acknowledged),
            cell(tone, owed),
            cell(Tone::Plain, needs(&session.compatibility)),
            cell(lease_tone, lease),
            cell(Tone::Plain, format!("{} ago", time::age(session.opened_at, now))),
        ]);
    }
    finish(table)
}

/// Everything that is known of one session.
pub(crate) fn session(view: &Session, look: Look, now: Timestamp) -> String {
    let session = &view.session;
    let (tone, owed) = owed(view);
    let understands = &session.compatibility.understands;
    let remaining = match (view.silent_since, view.remaining_ms) {
        (Some(since), _) => look.paint(Tone::Bad, &format!("expired {} ago", time::age(since, now))),
        (None, Some(ms)) => format!("{} left", time::duration(ms)),
        (None, None) => "known to the leader only".to_owned(),
    };
    let mut lines = vec![
        ("session", look.paint(Tone::Strong, &session.id.to_string())),
        ("client", session.title()),
        ("uses version", session.acknowledged.to_string()),
        ("owes", look.paint(tone, &owed)),
        ("needs", needs(&session.compatibility)),
        ("lease", format!("{} after a renewal, {remaining}", time::duration(session.ttl_ms))),
        ("opened", format!("{} ago ({})", time::age(session.opened_at, now), time::point(session.opened_at))),
    ];
    lines.extend(session.release.clone().map(|release| ("release", release)));
    if !understands.is_empty() {
        lines.push(("understands", understands.iter().cloned().collect::<Vec<_>>().join(", ")));
    }
    lines.extend(session.compatibility.knows_up_to.clone().map(|name| ("knows up to", name)));
    if session.carries_on {
        lines.push(("when cut off", "carries on, and the cluster waits for it".to_owned()));
    }
    if let Some(eviction) = &session.eviction {
        let text = format!("by {}, {} ago: {}", eviction.by, time::age(eviction.at, now), eviction.reason);
        lines.push(("evicted", look.paint(Tone::Bad, &text)));
    }
    facts(&lines, look)
}

fn lease(view: &Session, now: Timestamp) -> (Tone, String) {
    match (view.silent_since, view.remaining_ms) {
        (Some(since), _) => (Tone::Bad, format!("expired {} ago", time::age(since, now))),
        (None, Some(ms)) => (Tone::Plain, time::duration(ms)),
        (None, None) => (Tone::Plain, "-".to_owned()),
    }
}

fn owed(view: &Session) -> (Tone, String) {
    match (&view.session.eviction, view.owed_version) {
        (Some(_), _) => (Tone::Bad, "evicted".to_owned()),
        (None, Some(version)) => (Tone::Care, format!("acknowledging {version}")),
        (None, None) => (Tone::Faint, "-".to_owned()),
    }
}

fn needs(compatibility: &Compatibility) -> String {
    match compatibility.needs.is_empty() {
        true => "-".to_owned(),
        false => lockstep_core::objects::listed(compatibility.needs.iter().rev()),
    }
}
