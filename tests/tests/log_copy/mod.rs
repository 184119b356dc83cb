//! Table copies that follow the binary log, on MariaDB or MySQL. The agent has the documented grants, and may not create triggers.

mod audit;
mod backlog;
mod by_triggers;
mod cases;
mod debezium;
mod large_tables;
mod obstacles;
mod ranges;
pub(crate) mod scene;
mod twin;
