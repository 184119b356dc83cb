//! Turns what a person wrote into a plan of steps.
//!
//! Pure: text and a [`Catalog`] in, a [`Plan`] out. [`plan()`] takes plain DDL; a [`plan_file`] has the steps written by hand.
//! Deliberately absent: reading files, and any knowledge of a running cluster.

pub mod applied;
mod as_written;
pub mod bookkeeping;
pub mod catalog;
mod change;
mod code;
pub mod draft;
mod fold;
mod footprint;
mod journal;
pub mod kept_data;
mod lost_writes;
pub mod name;
mod net;
mod plain_schema;
pub mod plan;
pub mod plan_file;
mod replay;
mod rollback_risk;
mod rules;
pub mod script;
pub mod source;
mod target;
mod tenant_schemas;
mod wording;

pub use catalog::Catalog;
pub use change::{can_run_as_written, plan_change, plan_upgrade};
pub use code::Code;
pub use plain_schema::plain_schemas;
pub use plan::{Plan, Target, plan};
pub use replay::{replay, replay_all};
pub use rollback_risk::steps_at_risk;
pub use rules::repair::repair_statements;
pub use wording::{
    ALREADY_MIGRATED, APPROVAL, Condition, DATA_COUNTS_AS_DONE, ENDS_RETENTION, Hazard, Notice, Onset,
    REVERT_BY_HAND, Summary, codes,
};
