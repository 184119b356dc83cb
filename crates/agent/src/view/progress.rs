//! How far a node is with long work.

use super::Surroundings;
use lockstep_core::NodeId;
use lockstep_core::node::Node;
use lockstep_proto::view::{LockHolder, Progress};
use std::time::Duration;

/// What a node reported of its work on each version.
pub(crate) fn progress(node: &Node, around: &Surroundings) -> Vec<Progress> {
    let work = around.told_of(node).into_iter().flat_map(|told| &told.work);
    work.filter_map(|work| of_work(node.id, &node.name, work, around.heard[&node.agent_id].age)).collect()
}

/// `None` for work that is about no version.
pub(super) fn of_work(
    node: NodeId,
    node_name: &str,
    work: &lockstep_executor::Progress,
    age: Duration,
) -> Option<Progress> {
    Some(Progress {
        node,
        node_name: node_name.to_owned(),
        version: work.version?,
        activity: work.activity.name().replace('_', " "),
        rows_done: work.job.rows_done,
        rows_total: work.job.rows_total_estimate,
        rows_per_second: work.rows_per_second,
        remaining_ms: remaining_ms(work.job.rows_done, work.job.rows_total_estimate, work.rows_per_second),
        helpers: work.job.helpers,
        attempts: work.attempts,
        blockers: work.job.blockers.iter().map(blocker).collect(),
        age_ms: milliseconds(age),
        stop_reasons: work.stop_reasons.clone(),
    })
}

fn blocker(blocker: &lockstep_database::LockHolder) -> LockHolder {
    LockHolder {
        text: blocker.to_string(),
        process: blocker.process,
        user: blocker.user.clone(),
        application: blocker.application.clone(),
        age_ms: blocker.age_ms,
        query: blocker.query.clone(),
        remedy: blocker.remedy.clone(),
    }
}

fn remaining_ms(rows_done: u64, rows_total: Option<u64>, rows_per_second: u64) -> Option<u64> {
    let left = rows_total?.checked_sub(rows_done)?;
    left.saturating_mul(1_000).checked_div(rows_per_second)
}

pub(crate) fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
