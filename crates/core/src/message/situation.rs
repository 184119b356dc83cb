//! How things stand, when a command is refused or has nothing to do.

use super::{Reason, only_if};
use crate::change::Hold;
use crate::ids::Version;
use crate::in_flight::RevertReason;
use crate::objects::listed;
use derive_more::Display;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Why a command has no effect, and what to do instead.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Situation {
    #[display("already set")]
    AlreadySet,
    #[display("it is not ahead of the clocks of most agents")]
    ClockNotAhead,
    #[display("nobody else could administer the cluster; first: lockstep token create --name ... --role admin")]
    LastAdministrator,
    #[display("{doubt}; lockstep cluster why says what to do")]
    Unproved { doubt: Doubt },

    #[display("no active node would be left; let another node join and become active first")]
    LastNode,
    #[display("it is not parked")]
    NotParked,
    #[display("a step is being tried on it, and may be the cause")]
    OnTrial,
    #[display("more than {percent_max} % of the nodes would be parked")]
    TooManyParked { percent_max: u32 },
    #[display("a node has up to {labels_max} labels, each {}", crate::wave::LABEL_RULE)]
    BadLabels { labels_max: usize },
    #[display("a batch holds only reports")]
    NoReport,
    #[display("{node} must catch up first; lockstep node show {node} says why it has not")]
    MustCatchUp { node: String },
    #[display("it has the expected schema")]
    NoDrift,
    #[display("a step of change {change} is half way; wait until it is settled or reverted")]
    StepHalfWay { change: String },
    #[display(
        "change {change} has made a copy without it, which would replace it; undo it (lockstep node repair {node}), and repeat \
         it once that change has ended"
    )]
    CopyLacksIt { change: String, node: String },
    #[display(
        "the definition of {} is not the same on {}; make the same change there (agents look once a minute), or undo it on \
         {node} (lockstep node repair {node})",
        listed(objects),
        listed(others)
    )]
    DriftDiffers { node: String, objects: Vec<String>, others: Vec<String> },

    #[display(
        "version {version} does not wait for it; lockstep change list shows whether its change was cancelled"
    )]
    JobNotDue { version: Version },
    #[display("{ending}")]
    Ended { ending: Ending },
    #[display("{ending}; {}lockstep change retry {change} runs it again", only_if(later, "once that is done, "))]
    NeedsRetry { ending: Ending, change: String, later: bool },
    #[display("{ending}, so there is nothing to pause")]
    NothingToPause { ending: Ending },
    #[display("{ending}; nothing of it is in effect")]
    NothingInEffect { ending: Ending },
    #[display("{ending}; submit the rest as a new change")]
    RestNeedsOwnChange { ending: Ending },
    #[display("{ending}; to reverse it, submit a new change")]
    UndoNeedsOwnChange { ending: Ending },
    #[display("it has settled; lockstep change rollback {change} --reason ... reverts it")]
    NeedsRollback { change: String },

    #[display("it has no step of that name")]
    UnknownStep,
    #[display("that step asks nothing, or has begun")]
    NoOpenQuestion,
    #[display("Lockstep cannot repeat that statement for single rows: repeat it yourself, then keep the rows")]
    NotRepeatable,
    #[display("none of its files that run as written has stopped on that node")]
    NoStoppedFile,
    #[display("the file has {statements} statements")]
    NoSuchStatement { statements: usize },
    #[display("step {step} was approved by {by}")]
    Approved { step: String, by: String },
    #[display("step {step} needs no approval")]
    StepNeedsNoApproval { step: String },
    #[display("none of its steps needs an approval")]
    NeedsNoApproval,
    #[display("step {step} waits for approval; lockstep change approve {change} gives it")]
    AwaitsApproval { change: String, step: String },

    #[display("already paused by {by} ({hold}): {reason}")]
    AlreadyPaused { hold: String, by: String, reason: Reason },
    #[display("it is not paused")]
    NotPaused,
    #[display("it has no hold named {hold}, but is paused {}", by_whom(change, holds))]
    OtherHolds { change: String, hold: String, holds: BTreeMap<String, Hold> },
    #[display("it is paused; lockstep change resume {change} lets it go on")]
    Paused { change: String },

    #[display("none of its steps is in flight")]
    NothingInFlight,
    #[display("it continues by itself; lockstep cluster why shows what it waits for")]
    GoesOn,
    #[display("every node has its version, and it waits only for clients")]
    AwaitsClients,
    #[display("its step in flight can be reverted: lockstep change cancel {change} --reason ...")]
    Reversible { change: String },
    #[display(
        "its step in flight has no revert: once it has settled, lockstep change pause {change} --reason ... stops the rest; if \
         it cannot be executed: lockstep change accept {change} --reason ..."
    )]
    Irreversible { change: String },
    #[display(
        "{doubt}, so reverting its step could drop what is in use; to leave the databases as they are: lockstep change accept \
         {change} --reason ..."
    )]
    RevertUnsafe { doubt: Doubt, change: String },

    #[display("none of its steps has settled; lockstep change cancel {change} --reason ... stops it")]
    NothingSettled { change: String },
    #[display("{doubt}, so rolling it back could drop what is in use; lockstep cluster why says what to do")]
    RollbackUnsafe { doubt: Doubt },
    #[display(
        "later changes are built on top of it: {}; to roll them back, too: lockstep change rollback {change} --cascade --reason \
         ...; if that is impossible, an administrator can force it: lockstep change rollback {change} --force --reason ...",
        listed(dependents)
    )]
    HasDependents { change: String, dependents: Vec<String> },
    #[display(
        "step {step} has no revert; an administrator can revert the other steps: lockstep change rollback {change} --force \
         --reason ..."
    )]
    StepLacksRevert { change: String, step: String },
    #[display(
        "there is no way back from step {step}, not even by force; let the change finish (if it has stopped: lockstep change retry \
         {change}), then submit a new change to reverse it"
    )]
    PastPointOfNoReturn { change: String, step: String },
    #[display("none of its steps has a revert; to reverse it, submit a new change")]
    NoReverts,
    #[display("change {by} has been built on top of its settled steps; submit the rest as a new change")]
    BuiltUpon { by: String },

    #[display(
        "it is a file of {upgrade}, whose files were planned together; for all of them: lockstep change {verb} {upgrade} --reason ..."
    )]
    PartOfUpgrade { upgrade: String, verb: Verb },
    #[display("its file {file} was submitted again; lockstep change show {by} shows that change")]
    Superseded { file: String, by: String },
    #[display("client {client} runs with the earlier {file}; stop that client, or give the file a new name")]
    FileInUse { file: String, client: String },
}

/// An order that ends a change, as the command line spells it.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[display(rename_all = "snake_case")]
pub enum Verb {
    Rollback,
    Cancel,
    Accept,
}

fn by_whom(change: &str, holds: &BTreeMap<String, Hold>) -> String {
    let of = |(name, Hold { by, reason, .. }): (&String, &Hold)| {
        format!("by {by} ({name}: lockstep change resume {change} --hold {}): {reason}", super::remedy::word(name))
    };
    holds.iter().map(of).collect::<Vec<_>>().join("; ")
}

/// How a change ended, or is ending.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Ending {
    #[display("it has settled")]
    Settled,
    #[display("it was cancelled")]
    Cancelled,
    #[display("it is being reverted: {reason}")]
    Reverting { reason: Box<RevertReason> },
    #[display("it was reverted: {reason}")]
    Reverted { reason: Box<RevertReason> },
    #[display("it is being rolled back")]
    RollingBack,
    #[display("it was rolled back")]
    RolledBack,
    #[display("it is being accepted as it is by {by}: {reason}")]
    Accepting { by: String, reason: String },
    #[display("step {step} was accepted as it is by {by}: {reason}")]
    Accepted { step: String, by: String, reason: String },
}

impl From<Ending> for Situation {
    fn from(ending: Ending) -> Self {
        Self::Ended { ending }
    }
}

/// Why the recorded schema cannot be relied on.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Doubt {
    #[display("the cluster was recovered, and the schema of {node} is not what it knows")]
    Differs { node: String },
    #[display("the cluster was recovered, and no database has been compared with what it knows yet")]
    NotCompared,
}

/// Why a node's report is out of date.
#[derive(Clone, Debug, Display, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Staleness {
    #[display("the version is not in flight")]
    NotInFlight,
    #[display("the step is not being prepared")]
    NotPreparing,
    #[display("the step is not confirmed")]
    NotConfirmed,
    #[display("the step is not being executed")]
    NotExecuting,
    #[display("the step is not soaking")]
    NotSoaking,
    #[display("the step is not being reverted")]
    NotReverting,
    #[display("the step is being reverted already")]
    AlreadyReverting,
    #[display("the node has executed the step since")]
    ExecutedSince,
    #[display("the node has reverted the step since")]
    RevertedSince,
    #[display("the node is not active")]
    NotActive,
    #[display("clients may still be using the version")]
    StillInUse,
    #[display("no node can become active until clients have stepped back from version {version}")]
    ClientsStepBack { version: Version },
    #[display("no database may hold version {version}")]
    Holds { version: Version },
    #[display("it lacks version {version}")]
    Lacks { version: Version },
}
