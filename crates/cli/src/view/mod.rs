//! What commands print: plain values that serialise as they are. Fetching makes them, rendering reads them; neither knows the
//! other.

mod findings;
mod observation;
mod overview;
mod upgrade;
mod why;

pub(crate) use findings::schema_groups;
pub(crate) use lockstep_proto::view::Risk;
pub(crate) use lockstep_rollout::{
    Basis, ClusterCheck, Concern, Conflict, Plan, Refusal, Rehearsal, Upgrade, concerns,
};
pub(crate) use observation::{Answer, Freshness, Observation, Status, bare, voters_heard};
pub(crate) use overview::Overview;
pub(crate) use upgrade::{Checked, Finished, LateRows, Prepared, RolledBack, StepName};
pub(crate) use why::Why;

#[cfg(test)]
pub(crate) mod sample;

#[cfg(test)]
mod tests;
