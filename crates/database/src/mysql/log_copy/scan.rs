//! A resumable pass over a table, in the order of its key.

use super::{Follower, SETTINGS, query_texts};
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::key::{KeyColumn, beyond, up_to};
use crate::mysql::sql::quote;
use crate::mysql::transaction::Run;
use lockstep_sql::log_copy::LogCopy;
use serde::{Deserialize, Serialize};
use std::time::SystemTime;

const RANGE_ROWS: u32 = 25_000;

/// So many rows show whether a key is dense: at least every second number is in use.
const SAMPLE_ROWS: u32 = 500;

/// How far the pass is.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Scan {
    #[default]
    NotBegun,
    /// Up to and including this key.
    Until(Key),
    EndedAt(SystemTime),
}

impl Scan {
    pub(super) fn has_ended(&self) -> bool {
        matches!(self, Self::EndedAt(_))
    }

    pub(super) fn last_key(&self) -> Option<&Key> {
        if let Self::Until(key) = self { Some(key) } else { None }
    }

    /// A condition for the rows that it has passed.
    pub(super) fn passed(&self, key: &[KeyColumn]) -> Option<String> {
        match self {
            Self::NotBegun => None,
            Self::Until(last) => Some(up_to(key, last)),
            Self::EndedAt(_) => Some("TRUE".to_owned()),
        }
    }
}

/// A query for the checksum of the rows that meet a condition.
pub(super) fn checksum_query(spec: &LogCopy, table: &str, rows: &str) -> String {
    format!("SELECT {} COALESCE({}, 0) FROM {} WHERE {rows}", spec.hint, spec.checksum, quote(table))
}

/// The answer to [`checksum_query`].
pub(super) async fn checksum(
    run: &mut Run<'_>,
    spec: &LogCopy,
    (table, rows): (&str, &str),
) -> Result<i128, Error> {
    let answer = query_texts(run, &checksum_query(spec, table, rows)).await?.concat().concat();
    answer.parse().map_err(|_| Error::Blocked {
        database: run.server.place.clone(),
        problem: format!("the checksum of {table} is no integer"),
        remedy: "roll the change back".to_owned(),
    })
}

impl Follower<'_, '_> {
    /// A condition for the next rows of these tables, and the scan after them.
    pub(super) async fn next_range(&mut self, scan: Scan, tables: &[&str]) -> Result<(String, Scan), Error> {
        let rest = self.rows_after(scan.last_key());
        for table in tables {
            let until = match self.bound_if_dense(table, scan.last_key()).await? {
                Some(bound) => self.key_after(table, Some(&bound), 0).await?,
                None => self.key_after(table, scan.last_key(), RANGE_ROWS).await?,
            };
            if let Some(until) = until {
                self.open_second_session().await?;
                return Ok((format!("{rest} AND {}", up_to(&self.key, &until)), Scan::Until(until)));
            }
        }
        Ok((rest, Scan::EndedAt(SystemTime::now())))
    }

    /// Counting a range's rows costs a third of its checksum, so the end of a dense integer key's range is computed. Gaps behind the
    /// sample only give the range fewer rows.
    async fn bound_if_dense(&mut self, table: &str, last: Option<&Key>) -> Result<Option<Key>, Error> {
        let Some(start) = last.and_then(|last| self.number(last)) else { return Ok(None) };
        let Some(bound) = start.checked_add(RANGE_ROWS.into()) else { return Ok(None) };
        let sample_end = self.key_after(table, last, SAMPLE_ROWS - 1).await?.and_then(|key| self.number(&key));
        let is_dense = sample_end.is_some_and(|end| end <= start + i64::from(2 * SAMPLE_ROWS));
        Ok(is_dense.then(|| vec![bound.to_string()]))
    }

    /// The value of a key that is one integer.
    fn number(&self, key: &Key) -> Option<i64> {
        match (&self.key[..], &key[..]) {
            ([column], [text]) if column.is_integer() => text.parse().ok(),
            _ => None,
        }
    }

    /// The key that follows `last` and so many further rows.
    async fn key_after(&mut self, table: &str, last: Option<&Key>, skipped: u32) -> Result<Option<Key>, Error> {
        let (texts, order) = (self.key_list(KeyColumn::text), self.key_list(KeyColumn::quoted));
        let (table, rest) = (quote(table), self.rows_after(last));
        let sql = format!("SELECT {texts} FROM {table} WHERE {rest} ORDER BY {order} LIMIT 1 OFFSET {skipped}");
        Ok(self.texts(&sql).await?.pop())
    }

    fn rows_after(&self, last: Option<&Key>) -> String {
        last.map_or_else(|| "TRUE".to_owned(), |last| beyond(&self.key, last))
    }

    /// The checksums of two tables or ranges. Only the first is sure to be read in the open transaction.
    pub(super) async fn two_checksums(
        &mut self,
        first: (&str, &str),
        second: (&str, &str),
    ) -> Result<(i128, i128), Error> {
        let Some(session) = &mut self.second_session else {
            return Ok((
                checksum(self.run, self.spec, first).await?,
                checksum(self.run, self.spec, second).await?,
            ));
        };
        session.attempts.next_transaction();
        let (first, second) =
            tokio::join!(checksum(self.run, self.spec, first), checksum(session, self.spec, second));
        Ok((first?, second?))
    }

    /// Opens the second session for a scan that has more ranges, if the settings and the server allow one.
    async fn open_second_session(&mut self) -> Result<(), Error> {
        if self.second_session.is_none()
            && self.run.job.patience.backfill_sessions_max > 1
            && let Some(session) = self.run.again().connect().await
        {
            self.second_session.insert(session).rows(SETTINGS).await?;
        }
        Ok(())
    }

    pub(super) async fn close_second_session(&mut self) {
        if let Some(session) = self.second_session.take() {
            session.finish().await;
        }
    }

    pub(super) fn key_list(&self, form: fn(&KeyColumn) -> String) -> String {
        Vec::from_iter(self.key.iter().map(form)).join(", ")
    }
}
