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

const RANGE_ROWS: u64 = 25_000;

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
        let rest = scan.last_key().map_or_else(|| "TRUE".to_owned(), |last| beyond(&self.key, last));
        let (texts, order) = (self.key_list(KeyColumn::text), self.key_list(KeyColumn::quoted));
        for table in tables {
            let sql = format!(
                "SELECT {texts} FROM {} WHERE {rest} ORDER BY {order} LIMIT 1 OFFSET {RANGE_ROWS}",
                quote(table)
            );
            if let Some(until) = self.texts(&sql).await?.pop() {
                self.open_second_session().await?;
                return Ok((format!("{rest} AND {}", up_to(&self.key, &until)), Scan::Until(until)));
            }
        }
        Ok((rest, Scan::EndedAt(SystemTime::now())))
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
