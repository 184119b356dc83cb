//! `change plan --format markdown`: a comment for a pull request. Every text that comes from a file or a cluster goes through `escape`.

mod change;
mod escape;

use super::text::count;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::view::{Concern, Plan, concerns};
use change::Depth;

/// GitHub takes comments of up to 65,536 characters, GitLab larger ones.
const BYTES_MAX: usize = 60_000;

const SHORTENED: &str = "*Shortened to fit into a comment. `lockstep change plan --statements` shows everything.*";

/// The verdict, then each plan. `failure` is why they cannot be submitted, or why there are none.
pub(crate) fn review(plans: &[Plan], failure: Option<&Failure>) -> String {
    let verdict = verdict(plans, failure);
    let blocks = |depth| {
        let changes = plans.iter().flat_map(move |plan| change::blocks(plan, depth));
        std::iter::once(verdict.clone()).chain(changes).collect::<Vec<_>>()
    };
    let whole = blocks(Depth::Statements).join("\n\n");
    if whole.len() <= BYTES_MAX {
        return whole;
    }
    let mut shorter = blocks(Depth::Steps);
    if shorter.join("\n\n").len() > BYTES_MAX {
        shorter = blocks(Depth::Hazards);
    }
    // Only whole blocks are left out, so that no fence or tag stays open.
    let mut bytes = 0;
    let fitting = shorter.iter().map(String::as_str).take_while(|block| {
        bytes += block.len() + 2;
        bytes <= BYTES_MAX
    });
    fitting.chain([SHORTENED]).collect::<Vec<_>>().join("\n\n")
}

/// The first line is for scripts: they find their earlier comment by it.
fn verdict(plans: &[Plan], failure: Option<&Failure>) -> String {
    let concerns = concerns(plans);
    let (name, headline) = match failure.map(|failure| failure.exit) {
        Some(Exit::NoQuorum | Exit::Denied | Exit::NotYet) => {
            ("unknown", "❔ Not planned: the cluster could not be asked".to_owned())
        }
        Some(_) => ("refused", "❌ Refused: this cannot be submitted as it is".to_owned()),
        None if plans.is_empty() => ("nothing", "✅ No schema changes to submit".to_owned()),
        None if concerns.is_empty() => ("safe", "✅ Safe: no hazards, and every step can be reverted".to_owned()),
        None => ("decision", format!("⚠️ Needs a decision: {}", decision(&concerns))),
    };
    let reason = failure.map(|failure| {
        let lines = failure.text();
        let lines = lines.lines().map(|line| super::text::hanging("", line, Some(ERROR_COLUMNS)));
        format!("\n\n{}", escape::block("text", &lines.collect::<Vec<_>>().join("\n")))
    });
    format!("<!-- lockstep-plan: {name} -->\n### {headline}{}", reason.unwrap_or_default())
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
        Concern::Conflict => "a conflict with another change".to_owned(),
        Concern::GapBetweenReleases => "old and new release cannot overlap".to_owned(),
    };
    concerns.iter().map(words).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
