//! Becoming a member: the agent looks at its first database, then bootstraps or joins. Every part may be interrupted and repeated.

use super::incarnation::Incarnation;
use super::{admin_token, comparison, identity};
use crate::{Config, Error, config, unmigrated};
use lockstep_consensus::{Consensus, Proposal};
use lockstep_core::command::FORMAT;
use lockstep_core::node::{Addresses, Candidate, Role};
use lockstep_core::{AgentId, Command, Schema, Version};
use lockstep_database::{Database, Owner, ledger};
use lockstep_storage::{Identity, Store};
use std::collections::BTreeSet;
use std::sync::Arc;
use uuid::Uuid;

/// The store's name for the id of a cluster that is being made: the database is claimed for it before the store has an identity,
/// so a second attempt must use the same.
const BOOTSTRAP_ID: &str = "bootstrap_cluster_id";

/// The store's name for a mark that is not empty while parts of the first schema are missing.
const BASELINE_OPEN: &str = "baseline_open";

/// Makes this agent a member if it is none yet, and finishes what an interrupted start left undone.
pub(super) async fn admit(
    config: &Config,
    store: &Store,
    consensus: &Consensus,
    database: &Arc<dyn Database>,
    incarnation: &Incarnation,
    addresses: &Addresses,
) -> Result<Identity, Error> {
    let first = |cluster_id: String| async move {
        let found = candidate(config, &config.database[0], &**database, addresses, &cluster_id).await?;
        incarnation.take_over(&cluster_id).await.map(|()| found)
    };
    match consensus.identity() {
        None if config.cluster.bootstrap && config.data_dir.join(unmigrated::KEPT).exists() => {
            return Err(Error::MigratedToJoin { directory: config.data_dir.clone() });
        }
        None if config.cluster.bootstrap => {
            let cluster_id = new_cluster_id(store).await?;
            let (candidate, _) = first(cluster_id.clone()).await?;
            put_meta(store, BASELINE_OPEN, "yes").await?;
            bootstrap(config, store, consensus, &cluster_id, candidate).await?;
        }
        None => {
            let token = identity::join_token(config)?;
            let (mut candidate, schema) = first(token.cluster_id.clone()).await?;
            candidate.objects.summarise_if_large();
            let cluster = &config.cluster;
            let joined = consensus.join(&cluster.join, candidate, &token, cluster.replace).await;
            if let Err(error) = joined {
                let error = comparison::explained(error, &schema, &token).await;
                if matches!(error, Error::SchemaDiffers { .. }) && config.database[0].subscription.is_some() {
                    tracing::warn!("if the subscriber is meant to differ, set `database.partial = true`");
                }
                return Err(error);
            }
            see_oneself(config, consensus).await;
        }
        Some(identity) => {
            if is_half_made(consensus).await? || (identity.node_id == 1 && is_baseline_open(store)) {
                let (candidate, _) = first(identity.cluster_id.clone()).await?;
                bootstrap(config, store, consensus, &identity.cluster_id, candidate).await?;
            }
        }
    }
    if let Some(own) = consensus.credentials().credentials() {
        admin_token::name_authority(&config.data_dir, own.authority());
    }
    consensus.identity().ok_or_else(|| lockstep_consensus::Error::NotMember.into())
}

async fn bootstrap(
    config: &Config,
    store: &Store,
    consensus: &Consensus,
    cluster_id: &str,
    candidate: Candidate,
) -> Result<(), Error> {
    let admin_token = admin_token::hash(&config.data_dir)?;
    // The cluster may be whole, and only its state not read back yet. Today's schema may have drift.
    if !is_baseline_open(store) {
        consensus.bootstrap(cluster_id, candidate, &admin_token).await?;
        return Ok(());
    }
    let mut parts = candidate.objects.parts();
    if consensus.with_state(|state| state.cluster().is_none()) {
        consensus.bootstrap(cluster_id, Candidate { objects: parts.remove(0), ..candidate }, &admin_token).await?;
    }
    for objects in parts {
        let committed =
            consensus.propose(Proposal::of_agent(&config.name, Command::ExtendBaseline { objects })).await?;
        committed.result.map_err(lockstep_consensus::Error::from)?;
    }
    put_meta(store, BASELINE_OPEN, "").await
}

fn is_baseline_open(store: &Store) -> bool {
    store.meta(BASELINE_OPEN).is_some_and(|mark| !mark.is_empty())
}

async fn put_meta(store: &Store, name: &str, value: &str) -> Result<(), Error> {
    store
        .put_meta(name, value.into())
        .await
        .map_err(|source| Error::Store { directory: store.directory().to_owned(), source })
}

/// A new member serves once its own state shows it: before, it would tell callers that there is no cluster.
async fn see_oneself(config: &Config, consensus: &Consensus) {
    let mut applied = consensus.applied();
    let is_there = || consensus.with_state(|state| state.agent_named(&config.name).is_some());
    let seen = async { while !is_there() && applied.changed().await.is_ok() {} };
    if tokio::time::timeout(config.raft.join_timeout, seen).await.is_err() {
        tracing::warn!("joined, and nothing of the cluster's state has come yet; serving without");
    }
}

/// True when this is the first agent of a cluster and was interrupted before it had made it.
async fn is_half_made(consensus: &Consensus) -> Result<bool, Error> {
    let is_made = || consensus.with_state(|state| state.cluster().is_some());
    let status = consensus.status()?;
    let is_alone = status.me == AgentId(1) && status.voters.iter().all(|voter| *voter == status.me);
    if is_made() || !is_alone {
        return Ok(false);
    }
    if !status.voters.is_empty() {
        // After a crash, the log can hold the cluster before the state shows it.
        consensus.read_barrier().await?;
    }
    Ok(!is_made())
}

async fn new_cluster_id(store: &Store) -> Result<String, Error> {
    let known = store.meta(BOOTSTRAP_ID).and_then(|bytes| String::from_utf8(bytes).ok());
    if let Some(known) = known.filter(|known| !known.is_empty()) {
        return Ok(known);
    }
    let id = Uuid::new_v4().to_string();
    put_meta(store, BOOTSTRAP_ID, &id).await?;
    Ok(id)
}

/// What this agent tells of itself and its database. Claims the database, or, for a replica, follows it: one agent a database.
pub(super) async fn candidate(
    config: &Config,
    settings: &config::Database,
    database: &dyn Database,
    addresses: &Addresses,
    cluster_id: &str,
) -> Result<(Candidate, Schema), Error> {
    let owner = Owner {
        cluster_id: cluster_id.to_owned(),
        node_id: None,
        node_name: config.node_name(settings).to_owned(),
    };
    let ledger = match settings.role {
        Role::Primary => database.claim(&owner).await?,
        Role::Replica => database.follow(&owner).await?,
    };
    let schema = config.ignored().strip(database.schema().await?);
    let rows = database.ledger_rows(Version::BASELINE, u32::MAX).await?;
    let versions = |state| rows.iter().filter(move |row| row.state == state).map(|row| row.version);
    let executed: BTreeSet<Version> = versions(ledger::State::Executed).collect();
    let candidate = Candidate {
        name: owner.node_name,
        agent: config.name.clone(),
        engine: settings.engine,
        role: settings.role,
        addresses: addresses.clone(),
        database_id: ledger.database_id,
        version: ledger.head,
        version_hash: ledger.head_hash,
        gaps: (1..ledger.head.0).map(Version).filter(|version| !executed.contains(version)).collect(),
        claimed: versions(ledger::State::Claimed).collect(),
        objects: schema.hashed(),
        command_format: FORMAT,
        subscriber: settings.subscriber(),
    };
    Ok((candidate, schema))
}
