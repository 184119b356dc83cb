//! The sentences that name a command, and those of `lockstep_rollout`.
//!
//! One without fields is a constant. Any other is an entry of `sentences!`, and is used as `sentence!(WatchChange { name })`.

/// Declares a struct for each entry `Name { fields }: "sentence with {fields}";`.
macro_rules! sentences {
    ($($name:ident { $($field:ident),+ }: $text:literal;)+) => {$(
        pub struct $name {
            $(pub $field: String,)+
        }

        impl From<$name> for String {
            fn from($name { $($field),+ }: $name) -> Self {
                format!($text)
            }
        }
    )+};
}

/// The text of an entry of [`wording`](crate::wording), whose fields are anything that displays.
#[macro_export]
macro_rules! sentence {
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
    ($name:ident { $($field:ident $(: $value:expr)?),+ $(,)? }) => {
        String::from($crate::wording::$name { $($field: $crate::sentence!(@value $field $($value)?).to_string()),+ })
    };
}

mod ahead;
mod changes;
mod cluster;
mod commands;
mod planning;

pub use {ahead::*, changes::*, cluster::*, commands::*, planning::*};
