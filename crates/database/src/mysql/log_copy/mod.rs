//! A table copy without triggers; see [`lockstep_sql::log_copy`] and ADR 12.
//!
//! Only the keys of changed rows come from the binary log. The rows themselves are copied again from the table, which is safe to repeat.
//! Nothing runs between two steps: the next one goes on from the [`checkpoint`]. Whenever the log cannot be trusted, the tables are compared.

mod audit;
mod backlog;
mod checkpoint;
mod compare;
mod compressed;
mod indexes;
mod logged_key;
mod reader;
mod refresh;
mod scan;
pub(super) mod support;
mod swap;

use super::backfill::key_columns;
use super::key::KeyColumn;
use super::sql::quote;
use super::transaction::Run;
use super::watchdog::Locks;
use crate::batches::Key;
use crate::error::Error;
use backlog::Backlog;
use checkpoint::Checkpoint;
use lockstep_sql::log_copy::{Call, LogCopy, Task};
use logged_key::LoggedKey;
use reader::{Outcome, Reader};
use std::collections::BTreeMap;

/// Rows keep a number 0 and a date of zeros. Under this isolation, `INSERT ... SELECT` locks none of the rows that it reads.
const SETTINGS: &str = "SET SESSION sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO'; SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED";

/// After so many gaps in the log, one attempt gives up.
const GAPS_MAX: u32 = 3;

/// Carries out a call, which is safe to repeat. `guard` runs before each attempt to swap.
pub(super) async fn run(run: &mut Run<'_>, call: &Call, guard: Option<&String>) -> Result<(), Error> {
    let spec = &call.copy;
    match &call.task {
        Task::Start => Follower::resume(run, spec).await?.start_over().await,
        Task::DropIndexes(names) => indexes::drop(run, spec, names).await,
        Task::BuildIndexes(names) => indexes::build(run, spec, names).await,
        Task::Compare => Follower::resume(run, spec).await?.compare().await,
        Task::Swap { retired } => {
            if !swap::is_done(run, spec, retired).await? {
                // This swap overwrites the table that a swap in the other direction has retired.
                audit::finish(run, &LogCopy { copy: retired.clone(), ..spec.clone() }, &spec.copy).await?;
                Follower::resume(run, spec).await?.swap(retired, guard).await?;
            }
            audit::finish(run, spec, retired).await
        }
    }
}

/// Keeps this true: a row of the copy differs only if it is dirty, has changed after the position, or is not compared yet.
struct Follower<'r, 'a> {
    run: &'r mut Run<'a>,
    /// Computes every second checksum during a long scan.
    second_session: Option<Run<'a>>,
    spec: &'r LogCopy,
    key: Vec<KeyColumn>,
    /// `None` in a rehearsal, where nobody else writes.
    reader: Option<Reader>,
    checkpoint: Checkpoint,
    /// Changed rows that are not compared yet.
    backlog: Backlog,
    /// How often a dirty row could not be copied since it last changed.
    failures: BTreeMap<Key, u32>,
    gaps: u32,
}

impl<'r, 'a> Follower<'r, 'a> {
    async fn resume(run: &'r mut Run<'a>, spec: &'r LogCopy) -> Result<Self, Error> {
        run.rows(SETTINGS).await?;
        let key = key_columns(run, &quote(&spec.table), &spec.key).await?;
        let reader = match run.server.user() == crate::blueprint::MYSQL_USER {
            true => None,
            false => {
                support::check(run.server, &mut run.connection).await?;
                Some(Reader::new(run.server, &spec.table, &spec.copy, LoggedKey::of(run, spec).await?))
            }
        };
        let checkpoint = Checkpoint::load(run, spec).await?;
        let (backlog, failures) = (Backlog::new(&key), BTreeMap::new());
        Ok(Self { run, second_session: None, spec, key, reader, checkpoint, backlog, failures, gaps: 0 })
    }

    /// Follows the log from now on, and knows nothing about the rows.
    async fn start_over(&mut self) -> Result<(), Error> {
        (self.checkpoint, self.backlog) = (Checkpoint::default(), Backlog::new(&self.key));
        if let Some(reader) = &mut self.reader {
            reader.close();
            self.checkpoint.position = reader.end(&mut self.run.connection).await?;
        }
        self.save().await
    }

    async fn save(&mut self) -> Result<(), Error> {
        let position = self.backlog.since().unwrap_or(&self.checkpoint.position).clone();
        Checkpoint { position, ..self.checkpoint.clone() }.save(self.run, self.spec, &self.spec.copy).await
    }

    /// Marks the rows that have changed up to now as dirty, or adds them to the backlog. It uses no table, and so works under a lock and
    /// within a snapshot.
    async fn read_log(&mut self) -> Result<Outcome, Error> {
        let Some(reader) = &mut self.reader else { return Ok(Outcome::AtEnd) };
        let (end, mut changed) = (reader.end(&mut self.run.connection).await?, Vec::new());
        let before = self.checkpoint.position.clone();
        let outcome =
            reader.read(&mut self.run.connection, &mut self.checkpoint.position, &end, &mut changed).await?;
        for key in changed {
            self.failures.remove(&key);
            if !self.backlog.defer(&key, &before, &self.checkpoint.compared) {
                self.checkpoint.dirty.insert(key);
            }
        }
        Ok(outcome)
    }

    /// Copies the rows that have changed up to now, except the backlog. Returns their number.
    async fn catch_up(&mut self) -> Result<usize, Error> {
        let mut rows = 0;
        loop {
            self.run.go_on().await?;
            let outcome = self.read_log().await?;
            if let Outcome::Gap(gap) = outcome {
                self.gaps += 1;
                tracing::info!(database = self.run.server.place, table = self.spec.table, %gap, "compares the whole copy");
                self.start_over().await?;
                if self.gaps > GAPS_MAX {
                    let problem = format!("the copy of {} cannot follow the binary log: {gap}", self.spec.table);
                    return Err(self.blocked(
                        problem,
                        "stop that, or roll the change back and plan it with copy.by_log = false",
                    ));
                }
                continue;
            }
            rows += self.checkpoint.dirty.len();
            self.refresh().await?;
            if outcome == Outcome::AtEnd {
                return Ok(rows);
            }
        }
    }

    fn blocked(&self, problem: String, remedy: &str) -> Error {
        Error::Blocked { database: self.run.server.place.clone(), problem, remedy: remedy.to_owned() }
    }

    async fn texts(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Error> {
        query_texts(self.run, sql).await
    }
}

/// A query that is tried again while others hold its table. NULL becomes an empty text.
async fn query_texts(run: &mut Run<'_>, sql: &str) -> Result<Vec<Vec<String>>, Error> {
    loop {
        run.attempts.begin();
        match run.query(sql, Locks::Nothing).await {
            Err(Error::Busy { .. }) => run.pause().await?,
            rows => return Ok(rows.map_err(without_keys)?.iter().map(texts_of).collect()),
        }
    }
}

fn texts_of(row: &mysql_async::Row) -> Vec<String> {
    (0..row.len()).map(|column| row.get_opt(column).and_then(Result::ok).unwrap_or_default()).collect()
}

/// Keys are values of rows, and stay in the database.
fn without_keys(mut error: Error) -> Error {
    if let Error::Statement { statement: text, .. }
    | Error::DiskFull { statement: text, .. }
    | Error::ConnectionLost { what: text, .. } = &mut error
    {
        text.truncate(text.find(" WHERE ").unwrap_or(text.len()));
    }
    error
}
