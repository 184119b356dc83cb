//! Compares a table with its copy, range by range, while clients write. Rows that differ are copied again.

use super::Follower;
use super::reader::Outcome;
use super::refresh::{ROWS_MAX, unequal_row};
use super::scan::{self, Scan};
use crate::error::Error;
use crate::mysql::key::{KeyColumn, one_of};
use crate::mysql::sql::quote;
use lockstep_sql::log_copy::LogCopy;
use std::collections::BTreeSet;

/// A range that differs so often is written past the log.
const REPAIRS_MAX: u32 = 4;

const SNAPSHOT: &str =
    "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

/// The result for one range.
enum Comparison {
    /// With the checksum of all the copy's rows in it, dirty or not.
    Equal {
        checksum: i128,
    },
    Different,
    TooManyDirty,
}

impl Follower<'_, '_> {
    /// Returns when all rows are compared, and the copy rejects none that is at rest.
    pub(super) async fn compare(&mut self) -> Result<(), Error> {
        let mut repairs = 0;
        loop {
            self.catch_up().await?;
            if self.failures.values().any(|failures| *failures > 1) {
                continue;
            } else if self.checkpoint.compared.has_ended() {
                self.close_second_session().await;
                return Ok(());
            }
            self.run.attempts.next_transaction();
            // The copy may be the longer table.
            let (range, after) =
                self.next_range(self.checkpoint.compared.clone(), &[&self.spec.table, &self.spec.copy]).await?;
            match self.compare_range(&range, &after).await? {
                Comparison::TooManyDirty => {}
                Comparison::Equal { checksum } => {
                    repairs = 0;
                    self.run.progress.send_modify(|progress| progress.batches += 1);
                    self.checkpoint.compared = after;
                    self.checkpoint.checksum += checksum;
                    if self.checkpoint.compared.has_ended() {
                        // The last rows of the backlog need two rounds, too, before a rejection counts.
                        self.catch_up().await?;
                    }
                }
                Comparison::Different if repairs < REPAIRS_MAX => {
                    repairs += 1;
                    // Rows can differ although their checksums are equal.
                    if repairs == 1 {
                        self.mark_differing_rows(&range).await?;
                    } else {
                        self.mark_all_rows(&range).await?;
                    }
                }
                Comparison::Different => {
                    let problem = format!("the copy of {} differs from it again and again", self.spec.table);
                    return Err(self.blocked(problem, "stop the sessions that write with sql_log_bin = 0"));
                }
            }
        }
    }

    /// The log has every change that the snapshot sees, so all rows but the dirty ones must be equal.
    async fn compare_range(&mut self, range: &str, end: &Scan) -> Result<Comparison, Error> {
        self.texts(SNAPSHOT).await?;
        let outcome = self.read_log().await?;
        self.checkpoint.dirty.extend(self.backlog.take_until(end.last_key()));
        let comparison = match outcome {
            Outcome::AtEnd if self.checkpoint.dirty.len() <= 10 * ROWS_MAX => {
                self.compare_clean_rows(range).await?
            }
            _ => Comparison::TooManyDirty,
        };
        self.texts("COMMIT").await?;
        Ok(comparison)
    }

    async fn compare_clean_rows(&mut self, range: &str) -> Result<Comparison, Error> {
        let LogCopy { table, copy, .. } = self.spec;
        let is_dirty = one_of(&self.key, &Vec::from_iter(self.checkpoint.dirty.iter().cloned()));
        let clean_rows = format!("{range} AND {is_dirty} IS NOT TRUE");
        // The copy needs no snapshot: only this session writes it.
        let (expected, clean) = self.two_checksums((table, &clean_rows), (copy, &clean_rows)).await?;
        if clean != expected {
            return Ok(Comparison::Different);
        }
        if let Some(sql) = unequal_row(self.spec, &clean_rows)
            && !self.texts(&sql).await?.is_empty()
        {
            return Ok(Comparison::Different);
        }
        let dirty = scan::checksum(self.run, self.spec, (copy, &format!("{range} AND {is_dirty}"))).await?;
        Ok(Comparison::Equal { checksum: clean + dirty })
    }

    /// It needs no snapshot: the range is compared again afterwards.
    async fn mark_differing_rows(&mut self, range: &str) -> Result<(), Error> {
        let expected = self.row_checksums(&self.spec.table, range).await?;
        let found = self.row_checksums(&self.spec.copy, range).await?;
        let keys = expected.symmetric_difference(&found).map(|row| row[..self.key.len()].to_vec());
        self.checkpoint.dirty.extend(keys);
        Ok(())
    }

    /// For each row, the columns of its key and then its checksum.
    async fn row_checksums(&mut self, table: &str, range: &str) -> Result<BTreeSet<Vec<String>>, Error> {
        let LogCopy { hint, checksum, .. } = self.spec;
        let (texts, key) = (self.key_list(KeyColumn::text), self.key_list(KeyColumn::quoted));
        let sql = format!("SELECT {hint} {texts}, {checksum} FROM {} WHERE {range} GROUP BY {key}", quote(table));
        Ok(self.texts(&sql).await?.into_iter().collect())
    }

    async fn mark_all_rows(&mut self, range: &str) -> Result<(), Error> {
        tracing::debug!(database = self.run.server.place, table = self.spec.table, "copies a range again");
        for table in [&self.spec.table, &self.spec.copy] {
            let keys = self
                .texts(&format!("SELECT {} FROM {} WHERE {range}", self.key_list(KeyColumn::text), quote(table)))
                .await?;
            self.checkpoint.dirty.extend(keys);
        }
        Ok(())
    }
}
