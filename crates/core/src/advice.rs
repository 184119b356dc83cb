//! What an operator can do: a sentence, and the commands in it as types. Programs read the types, and never the sentence.

use serde::{Deserialize, Serialize};
use std::fmt::Display;

/// What a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RemedyKind {
    ApproveChange,
    /// Approves a step before its retention time or its canary's soak has ended.
    ApproveEarly,
    ResumeChange,
    PauseChange,
    CancelChange,
    AcceptChange,
    RetryChange,
    RollBackChange,
    ApplyChange,
    BaselineChange,
    ShowChange,
    ShowNode,
    ListNodes,
    RepairNode,
    AcceptNode,
    RemoveNode,
    EvictSession,
    AddRelease,
    MarkDeployed,
    RetireRelease,
    MapConnection,
    IgnoreConnection,
    OverrideConnections,
    ShowGates,
    ShowStatus,
    RepairClock,
    /// SQL for a node's database, which ends the session that holds a lock.
    EndDatabaseSession,
    RunJob,
    ParkNode,
    UnparkNode,
    /// SQL that adds what a database lacks to become a node.
    RepairDatabase,
}

impl RemedyKind {
    fn program(self) -> &'static str {
        match self {
            Self::ApproveChange | Self::ApproveEarly => "lockstep change approve",
            Self::ResumeChange => "lockstep change resume",
            Self::PauseChange => "lockstep change pause",
            Self::CancelChange => "lockstep change cancel",
            Self::AcceptChange => "lockstep change accept",
            Self::RetryChange => "lockstep change retry",
            Self::RollBackChange => "lockstep change rollback",
            Self::ApplyChange => "lockstep change apply",
            Self::BaselineChange => "lockstep change baseline",
            Self::RunJob => "lockstep change job",
            Self::ShowChange => "lockstep change show",
            Self::ShowNode => "lockstep node show",
            Self::ListNodes => "lockstep node list",
            Self::RepairNode => "lockstep node repair",
            Self::AcceptNode => "lockstep node accept",
            Self::RemoveNode => "lockstep node remove",
            Self::ParkNode => "lockstep node park",
            Self::UnparkNode => "lockstep node unpark",
            Self::EvictSession => "lockstep session evict",
            Self::AddRelease => "lockstep release add",
            Self::MarkDeployed => "lockstep release deployed",
            Self::RetireRelease => "lockstep release retire",
            Self::MapConnection => "lockstep connection map",
            Self::IgnoreConnection => "lockstep connection ignore",
            Self::OverrideConnections => "lockstep connection override",
            Self::ShowGates => "lockstep cluster why",
            Self::ShowStatus => "lockstep cluster status",
            Self::RepairClock => "lockstep cluster repair-clock",
            Self::EndDatabaseSession | Self::RepairDatabase => "",
        }
    }

    /// The command for a change, node, session or release. Those names need no quotes.
    pub fn of(self, target: impl Display) -> RemedyCommand {
        RemedyCommand { target: target.to_string(), ..self.command() }.with(target)
    }

    /// The command without a target.
    #[must_use]
    pub fn command(self) -> RemedyCommand {
        RemedyCommand { kind: self, target: String::new(), command: self.program().to_owned() }
    }
}

/// One command that may end a wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemedyCommand {
    pub kind: RemedyKind,
    /// The change, node, session or release that it is about. Empty if there is none.
    pub target: String,
    /// The text to paste. `...` and words in capitals are for the operator to fill in.
    pub command: String,
}

impl RemedyCommand {
    /// With more arguments, which the caller has quoted.
    #[must_use]
    pub fn with(mut self, arguments: impl Display) -> Self {
        self.command = format!("{} {arguments}", self.command);
        self
    }

    /// With the option for the audit log.
    #[must_use]
    pub fn with_reason(self) -> Self {
        self.with("--reason ...")
    }
}

/// A sentence that says what to do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Advice {
    /// For people.
    pub text: String,
    /// The commands in the text, in their order.
    pub commands: Vec<RemedyCommand>,
}

impl Advice {
    /// Appends a text, a command or more advice.
    #[must_use]
    pub fn then(mut self, more: impl Into<Self>) -> Self {
        let more = more.into();
        self.text.push_str(&more.text);
        self.commands.extend(more.commands);
        self
    }
}

impl From<String> for Advice {
    fn from(text: String) -> Self {
        Self { text, commands: Vec::new() }
    }
}

impl From<&str> for Advice {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<RemedyCommand> for Advice {
    fn from(command: RemedyCommand) -> Self {
        Self { text: command.command.clone(), commands: vec![command] }
    }
}

/// Joins texts and commands into an [`Advice`].
#[macro_export]
macro_rules! advice {
    ($($part:expr),+ $(,)?) => { $crate::advice::Advice::default()$(.then($part))+ };
}
