//! Reads the test cases that are SQL files, and their committed plans. Only tests and the book use it.
//!
//! Deliberately absent: databases. `lockstep-tests` runs the cases, and writes a [snapshot] once its plan has run.

mod case;
pub mod ordinary;
mod planning;
mod print;
pub mod rule_book;
pub mod sample;
pub mod snapshot;

pub use case::{Case, ENGINES, Kind};
pub use planning::Reading;
