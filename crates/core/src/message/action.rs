//! What somebody does, for the audit log and for refusals.

use super::only_if;
use crate::connection::{Assignment, Login};
use crate::ids::{NodeId, SessionId, Version};
use crate::objects::listed;
use crate::release::{Mark, ReleaseName};
use crate::role::Role;
use derive_more::Display;
use serde::{Deserialize, Serialize};

/// Completes "may not ...".
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Action {
    #[display("bootstrap cluster {cluster_id}")]
    Bootstrap { cluster_id: String },
    #[display("recover the cluster from agent {agent}")]
    Recover { agent: String },
    #[display("raise the cluster's format from {from} to {to}")]
    RaiseFormat { from: u32, to: u32 },
    #[display("repair the cluster's clock")]
    RepairClock,
    #[display("repair the cluster's clock, which was {seconds} s ahead")]
    SetClockBack { seconds: u64 },
    #[display("report that a timer is due")]
    Wake,
    #[display("send notifications")]
    Notify,

    #[display("issue a join token")]
    IssueJoinToken,
    #[display("create token {name} with role {role}")]
    CreateToken { name: String, role: Role },
    #[display("revoke token {name}")]
    RevokeToken { name: String },
    #[display("record that a token was used")]
    RecordTokenUse,
    #[display("require a second person's approval")]
    RequireSecondPerson,
    #[display("let people approve their own changes")]
    AllowOwnApproval,

    #[display("add node {node} as #{id}")]
    AddNode { node: String, id: NodeId },
    #[display("add node {node} as #{id} in place of #{replaced}")]
    ReplaceNode { node: String, id: NodeId, replaced: NodeId },
    #[display("remove node {node}")]
    RemoveNode { node: String },
    #[display("park node {node}")]
    ParkNode { node: String },
    #[display("unpark node {node}")]
    UnparkNode { node: String },
    #[display("change the labels of node {node}")]
    LabelNode { node: String },
    #[display("make node {node} the primary instead of {former}")]
    PromoteNode { node: String, former: String },
    #[display("move an agent")]
    MoveAgent,
    #[display("remove agent {agent}")]
    RemoveAgent { agent: String },
    #[display("report for a node")]
    Report,
    #[display("accept the schema of node {node}")]
    AcceptSchema { node: String },
    #[display("accept the schema of node {node}: {}", listed(objects))]
    AcceptObjects { node: String, objects: Vec<String> },
    #[display("adopt {}", listed(objects))]
    Adopt { objects: Vec<String> },

    #[display("submit change {change}")]
    Submit { change: String },
    #[display("approve a step of change {change}{}", only_if(early, " before its time"))]
    Approve { change: String, early: bool },
    #[display("approve step {step} of change {change}{}", only_if(early, " before its time"))]
    ApproveStep { change: String, step: String, early: bool },
    #[display("answer `{answer}` for the late rows of step {step} of change {change}")]
    AnswerLateRows { change: String, step: String, answer: crate::late_rows::Answer },
    #[display("skip the canary of version {version} of change {change}")]
    SkipCanary { change: String, version: Version },
    #[display("pause change {change}")]
    Pause { change: String },
    #[display("resume change {change}")]
    Resume { change: String },
    #[display("cancel change {change}")]
    Cancel { change: String },
    #[display("accept change {change} as it is")]
    Accept { change: String },
    #[display("roll back change {change}{}", only_if(force, " by force"))]
    RollBack { change: String, force: bool },
    #[display("retry change {change}")]
    Retry { change: String },
    #[display("go on with change {change} on {node} at statement {statement}")]
    RetryFrom { change: String, node: String, statement: usize },
    #[display("record that job {job} has run on {node}")]
    RecordJob { job: String, node: String },

    #[display("open a session")]
    OpenSession,
    #[display("acknowledge for session {session} of {owner}")]
    Acknowledge { session: SessionId, owner: String },
    #[display("renew session {session} of {owner}")]
    RenewSession { session: SessionId, owner: String },
    #[display("close session {session} of {owner}")]
    CloseSession { session: SessionId, owner: String },
    #[display("resume a session")]
    ResumeSession,
    #[display("expire a session")]
    ExpireSession,
    #[display("evict session {session}")]
    Evict { session: SessionId },
    #[display("evict session {session} ({client}){}", only_if(force, " by force"))]
    EvictClient { session: SessionId, client: String, force: bool },

    #[display("add release {release}")]
    AddRelease { release: ReleaseName },
    #[display("mark release {release} as {mark}")]
    MarkRelease { release: ReleaseName, mark: Mark },
    #[display("reserve the start of release {release}")]
    ReserveRelease { release: ReleaseName },
    #[display("{}", assigning(pattern, to))]
    AssignConnections { pattern: Login, to: Box<Assignment> },
    #[display("let change {change} pass unknown connections{}", only_if(statements, " and statement statistics"))]
    OverrideConnections { change: String, statements: bool },
}

fn assigning(pattern: &Login, to: &Assignment) -> String {
    match to {
        Assignment::Release(release) => format!("map connections of {pattern} to release {release}"),
        Assignment::Ignored => format!("ignore connections of {pattern}"),
        Assignment::Nobody => format!("unmap connections of {pattern}"),
    }
}
