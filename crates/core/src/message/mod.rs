//! What the core tells people, as enums with fields. Each variant has its wording beside it.
//!
//! The replicated state stores variants, never their sentences: a release may reword any of them and still agree with older ones.
//! Texts that come in with a command (an operator's reason, a database's error) are data, and are stored as they are.

mod action;
mod cause;
mod flaw;
mod join;
mod reason;
mod refusal;
mod remedy;
mod situation;

pub use action::Action;
pub use cause::{ApprovalNeed, Cause, Objection};
pub use flaw::{Flaw, TextFlaw};
pub use join::JoinProblem;
pub use reason::Reason;
pub use refusal::{Class, Named, Refusal};
pub use remedy::{BeforeAdopting, Remedy, quoted};
pub use situation::{Doubt, Ending, Situation, Staleness, Verb};

/// In the largest unit that needs no fraction.
fn duration(ms: &u64) -> String {
    let units = [(3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    let whole = units.into_iter().find(|(unit, _)| ms.is_multiple_of(*unit));
    whole.map_or_else(|| format!("{ms} ms"), |(unit, name)| format!("{} {name}", ms / unit))
}

fn only_if(condition: &bool, text: &'static str) -> &'static str {
    if *condition { text } else { "" }
}
