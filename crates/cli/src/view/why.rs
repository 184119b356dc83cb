//! What the next move waits for, as `cluster why` prints it.

use super::{Freshness, Status};
use lockstep_core::{LogIndex, Timestamp};
use lockstep_proto::view::{Gate, NodeProgress, Warning};
use serde::Serialize;

/// What the next move waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Why {
    /// When agents were asked, by the clock of this machine.
    pub(crate) asked_at: Timestamp,
    /// The endpoint that answered.
    pub(crate) answered_by: String,
    /// Its node's name.
    pub(crate) answered_by_agent: String,
    /// How far that can be trusted.
    pub(crate) freshness: Freshness,
    /// Why nothing can be decided now; `null` when it can.
    pub(crate) quorum_problem: Option<String>,
    /// Log index up to which it had applied.
    pub(crate) revision: LogIndex,
    /// One for each unfinished change.
    pub(crate) gates: Vec<Gate>,
    /// What no change waits for, but somebody must look at: reverted changes, leftovers, drift, quarantined nodes.
    pub(crate) attention: Vec<Warning>,
    /// Long work that goes on.
    pub(crate) progress: Vec<NodeProgress>,
    /// Agents that did not answer.
    pub(crate) silent: Vec<Silent>,
}

/// An agent that did not answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Silent {
    /// Where it was asked.
    pub(crate) endpoint: String,
    pub(crate) error: String,
}

pub(super) fn needs_attention(warning: &Warning) -> bool {
    ["catching_up", "quarantined", "drift", "reverted", "left_behind"].contains(&warning.kind.as_str())
}

impl Why {
    /// The part of a status that says why nothing moves.
    pub(crate) fn of(status: &Status) -> Self {
        let silent = status.agents.iter().filter_map(|agent| {
            let error = agent.error.clone()?;
            Some(Silent { endpoint: agent.endpoint.clone(), error })
        });
        Self {
            asked_at: status.asked_at,
            answered_by: status.answered_by.clone(),
            answered_by_agent: status.answered_by_agent().to_owned(),
            freshness: status.freshness,
            quorum_problem: status.quorum_problem.clone(),
            revision: status.status.revision,
            gates: status.status.gates.clone(),
            attention: status.status.warnings.iter().filter(|warning| needs_attention(warning)).cloned().collect(),
            progress: status.status.members.iter().flat_map(|member| member.progress.clone()).collect(),
            silent: silent.collect(),
        }
    }
}
