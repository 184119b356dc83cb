//! Why something was done, or failed.

use super::only_if;
use crate::limits::Breach;
use crate::objects::listed;
use derive_more::Display;
use serde::{Deserialize, Serialize};

/// The core's own reason, or one that came in with a command.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Reason {
    #[display("on {node}, {breach}{}", only_if(is_irreversible, "; its step in flight has no revert"))]
    Breached { node: String, breach: Breach, is_irreversible: bool },
    #[display("it may have run before the recovery; check the data, and cancel it if it has")]
    MayHaveRun,
    #[display("the revert did not restore {}", listed(objects))]
    NotRestored { objects: Vec<String> },
    #[display("drift.adopt")]
    AdoptedBySetting,
    #[display("its database was dropped")]
    Dropped,
    /// By an operator or a database. Empty if none was needed.
    #[serde(untagged)]
    Given(String),
}

impl From<&str> for Reason {
    fn from(text: &str) -> Self {
        Self::Given(text.to_owned())
    }
}
