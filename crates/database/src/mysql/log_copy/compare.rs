//! Compares a table with its copy, range by range, while clients write. A range that differs is copied again.

use super::Follower;
use super::reader::Outcome;
use super::refresh::{ROWS_MAX, unequal_row};
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::key::{KeyColumn, beyond, one_of, up_to};
use crate::mysql::sql::quote;
use lockstep_sql::log_copy::LogCopy;
use std::time::SystemTime;

const RANGE_ROWS: u64 = 25_000;

/// A range that differs so often is written past the log.
const REPAIRS_MAX: u32 = 3;

const SNAPSHOT: &str =
    "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

impl Follower<'_, '_> {
    /// Returns when all rows are compared, and the copy rejects none that is at rest.
    pub(super) async fn compare(&mut self) -> Result<(), Error> {
        let mut repairs = 0;
        loop {
            self.catch_up().await?;
            if self.failures.values().any(|failures| *failures > 1) {
                continue;
            } else if self.checkpoint.compared_at.is_some() {
                return Ok(());
            }
            self.run.attempts.next_transaction();
            let (range, until) = self.next_range().await?;
            match self.is_equal(&range).await? {
                None => {}
                Some(true) => {
                    repairs = 0;
                    self.run.progress.send_modify(|progress| progress.batches += 1);
                    self.checkpoint.compared_at = until.is_none().then(SystemTime::now);
                    self.checkpoint.compared_until = until.unwrap_or_default();
                }
                Some(false) if repairs < REPAIRS_MAX => {
                    repairs += 1;
                    self.mark_dirty(&range).await?;
                }
                Some(false) => {
                    let problem = format!("the copy of {} differs from it again and again", self.spec.table);
                    return Err(self.blocked(problem, "stop the sessions that write with sql_log_bin = 0"));
                }
            }
        }
    }

    /// A condition for the next rows, and the last of them unless they reach to the end. The copy may be the longer table.
    async fn next_range(&mut self) -> Result<(String, Option<Key>), Error> {
        let after = &self.checkpoint.compared_until;
        let rest = if after.is_empty() { "TRUE".to_owned() } else { beyond(&self.key, after) };
        let (texts, order) = (self.key_list(KeyColumn::text), self.key_list(KeyColumn::quoted));
        for table in [&self.spec.table, &self.spec.copy] {
            let sql = format!(
                "SELECT {texts} FROM {} WHERE {rest} ORDER BY {order} LIMIT 1 OFFSET {RANGE_ROWS}",
                quote(table)
            );
            if let Some(until) = self.texts(&sql).await?.pop() {
                return Ok((format!("{rest} AND {}", up_to(&self.key, &until)), Some(until)));
            }
        }
        Ok((rest, None))
    }

    /// The log has every change that the snapshot sees, so all rows but the dirty ones must be equal. `None`: too many are dirty.
    async fn is_equal(&mut self, range: &str) -> Result<Option<bool>, Error> {
        self.texts(SNAPSHOT).await?;
        let mut is_equal = None;
        if self.read_log().await? == Outcome::AtEnd && self.checkpoint.dirty.len() <= 10 * ROWS_MAX {
            let dirty = Vec::from_iter(self.checkpoint.dirty.iter().cloned());
            let rows = format!("{range} AND {} IS NOT TRUE", one_of(&self.key, &dirty));
            let LogCopy { table, copy, checksum, hint, .. } = self.spec;
            let [own, copied] =
                [table, copy].map(|name| format!("(SELECT {checksum} FROM {} WHERE {rows})", quote(name)));
            let mut differences =
                self.texts(&format!("SELECT {hint} 1 FROM DUAL WHERE NOT {own} <=> {copied}")).await?;
            if let Some(sql) = unequal_row(self.spec, &rows) {
                differences.extend(self.texts(&sql).await?);
            }
            is_equal = Some(differences.is_empty());
        }
        self.texts("COMMIT").await?;
        Ok(is_equal)
    }

    async fn mark_dirty(&mut self, range: &str) -> Result<(), Error> {
        tracing::debug!(database = self.run.server.place, table = self.spec.table, "copies a range again");
        for table in [&self.spec.table, &self.spec.copy] {
            let keys = self
                .texts(&format!("SELECT {} FROM {} WHERE {range}", self.key_list(KeyColumn::text), quote(table)))
                .await?;
            self.checkpoint.dirty.extend(keys);
        }
        Ok(())
    }

    fn key_list(&self, form: fn(&KeyColumn) -> String) -> String {
        Vec::from_iter(self.key.iter().map(form)).join(", ")
    }
}
