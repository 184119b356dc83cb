//! Whether the data directory is the newest of its agent, or a copy that was restored.
//!
//! The directory counts, and the agent's first database follows. An older copy then finds its database ahead, and must neither vote nor
//! work: it has forgotten what it acknowledged. A replica writes nothing, so that only the leader can contradict its agent.

use crate::error::Evidence;
use crate::{Config, Error};
use lockstep_core::node::Role;
use lockstep_database::{Database, Ledger, Owner};
use lockstep_storage::{Identity, Store};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

/// The store's name for the count.
const COUNT: &str = "incarnation";
/// How old a copy can be and not be told from the newest directory, as long as nothing else contradicts it.
const INTERVAL: Duration = Duration::from_secs(60);
/// The same until the database has answered once.
const FIRST_INTERVAL: Duration = Duration::from_secs(5);
/// No start waits longer for a database that does not answer.
const TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Incarnation {
    store: Store,
    database: Arc<dyn Database>,
    node_name: String,
    role: Role,
}

/// Lets the directory go on from whatever its database has counted, at the next start.
pub(crate) async fn take_over(store: &Store) -> Result<(), Error> {
    write(store, &[]).await
}

impl Incarnation {
    pub(super) fn new(config: &Config, store: &Store, database: &Arc<dyn Database>) -> Self {
        let first = &config.database[0];
        Self {
            store: store.clone(),
            database: Arc::clone(database),
            node_name: config.node_name(first).to_owned(),
            role: first.role,
        }
    }

    /// A new directory takes over: it goes on where the one before it ended.
    pub(super) async fn take_over(&self, cluster_id: &str) -> Result<(), Error> {
        if self.role == Role::Replica || self.store.identity().is_some() {
            return Ok(());
        }
        self.go_on_from(&self.owner(cluster_id), &self.database.ledger().await?).await
    }

    async fn go_on_from(&self, owner: &Owner, ledger: &Ledger) -> Result<(), Error> {
        let next = ledger.incarnation.max(self.count().unwrap_or(0)) + 1;
        self.set_count(next).await?;
        self.database.raise_incarnation(owner, next).await?;
        Ok(())
    }

    /// Before the agent votes. A database in which this directory has not counted yet may be another agent's, and is left alone.
    pub(super) async fn check_at_start(&self) -> Result<(), Error> {
        if self.count().is_some() {
            self.check().await?;
        }
        Ok(())
    }

    /// Fails when the database contradicts the directory. False when it cannot be asked.
    async fn check(&self) -> Result<bool, Error> {
        let Some(identity) = self.store.identity().filter(|_| self.role == Role::Primary) else { return Ok(true) };
        let (owner, count) = (self.owner(&identity.cluster_id), self.count());
        // To count in the database of another node would stop that node's agent.
        match tokio::time::timeout(TIMEOUT, self.database.ledger()).await {
            Ok(Ok(ledger)) if ledger.owner.node_name != self.node_name => return Ok(false),
            Ok(_) => {}
            Err(_) => return Ok(false),
        }
        if let Some(count) = count {
            self.set_count(count + 1).await?;
        }
        let raised = self.database.raise_incarnation(&owner, count.map_or(0, |count| count + 1));
        match (tokio::time::timeout(TIMEOUT, raised).await, count) {
            (Ok(Ok(ledger)), Some(count)) => self.contradiction(&identity, count, &ledger).map_or(Ok(true), Err),
            (Ok(Ok(ledger)), None) => self.go_on_from(&owner, &ledger).await.map(|()| true),
            // A database that lost its ledger, or has another cluster's, says nothing of this directory.
            (Ok(Err(error)), _) => {
                tracing::debug!(%error, "the database does not tell whether the data directory is the newest");
                Ok(!error.retryable())
            }
            (Err(_), _) => Ok(false),
        }
    }

    fn contradiction(&self, identity: &Identity, directory: u64, ledger: &Ledger) -> Option<Error> {
        let bounds = self.store.log_bounds();
        let log = bounds.last.or(bounds.last_purged.map(|(index, _)| index)).unwrap_or(0);
        let evidence = if ledger.incarnation > directory {
            Evidence::Incarnation { database: ledger.incarnation, directory }
        } else if ledger.fence.0 > log.max(identity.node_id) {
            // A fence up to the node's id was written by the node before it.
            Evidence::Fence { fence: ledger.fence, log }
        } else {
            return None;
        };
        Some(Error::OlderDirectory { directory: self.store.directory().to_owned(), evidence })
    }

    /// Goes on asking, and returns once the database contradicts the directory.
    pub(super) async fn contradicted(&self) -> Error {
        if self.role == Role::Replica {
            return pending().await;
        }
        let mut interval = if self.count().is_some() { FIRST_INTERVAL } else { Duration::ZERO };
        loop {
            tokio::time::sleep(interval).await;
            interval = interval.max(FIRST_INTERVAL);
            match self.check().await {
                Ok(true) => interval = INTERVAL,
                Ok(false) => {}
                Err(error @ Error::OlderDirectory { .. }) => return error,
                // A store that fails stops consensus, and the agent with it.
                Err(error) => tracing::debug!(%error, "the data directory does not count"),
            }
        }
    }

    /// `None` for a directory that was recovered or restored and has not been served since, or that counted in another database.
    fn count(&self) -> Option<u64> {
        let stored = self.store.meta(COUNT)?;
        stored.strip_suffix(self.node_name.as_bytes())?.try_into().ok().map(u64::from_be_bytes)
    }

    async fn set_count(&self, count: u64) -> Result<(), Error> {
        write(&self.store, &[&count.to_be_bytes(), self.node_name.as_bytes()].concat()).await
    }

    fn owner(&self, cluster_id: &str) -> Owner {
        Owner { cluster_id: cluster_id.to_owned(), node_id: None, node_name: self.node_name.clone() }
    }
}

async fn write(store: &Store, count: &[u8]) -> Result<(), Error> {
    let written = store.put_meta(COUNT, count.to_vec()).await;
    written.map_err(|source| Error::Store { directory: store.directory().to_owned(), source })
}
