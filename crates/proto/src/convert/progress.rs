//! How far a node is with its work.

use super::{Error, list, same_variants};
use crate::v1;
use crate::view::NodeProgress;
use lockstep_core::progress::{Activity, LockHolder, Progress};
use lockstep_core::{NodeId, Version};

same_variants!(
    v1::Activity,
    Activity,
    Idle,
    AwaitingItsTurn,
    Preflight,
    Executing,
    Reverting,
    CatchingUp,
    AwaitingReplication,
    Reporting,
    Soaking,
    Unreachable,
    Stopped
);

impl From<LockHolder> for v1::LockHolder {
    fn from(holder: LockHolder) -> Self {
        let LockHolder { process, user, application, age_ms, query, holds, is_certain, remedy } = holder;
        Self { process, user, application, age_ms, query, holds, is_certain, remedy }
    }
}

impl From<v1::LockHolder> for LockHolder {
    fn from(holder: v1::LockHolder) -> Self {
        let v1::LockHolder { process, user, application, age_ms, query, holds, is_certain, remedy } = holder;
        Self { process, user, application, age_ms, query, holds, is_certain, remedy }
    }
}

impl From<NodeProgress> for v1::Progress {
    fn from(NodeProgress { node, node_name, age_ms, work }: NodeProgress) -> Self {
        Self {
            node_id: node.0,
            node_name,
            age_ms,
            version: work.version.map(|version| version.0),
            activity: v1::Activity::from(work.activity).into(),
            attempts: work.attempts,
            last_error: work.last_error,
            awaits_job: work.awaits_job,
            rows_per_second: work.rows_per_second,
            rows_done: work.rows_done,
            rows_total: work.rows_total,
            batches: work.batches,
            lock_timeouts: work.lock_timeouts,
            helpers: work.helpers,
            held_sessions: work.held_sessions,
            stop_reasons: work.stop_reasons.into_iter().map(Into::into).collect(),
            blockers: work.blockers.into_iter().map(Into::into).collect(),
        }
    }
}

impl TryFrom<v1::Progress> for NodeProgress {
    type Error = Error;

    fn try_from(message: v1::Progress) -> Result<Self, Error> {
        let work = Progress {
            version: message.version.map(Version),
            activity: message.activity().try_into()?,
            attempts: message.attempts,
            last_error: message.last_error,
            awaits_job: message.awaits_job,
            rows_per_second: message.rows_per_second,
            rows_done: message.rows_done,
            rows_total: message.rows_total,
            batches: message.batches,
            lock_timeouts: message.lock_timeouts,
            helpers: message.helpers,
            held_sessions: message.held_sessions,
            stop_reasons: list("stop_reasons", message.stop_reasons)?,
            blockers: message.blockers.into_iter().map(Into::into).collect(),
        };
        Ok(Self { node: NodeId(message.node_id), node_name: message.node_name, age_ms: message.age_ms, work })
    }
}
