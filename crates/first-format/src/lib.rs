//! Migrates a stopped agent of the first format (commit 72faaf5). Only `lockstep cluster migrate` uses this crate.
//!
//! One agent, the first, turns its old state into a backup and goes on from it, as after `cluster restore`. The others set their
//! old files aside and join again. Each converts the ledger of its own database. Nothing is changed before all checks have passed,
//! and a migration that was interrupted is finished by running it again.

mod convert;
mod directory;
mod error;
mod log;
mod probe;
mod replay;
mod schema;
mod state;

pub use error::Error;

use directory::{Directory, Stored};
use lockstep_agent::{Config, recovery};
use lockstep_consensus::Backup;
use lockstep_core::LogIndex;
use lockstep_core::node::Role;
use lockstep_database::first_format::FirstLedger;
use probe::Program;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use state::{Node, State, StepRecord};
use std::path::PathBuf;

/// What an operator asks for.
#[derive(Clone, Debug)]
pub struct Options {
    /// True on the one agent whose state the cluster goes on from.
    pub is_first: bool,
    /// True: the schema of the first agent's database becomes the expected one, even with drift.
    pub accepts_schema: bool,
    /// True: only check.
    pub is_dry_run: bool,
    /// For the audit log.
    pub actor: String,
}

/// An agent that was migrated, or could be.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Migrated {
    /// Name of the node.
    pub node: String,
    /// What its old data directory holds; `None` when that is lost, or was migrated before.
    pub history: Option<History>,
    /// True: it has to join again, with a new join token and `cluster.replace = true`.
    pub must_join_again: bool,
}

/// What an old data directory holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct History {
    /// It stays the same.
    pub cluster_id: String,
    /// Of the newest command. No agent should have a higher one than the first.
    pub log_index: LogIndex,
    pub changes: usize,
    /// Number of entries in the version log.
    pub versions: usize,
    /// Number of records in the audit log.
    pub audit_records: usize,
    /// The folder for the old files.
    pub kept_in: PathBuf,
}

/// What the first agent goes on from.
struct Beginning {
    backup: Backup,
    /// For the audit log.
    reason: String,
}

/// Migrates the data directory and the ledger of a stopped agent. Blocks while it copies files.
///
/// # Errors
///
/// [`Error`]: an agent runs, a change is not finished, the database has drift or does not match the directory, or something cannot be
/// read or written.
pub async fn migrate(config: &Config, options: &Options) -> Result<Migrated, Error> {
    let (node, database) = (config.name.clone(), &config.database[0]);
    if options.is_first && database.role == Role::Replica {
        return Err(Error::FirstIsReplica { node });
    }
    let running = || Error::Running { agents: vec![node.clone()] };
    let mut directory = Directory::lock(&config.data_dir)?.ok_or_else(running)?;
    let (stored, was_migrated) = (directory.read()?, directory.is_migrated());
    match &stored {
        Some(stored) => check_cluster(config, options, stored).await?,
        None if options.is_first && !was_migrated => {
            return Err(Error::NothingToMigrate { directory: config.data_dir.clone() });
        }
        None => {}
    }

    let ledger = FirstLedger::open(database.engine, database.dsn.reveal()).await?;
    if let Some(version) = ledger.claimed.filter(|_| !was_migrated) {
        return Err(Error::HalfDone { node, version });
    }
    if let Some(stored) = &stored {
        check_ledger(stored, &ledger)?;
    }
    let beginning = match stored.as_ref().filter(|_| options.is_first) {
        Some(stored) => Some(beginning(config, options, stored, &ledger).await?),
        None => None,
    };
    // A replica receives the conversion from its primary.
    let is_primary = database.role == Role::Primary;
    if is_primary {
        ledger.refuse_running_agent().await?;
    }

    let history = stored.as_ref().map(|stored| history(stored, &directory));
    let migrated = Migrated { node, history, must_join_again: !options.is_first && !was_migrated };
    if options.is_dry_run {
        return Ok(migrated);
    }

    if is_primary {
        ledger.convert().await?;
        checkpoint();
    }
    if stored.is_some() {
        directory.set_aside()?;
        if let Some(Beginning { backup, reason }) = beginning {
            let store = directory.create_store()?;
            checkpoint();
            recovery::begin(config, &store, backup, &options.actor, &reason).await?;
            checkpoint();
        }
        directory.finish()?;
    }
    Ok(migrated)
}

async fn check_cluster(config: &Config, options: &Options, stored: &Stored) -> Result<(), Error> {
    recovery::check_identity(config, &stored.identity)?;
    let own = stored.node()?;
    let others: Vec<&Node> = stored.state.nodes.values().filter(|node| node.id != own.id).collect();
    let agents = probe::running(&others, Program::Old).await;
    if !agents.is_empty() {
        return Err(Error::Running { agents });
    }
    if options.is_first {
        let agents = probe::running(&others, Program::Migrated).await;
        if !agents.is_empty() {
            return Err(Error::SecondFirst { agents });
        }
    }

    let unfinished =
        stored.state.changes.values().filter(|change| change.steps.iter().any(StepRecord::is_unfinished));
    let changes: Vec<String> = unfinished.map(|change| change.submitted.name.clone()).collect();
    if changes.is_empty() { Ok(()) } else { Err(Error::Unfinished { changes }) }
}

fn check_ledger(stored: &Stored, ledger: &FirstLedger) -> Result<(), Error> {
    let (state, node) = (&stored.state, stored.node()?);
    if ledger.owner.cluster_id != stored.identity.cluster_id || ledger.database_id != node.database_id {
        return Err(Error::OtherDatabase { node: node.name.clone() });
    }
    if ledger.head_hash != state.entry(state.version).map_or("", |entry| &entry.hash) {
        return Err(Error::LedgerDiffers { node: node.name.clone(), ledger: ledger.head, log: state.version });
    }
    Ok(())
}

async fn beginning(
    config: &Config,
    options: &Options,
    stored: &Stored,
    ledger: &FirstLedger,
) -> Result<Beginning, Error> {
    let state = &stored.state;
    let cluster = state.cluster.as_ref().ok_or_else(|| stored.not_member())?;
    let found = config.connect(&config.database[0])?.schema().await?;
    let accepted =
        schema::compare(state, ledger, &found, stored.schema.clone()).accepted(options.accepts_schema)?;

    let backup = convert::backup(state, cluster, &config.ignored().strip(found).hashed())?;
    let accepted = accepted.map(|accepted| format!("; {accepted}")).unwrap_or_default();
    Ok(Beginning { backup, reason: format!("migration from the first format{accepted}") })
}

fn history(stored: &Stored, directory: &Directory) -> History {
    let State { applied, changes, log, audit, .. } = &stored.state;
    History {
        cluster_id: stored.identity.cluster_id.clone(),
        log_index: *applied,
        changes: changes.len(),
        versions: log.len(),
        audit_records: audit.len(),
        kept_in: directory.kept(),
    }
}

impl Stored {
    fn node(&self) -> Result<&Node, Error> {
        self.state.node_named(&self.identity.name).ok_or_else(|| self.not_member())
    }

    fn not_member(&self) -> Error {
        Error::NotMember { node: self.identity.name.clone() }
    }
}

/// In lower-case hex.
fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A place between two writes. For tests: `LOCKSTEP_FAILPOINT=migrate:3` ends the process at the third.
fn checkpoint() {
    #[cfg(feature = "failpoints")]
    {
        use std::sync::atomic::{AtomicU64, Ordering};
        static REACHED: AtomicU64 = AtomicU64::new(0);

        let here = format!("migrate:{}", REACHED.fetch_add(1, Ordering::SeqCst) + 1);
        if std::env::var("LOCKSTEP_FAILPOINT").is_ok_and(|wanted| wanted == here) {
            std::process::abort();
        }
    }
}
