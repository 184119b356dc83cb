//! Tests of the executor: duties as tables, and real reconcilers on real SQLite databases around an in-process state.

mod accepting;
mod cluster;
mod commands;
mod crashes;
mod database;
mod detours;
mod duty;
mod faults;
mod fixing;
mod flights;
mod large_schemas;
mod life;
mod load;
mod model;
mod outages;
mod outdated;
mod surveys;
mod tenants;
