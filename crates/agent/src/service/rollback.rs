//! Completes the command of a rollback with facts that the replicated state cannot read from SQL.

use lockstep_core::State;
use lockstep_core::command::FORWARD_ROLLBACKS_FORMAT;
use lockstep_planner::revert_drops_data;
use std::collections::BTreeSet;

/// The names of the steps whose reverts drop stored data. Empty in a cluster whose format cannot record them.
pub(super) fn steps_that_drop_data(state: &State, change: &str) -> BTreeSet<String> {
    let cluster = state.cluster().filter(|_| state.format() >= FORWARD_ROLLBACKS_FORMAT);
    let Some((cluster, change)) = cluster.zip(state.change_named(change)) else { return BTreeSet::new() };
    let steps = change.steps.iter().filter(|record| !record.is_rollback()).map(|record| &record.step);
    steps.filter(|step| revert_drops_data(cluster.engine, step)).map(|step| step.name.clone()).collect()
}
