//! The policy between migration files and a cluster: which files are new, what they are planned against, and whether the plan can be
//! submitted. The command line and the agent both decide by it.
//!
//! Deliberately absent: I/O. The [`driver`] gets that from its host.

mod additions;
pub mod ahead;
pub mod answer;
mod as_written;
mod context;
mod correction;
mod declaration;
pub mod driver;
pub mod explanation;
pub mod files;
pub mod known;
pub mod obstacles;
mod plan;
mod rejection;
mod review;
pub mod risks;
pub mod rollback;
#[cfg(test)]
mod sample;
mod unfinished;
mod upgrade;

pub use context::{Cluster, PlanContext, Planned, needs_schema};
pub use declaration::{NEEDS_MAX, declaration, repeated};
pub use lockstep_proto::view::Grouping;
pub use plan::{Basis, ClusterCheck, Conflict, Origin, Plan, Preliminary, Rehearsal, RevertByHand};
pub use rejection::{Problem, Refusal, Rejection};
pub use review::{Concern, concerns};
pub use upgrade::Upgrade;
