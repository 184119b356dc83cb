//! Copies dirty rows again.

use super::scan::checksum_query;
use super::{Follower, checkpoint, without_keys};
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::connect::{code, meaning};
use crate::mysql::key::one_of;
use crate::mysql::sql::quote;
use crate::mysql::transaction::{Here, Work};
use crate::mysql::watchdog::Locks;
use lockstep_sql::log_copy::LogCopy;
use mysql_async::prelude::Queryable as _;

/// In one transaction.
pub(super) const ROWS_MAX: usize = 500;

/// A row can collide with an outdated one, which the next round replaces. After so many rounds, it does not fit.
const FAILURES_MAX: u32 = 5;

const DUPLICATE: u16 = 1062;
const REMEDY: &str = "change or delete that row";

/// Replaces some rows of the copy. It names each table once in a statement, as `LOCK TABLES` demands.
/// [`Error::Blocked`]: a value does not fit. [`Error::Statement`]: a concurrent write may be the cause.
pub(super) struct Replace<'a> {
    spec: &'a LogCopy,
    /// A condition on the key.
    rows: String,
    /// A condition for the rows that `checksum` covers.
    compared: Option<String>,
    checksum: i128,
    only_deletes: bool,
}

#[async_trait::async_trait]
impl Work for Replace<'_> {
    /// The checkpoint's checksum afterwards.
    type Output = i128;

    fn locks(&self) -> Locks {
        Locks::Nothing
    }

    async fn run(&self, here: &mut Here<'_>) -> Result<i128, Error> {
        let mut checksum = self.checksum - self.share_of_checksum(here).await?;
        here.run(&format!("DELETE FROM {} WHERE {}", quote(&self.spec.copy), self.rows)).await?;
        if !self.only_deletes {
            self.insert(here).await?;
            checksum += self.share_of_checksum(here).await?;
        }
        if checksum != self.checksum {
            here.run(&checkpoint::checksum_update(self.spec, checksum)).await?;
        }
        Ok(checksum)
    }
}

impl Replace<'_> {
    async fn share_of_checksum(&self, here: &mut Here<'_>) -> Result<i128, Error> {
        let Some(compared) = &self.compared else { return Ok(0) };
        let sql = checksum_query(self.spec, &self.spec.copy, &format!("{} AND {compared}", self.rows));
        let share = here.connection.query_first(&sql).await.map_err(|error| meaning(here.place, &sql, &error))?;
        Ok(share.unwrap_or(0))
    }

    async fn insert(&self, here: &mut Here<'_>) -> Result<(), Error> {
        let LogCopy { table, copy, columns, .. } = self.spec;
        let columns = Vec::from_iter(columns.iter().map(|name| quote(name))).join(", ");
        let insert = format!(
            "INSERT {} INTO {} ({columns}) SELECT {columns} FROM {} WHERE {}",
            self.spec.hint,
            quote(copy),
            quote(table),
            self.rows
        );
        if let Err(error) = here.connection.query_drop(&insert).await {
            return Err(match meaning(here.place, &insert, &error) {
                Error::Statement { database, message, .. } if code(&error) != Some(DUPLICATE) => {
                    Error::Blocked { database, problem: message, remedy: REMEDY.to_owned() }
                }
                other => other,
            });
        }

        // The server rounds without an error.
        let Some(sql) = unequal_row(self.spec, &self.rows) else { return Ok(()) };
        let found: Option<u8> =
            here.connection.query_first(&sql).await.map_err(|error| meaning(here.place, &sql, &error))?;
        let message = "the conversion would change a value".to_owned();
        found
            .map_or(Ok(()), |_| Err(Error::Statement { database: here.place.to_owned(), statement: sql, message }))
    }
}

/// A query for one of these rows that the copy does not have as it is. `None` where the checksum tells.
pub(super) fn unequal_row(LogCopy { table, copy, is_same, hint, .. }: &LogCopy, rows: &str) -> Option<String> {
    let (table, copy) = (quote(table), quote(copy));
    (!is_same.is_empty()).then(|| format!("SELECT {hint} 1 FROM {table} WHERE {rows} AND NOT EXISTS (SELECT 1 FROM {copy} WHERE {is_same}) LIMIT 1"))
}

impl<'r> Follower<'r, '_> {
    /// The checkpoint must be saved before this runs.
    pub(super) fn replacement(&self, keys: &[Key]) -> Replace<'r> {
        Replace {
            spec: self.spec,
            rows: one_of(&self.key, keys),
            compared: self.checkpoint.compared.passed(&self.key),
            checksum: self.checkpoint.checksum,
            only_deletes: false,
        }
    }

    /// A row that the copy rejects stays dirty. Saves the checkpoint.
    pub(super) async fn refresh(&mut self) -> Result<(), Error> {
        let dirty = Vec::from_iter(self.checkpoint.dirty.iter().cloned());
        if !dirty.is_empty() {
            // A transaction reaches the log a moment before others see its rows. Commits keep the log's order, so all are visible after ours.
            self.save().await?;
        }
        let mut batches = Vec::from_iter(dirty.chunks(ROWS_MAX).rev());
        while let Some(keys) = batches.pop() {
            self.run.attempts.next_transaction();
            let replace = self.replacement(keys);
            let replaced = self.run.write(&replace).await;
            if matches!(replaced, Err(Error::Statement { .. } | Error::Blocked { .. })) {
                self.end_backlog().await?;
            }
            match (replaced, keys) {
                (Ok(checksum), _) => {
                    self.checkpoint.checksum = checksum;
                    keys.iter().for_each(|key| self.mark_clean(key));
                }
                (Err(Error::Statement { message, .. }), [key]) => {
                    // Its outdated form may be in the way of another row.
                    let delete = Replace { only_deletes: true, ..replace };
                    self.checkpoint.checksum = self.run.write(&delete).await.map_err(without_keys)?;
                    self.count_failure(key, &message)?;
                }
                (Err(Error::Blocked { problem, .. }), [key]) => return Err(self.misfit(key, &problem)),
                (Err(Error::Statement { .. } | Error::Blocked { .. }), _) => {
                    batches.extend(keys.chunks(keys.len().div_ceil(2)))
                }
                (Err(error), _) => return Err(without_keys(error)),
            }
        }
        self.save().await
    }

    /// An outdated row of the backlog may be in the way of a rejected one. And a blocked step must not read the whole log at each attempt.
    async fn end_backlog(&mut self) -> Result<(), Error> {
        if self.backlog.since().is_none() {
            return Ok(());
        }
        self.checkpoint.dirty.extend(self.backlog.take_until(None));
        self.save().await
    }

    fn mark_clean(&mut self, key: &Key) {
        self.checkpoint.dirty.remove(key);
        self.failures.remove(key);
    }

    fn count_failure(&mut self, key: &Key, message: &str) -> Result<(), Error> {
        let failures = self.failures.entry(key.clone()).or_default();
        *failures += 1;
        if *failures < FAILURES_MAX { Ok(()) } else { Err(self.misfit(key, message)) }
    }

    fn misfit(&self, key: &Key, message: &str) -> Error {
        let row = match self.key.iter().all(|column| column.is_integer()) {
            true => format!("the row with {} = {}", self.spec.key.join(", "), key.join(", ")),
            false => "a row".to_owned(),
        };
        let LogCopy { table, copy, .. } = self.spec;
        self.blocked(format!("{row} of {table} does not fit into {copy}: {message}"), REMEDY)
    }
}
