//! What scripts for the first format (commit 72faaf5) still use: flags, variables and JSON keys.

mod flags;
mod keys;

pub(crate) use flags::{DeprecatedFlags, OPERATOR_TOKEN, OPERATOR_TOKEN_FILE};
#[cfg(test)]
pub(crate) use keys::first_keys;
pub(crate) use keys::with_first_keys;
