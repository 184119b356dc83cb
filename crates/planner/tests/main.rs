//! What the planner makes of files. No server is needed.

mod every_clause;
mod folders;
mod footprint;
mod hostile;
mod hostile_changes;
mod offline;
mod speed;
mod squawk;
mod statements;
mod versions;
