//! The progress of a node, as an agent has heard of it.

use super::duration;
use lockstep_core::NodeId;
use lockstep_core::progress::Progress;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A [`Progress`] with its sender and its age.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProgress {
    /// Id of the node.
    pub node: NodeId,
    /// Name of the node.
    pub node_name: String,
    /// Age of this report at the answering agent, in milliseconds.
    pub age_ms: u64,
    /// The progress that the node reported.
    #[serde(flatten)]
    pub work: Progress,
}

/// In one line: what is done, how much of it, how fast, and for how long still.
impl fmt::Display for NodeProgress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let work = &self.work;
        let mut parts = vec![work.activity.name().to_owned()];
        match work.rows_total {
            Some(total) if total > 0 => {
                let percent = u128::from(work.rows_done.min(total)) * 100 / u128::from(total);
                parts.push(format!("{percent}% ({} of {total} rows)", work.rows_done));
            }
            _ if work.rows_done > 0 => parts.push(format!("{} rows", work.rows_done)),
            _ => {}
        }
        if work.rows_per_second > 0 {
            parts.push(format!("{} rows/s", work.rows_per_second));
        }
        if work.helpers > 0 {
            parts.push(format!("{} sessions", work.helpers + 1));
        }
        if let Some(remaining_ms) = work.remaining_ms() {
            parts.push(format!("{} left", duration(remaining_ms)));
        }
        if work.attempts > 1 {
            parts.push(format!("attempt {}", work.attempts));
        }
        if !work.stop_reasons.is_empty() {
            let reasons: Vec<String> = work.stop_reasons.iter().map(ToString::to_string).collect();
            parts.push(format!("waits: {}", reasons.join("; ")));
        }
        if let Some(blocker) = work.blockers.first() {
            parts.push(format!("waits: {blocker}"));
        }
        formatter.write_str(&parts.join(", "))
    }
}
