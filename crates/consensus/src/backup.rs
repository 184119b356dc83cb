//! The replicated state apart from the log that made it: read from the store of an agent that does not run, kept in a file, and made
//! the beginning of another history of the same cluster.
//!
//! A new history begins at a log index that no earlier one can have reached, so that ids of nodes and fences in databases go on
//! rising: the time in milliseconds. A cluster writes fewer entries than that.

use crate::certificates::Certificates;
use crate::clock::SystemClock;
use crate::format;
use crate::peers::{Client, Peers};
use crate::raft::{LogId, Member, Membership, SnapshotMeta, StoredMembership, Vote};
use crate::{Config, Error, snapshot};
use lockstep_core::command::{Actor, FORMAT, Role};
use lockstep_core::node::Addresses;
use lockstep_core::{AgentId, Command, LogIndex, Stamped, State, Timestamp};
use lockstep_proto::v1;
use lockstep_storage::{Identity, Store};
use openraft::EntryPayload;
use openraft::impls::leader_id_adv::LeaderId;
use serde::{Deserialize, Serialize};
use sha2::Digest as _;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Entries that are read at once.
const ENTRIES_AT_ONCE: u64 = 1_000;
/// How long another node has to say that it leads.
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// All that a cluster has agreed on.
///
/// As a file: one line of JSON, then one with its SHA-256. A reader ignores fields that it does not know. Secrets that are no part of the
/// replicated state belong in a field of their own, encrypted with a passphrase; without one they are left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    format: u32,
    /// The Raft term in which the newest entry was written, or the store last voted.
    term: u64,
    state: State,
}

/// What a cluster goes on from, and under whose responsibility.
#[derive(Clone, Debug)]
pub struct Recovery<'a> {
    /// Name of the node that goes on.
    pub node: &'a str,
    /// For the audit log.
    pub actor: &'a str,
    /// For the audit log.
    pub reason: &'a str,
    /// Hash of the token with which the cluster can be administered from there.
    pub admin_token_hash: String,
    /// By this machine's clock.
    pub now: Timestamp,
    /// As [`crate::Config::authority_file`], for a store that has no authority.
    pub authority_file: Option<&'a Path>,
}

impl Backup {
    /// Everything that a store has, entries included that a majority may not have acknowledged.
    ///
    /// # Errors
    ///
    /// [`Error::NotMember`] for a store that belongs to nobody, [`Error::Backup`] when it cannot be read.
    pub fn read_store(store: &Store) -> Result<Self, Error> {
        if store.identity().is_none() {
            return Err(Error::NotMember);
        }
        let vote = store.vote().map(|vote| format::decode_vote(&vote)).transpose().map_err(unusable)?;
        let mut term = vote.map_or(0, |vote| vote.leader_id.term);
        let (mut state, mut next) = (State::default(), 0);
        if let Some(reader) = store.current_snapshot() {
            let meta = format::decode_snapshot_meta(&reader.meta()?).map_err(unusable)?;
            state = snapshot::decode(&reader).map_err(unusable)?;
            next = meta.last_log_id.map_or(0, |id| id.index + 1);
        }
        loop {
            let entries = store.entries(next..next + ENTRIES_AT_ONCE)?;
            let Some((last, _)) = entries.last() else { break };
            next = last + 1;
            for (index, bytes) in &entries {
                let entry = format::decode_entry(bytes).map_err(unusable)?;
                term = term.max(entry.log_id.leader_id.term);
                if let EntryPayload::Normal(proposed) = entry.payload {
                    state.apply(LogIndex(*index), &proposed.0);
                }
            }
        }
        match state.cluster() {
            Some(_) => Ok(Self { format: format::stored(state.format()), term, state }),
            None => Err(Error::NotMember),
        }
    }

    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Name of another node that leads and has a majority, as far as the nodes can be reached. They answer a member only: `None`
    /// where the store has no certificate.
    pub async fn leader_beside(&self, store: &Store, node: &str, config: &Config) -> Option<String> {
        let (cluster, me) = (self.state.cluster()?, self.state.agent_named(node)?);
        let certificates = Certificates::open(store, Arc::new(SystemClock::default())).ok()?;
        certificates.current().credentials()?;
        let peers = Peers::new(config);
        let identity = Identity { cluster_id: cluster.id.clone(), node_id: me.id.0, name: node.to_owned() };
        peers.identify(identity, certificates.current());
        let others = self.state.agents().values().filter(|node| node.id != me.id);
        let peers = &peers;
        let asked = others.map(|node| async move {
            let request = v1::ReadIndexRequest { header: Some(peers.header(node.id.0)) };
            let call = |mut client: Client| async move { client.read_index(request).await };
            let answer = peers.call(node.id.0, &node.addresses.peer, ASK_TIMEOUT, call).await;
            answer.is_ok().then(|| node.name.clone())
        });
        futures_util::future::join_all(asked).await.into_iter().flatten().next()
    }

    /// As a file.
    ///
    /// # Errors
    ///
    /// [`Error::Backup`]; never for a state that was served.
    pub fn to_bytes(&self) -> Result<Vec<u8>, Error> {
        let mut bytes = serde_json::to_vec(self).map_err(unusable)?;
        bytes.push(b'\n');
        let checksum = checksum(&bytes);
        bytes.extend_from_slice(checksum.as_bytes());
        Ok(bytes)
    }

    /// Reads a file.
    ///
    /// # Errors
    ///
    /// [`Error::Backup`] when it is none, is damaged, or was written by a newer release.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Error> {
        let end = bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |newline| newline + 1);
        let (content, stored) = bytes.split_at(end);
        if checksum(content).as_bytes() != stored {
            return Err(unusable("the file is no backup, or damaged: its checksum is wrong"));
        }
        let found = serde_json::from_slice::<FormatOnly>(content).map_err(unusable)?.format;
        if found > FORMAT {
            return Err(unusable(format::newer("the backup", found)));
        }
        serde_json::from_slice(content).map_err(unusable)
    }

    /// Makes the store that of the only voter of a new history. A store without the cluster's authority gets a new one: all other
    /// nodes have to join again anyway. What the store held before is gone. Safe to repeat when interrupted.
    ///
    /// # Errors
    ///
    /// [`Error::Refused`] when the backup does not know the node, and every error of writing.
    pub async fn begin(mut self, store: &Store, recovery: &Recovery<'_>) -> Result<Identity, Error> {
        let cluster_id = self.state.cluster().ok_or(Error::NotMember)?.id.clone();
        let bounds = store.log_bounds();
        let last = bounds.last.or(bounds.last_purged.map(|(index, _)| index)).unwrap_or(0);
        let index = recovery.now.0.max(last + 1).max(self.state.applied().0 + 1);
        let actor = Actor { name: recovery.actor.to_owned(), role: Role::Admin };
        let command = Command::RecoverCluster {
            agent: recovery.node.to_owned(),
            reason: recovery.reason.to_owned(),
            admin_token_hash: recovery.admin_token_hash.clone(),
        };
        let stamped = Stamped { at: recovery.now, actor, request: None, command };
        self.state.apply(LogIndex(index), &stamped).result?;

        let leader_id = LeaderId { term: self.term + 1, node_id: index };
        let id = LogId { leader_id, index };
        let addresses = self.state.agents().get(&AgentId(index)).map(|node| node.addresses.clone());
        let membership = StoredMembership::new(Some(id), self.alone(index)?);
        let meta = SnapshotMeta { last_log_id: Some(id), last_membership: membership };
        snapshot::write(store, &meta, self.state.into()).await.map_err(unusable)?;
        store.purge_to(index, format::encode_log_id(&id).map_err(unusable)?).await?;
        store.save_vote(format::encode_vote(&Vote { leader_id, committed: false }).map_err(unusable)?).await?;
        let identity = Identity { cluster_id, node_id: index, name: recovery.node.to_owned() };
        let certificates = Certificates::open(store, Arc::new(SystemClock::default()))?;
        let addresses = addresses.unwrap_or_else(|| Addresses { peer: String::new(), client: String::new() });
        let own = lockstep_tls::Identity::node(&identity.cluster_id, index);
        certificates.found(&own, &addresses, recovery.authority_file)?;
        // Last: without it the directory is not served.
        store.replace_identity(&identity).await?;
        Ok(identity)
    }

    fn alone(&self, node: u64) -> Result<Membership, Error> {
        let member = self.state.agents().get(&AgentId(node)).map(|node| Member::from(&node.addresses));
        let members = BTreeMap::from([(node, member.unwrap_or_default())]);
        Membership::new(vec![BTreeSet::from([node])], members).map_err(unusable)
    }
}

#[derive(Deserialize)]
struct FormatOnly {
    format: u32,
}

fn checksum(content: &[u8]) -> String {
    let digits: String = sha2::Sha256::digest(content).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("sha256 {digits}\n")
}

fn unusable(error: impl ToString) -> Error {
    Error::Backup { problem: error.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_back_and_a_damaged_or_newer_one_is_refused() {
        let backup = Backup { format: FORMAT, term: 3, state: State::default() };
        let bytes = backup.to_bytes().expect("written");
        assert_eq!(Backup::from_bytes(&bytes).expect("read"), backup);
        let refusal = |bytes: &[u8]| Backup::from_bytes(bytes).expect_err("refused").to_string();
        for damaged in [&bytes[..bytes.len() - 1], &bytes[1..], &[], b"{}\n"] {
            assert!(refusal(damaged).contains("checksum"), "{}", refusal(damaged));
        }
        let newer = Backup { format: FORMAT + 1, ..backup }.to_bytes().expect("written");
        assert!(refusal(&newer).contains("start the release that wrote it"), "{}", refusal(&newer));
    }
}
