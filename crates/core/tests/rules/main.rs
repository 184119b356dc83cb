//! The rules of the replicated state: as tables that read at a glance, as properties of random histories, and as stored bytes.
//!
//! A table is a text: one event a row, what came of it behind the bar. [`table::check`] runs it; a row that comes out
//! differently fails the test and prints the whole table as it is.

mod accept_step;
mod agents;
mod ahead;
mod approval_and_holds;
mod as_written;
mod bootstrap;
mod breaches;
mod canary;
mod cancel_and_revert;
mod clock;
mod compatibility;
mod fleets;
mod flights;
mod format;
mod gate_blockers;
mod golden;
mod helper;
mod history;
mod invariants;
mod jobs;
mod limits;
mod make;
mod nodes_drift;
mod nodes_join;
mod notices;
mod operators;
mod passing;
mod properties;
mod recovery;
mod refusals;
mod releases;
mod requests;
mod retention;
mod retry;
mod rollback;
mod sessions;
mod step_life;
mod stored_format;
mod stored_types;
mod table;
mod texts;
mod tokens;
mod upgrades;
