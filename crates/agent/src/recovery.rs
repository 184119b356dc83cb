//! What an operator does with the data directory of an agent that does not run: back it up, restore it, go on from it alone.

use crate::node::{self, admin_token_hash, open_directory, open_member, take_over_database};
use crate::{Config, Error, view};
use lockstep_consensus::{Backup, Recovery};
use lockstep_storage::{Identity, Store};
use serde::Serialize;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// A cluster that goes on from one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Recovered {
    pub cluster_id: String,
    /// The node that goes on: its name.
    pub node: String,
    /// Its new id.
    pub node_id: u64,
    /// The other nodes: each has to join again with an empty data directory and `cluster.replace = true`.
    pub must_join_again: Vec<String>,
    /// What the directory held before, if anything.
    pub previous_state: Option<PathBuf>,
}

/// Writes all that the cluster has agreed on, as far as this agent knows, into a new file that only its owner can read.
///
/// # Errors
///
/// [`Error`]: the agent runs, its directory cannot be read, the file exists or cannot be written.
pub async fn back_up(config: &Config, file: &Path) -> Result<(), Error> {
    let store = open_member(config).await?;
    write(&read(store).await?.1, file)
}

/// Makes an agent's empty data directory from a backup: the same cluster, in which this node is the only voter. No other agent of the
/// cluster may run: none of them would answer a directory without a certificate.
///
/// # Errors
///
/// [`Error`]: the directory is in use, the backup cannot be used or does not know the node.
pub async fn restore(config: &Config, file: &Path, actor: &str, reason: &str) -> Result<Recovered, Error> {
    let bytes = std::fs::read(file).map_err(|error| Error::backup_file("read", file, &error))?;
    let backup = Backup::from_bytes(&bytes)?;
    let store = open_directory(config).await?;
    if store.identity().is_some() {
        return Err(Error::DirectoryNotEmpty { directory: config.data_dir.clone() });
    }
    begin(config, &store, backup, actor, reason).await
}

/// Makes this agent the only voter of its cluster, with everything that it has. `others_are_lost`: somebody has made sure that the
/// other agents do not run, which a machine that is cut off from them cannot find out.
///
/// # Errors
///
/// [`Error`]: the agent runs, another member still knows a leader or may know one, the directory cannot be read or written.
pub async fn recover(
    config: &Config,
    actor: &str,
    reason: &str,
    others_are_lost: bool,
) -> Result<Recovered, Error> {
    let (store, backup) = read(open_member(config).await?).await?;
    refuse_while_led(config, &store, &backup).await?;
    if !others_are_lost {
        refuse_while_others_may_decide(config, &backup)?;
    }
    let previous = config.data_dir.join(format!("before-recovery-{}.backup", view::now().0));
    write(&backup, &previous)?;
    let recovered = begin(config, &store, backup, actor, reason).await?;
    Ok(Recovered { previous_state: Some(previous), ..recovered })
}

async fn read(store: Store) -> Result<(Store, Backup), Error> {
    let reading = tokio::task::spawn_blocking(move || Backup::read_store(&store).map(|backup| (store, backup)));
    let ended =
        |error: tokio::task::JoinError| Error::Ended { part: "reading of the store", reason: error.to_string() };
    Ok(reading.await.map_err(ended)??)
}

/// Checks that a data directory with this identity belongs to the configured agent.
///
/// # Errors
///
/// [`Error`]: it belongs to another cluster or agent.
pub fn check_identity(config: &Config, identity: &Identity) -> Result<(), Error> {
    node::check_identity(config, identity)
}

/// Makes the store that of the only voter of a cluster that goes on from the backup.
///
/// # Errors
///
/// [`Error`]: the backup does not know this agent, or the data directory cannot be written.
pub async fn begin(
    config: &Config,
    store: &Store,
    backup: Backup,
    actor: &str,
    reason: &str,
) -> Result<Recovered, Error> {
    let others = backup.state().agents().values().filter(|agent| agent.name != config.name);
    let others = others.map(|agent| agent.name.clone()).collect();
    // The database may have been used with a newer directory than this one: that is accepted here.
    take_over_database(store).await?;
    let admin_token_hash = admin_token_hash(&config.data_dir)?;
    let recovery = Recovery {
        node: &config.name,
        actor,
        reason,
        admin_token_hash,
        now: view::now(),
        authority_file: config.security.authority_file.as_deref(),
    };
    let identity = backup.begin(store, &recovery).await?;
    Ok(Recovered {
        cluster_id: identity.cluster_id,
        node: identity.name,
        node_id: identity.node_id,
        must_join_again: others,
        previous_state: None,
    })
}

/// A cluster that has a leader has a majority, and would be torn in two.
async fn refuse_while_led(config: &Config, store: &Store, backup: &Backup) -> Result<(), Error> {
    match backup.leader_beside(store, &config.name, &lockstep_consensus::Config::default()).await {
        Some(leader) => Err(Error::ClusterIsLed { leader }),
        None => Ok(()),
    }
}

/// Two other nodes can be a majority without this one.
fn refuse_while_others_may_decide(config: &Config, backup: &Backup) -> Result<(), Error> {
    let others = backup.state().agents().values().filter(|agent| agent.name != config.name);
    let others: Vec<&str> = others.map(|agent| agent.name.as_str()).collect();
    if others.len() < 2 { Ok(()) } else { Err(Error::OthersMayDecide { others: others.join(", ") }) }
}

fn write(backup: &Backup, file: &Path) -> Result<(), Error> {
    let bytes = backup.to_bytes()?;
    let written = || {
        let mut created = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(file)?;
        created.write_all(&bytes)?;
        created.sync_all()
    };
    written().map_err(|error| Error::backup_file("write", file, &error))
}
