//! Refusals and hazards as types, and their sentences.
//!
//! A rule says which one it means and of what: `refusal!(NoColumn(table, column))`, `hazard!(RollbackCopies(table))`, or
//! `Hazard::RowsLost` for one without fields. To add one, add its entry to [`refusals`] or [`hazards`].

/// Declares an enum from entries `Variant(fields): "sentence with {fields}", ...;`. The number of sentences is in square brackets.
macro_rules! messages {
    (@type $field:ident) => { Box<str> };
    ($(#[$doc:meta])* $visibility:vis enum $name:ident[$count:literal]; $($variant:ident $(($($field:ident),+))?: $($text:literal),+;)+) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the sentence says what a variant and its fields mean")]
        $visibility enum $name {
            $($variant $(($(messages!(@type $field)),+))?,)+
        }

        impl $name {
            #[allow(unused_variables, reason = "a field may be there for a decision only")]
            pub(crate) fn sentences(&self) -> [String; $count] {
                match self {
                    $(Self::$variant $(($($field),+))? => [$(format!($text)),+],)+
                }
            }
        }
    };
}

mod hazards;
mod refusals;
pub(crate) mod statements;

/// A [`Refused`] whose fields are anything that displays.
macro_rules! refusal {
    ($variant:ident($($field:expr),+ $(,)?)) => { $crate::wording::Refused::$variant($($field.to_string().into()),+) };
}

/// A [`Hazard`] whose fields are anything that displays.
macro_rules! hazard {
    ($variant:ident($($field:expr),+ $(,)?)) => { $crate::wording::Hazard::$variant($($field.to_string().into()),+) };
}

pub use hazards::Hazard;
pub(crate) use {hazard, refusal, refusals::Refused};
