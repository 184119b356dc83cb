//! `change check` and `change plan` with `--format markdown`: a comment for a pull request. Every text that comes from a file or a cluster goes through `escape`.

mod change;
mod escape;
mod hazards;

use super::text::count;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Checked, Concern, Plan, concerns};
use change::Depth;
use lockstep_presentation::sentence;
use lockstep_presentation::wording::{COMMENT_INCOMPLETE, COMMENT_SHORTENED};

/// GitHub takes comments of up to 65,536 characters, GitLab larger ones.
const BYTES_MAX: usize = 60_000;

/// Room for the note that ends a shortened comment.
const NOTE_BYTES_MAX: usize = 300;

/// A branch may delete a whole history.
const REMARKS_MAX: usize = 10;

/// The verdict, then each plan. `missing`: unfinished changes that the folder has no file for. `failure` is why the plans cannot be
/// submitted, or why there are none.
pub(crate) fn review(plans: &[Plan], missing: &[String], failure: Option<&Failure>) -> String {
    let concerns = concerns(plans, missing);
    let verdict = match failure {
        Some(failure) => Verdict::Failed(failure),
        None if !concerns.is_empty() => Verdict::Decision(decision(&concerns)),
        None if plans.is_empty() => Verdict::Nothing,
        None => Verdict::Safe("Safe: no hazards, and every step can be reverted".to_owned()),
    };
    comment(plans, &verdict, &Vec::from_iter(missing.iter().map(|name| not_in_folder(name))))
}

/// The same with the verdict of `release prepare`, which asks nothing about the hazards that come with the finish.
pub(crate) fn branch_review(checked: &Checked, failure: Option<&Failure>) -> String {
    let plans = checked.upgrade.as_ref().map_or(&[][..], |upgrade| std::slice::from_ref(&upgrade.plan));
    let verdict = match (failure, &concerns(plans, &[])[..]) {
        (Some(failure), _) => Verdict::Failed(failure),
        _ if !checked.undecided.is_empty() => {
            Verdict::Decision(Vec::from_iter(checked.undecided.iter().map(|code| escape::code(code))).join(", "))
        }
        _ if plans.is_empty() && checked.removed.is_empty() => Verdict::Nothing,
        (None, []) => Verdict::Safe("No decision needed".to_owned()),
        (None, concerns) => {
            Verdict::Safe(format!("No decision needed before the deployment. To review: {}", decision(concerns)))
        }
    };
    let removed = |name: &String| format!("{} is deleted, which does not undo its change.", escape::code(name));
    comment(plans, &verdict, &Vec::from_iter(checked.removed.iter().take(REMARKS_MAX).map(removed)))
}

/// With its text, as markdown.
enum Verdict<'a> {
    Failed(&'a Failure),
    Decision(String),
    Nothing,
    Safe(String),
}

fn comment(plans: &[Plan], verdict: &Verdict<'_>, remarks: &[String]) -> String {
    let head = |is_complete| [&[headline(verdict, is_complete)], remarks].concat().join("\n\n");
    for depth in [Depth::Statements, Depth::Steps, Depth::Hazards] {
        let blocks = plans.iter().flat_map(|plan| change::blocks(plan, depth));
        let note =
            (depth < Depth::Statements).then(|| format!("*Shortened to fit into a comment. {COMMENT_SHORTENED}"));
        let is_complete = depth == Depth::Statements && !plans.iter().any(change::has_cut_sql);
        let text = std::iter::once(head(is_complete)).chain(blocks).chain(note).collect::<Vec<_>>().join("\n\n");
        if text.len() <= BYTES_MAX {
            return text;
        }
    }
    worst_files(plans, head(false))
}

/// Adds the hazards of as many files as fit, the worst first. Only whole files are left out, so that no fence or tag stays open.
fn worst_files(plans: &[Plan], mut text: String) -> String {
    let mut plans: Vec<&Plan> = plans.iter().collect();
    plans.sort_by_cached_key(|plan| {
        let worst = hazards::hazards(plan).first().map(|(severity, _)| *severity);
        (worst.is_none(), worst)
    });
    let mut left_out = 0;
    for plan in plans {
        let section = change::blocks(plan, Depth::Hazards).join("\n\n");
        if text.len() + section.len() + NOTE_BYTES_MAX <= BYTES_MAX {
            text.extend(["\n\n", &section]);
        } else {
            left_out += 1;
        }
    }
    let left_out = count(left_out, "file");
    format!(
        "{text}\n\n*Shortened to fit into a comment: the worst files come first, {left_out} left out. {COMMENT_SHORTENED}"
    )
}

fn not_in_folder(name: &str) -> String {
    format!(
        "The cluster has an unfinished change {} that is not in the folder. Deleting a file does not undo its change; this does: {}",
        escape::code(name),
        escape::code(&sentence!(RollBackChange { name }))
    )
}

/// The first line is for scripts: they find their earlier comment by it. `is_complete`: the comment shows all of the SQL.
fn headline(verdict: &Verdict<'_>, is_complete: bool) -> String {
    let (name, headline) = match verdict {
        Verdict::Failed(Failure { exit: Exit::NoQuorum | Exit::Denied | Exit::NotYet, .. }) => {
            ("unknown", "❔ Not planned: the cluster could not be asked".to_owned())
        }
        Verdict::Failed(Failure { exit: Exit::Blocked, .. }) => {
            ("refused", "❌ Blocked: this cannot be submitted yet".to_owned())
        }
        Verdict::Failed(_) => ("refused", "❌ Refused: this cannot be submitted as it is".to_owned()),
        Verdict::Decision(text) => ("decision", format!("⚠️ Needs a decision: {text}")),
        Verdict::Nothing => ("nothing", "✅ No schema changes to submit".to_owned()),
        Verdict::Safe(_) if !is_complete => {
            ("safe", "⚠️ No decision needed, but too long to show in full".to_owned())
        }
        Verdict::Safe(text) => ("safe", format!("✅ {text}")),
    };
    let failure = if let Verdict::Failed(failure) = verdict { Some(failure) } else { None };
    let reason = failure.map(|failure| {
        let lines = failure.text();
        let lines = lines.lines().map(|line| super::text::hanging("", line, Some(ERROR_COLUMNS)));
        format!("\n\n{}", escape::block("text", &lines.collect::<Vec<_>>().join("\n")))
    });
    let warning = if is_complete { "" } else { COMMENT_INCOMPLETE };
    format!("<!-- lockstep-plan: {name} -->\n### {headline}{warning}{}", reason.unwrap_or_default())
}

/// A block of code is not wrapped by the browser.
const ERROR_COLUMNS: u16 = 100;

/// What has to be decided, in one line.
pub(crate) fn decision(concerns: &[Concern]) -> String {
    let words = |concern: &Concern| match *concern {
        Concern::Hazards(number) => count(number as u64, "hazard"),
        Concern::LongLocks(number) => count(number as u64, "long lock"),
        Concern::Approvals(number) => format!("{} to approve", count(number as u64, "step")),
        Concern::Irreversible(number) => count(number as u64, "irreversible step"),
        Concern::WrittenByHand => "steps written by hand".to_owned(),
        Concern::RehearsalDiffers => "differences in the rehearsal".to_owned(),
        Concern::RevertsByHand(number) => format!("{} written by hand", count(number as u64, "revert")),
        Concern::NotJoined => "a database has not joined".to_owned(),
        Concern::DropsHiddenCopy => "a hidden copy is dropped early".to_owned(),
        Concern::MissingFiles(number) => {
            format!("{} not in the folder", count(number as u64, "unfinished change"))
        }
        Concern::GapBetweenReleases => "old and new release cannot overlap".to_owned(),
    };
    concerns.iter().map(words).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
