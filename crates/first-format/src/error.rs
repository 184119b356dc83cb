//! Why a migration is refused, or fails.

use lockstep_agent::Class;
use lockstep_core::objects::listed;
use lockstep_core::{Difference, Version};
use std::io;
use std::path::{Path, PathBuf};

/// Why a migration is refused, or fails. It can be run again after each of these.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("agents are still running: {}; stop all agents of the old cluster first", agents.join(", "))]
    Running { agents: Vec<String> },
    #[error(
        "agents are already migrated and running: {}; a second --first would split the cluster, so migrate this agent without it",
        agents.join(", ")
    )]
    SecondFirst { agents: Vec<String> },
    #[error(
        "changes are not finished: {}; start the agents with the old program, and finish or cancel these changes",
        changes.join(", ")
    )]
    Unfinished { changes: Vec<String> },
    #[error("node {node} is no member of the old cluster, according to its data directory; delete that directory")]
    NotMember { node: String },
    #[error("the database is not that of node {node}, according to its ledger; correct `database.dsn`")]
    OtherDatabase { node: String },
    #[error(
        "the ledger of node {node} does not match the version log in its data directory (ledger at version {ledger}, log at \
         {log}); start the agents with the old program, and wait until all nodes are active"
    )]
    LedgerDiffers { node: String, ledger: Version, log: Version },
    #[error("version {version} is half done in the database of node {node}; let the old program finish it")]
    HalfDone { node: String, version: Version },
    #[error("node {node} is a replica; use --first on the agent of a primary")]
    FirstIsReplica { node: String },
    #[error("data directory {} holds no cluster of the first format; check `data_dir`", directory.display())]
    NothingToMigrate { directory: PathBuf },
    #[error(
        "the database has drift: {}; undo it, use --first on another agent, or add --accept-schema to make this schema the \
         expected one",
        listed(differences)
    )]
    Drift { differences: Vec<Difference> },
    #[error(
        "the database may have drift: its schema has another hash, and the old agent has not kept the expected definitions; use \
         --first on another agent, or add --accept-schema to make this schema the expected one"
    )]
    SchemaUnknown,
    #[error("cannot read {what} as the first format: {reason}; use the data directory of another agent")]
    Unreadable { what: String, reason: String },
    #[error("cannot {action} {}: {reason}", path.display())]
    Io { action: &'static str, path: PathBuf, reason: String },
    #[error(transparent)]
    Agent(#[from] lockstep_agent::Error),
}

impl From<lockstep_database::Error> for Error {
    fn from(error: lockstep_database::Error) -> Self {
        Self::Agent(error.into())
    }
}

impl Error {
    pub(super) fn io(action: &'static str, path: &Path, error: &io::Error) -> Self {
        Self::Io { action, path: path.to_owned(), reason: error.to_string() }
    }

    /// What kind of failure it is.
    #[must_use]
    pub fn class(&self) -> Class {
        match self {
            Self::Agent(error) => error.class(),
            Self::FirstIsReplica { .. } | Self::NothingToMigrate { .. } => Class::Usage,
            Self::Unreadable { .. } | Self::Io { .. } => Class::Failed,
            _ => Class::Conflict,
        }
    }
}
