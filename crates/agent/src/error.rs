//! Why an agent does not start, or stops.

use crate::config;
use lockstep_consensus::Forgotten;
use lockstep_core::{Difference, Engine, Fence};
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;

/// What ends an agent: cause, names, remedy.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration cannot be used.
    #[error(transparent)]
    Config(#[from] config::Error),
    /// Logging cannot be set up.
    #[error("cannot set up the log: {0}")]
    Log(String),
    /// An address is taken.
    #[error(
        "cannot listen at {address} (`{key}`): the address is in use; stop the program that has it (another agent?), or set \
         `{key}` to a free one"
    )]
    AddressInUse { key: &'static str, address: SocketAddr },
    /// An address cannot be listened at for another reason.
    #[error(
        "cannot listen at {address} (`{key}`): {reason}; set `{key}` to an address of this machine that the agent may use"
    )]
    Listen {
        key: &'static str,
        address: SocketAddr,
        /// What the system said.
        reason: String,
    },
    /// The database's schema is not that of the cluster.
    #[error("{refusal}; compared with that of node {node}: {}", listed(differences, *left_out))]
    SchemaDiffers {
        /// What the cluster said.
        refusal: String,
        /// Whose schema it was compared with.
        node: String,
        /// In what they differ, by object.
        differences: Vec<Difference>,
        /// How many more differences there are.
        left_out: u32,
        /// Statements that add what it lacks, as far as there are any.
        repair: Vec<String>,
    },
    /// A tenant has the schema of a release, but its build may go on.
    #[error("its migrations may still be running; it joins once its schema and history stop changing")]
    StillBeingBuilt,
    /// A tenant has the schema of a release, and cannot get that of the other nodes.
    #[error(transparent)]
    NoWayIn(#[from] lockstep_core::plain_schema::NoWayIn),
    /// The data directory may not be used by this user.
    #[error(
        "no permission for data directory {}: {reason}; give the user that runs the agent the right to read and write it, or set \
         `data_dir` to another one", directory.display()
    )]
    NoPermission {
        directory: PathBuf,
        /// What the system said.
        reason: String,
    },
    /// The first administrator's token cannot be written or read.
    #[error("cannot write or read the administrator's token {}: {reason}; correct the rights of that file", path.display())]
    AdminToken {
        path: PathBuf,
        /// What the system said.
        reason: String,
    },
    /// The data directory cannot be served from.
    #[error("data directory {}: {source}", directory.display())]
    Store { directory: PathBuf, source: lockstep_storage::Error },
    /// The data directory has the first format, or its migration was interrupted.
    #[error(
        "data directory {} has the first format (commit 72faaf5), or is not fully migrated from it; stop all agents of the old \
         cluster, and run `lockstep cluster migrate` with this agent's settings",
        directory.display()
    )]
    FirstFormat { directory: PathBuf },
    /// The agent is set to make a new cluster, but was migrated to join its old one.
    #[error(
        "data directory {} was migrated without --first, so it cannot start the cluster; if no other agent does, run `lockstep \
         cluster migrate --first`, otherwise replace `cluster.bootstrap` with `cluster.join`, a join token and `cluster.replace = true`",
        directory.display()
    )]
    MigratedToJoin { directory: PathBuf },
    /// The data directory was restored from an older copy.
    #[error(
        "data directory {} is an older copy: {evidence}. A node that has forgotten what it acknowledged must not vote. Put the newest \
         directory back; if it is lost, move this one away and let the node join again with `cluster.join`, `cluster.join_token` \
         (from `lockstep cluster join-token`) and `cluster.replace = true`", directory.display()
    )]
    OlderDirectory { directory: PathBuf, evidence: Evidence },
    /// A backup's file cannot be read or written.
    #[error("cannot {action} {}: {reason}", file.display())]
    BackupFile {
        /// What was being done.
        action: &'static str,
        file: PathBuf,
        /// What the system said.
        reason: String,
    },
    /// A backup is not restored over data.
    #[error(
        "data directory {} is not empty: move it away, or go on from what it holds with `lockstep cluster recover`",
        directory.display()
    )]
    DirectoryNotEmpty { directory: PathBuf },
    /// A cluster with a majority is not to be recovered.
    #[error(
        "the cluster still has a leader, node {leader}: remove lost nodes with `lockstep node remove --force`, and \
         let this one join again with `cluster.replace = true` if it cannot go on"
    )]
    ClusterIsLed {
        /// The leader's name.
        leader: String,
    },
    /// This agent cannot tell whether the others have a majority without it.
    #[error(
        "no leader can be reached from here, but {others} may still have a majority without this agent: then the cluster would be torn \
         in two. Look at their machines; if none of their agents runs or will run again with its data directory, add --others-are-lost"
    )]
    OthersMayDecide {
        /// Names of the other nodes.
        others: String,
    },
    /// The data directory is empty although the configuration says whose it is.
    #[error(
        "data directory {} is empty, but {expectation}: its data is lost, or `data_dir` is wrong. Node ids are never reused. If \
         the data is lost for good, {remedy}", directory.display()
    )]
    EmptyDataDirectory {
        directory: PathBuf,
        /// What the configuration expects.
        expectation: String,
        /// What to do when it is lost.
        remedy: String,
    },
    /// The data directory is empty and the configuration does not say how to become a member.
    #[error(
        "data directory {} is empty: this agent is not yet a member of a cluster. For the first agent of a new cluster set \
         `cluster.bootstrap = true`; for any other set `cluster.join` and `cluster.join_token`", directory.display()
    )]
    NotMember { directory: PathBuf },
    /// The data directory is another node's.
    #[error(
        "data directory {} belongs to node {found}, not to {expected}: names and node ids do not change; correct `{key}`, or use \
         a data directory of its own", directory.display()
    )]
    OtherNode {
        directory: PathBuf,
        found: String,
        /// What the configuration says.
        expected: String,
        key: &'static str,
    },
    /// Two sources name different clusters.
    #[error("{source_of_found} is for cluster {found}, but `cluster.id` is {expected}: {remedy}")]
    WrongCluster {
        /// Where `found` stands.
        source_of_found: String,
        /// The cluster there.
        found: String,
        /// The configured cluster.
        expected: String,
        remedy: &'static str,
    },
    /// The join token cannot be read.
    #[error("`cluster.join_token` cannot be read: {0}; get one with `lockstep cluster join-token` at a member")]
    JoinToken(String),
    /// The configured engine is not the cluster's.
    #[error(
        "`database.engine` is {configured}, but cluster {cluster_id} is one of {expected} databases: correct it and `database.dsn`"
    )]
    WrongEngine { configured: Engine, cluster_id: String, expected: Engine },
    /// The database cannot be used at first start, when the cluster has to be told what it holds.
    #[error("{0}")]
    Database(#[from] lockstep_database::Error),
    /// Consensus cannot go on, or the cluster does not want this agent.
    #[error("{0}")]
    Consensus(#[from] lockstep_consensus::Error),
    /// The client port failed.
    #[error("the client port failed: {0}; restart the agent")]
    Server(String),
    /// A part of the agent ended that must not.
    #[error(
        "the {part} ended unexpectedly: {reason}; this is a defect of lockstep; restart the agent and report it with its log"
    )]
    Ended { part: &'static str, reason: String },
}

/// What contradicts a data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Evidence {
    /// Its database was served from a newer one.
    Incarnation {
        /// What the database has seen the directory count.
        database: u64,
        /// What the directory has counted.
        directory: u64,
    },
    /// Its database was written under a decision that the log does not have.
    Fence {
        /// The decision's log index.
        fence: Fence,
        /// The last log index.
        log: u64,
    },
    /// The leader remembers more of its log.
    Leader(Forgotten),
}

impl fmt::Display for Evidence {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Incarnation { database, directory } => {
                write!(
                    formatter,
                    "its database has been used with a newer one since (count {database}, here {directory})"
                )
            }
            Self::Fence { fence, log } => {
                write!(
                    formatter,
                    "its database has executed what was decided at log index {fence}, and the log ends at {log}"
                )
            }
            Self::Leader(Forgotten { leader, acknowledged, held }) => {
                write!(
                    formatter,
                    "the leader, node #{leader}, has its word for log index {acknowledged}, and the log ends at {held}"
                )
            }
        }
    }
}

/// What kind of failure it is; tools choose their exit code by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// Somebody has to change the configuration.
    Usage,
    /// There is no majority. Retryable.
    NoQuorum,
    /// The cluster or the system does not allow it.
    Denied,
    /// Something is in the way: an address, a lock, another agent, another cluster.
    Conflict,
    Failed,
}

impl Error {
    pub(crate) fn backup_file(action: &'static str, file: &std::path::Path, error: &std::io::Error) -> Self {
        Self::BackupFile { action, file: file.to_owned(), reason: error.to_string() }
    }

    /// What kind of failure it is.
    #[must_use]
    pub fn class(&self) -> Class {
        match self {
            Self::Config(_) | Self::NotMember { .. } | Self::JoinToken(_) | Self::WrongEngine { .. } => {
                Class::Usage
            }
            Self::SchemaDiffers { .. }
            | Self::StillBeingBuilt
            | Self::NoWayIn(_)
            | Self::NoPermission { .. }
            | Self::Database(lockstep_database::Error::NoPermission { .. }) => Class::Denied,
            Self::AddressInUse { .. }
            | Self::OtherNode { .. }
            | Self::WrongCluster { .. }
            | Self::EmptyDataDirectory { .. }
            | Self::FirstFormat { .. }
            | Self::MigratedToJoin { .. }
            | Self::OlderDirectory { .. }
            | Self::DirectoryNotEmpty { .. }
            | Self::ClusterIsLed { .. }
            | Self::OthersMayDecide { .. }
            | Self::Database(
                lockstep_database::Error::Claimed { .. }
                | lockstep_database::Error::FirstFormatLedger { .. }
                | lockstep_database::Error::ForeignLedger { .. },
            ) => Class::Conflict,
            Self::Store { source, .. } => of_store(source),
            Self::Consensus(error) => of_consensus(error),
            _ => Class::Failed,
        }
    }
}

fn listed(differences: &[Difference], left_out: u32) -> String {
    if differences.is_empty() && left_out == 0 {
        return "no difference, so that node may have drift; see lockstep cluster status".to_owned();
    }
    let more = (left_out > 0).then(|| format!("and {left_out} more"));
    differences.iter().map(ToString::to_string).chain(more).collect::<Vec<_>>().join("; ")
}

fn of_store(error: &lockstep_storage::Error) -> Class {
    match error {
        lockstep_storage::Error::InUse { .. }
        | lockstep_storage::Error::OtherCluster { .. }
        | lockstep_storage::Error::OtherNode { .. } => Class::Conflict,
        _ => Class::Failed,
    }
}

fn of_consensus(error: &lockstep_consensus::Error) -> Class {
    match error {
        lockstep_consensus::Error::NoQuorum { .. } | lockstep_consensus::Error::Peer { .. } => Class::NoQuorum,
        lockstep_consensus::Error::Refused(_) => Class::Denied,
        lockstep_consensus::Error::OtherCluster { .. } => Class::Conflict,
        lockstep_consensus::Error::Config { .. } => Class::Usage,
        _ => Class::Failed,
    }
}
