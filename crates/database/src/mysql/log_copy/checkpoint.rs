//! How far a copy is. It is kept in the database, so it is replicated, backed up and restored with the copy.

use super::reader::Position;
use super::scan::Scan;
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::ledger;
use crate::mysql::sql::{literal, quote};
use crate::mysql::transaction::{Here, Run, Work};
use lockstep_sql::log_copy::LogCopy;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The default knows nothing, and is safe at any time before the swap.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) position: Position,
    /// Rows that have changed before the position, and are not copied yet.
    pub(super) dirty: BTreeSet<Key>,
    pub(super) compared: Scan,
    /// Of the retired table, after the swap.
    pub(super) audited: Scan,
    /// That of the copy's compared rows, less that of the audited rows. It has its own column, which changes with the copy's rows.
    #[serde(skip)]
    pub(super) checksum: i128,
}

impl Checkpoint {
    pub(super) async fn load(run: &mut Run<'_>, spec: &LogCopy) -> Result<Self, Error> {
        let sql = format!("SELECT checkpoint, checksum FROM {} WHERE {}", quote(&spec.checkpoints), is_own(spec));
        let stored = run.first_row(&sql).await?.and_then(|row| {
            let (json, checksum): (Vec<u8>, i128) = mysql_async::from_row_opt(row).ok()?;
            Some(Self { checksum, ..serde_json::from_slice(&json).ok()? })
        });
        let fits = |stored: &Self| {
            let mut keys = stored.dirty.iter().chain(stored.compared.last_key()).chain(stored.audited.last_key());
            keys.all(|key| key.len() == spec.key.len())
        };
        Ok(stored.filter(fits).unwrap_or_default())
    }

    pub(super) async fn save(&self, run: &mut Run<'_>, spec: &LogCopy, follower: &str) -> Result<(), Error> {
        run.write(&Store { spec, follower, checkpoint: self }).await
    }
}

/// The statement that stores [`Checkpoint::checksum`].
pub(super) fn checksum_update(spec: &LogCopy, checksum: i128) -> String {
    format!("UPDATE {} SET checksum = {checksum} WHERE {}", quote(&spec.checkpoints), is_own(spec))
}

/// The statement that forgets the checkpoint.
pub(super) fn deletion(spec: &LogCopy) -> String {
    format!("DELETE FROM {} WHERE {}", quote(&spec.checkpoints), is_own(spec))
}

fn is_own(spec: &LogCopy) -> String {
    format!("follower = {}", literal(&spec.copy))
}

struct Store<'a> {
    spec: &'a LogCopy,
    follower: &'a str,
    checkpoint: &'a Checkpoint,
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
            "INSERT INTO {} VALUES ({}, {}, {}, 1)
             ON DUPLICATE KEY UPDATE checkpoint = VALUES(checkpoint), checksum = VALUES(checksum), writes = writes + 1",
            quote(&self.spec.checkpoints),
            literal(self.follower),
            literal(&serde_json::to_string(self.checkpoint).unwrap_or_default()),
            self.checkpoint.checksum
        );
        here.run(&sql).await.map(drop)
    }
}
