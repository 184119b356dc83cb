//! What a move waits for: the part that `cluster why`, `cluster status` and `change show` have in common.

use super::look::{Look, Tone};
use super::time;
use lockstep_core::Timestamp;
use lockstep_core::advice::RemedyCommand;
use lockstep_core::blocker::{Blocker, CauseKind};
use lockstep_presentation::{Remedy, sentence, stage_words, title, wording};
use lockstep_proto::view::{Gate, who};
use std::fmt::Write as _;

/// Blockers that are listed; `-o json` has all.
const BLOCKERS_SHOWN_MAX: usize = 20;

/// One line: the step, how far it is, since when, and whether that is too long.
pub(crate) fn headline(view: &Gate, look: Look, now: Timestamp) -> String {
    let Gate { gate, is_blocked, release, .. } = view;
    let state = format!("{}, {} so far", stage_words(view), time::age(gate.since, now));
    let flag = if *is_blocked { format!("  {}", look.paint(Tone::Bad, "BLOCKED")) } else { String::new() };
    format!(
        "{} step {} ({}): {}{flag}",
        look.paint(Tone::Strong, &title(&gate.change_name, release.as_deref())),
        gate.step + 1,
        gate.step_name,
        look.paint(Tone::Care, &state),
    )
}

/// The headline, and a line each if the step is overdue or may only need `release finish`.
pub(crate) fn heading(view: &Gate, look: Look, now: Timestamp) -> String {
    let overdue = format!("overdue by {}; Lockstep never forces a step", time::age(view.gate.blocked_at, now));
    let ends_by_finish = |blocker: &Blocker| match blocker.cause {
        // In a rollback, the release itself is the blocker.
        Some(CauseKind::IncompatibleRelease) => Some(&blocker.name) != view.release.as_ref(),
        Some(CauseKind::Approval) => {
            view.gate.blockers.iter().any(|other| other.cause == Some(CauseKind::Retention))
        }
        _ => false,
    };
    let unfinished = view.release.as_ref().filter(|_| view.gate.blockers.iter().any(ends_by_finish));
    let remarks =
        [view.is_blocked.then_some(overdue), unfinished.map(|release| sentence!(AwaitsFinish { release }))];
    let remarks = remarks.into_iter().flatten().map(|remark| format!("\n{}", look.paint(Tone::Faint, &remark)));
    headline(view, look, now) + &String::from_iter(remarks)
}

/// The heading, and below it whom the step waits for.
pub(crate) fn section(view: &Gate, look: Look, now: Timestamp) -> String {
    format!("{}\n\n{}", heading(view, look, now), blockers(&view.gate.blockers, look, now))
}

/// Who, since when, why, and on the line below it what to do. Lines are not wrapped, so that a command can be copied whole.
pub(crate) fn blockers(blockers: &[Blocker], look: Look, now: Timestamp) -> String {
    let shown = &blockers[..blockers.len().min(BLOCKERS_SHOWN_MAX)];
    let rows: Vec<(String, String, &Blocker)> =
        shown.iter().map(|blocker| (who(blocker), time::age(blocker.since, now), blocker)).collect();
    let who_width = width("WHO", rows.iter().map(|(who, ..)| who));
    let age_width = width("AGE", rows.iter().map(|(_, age, _)| age));
    let mut text = look.paint(Tone::Strong, &format!("{:who_width$}  {:age_width$}  WHY", "WHO", "AGE"));
    for (who, age, blocker) in &rows {
        let _ = write!(text, "\n{who:who_width$}  {age:age_width$}  {}", blocker.reason);
        let indent = who_width + age_width + 4;
        let columns = look.width.map_or(usize::MAX, usize::from).saturating_sub(indent + 3);
        for (before, line) in
            ["-> ", "   "].into_iter().zip(remedy_lines(&blocker.remedy, &blocker.remedies, columns))
        {
            let _ = write!(text, "\n{:indent$}{}", "", look.paint(Tone::Faint, &format!("{before}{line}")));
        }
    }
    if blockers.len() > shown.len() {
        let _ = write!(text, "\n... and {} more: {}", blockers.len() - shown.len(), wording::CLUSTER_WHY_AS_JSON);
    }
    text
}

/// One line, or two if it does not fit: the command at its end then gets the second one, so that it can be copied whole.
pub(super) fn remedy_lines<'a>(remedy: &'a str, commands: &'a [RemedyCommand], columns: usize) -> Vec<&'a str> {
    match Remedy::new(remedy, commands).split_last() {
        Some((advice, command)) if !advice.is_empty() && remedy.chars().count() > columns => {
            vec![advice.trim_end(), command]
        }
        _ => vec![remedy],
    }
}

fn width<'a>(title: &str, texts: impl Iterator<Item = &'a String>) -> usize {
    texts.map(|text| text.chars().count()).chain([title.len()]).max().unwrap_or_default()
}
