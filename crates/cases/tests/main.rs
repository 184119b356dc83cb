//! The cases, checked against their snapshots. No server is needed.

mod fold;
mod ordinary;
mod plans;
