//! How far a copy is. It is kept in the database, so it is replicated, backed up and restored with the copy.

use super::reader::Position;
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::ledger;
use crate::mysql::sql::{literal, quote};
use crate::mysql::transaction::{Here, Run, Work};
use lockstep_sql::log_copy::LogCopy;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::SystemTime;

/// The default knows nothing, and is always safe. So is an older one.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) position: Position,
    /// Rows that have changed before the position, and are not copied yet.
    pub(super) dirty: BTreeSet<Key>,
    /// The last key that is compared. Empty: none is.
    pub(super) compared_until: Key,
    /// When the comparison reached the table's end.
    pub(super) compared_at: Option<SystemTime>,
}

impl Checkpoint {
    pub(super) async fn load(run: &mut Run<'_>, spec: &LogCopy) -> Result<Self, Error> {
        let sql = format!(
            "SELECT checkpoint FROM {} WHERE follower = {}",
            quote(&spec.checkpoints),
            literal(&spec.copy)
        );
        let stored = run.first_row(&sql).await?.and_then(|row| row.get_opt::<Vec<u8>, _>(0)?.ok());
        let fits = |stored: &Self| {
            let mut keys = stored.dirty.iter().chain(Some(&stored.compared_until).filter(|key| !key.is_empty()));
            keys.all(|key| key.len() == spec.key.len())
        };
        Ok(stored.and_then(|json| serde_json::from_slice(&json).ok()).filter(fits).unwrap_or_default())
    }

    pub(super) async fn save(&self, run: &mut Run<'_>, spec: &LogCopy, follower: &str) -> Result<(), Error> {
        let json = serde_json::to_string(self).unwrap_or_default();
        run.write(&Store { spec, follower, json: literal(&json) }).await
    }
}

/// A transaction reaches the log a moment before others see its rows. Commits keep the log's order, so all are visible after one of ours.
pub(super) async fn await_logged_commits(run: &mut Run<'_>, spec: &LogCopy) -> Result<(), Error> {
    run.write(&Store { spec, follower: "", json: "NULL".to_owned() }).await
}

struct Store<'a> {
    spec: &'a LogCopy,
    follower: &'a str,
    /// As SQL.
    json: String,
}

#[async_trait::async_trait]
impl Work for Store<'_> {
    type Output = ();

    fn is_of_the_ledger_only(&self) -> bool {
        true
    }

    /// The count makes sure that the write reaches the log.
    async fn run(&self, here: &mut Here<'_>) -> Result<(), Error> {
        ledger::check_fence(here).await?;
        let sql = format!(
            "INSERT INTO {} VALUES ({}, {}, 1) ON DUPLICATE KEY UPDATE checkpoint = VALUES(checkpoint), writes = writes + 1",
            quote(&self.spec.checkpoints),
            literal(self.follower),
            self.json
        );
        here.run(&sql).await.map(drop)
    }
}
