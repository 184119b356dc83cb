//! Why a step waits for somebody.

use super::{Doubt, Reason, duration, only_if};
use crate::blocker::CauseKind;
use crate::drift::Drift;
use crate::ids::Version;
use crate::objects::listed;
use crate::release::{Liveness, ReleaseName};
use crate::session::Incompatibility;
use crate::turn::{Contention, EXECUTING_MAX};
use derive_more::Display;
use serde::{Deserialize, Serialize};

/// Follows the name of a blocker.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Cause {
    #[display(
        "step `{step}` needs approval: {need}{}",
        only_if(
            is_unseen,
            "; no release or session is known, so nobody can say whether an application still uses it"
        )
    )]
    Approval { step: String, need: ApprovalNeed, is_unseen: bool },
    #[display("the old column or table is kept for {} after clients stop using it", duration(retention_ms))]
    Retention { retention_ms: u64 },
    #[display("the old column or table is hidden, and kept for {} in case of a rollback", duration(retention_ms))]
    Housekeeping { retention_ms: u64 },
    #[display("paused by {by} ({hold}): {reason}")]
    Paused { hold: String, by: String, reason: Reason },
    #[display("{}: step {step} is {}", behind(*contention), stage.replace('_', " "))]
    Behind { contention: Option<Contention>, step: String, stage: String },
    #[display("it has no active node")]
    NoActiveNode,

    #[display("{drift}")]
    Drifted { drift: Drift },
    #[display("quarantined: {reason}")]
    Quarantined { reason: String },
    #[display("replaces a node, and is catching up")]
    Replacing,
    #[display("has not reported whether it is ready")]
    NotReported,
    #[display("{}", obstacles.join("; "))]
    NotReady { obstacles: Vec<String> },
    #[display("is not ready, and does not say why")]
    NotReadyWithoutReason,
    #[display("is the canary: the step soaks for {}", duration(soak_ms))]
    Canary { soak_ms: u64 },
    #[display("is compared with the canary: the step soaks for {}", duration(soak_ms))]
    ControlGroup { soak_ms: u64 },
    #[display("is in wave {wave}: the step soaks for {}", duration(soak_ms))]
    InWave { wave: usize, soak_ms: u64 },
    #[display("is compared with wave {wave}: the step soaks for {}", duration(soak_ms))]
    ComparedWithWave { wave: usize, soak_ms: u64 },
    #[display("has not executed yet")]
    NotExecuted,
    #[display("job {job} has not run on its database")]
    Job { job: String },
    #[display("cannot execute, retrying: {failure}")]
    CannotExecute { failure: Reason },
    #[display("the version has not reached this replica by replication yet")]
    NotReplicated,
    #[display("has not reverted yet")]
    NotReverted,
    #[display("replaces a node, and has not reverted yet")]
    ReplacementNotReverted,
    #[display("cannot revert, retrying: {failure}")]
    CannotRevert { failure: Reason },
    #[display("the revert has not reached this replica by replication yet")]
    RevertNotReplicated,
    #[display("has not written its ledger yet")]
    NotRecorded,
    #[display("cannot write its ledger, retrying: {failure}")]
    CannotRecord { failure: Reason },

    #[display("cannot go on: {problem}")]
    Incompatible { problem: Incompatibility },
    #[display("cannot go on: it cannot be notified of another version")]
    CannotBeNotified,
    #[display("has not acknowledged version {version}")]
    NotAcknowledged { version: Version },
    #[display("has not acknowledged the revert of version {version}")]
    NotSteppedBack { version: Version },
    #[display("being evicted by {by}{}", only_if(expires, "; gone when its lease has expired"))]
    Evicting { by: String, expires: bool },
    #[display("{cause}; has not been heard from, and carries on without a lease")]
    Silent { cause: Box<Cause> },

    #[display("{}, and {problem}", alive(*liveness))]
    Release { liveness: Liveness, problem: Incompatibility },
    #[display("was seen on {} and belongs to no known release, so the step may break it", listed(nodes))]
    UnknownConnection { nodes: Vec<String> },
    #[display("change {change} has not been submitted")]
    NotSubmitted { change: String },
    #[display("has steps that must run first")]
    NotInEffect,
    #[display("would break the release, which does not know it")]
    Breaks,
    #[display("the release needs some of its files but does not know {file}, and they were planned together")]
    KnowsPartOfUpgrade { file: String },
    #[display("{doubt}")]
    Unproved { doubt: Doubt },
}

impl Cause {
    /// Its kind, which programs read.
    #[must_use]
    pub fn kind(&self) -> CauseKind {
        match self {
            Self::Approval { .. } => CauseKind::Approval,
            Self::Retention { .. } => CauseKind::Retention,
            Self::Housekeeping { .. } => CauseKind::Housekeeping,
            Self::Paused { .. } => CauseKind::Paused,
            Self::Behind { .. } => CauseKind::Behind,
            Self::NoActiveNode => CauseKind::NoActiveNode,
            Self::Drifted { .. } => CauseKind::Drifted,
            Self::Quarantined { .. } => CauseKind::Quarantined,
            Self::Replacing => CauseKind::Replacing,
            Self::NotReported => CauseKind::NotReported,
            Self::NotReady { .. } | Self::NotReadyWithoutReason => CauseKind::NotReady,
            Self::Canary { .. }
            | Self::ControlGroup { .. }
            | Self::InWave { .. }
            | Self::ComparedWithWave { .. } => CauseKind::Soaking,
            Self::NotExecuted => CauseKind::NotExecuted,
            Self::Job { .. } => CauseKind::Job,
            Self::CannotExecute { .. } => CauseKind::CannotExecute,
            Self::NotReplicated | Self::RevertNotReplicated => CauseKind::NotReplicated,
            Self::NotReverted | Self::ReplacementNotReverted => CauseKind::NotReverted,
            Self::CannotRevert { .. } => CauseKind::CannotRevert,
            Self::NotRecorded => CauseKind::NotRecorded,
            Self::CannotRecord { .. } => CauseKind::CannotRecord,
            Self::Incompatible { .. } | Self::CannotBeNotified => CauseKind::IncompatibleSession,
            Self::NotAcknowledged { .. } | Self::NotSteppedBack { .. } => CauseKind::NotAcknowledged,
            Self::Evicting { .. } => CauseKind::Evicting,
            Self::Silent { .. } => CauseKind::SilentSession,
            Self::Release { .. } => CauseKind::IncompatibleRelease,
            Self::UnknownConnection { .. } => CauseKind::UnknownConnection,
            Self::NotSubmitted { .. } => CauseKind::NotSubmitted,
            Self::NotInEffect => CauseKind::NotInEffect,
            Self::Breaks | Self::KnowsPartOfUpgrade { .. } => CauseKind::BreaksRelease,
            Self::Unproved { .. } => CauseKind::Unproved,
        }
    }
}

fn alive(liveness: Liveness) -> &'static str {
    match liveness {
        Liveness::Running => "it was connected recently",
        Liveness::Deployed => "it is deployed",
        Liveness::Released => "it is released",
        Liveness::Reserved => "it is about to start",
        Liveness::Unconfirmed => {
            "it has no connection now, but the server's statistics cannot prove that it has stopped"
        }
        Liveness::Kept => "it is kept as a rollback target",
    }
}

fn behind(contention: Option<Contention>) -> String {
    match contention {
        None => "runs first".to_owned(),
        Some(Contention::Table) => "is working on the same table".to_owned(),
        Some(Contention::HeavyWork) => "is doing heavy work, too".to_owned(),
        Some(Contention::Capacity) => format!("is one of the {EXECUTING_MAX} changes that may run at once"),
    }
}

/// Why a step needs an approval.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ApprovalNeed {
    #[display("{reason}")]
    Stated { reason: String },
    #[display("it cannot be reverted")]
    Irreversible,
    #[display("it removes the old column or table")]
    Contract,
    #[display("a second person must agree")]
    SecondPerson,
    #[display("the plan requires it")]
    Planned,
}

/// What only a forced command may override. The audit log keeps it.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Objection {
    #[display("{name} ({cause})")]
    Blocker { name: String, cause: Cause },
    #[display("{client}")]
    Client { client: String },
    #[display("release {release} ({liveness})")]
    Release { release: ReleaseName, liveness: Liveness },
    #[display("{node} (its replica)")]
    Replica { node: String },
    #[display("the old column or table is kept for {} after clients stop using it", duration(retention_ms))]
    Retention { retention_ms: u64 },
    #[display("later changes are built on top of it: {}", listed(changes))]
    Dependents { changes: Vec<String> },
    #[display("step {step} has no revert")]
    NoRevert { step: String },
}
