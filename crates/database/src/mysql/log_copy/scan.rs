//! A resumable pass over a table, in the order of its key.

use super::Follower;
use crate::batches::Key;
use crate::error::Error;
use crate::mysql::key::{KeyColumn, beyond, up_to};
use crate::mysql::sql::quote;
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
                return Ok((format!("{rest} AND {}", up_to(&self.key, &until)), Scan::Until(until)));
            }
        }
        Ok((rest, Scan::EndedAt(SystemTime::now())))
    }

    pub(super) async fn checksum(&mut self, table: &str, rows: &str) -> Result<i128, Error> {
        let answer = self.texts(&checksum_query(self.spec, table, rows)).await?.concat().concat();
        answer
            .parse()
            .map_err(|_| self.blocked(format!("the checksum of {table} is no integer"), "roll the change back"))
    }

    pub(super) fn key_list(&self, form: fn(&KeyColumn) -> String) -> String {
        Vec::from_iter(self.key.iter().map(form)).join(", ")
    }
}
