//! What can go wrong at a database.

use lockstep_core::{Engine, Fence, Version};

/// What a failure left behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The failed transaction left no trace. Parts that were finished before it stand in a claimed ledger row.
    Failed,
    /// It may have taken effect or not: executing the same job again finds out by the ledger.
    Unknown,
}

/// What went wrong, with which names, and what to do. Holds no data source name.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The data source name is unusable.
    #[error("the {engine} data source name is not usable: {reason}")]
    InvalidDsn {
        engine: Engine,
        /// Why, without repeating any of it.
        reason: String,
    },
    /// No connection. Retryable.
    #[error(
        "cannot reach database {database}: {reason}; check that it runs, that its address is right and that this machine may connect"
    )]
    Unreachable {
        /// Where it should be.
        database: String,
        /// What the driver said.
        reason: String,
    },
    /// The connection would not be as secure as the data source name wants it.
    #[error("no secure connection to database {database}: {reason}; {remedy}")]
    Insecure {
        /// Where it should be.
        database: String,
        /// What is wrong with TLS or the server's certificate.
        reason: String,
        remedy: &'static str,
    },
    /// Something between the agent and the server shares sessions.
    #[error("database {database} is reached through a pooler or proxy that shares sessions: {reason}; {remedy}")]
    Pooled {
        /// Where it should be.
        database: String,
        reason: String,
        remedy: &'static str,
    },
    /// The database refused the agent's credentials.
    #[error(
        "database {database} refused the agent: {reason}; check user and password of the agent's data source name"
    )]
    Refused { database: String, reason: String },
    /// A right is missing.
    #[error("no permission at {database}: {reason}; {remedy}")]
    NoPermission { database: String, reason: String, remedy: String },
    /// There is no room for what was to be written.
    #[error("the disk of {database} is full: {reason}; statement: {statement}; make room there")]
    DiskFull {
        database: String,
        /// The beginning of the statement.
        statement: String,
        /// What the engine said.
        reason: String,
    },
    /// The database takes no writes.
    #[error("database {database} is read-only: {reason}; {remedy}")]
    ReadOnly { database: String, reason: String, remedy: String },
    /// The database of a replica takes writes.
    #[error(
        "database {database} is no replica: {reason}; point the agent at a replica that is read-only, or, if it is a primary now, \
         remove this node and let the agent join with `database.role = \"primary\"`"
    )]
    NotReplica { database: String, reason: String },
    /// A logical subscriber cannot be a node.
    #[error("subscription {name} of database {database} {problem}; {remedy}")]
    Subscription {
        database: String,
        /// Name of the subscription.
        name: String,
        /// What is wrong with the subscription.
        problem: &'static str,
        remedy: &'static str,
    },
    /// Another agent holds the database. Retryable: it may leave.
    #[error(
        "database {database} is held by the agent of node `{holder}`; one database has one agent: stop that one first{}",
        session.map(|id| format!("; if it is not running, end session {id} of the server, which holds the lock")).unwrap_or_default()
    )]
    Claimed {
        database: String,
        /// The name of the other's node.
        holder: String,
        /// The server's id of the session that holds the lock: any user can take it.
        session: Option<i64>,
    },
    /// This value has not claimed the database, or lost its claim.
    #[error("database {database} is not claimed by this agent; claim it before executing")]
    NotClaimed { database: String },
    /// The ledger is another cluster's.
    #[error(
        "database {database} belongs to cluster {stored}, not to {offered}; point the agent at the right database, or, if it \
         has left that cluster for good, remove its ledger there: {remedy}"
    )]
    ForeignLedger {
        database: String,
        /// The cluster in the ledger.
        stored: String,
        /// The cluster that asked.
        offered: String,
        /// The statements that remove the ledger.
        remedy: &'static str,
    },
    /// The ledger is that of another node of the same cluster.
    #[error(
        "database {database} is that of node {node}, or a copy of it; correct the data source name, or restore this node's own backup"
    )]
    OtherNode { database: String, node: String },
    /// The ledger was written by a newer release.
    #[error(
        "the ledger in {database} has format {stored}, this program reads up to {supported}; run a newer lockstep"
    )]
    NewerLedger {
        database: String,
        stored: u32,
        /// The newest that this program knows.
        supported: u32,
    },
    /// The ledger was written by a release of the first format, and is not converted yet.
    #[error(
        "the ledger in {database} has the first format (commit 72faaf5); stop its agent, and convert it with `lockstep cluster migrate`"
    )]
    FirstFormatLedger { database: String },
    /// No agent ever claimed this database.
    #[error(
        "database {database} has no ledger; the agent of a primary makes it when it claims the database, and a replica gets it from there"
    )]
    NoLedger { database: String },
    /// The ledger holds what this program never writes.
    #[error("the ledger in {database} is damaged: {reason}; restore the database or remove the node")]
    DamagedLedger { database: String, reason: String },
    /// A newer decision has already written here.
    #[error(
        "fence {offered} is stale at {database}: fence {stored} has already written here; ask the cluster what to do now"
    )]
    Fenced {
        database: String,
        /// The fence in the ledger.
        stored: Fence,
        offered: Fence,
    },
    /// The database lacks the version on which this one builds.
    #[error("version {version} builds on version {base}, which {database} does not hold; let it catch up first")]
    BaseMismatch { database: String, version: Version, base: Version },
    /// The ledger has another step under this version.
    #[error(
        "version {version} in {database} was written with hash {stored}, not {offered}: it is another cluster's or a damaged log's; remove the node and let it join again"
    )]
    HashMismatch {
        database: String,
        version: Version,
        /// In the ledger.
        stored: String,
        offered: String,
    },
    /// The version was reverted here: it is never executed again.
    #[error(
        "version {version} was reverted in {database}; a reverted version is never executed again: submit the change again"
    )]
    AlreadyReverted { database: String, version: Version },
    /// A lock was not to be had until the deadline. Retryable.
    #[error(
        "could not get the locks for {what} at {database} in {attempts} attempts over {waited_ms} ms; end the transactions that hold it, or try at a quieter time"
    )]
    Busy {
        database: String,
        what: String,
        attempts: u32,
        /// From the first to the last.
        waited_ms: u64,
    },
    #[error("{database}: {message}; statement: {statement}")]
    Statement {
        database: String,
        /// The beginning of the statement.
        statement: String,
        /// What the engine said.
        message: String,
    },
    /// PostgreSQL cannot parse a statement, whatever the database holds.
    #[error("{database}: {message}; statement: {statement}")]
    Syntax {
        database: String,
        /// The beginning of the statement.
        statement: String,
        /// What the engine said.
        message: String,
    },
    /// A statement violates a foreign key. With other rows it might succeed.
    #[error("{database}: {message}; statement: {statement}")]
    ForeignKey {
        database: String,
        /// The beginning of the statement.
        statement: String,
        /// What the engine said.
        message: String,
    },
    /// An assertion does not hold.
    #[error("{database}: {problem}; {remedy}")]
    Violations {
        database: String,
        /// The assertion, and what the catalog says against it.
        problem: String,
        remedy: String,
    },
    /// A guard of the step found something that the step would lose. The step can go on once somebody has fixed that.
    #[error("{database}: {problem}; {remedy}")]
    Blocked {
        database: String,
        /// The row or object that is in the way.
        problem: String,
        remedy: String,
    },
    /// A file that runs as written cannot go on without an operator's decision.
    #[error("{database}: {problem}")]
    FileStopped {
        database: String,
        /// Which statements have run, and what is to be decided.
        problem: String,
    },
    /// The action itself is unusable.
    #[error("step `{step}` cannot be executed: {reason}")]
    InvalidAction {
        step: String,
        /// Why, and what to write instead.
        reason: String,
    },
    /// Cancelled on request. What was committed before stands in the ledger.
    #[error("{what} was cancelled at {database}")]
    Cancelled { database: String, what: String },
    /// The connection broke before the commit was asked for: nothing of the transaction stayed. Retryable.
    #[error("lost the connection to {database} during {what}: {reason}; it had no effect, and can be retried")]
    ConnectionLost {
        database: String,
        /// What was going on.
        what: String,
        /// What the driver said.
        reason: String,
    },
    /// The connection broke after the commit was asked for. Retryable: the ledger tells what became of it.
    #[error(
        "lost the connection to {database} while committing {what}: {reason}; the ledger shows whether it took effect"
    )]
    Unknown {
        database: String,
        /// What was being committed.
        what: String,
        /// What the driver said.
        reason: String,
    },
    /// The database does not do what its manual promises, or its files are damaged.
    #[error("{database}: {reason}")]
    Engine {
        database: String,
        /// What the engine said.
        reason: String,
    },
}

impl Error {
    /// True when the same call may succeed later without anybody changing the step.
    #[must_use]
    pub fn retryable(&self) -> bool {
        matches!(
            self,
            Self::Unreachable { .. }
                | Self::Claimed { .. }
                | Self::Busy { .. }
                | Self::ConnectionLost { .. }
                | Self::Unknown { .. }
        )
    }

    /// Whether anything may have stayed.
    #[must_use]
    pub fn outcome(&self) -> Outcome {
        match self {
            Self::Unknown { .. } => Outcome::Unknown,
            _ => Outcome::Failed,
        }
    }
}

/// The beginning of a statement, on one line, for messages.
#[must_use]
pub fn beginning(statement: &str) -> String {
    const CHARACTERS_MAX: usize = 200;
    let line = statement.split_whitespace().collect::<Vec<_>>().join(" ");
    lockstep_core::text::cut(&line, CHARACTERS_MAX)
}

/// When a transaction of this age began, for a message that may be read much later.
pub(crate) fn start_time(age_ms: i64) -> humantime::Rfc3339Timestamp {
    let age = std::time::Duration::from_millis(age_ms.try_into().unwrap_or_default());
    humantime::format_rfc3339_seconds((std::time::SystemTime::now() - age).max(std::time::UNIX_EPOCH))
}
