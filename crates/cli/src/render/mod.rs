//! Text for people, made of views. Pure: what is rendered depends on the view, the look and the time given, on nothing else.

mod answered;
mod audit;
mod capture;
mod change;
mod cost;
pub(crate) mod gate;
mod impact;
mod init;
mod kept;
mod look;
mod markdown;
mod node;
mod plan;
mod rehearsal;
mod release;
mod repair;
mod risks;
mod session;
mod status;
mod step;
mod text;
pub(crate) mod time;
mod token;
pub(crate) mod top;
mod upgrade;
mod version;
mod why;

pub(crate) use audit::audit;
pub(crate) use capture::captured;
pub(crate) use change::{ListedChange, change, changes, standing};
pub(crate) use init::{NextSteps, next_steps};
pub(crate) use kept::{kept, kept_objects};
pub(crate) use lockstep_presentation::status_words;
pub(crate) use lockstep_proto::view::who;
pub(crate) use look::{Look, Tone};
pub(crate) use markdown::{branch_review, decision, review};
pub(crate) use node::node;
pub(crate) use plan::{Detail, plan};
pub(crate) use release::{connections, releases, start, start_after_pause};
pub(crate) use repair::{repair, repair_to_join};
pub(crate) use session::{session, sessions};
pub(crate) use status::{members, status};
pub(crate) use token::tokens;
pub(crate) use upgrade::{finished, missed_by_jobs, rolled_back, upgrade};
pub(crate) use version::{version, versions};
pub(crate) use why::why;

#[cfg(test)]
mod tests;

/// Who is at work, and how far.
fn at_work(report: &lockstep_proto::view::NodeProgress) -> String {
    format!("at work: {}: {report}", report.node_name)
}

/// Labels and values, one pair a line, values below each other.
fn facts(facts: &[(&str, String)], look: Look) -> String {
    let width = facts.iter().map(|(label, _)| label.len()).max().unwrap_or_default();
    let line = |(label, value): &(&str, String)| {
        format!("{}  {value}", look.paint(Tone::Faint, &format!("{label:width$}")))
    };
    facts.iter().map(line).collect::<Vec<_>>().join("\n")
}
