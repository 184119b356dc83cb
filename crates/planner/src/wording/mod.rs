//! Refusals, hazards and notices as types, and their sentences.
//!
//! A rule says which one it means and of what: `refusal!(NoColumn { table, column: name })`, `hazard!(RollbackCopies { table })`, or
//! `Hazard::Opaque` for one without fields. To add one, add its entry to [`refusals`], [`hazards`] or [`notices`]; a hazard also needs
//! its kind, in [`kinds`].
//!
//! An entry's name in snake case is its code in the JSON output. Programs match on it: never rename an entry, or reuse a name.

/// Declares an enum from entries `Variant { fields }: "sentence with {fields}", ...;`. The number of sentences is in square brackets.
macro_rules! messages {
    ($(#[$doc:meta])* $visibility:vis enum $name:ident[$count:literal]; $($variant:ident $({ $($field:ident),+ })?: $($text:literal),+;)+) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        $visibility enum $name {
            $($variant $({ $($field: Box<str>),+ })?,)+
        }

        impl $name {
            pub(super) const NAMES: &[&str] = &[$(stringify!($variant)),+];

            /// Each variant, with the names of its fields for their values.
            #[cfg(test)]
            pub(super) fn examples() -> Vec<Self> {
                vec![$(Self::$variant $({ $($field: concat!("{", stringify!($field), "}").into()),+ })?),+]
            }

            /// The name by which programs know it.
            #[must_use]
            $visibility fn code(&self) -> String {
                heck::AsSnakeCase(match self { $(Self::$variant { .. } => stringify!($variant),)+ }).to_string()
            }

            #[allow(unused_variables, reason = "a field may be there for a decision only")]
            pub(crate) fn sentences(&self) -> [String; $count] {
                match self {
                    $(Self::$variant $({ $($field),+ })? => [$(format!($text)),+],)+
                }
            }
        }
    };
}

pub(crate) mod constraint;
mod gaps;
mod hazards;
mod kinds;
mod notices;
#[cfg(test)]
mod reference;
mod refusals;
pub(crate) mod statements;

/// A variant of one of the enums, whose fields are anything that displays.
macro_rules! message {
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
    ($name:ident $variant:ident { $($field:ident $(: $value:expr)?),+ $(,)? }) => {
        $crate::wording::$name::$variant { $($field: $crate::wording::message!(@value $field $($value)?).to_string().into()),+ }
    };
}

macro_rules! refusal {
    ($($entry:tt)+) => { $crate::wording::message!(Refused $($entry)+) };
}

macro_rules! hazard {
    ($($entry:tt)+) => { $crate::wording::message!(Hazard $($entry)+) };
}

macro_rules! notice {
    ($($entry:tt)+) => { $crate::wording::message!(Notice $($entry)+) };
}

pub use hazards::Hazard;
pub use kinds::{Condition, Onset, Summary};
pub use notices::Notice;
pub use refusals::Finding;
pub(crate) use {
    gaps::{DROP_KEY_EARLY, GapCause, ONE_PRIMARY_KEY, REPEAT_FILL, one_label, retype_instead, split_after},
    hazard, message, notice, refusal,
    refusals::Refused,
};

/// The code of a step that needs approval for a reason that no hazard names.
pub const APPROVAL: &str = "approval";

/// The code of a `-- lockstep: revert` directive.
pub const REVERT_BY_HAND: &str = "revert_by_hand";

/// The code of the decision to end the retention of an earlier change. No directive accepts it.
pub const ENDS_RETENTION: &str = "ends_retention";

/// The code of the decision to go on from migrations that a framework has run by itself. No directive accepts it.
pub const ALREADY_MIGRATED: &str = "already_migrated";

/// The code of the decision that the data statements and jobs of such migrations have run. No directive accepts it.
pub const DATA_COUNTS_AS_DONE: &str = "data_counts_as_done";

/// False for what cannot be meant as a decision: no code at all, the code of something else, or a hazard's code with a typo. An unknown
/// code may be of a hazard that Lockstep now prevents, and accepts nothing.
pub(crate) fn is_code_of_decision(code: &str) -> bool {
    let hazards = codes().filter(|(kind, _)| *kind == "hazard").map(|(_, known)| known);
    let decisions = Vec::from_iter(hazards.chain([APPROVAL, REVERT_BY_HAND].map(str::to_owned)));
    if let Some(distance @ ..=1) = decisions.iter().map(|known| strsim::osa_distance(known, code)).min() {
        return distance == 0;
    }
    let is_of_other = [ENDS_RETENTION, ALREADY_MIGRATED, DATA_COUNTS_AS_DONE].contains(&code)
        || codes().any(|(_, known)| known == code);
    !is_of_other && !code.is_empty() && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
}

/// Every code, after `refusal`, `hazard`, `note` or `gap`.
pub fn codes() -> impl Iterator<Item = (&'static str, String)> {
    let all = [
        ("refusal", Refused::NAMES),
        ("hazard", Hazard::NAMES),
        ("note", Notice::NAMES),
        ("gap", GapCause::NAMES),
    ];
    all.into_iter()
        .flat_map(|(kind, names)| names.iter().map(move |name| (kind, heck::AsSnakeCase(name).to_string())))
}

#[cfg(test)]
mod tests {
    use super::is_code_of_decision;

    #[test]
    fn a_retired_code_is_harmless_and_a_typo_is_not() {
        for code in ["rows_lost", "approval", "revoke_waits", "comment_lost"] {
            assert!(is_code_of_decision(code), "{code}");
        }
        for code in ["rows_lots", "ends_retention", "no_table", "rows lost", ""] {
            assert!(!is_code_of_decision(code), "{code}");
        }
    }
}
