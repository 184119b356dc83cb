//! The cut-over: both tables are locked, the last rows are copied, and the names move in one statement.
//!
//! MariaDB cannot rename a locked table. There a second session queues the `RENAME`, which the server prefers to all waiting clients. It takes its
//! locks in the order of the names, and ours sort last, so it waits for the table itself. It passes through the name of a *gate* table,
//! which the first session drops last: if that session loses its lock early, the `RENAME` fails.

use super::checkpoint::Checkpoint;
use super::reader::Outcome;
use super::refresh::ROWS_MAX;
use super::scan::Scan;
use super::{Follower, without_keys};
use crate::error::Error;
use crate::mysql::backfill::is_table;
use crate::mysql::connect::meaning;
use crate::mysql::open_transactions::{self, AGE_MS};
use crate::mysql::sql::{literal, quote};
use crate::mysql::transaction::{self, Here, Run, Work as _};
use crate::mysql::under_lock::{self, AFTER_BACKUP, triggers_query};
use crate::mysql::{counter, gap};
use lockstep_core::Engine;
use lockstep_sql::log_copy::LogCopy;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::time::{Duration, Instant};

/// An older comparison is repeated: only a comparison copies writes that were kept out of the log.
const COMPARISON_AGE_MAX: Duration = Duration::from_secs(600);

/// The longest wait for transactions that are older than the copy's rows, before the step names one.
const SNAPSHOT_WAIT_MAX: Duration = Duration::from_secs(5);

/// The longest time that clients wait for the second session to queue up.
const QUEUE_WAIT_MAX: Duration = Duration::from_millis(250);

const UNLOCK: &str = "UNLOCK TABLES; SET SESSION wait_timeout = 31536000";

/// Cleans up after an interrupted swap, and tells whether the names have moved.
pub(super) async fn is_done(run: &mut Run<'_>, spec: &LogCopy, retired: &str) -> Result<bool, Error> {
    if run.server.engine == Engine::Mariadb {
        remove_gate(run, spec).await?;
    }
    let mut exists = async |table: &str| {
        let sql = format!("SELECT 1 FROM information_schema.TABLES WHERE {}", is_table(&quote(table)));
        run.first_row(&sql).await.map(|row| row.is_some())
    };
    Ok(exists(retired).await? && !exists(&spec.copy).await?)
}

fn gate(spec: &LogCopy) -> String {
    quote(&format!("~{}", spec.checkpoints))
}

/// The named lock of the session that renames.
fn renamer_lock(spec: &LogCopy) -> String {
    format!("CONCAT('lockstep.swap.', CRC32(CONCAT(DATABASE(), {})))", literal(&spec.checkpoints))
}

/// Only once no `RENAME` can come any more.
async fn remove_gate(run: &mut Run<'_>, spec: &LogCopy) -> Result<(), Error> {
    let name = renamer_lock(spec);
    while run.first_row(&format!("SELECT 1 FROM DUAL WHERE IS_FREE_LOCK({name})")).await?.is_none() {
        run.pause().await?;
    }
    run.rows(&format!("DROP TABLE IF EXISTS {}", gate(spec))).await.map(drop)
}

impl Follower<'_, '_> {
    pub(super) async fn swap(&mut self, retired: &str, guard: Option<&String>) -> Result<(), Error> {
        if matches!(self.checkpoint.compared, Scan::EndedAt(at) if !at.elapsed().is_ok_and(|age| age < COMPARISON_AGE_MAX))
        {
            (self.checkpoint.compared, self.checkpoint.checksum) = (Scan::NotBegun, 0);
        }
        Checkpoint::default().save(self.run, self.spec, retired).await?;
        loop {
            self.compare().await?;
            self.await_older_snapshots().await?;
            // Any later change of the table's definition is a gap in the log.
            self.check_definition().await?;
            if let Some(guard) = guard {
                self.run.pass(guard).await?;
            }
            self.run.wait_for_holders().await?;
            match self.attempt(retired).await {
                Err(Error::Busy { .. }) => self.run.pause().await?,
                Err(error) => return Err(without_keys(error)),
                Ok(()) => break,
            }
        }
        // A rollback follows from here. Without this checkpoint it only takes longer.
        let start = Checkpoint { position: self.checkpoint.position.clone(), ..Checkpoint::default() };
        start.save(self.run, self.spec, retired).await
    }

    /// A transaction reads the copy as of its snapshot, so it must not be older than the rows that were just copied.
    async fn await_older_snapshots(&mut self) -> Result<(), Error> {
        let (began, mut older) = (Instant::now(), None::<Vec<Vec<String>>>);
        let sql = format!(
            "SELECT p.ID, t.trx_started FROM information_schema.INNODB_TRX t JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id
             WHERE t.trx_isolation_level = 'REPEATABLE READ' AND COALESCE(p.DB, DATABASE()) = DATABASE() AND p.ID <> CONNECTION_ID()
             ORDER BY {AGE_MS} DESC"
        );
        loop {
            let mut open = open_transactions::read_within(Duration::ZERO, self.texts(&sql)).await?;
            open.retain(|transaction| older.as_ref().is_none_or(|older| older.contains(transaction)));
            let Some([session, since]) = open.first().map(Vec::as_slice) else { return Ok(()) };
            if began.elapsed() > SNAPSHOT_WAIT_MAX {
                let problem = format!(
                    "the transaction of session {session}, open since {since}, would see outdated rows of {}",
                    self.spec.table
                );
                return Err(
                    self.blocked(problem, &format!("wait for that transaction, or end it: KILL {session}"))
                );
            }
            older = Some(open);
            self.catch_up().await?;
        }
    }

    /// A column or trigger that the plan does not know would stay with the retired table.
    async fn check_definition(&mut self) -> Result<(), Error> {
        let LogCopy { table, columns, skipped, .. } = self.spec;
        let known = Vec::from_iter(columns.iter().chain(skipped).map(|name| literal(name))).join(", ");
        let columns = format!(
            "SELECT 'column', COLUMN_NAME FROM information_schema.COLUMNS WHERE {} AND COLUMN_NAME NOT IN ({known})",
            is_table(&quote(table))
        );
        for sql in [columns, triggers_query("'trigger', TRIGGER_NAME", table)] {
            if let Some(object) = self.texts(&sql).await?.pop() {
                let problem = format!("{} of {table} is not in its copy", object.join(" "));
                return Err(self.blocked(problem, "remove it, or roll the change back"));
            }
        }
        Ok(())
    }

    async fn attempt(&mut self, retired: &str) -> Result<(), Error> {
        let [table, copy, checkpoints] =
            [&self.spec.table, &self.spec.copy, &self.spec.checkpoints].map(|name| quote(name));
        let mut lock = format!("LOCK TABLES {table} WRITE, {copy} WRITE, {checkpoints} WRITE");
        while self.catch_up().await? > ROWS_MAX + self.failures.len() {}
        self.run.attempts.begin();
        self.run.alone(AFTER_BACKUP).await?;
        if self.run.server.engine == Engine::Mysql {
            let result = self.rename_under_lock(&lock, retired).await;
            let _ = under_lock::release(self.run, UNLOCK).await;
            return result;
        }

        self.run.rows(&format!("CREATE TABLE {} (id int PRIMARY KEY) ENGINE=MEMORY", gate(self.spec))).await?;
        lock += &format!(", {} WRITE", gate(self.spec));
        let (mut renamer, _) = self.run.server.connect().await?;
        let result = self.rename_behind_lock(&lock, retired, &mut renamer).await;
        under_lock::release(self.run, UNLOCK).await?;
        let _ = renamer.query_drop("DO RELEASE_ALL_LOCKS()").await;
        let _ = renamer.disconnect().await;
        if is_done(self.run, self.spec, retired).await? { Ok(()) } else { result.and(Err(self.busy())) }
    }

    /// Afterwards both tables are locked and equal. The server ends the session of an agent that hangs with the lock.
    async fn lock_and_drain(&mut self, lock: &str) -> Result<(), Error> {
        gap::run_or_queue(self.run, &format!("{lock}; SET SESSION wait_timeout = 3")).await?;
        let is_complete = self.read_log().await? == Outcome::AtEnd && self.checkpoint.compared.has_ended();
        let dirty = Vec::from_iter(self.checkpoint.dirty.iter().cloned());
        if !is_complete || dirty.len() > 4 * ROWS_MAX {
            return Err(self.busy());
        }
        let replace = self.replacement(&dirty);
        let Run { server, connection, job, .. } = &mut *self.run;
        // `START TRANSACTION` would release the lock.
        let mut here = Here { place: &server.place, connection, job, rows_at_begin: 0 };
        if !dirty.is_empty() {
            here.run("SET autocommit = 0").await?;
            let replaced = replace.run(&mut here).await;
            here.run(if replaced.is_ok() { "COMMIT; SET autocommit = 1" } else { "ROLLBACK; SET autocommit = 1" })
                .await?;
            match replaced {
                Ok(checksum) => self.checkpoint.checksum = checksum,
                // The next round finds the row.
                Err(Error::Statement { .. }) => return Err(self.busy()),
                Err(error) => return Err(error),
            }
        }
        match counter::raising(self.run, &quote(&self.spec.table), &quote(&self.spec.copy)).await? {
            Some(raise) => self.send(&raise).await,
            None => Ok(()),
        }
    }

    async fn rename_under_lock(&mut self, lock: &str, retired: &str) -> Result<(), Error> {
        self.lock_and_drain(lock).await?;
        let (table, copy) = (quote(&self.spec.table), quote(&self.spec.copy));
        self.send(&format!("RENAME TABLE {table} TO {}, {copy} TO {table}", quote(retired))).await
    }

    /// The caller finds out whether the names have moved.
    async fn rename_behind_lock(&mut self, lock: &str, retired: &str, renamer: &mut Conn) -> Result<(), Error> {
        let (place, id) = (&self.run.server.place, renamer.id());
        let enter = format!(
            "SET SESSION wait_timeout = 15, lock_wait_timeout = 1; DO GET_LOCK({}, 0)",
            renamer_lock(self.spec)
        );
        transaction::run(place, renamer, &enter).await?;
        self.lock_and_drain(lock).await?;

        let (table, copy, gate) = (quote(&self.spec.table), quote(&self.spec.copy), gate(self.spec));
        let rename = format!("RENAME TABLE {table} TO {gate}, {gate} TO {}, {copy} TO {table}", quote(retired));
        let open_gate = async {
            let waits = format!(
                "SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = {id} AND STATE = 'Waiting for table metadata lock'"
            );
            let (began, mut is_queued) = (Instant::now(), false);
            while !is_queued && began.elapsed() < QUEUE_WAIT_MAX {
                let found: Option<u8> = self
                    .run
                    .connection
                    .query_first(&waits)
                    .await
                    .map_err(|error| meaning(place, &waits, &error))?;
                is_queued = found.is_some();
            }
            self.send(&if is_queued { format!("DROP TABLE {gate}; {UNLOCK}") } else { UNLOCK.to_owned() }).await?;
            if is_queued { Ok(()) } else { Err(self.busy()) }
        };
        let (renamed, opened) = tokio::join!(transaction::run(place, renamer, &rename), open_gate);
        opened.and(renamed.map(drop))
    }

    /// Unwatched: under the lock, finishing is the fastest way to let clients in.
    async fn send(&mut self, sql: &str) -> Result<(), Error> {
        transaction::run(&self.run.server.place, &mut self.run.connection, sql).await.map(drop)
    }

    fn busy(&self) -> Error {
        Error::Busy {
            database: self.run.server.place.clone(),
            what: self.run.job.step_name.clone(),
            attempts: 1,
            waited_ms: 0,
        }
    }
}
