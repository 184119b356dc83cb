//! Transactions with short waits for locks that are tried again, and statements that can be cancelled.

use super::claim;
use super::connect::{Server, commit_meaning, meaning};
use super::definer;
use super::statement::is_transactional;
use super::watchdog::{KillOnDrop, Locks, Watchdog};
use super::zero_dates;
use crate::batches::Around;
use crate::control::Control;
use crate::error::Error;
use crate::guard;
use crate::job::Job;
use crate::ledger_update::LedgerUpdate;
use crate::retry::Attempts;
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_core::step::{Action, Backfill, BatchScript, RowWrite};
use lockstep_sql::kept::LOCKS_ALL_KEYS;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::pin::pin;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// With snapshot isolation, the default since MariaDB 11.6, a batch also waits for locked rows that it does not change.
const NO_SNAPSHOT_ISOLATION: &str = "/*M!110602 , innodb_snapshot_isolation = OFF */";

/// To find the end of a batch, MySQL may otherwise skip-scan a secondary index, and sort all remaining keys each time.
const NO_SKIP_SCAN: &str = "/*!80013 , optimizer_switch = 'skip_scan=off' */";

/// What one job works with.
pub(super) struct Run<'a> {
    pub(super) server: &'a Server,
    pub(super) connection: Conn,
    pub(super) job: &'a Job,
    pub(super) attempts: Attempts<'a>,
    pub(super) progress: &'a watch::Sender<Progress>,
    control: &'a Control,
    /// Batches lock what lies beside them, too: two at once would wait for each other.
    locks_gaps: bool,
    watchdog: Watchdog,
    leftover: KillOnDrop,
    /// When the targets were last seen without a holder; `None` once a lock was refused.
    pub(super) free_at: Option<std::time::Instant>,
}

/// What it takes to work on the same job with another connection.
#[derive(Clone, Copy)]
pub(super) struct Again<'a> {
    server: &'a Server,
    job: &'a Job,
    progress: &'a watch::Sender<Progress>,
    control: &'a Control,
    locks_gaps: bool,
}

impl<'a> Again<'a> {
    /// `None` when none is to be had, or of use: that is not the job's trouble. Nobody need wait for what this one leaves running:
    /// it writes the ledger in a transaction that locks it, or nothing.
    pub(super) async fn connect(&self) -> Option<Run<'a>> {
        if self.locks_gaps {
            return None;
        }
        let run = async { Run::on(self.server.connect().await?.0, *self).await };
        run.await.inspect_err(|error| tracing::debug!(%error, "a backfill goes on without another session")).ok()
    }
}

/// A transaction in which work is done.
pub(super) struct Here<'a> {
    pub(super) place: &'a str,
    pub(super) connection: &'a mut Conn,
    pub(super) job: &'a Job,
    /// How many rows were found by what the work begins with.
    pub(super) rows_at_begin: u64,
}

impl Here<'_> {
    /// Runs one statement; how many rows it found.
    pub(super) async fn run(&mut self, sql: &str) -> Result<u64, Error> {
        run(self.place, self.connection, sql).await
    }
}

/// Runs one statement; how many rows it found.
pub(super) async fn run(place: &str, connection: &mut Conn, sql: &str) -> Result<u64, Error> {
    connection.query_drop(sql).await.map_err(|error| meaning(place, sql, &error))?;
    Ok(connection.affected_rows())
}

/// The same for a statement that may create a trigger again.
async fn run_in_its_collation(place: &str, connection: &mut Conn, sql: &str) -> Result<u64, Error> {
    let Some(setting) = definer::collation_setting(sql) else { return run(place, connection, sql).await };
    let result = run(place, connection, &format!("{setting}; {sql}")).await;
    // When that fails, the connection is gone, and so is the setting.
    let _ = connection.query_drop(definer::OWN_COLLATION).await;
    result
}

/// Only the server knows where a statement ends. It runs all statements of a text, but prepares no more than one.
pub(super) async fn refuse_several(place: &str, connection: &mut Conn, sql: &str) -> Result<(), Error> {
    const SYNTAX_ERROR: u16 = 1064;
    if !sql.contains(';') {
        return Ok(());
    }
    let failed = |error| meaning(place, sql, &error);
    connection.exec_drop("SET @lockstep_text = ?", (sql,)).await.map_err(failed)?;
    match connection.query_drop("PREPARE lockstep_one FROM @lockstep_text").await {
        Err(error) if super::connect::code(&error) == Some(SYNTAX_ERROR) => Err(failed(error)),
        // Some statements cannot be prepared, but that is found after they have been read.
        _ => Ok(()),
    }
}

/// Work that one transaction does. It may be done several times, and counts once.
#[async_trait::async_trait]
pub(super) trait Work: Sync {
    type Output: Send;

    /// True when no application can wait for it.
    fn is_of_the_ledger_only(&self) -> bool {
        false
    }

    fn locks(&self) -> Locks {
        Locks::Rows
    }

    /// Its first statement, sent together with the one that begins the transaction: one way to the server and back less.
    fn begins_with(&self) -> Option<&str> {
        None
    }

    /// Does what comes after that; the transaction is committed when it succeeds.
    async fn run(&self, here: &mut Here<'_>) -> Result<Self::Output, Error>;
}

#[async_trait::async_trait]
impl<U: LedgerUpdate> Work for U {
    type Output = U::Output;

    fn is_of_the_ledger_only(&self) -> bool {
        true
    }

    async fn run(&self, here: &mut Here<'_>) -> Result<U::Output, Error> {
        self.apply(here).await
    }
}

impl<'a> Run<'a> {
    pub(super) async fn new(
        server: &'a Server,
        job: &'a Job,
        progress: &'a watch::Sender<Progress>,
        control: &'a Control,
    ) -> Result<Self, Error> {
        let (mut connection, _) = server.connect().await?;
        claim::run_alone(server, &mut connection, job).await?;
        Self::resumed(server, connection, job, progress, control).await
    }

    /// On a connection that is marked as the one that works on the job's version.
    pub(super) async fn resumed(
        server: &'a Server,
        mut connection: Conn,
        job: &'a Job,
        progress: &'a watch::Sender<Progress>,
        control: &'a Control,
    ) -> Result<Self, Error> {
        let locks_gaps = locks_gaps(server, &mut connection).await?;
        Self::on(connection, Again { server, job, progress, control, locks_gaps }).await
    }

    async fn on(mut connection: Conn, again: Again<'a>) -> Result<Self, Error> {
        let Again { server, job, progress, control, locks_gaps } = again;
        run(&server.place, &mut connection, &settings(job, locks_gaps)).await?;
        let watchdog = Watchdog::start(server, connection.id(), &job.patience);
        let leftover = KillOnDrop::new(server, connection.id());
        let attempts = Attempts::new(&job.patience, control, progress);
        Ok(Self {
            server,
            connection,
            job,
            attempts,
            progress,
            control,
            locks_gaps,
            watchdog,
            leftover,
            free_at: None,
        })
    }

    pub(super) fn again(&self) -> Again<'a> {
        let Self { server, job, progress, control, locks_gaps, .. } = *self;
        Again { server, job, progress, control, locks_gaps }
    }

    /// For [`Run::resumed`].
    pub(super) fn into_connection(mut self) -> Conn {
        self.leftover.disarm();
        self.connection
    }

    /// Lets the next job begin at once. What was not finished like this is ended by the server.
    pub(super) async fn finish(mut self) {
        self.leftover.disarm();
        let _ = self.connection.query_drop("DO RELEASE_ALL_LOCKS()").await;
        let _ = self.connection.disconnect().await;
    }

    /// One transaction, tried again while others hold what it needs.
    pub(super) async fn write<W: Work>(&mut self, work: &W) -> Result<W::Output, Error> {
        if !work.is_of_the_ledger_only() {
            self.go_on().await?;
        }
        loop {
            match self.try_write(work).await {
                Err(Error::Busy { .. }) => self.pause().await?,
                result => return result,
            }
        }
    }

    /// One transaction, tried once.
    pub(super) async fn try_write<W: Work>(&mut self, work: &W) -> Result<W::Output, Error> {
        self.attempts.begin();
        let attempt = attempt(&mut self.connection, &self.server.place, self.job, &self.control.cancel, work);
        let place = &self.server.place;
        cancellable(&self.watchdog, work.locks(), &self.control.cancel, place, &self.job.step_name, attempt).await
    }

    /// One transaction, not tried again, and done even when the job was cancelled.
    pub(super) async fn write_once<W: Work>(&mut self, work: &W) -> Result<W::Output, Error> {
        write_once(&mut self.connection, &self.server.place, self.job, work).await
    }

    /// One statement that commits by itself; cancelled on request.
    pub(super) async fn alone(&mut self, sql: &str) -> Result<u64, Error> {
        let (place, connection) = (&self.server.place, &mut self.connection);
        cancellable(
            &self.watchdog,
            Locks::Table,
            &self.control.cancel,
            place,
            &self.job.step_name,
            run_in_its_collation(place, connection, sql),
        )
        .await
    }

    /// One query outside of any transaction of ours; cancelled on request.
    pub(super) async fn first_row(&mut self, sql: &str) -> Result<Option<mysql_async::Row>, Error> {
        let (place, connection) = (&self.server.place, &mut self.connection);
        let query = async { connection.query_first(sql).await.map_err(|error| meaning(place, sql, &error)) };
        cancellable(&self.watchdog, Locks::Rows, &self.control.cancel, place, &self.job.step_name, query).await
    }

    /// Fails when a [guard](lockstep_sql::guard) finds a problem.
    pub(super) async fn pass(&mut self, guard: &str) -> Result<(), Error> {
        let texts = |row: mysql_async::Row| {
            let text = |column| row.get_opt(column).and_then(Result::ok).unwrap_or_default();
            (text(0), text(1))
        };
        let row = self.first_row(guard).await?;
        guard::verdict(&self.server.place, row.map(texts))
    }

    /// All rows of a query; cancelled on request.
    pub(super) async fn rows(&mut self, sql: &str) -> Result<Vec<mysql_async::Row>, Error> {
        self.query(sql, Locks::Rows).await
    }

    /// The same, watched according to what it locks.
    pub(super) async fn query(&mut self, sql: &str, locks: Locks) -> Result<Vec<mysql_async::Row>, Error> {
        let (place, connection) = (&self.server.place, &mut self.connection);
        let query = async { connection.query(sql).await.map_err(|error| meaning(place, sql, &error)) };
        cancellable(&self.watchdog, locks, &self.control.cancel, place, &self.job.step_name, query).await
    }

    /// True when the last statement was interrupted because it, or an application behind it, had waited too long.
    pub(super) fn gave_way(&self) -> bool {
        self.watchdog.has_fired()
    }

    /// After an attempt that ended because a lock was not to be had.
    pub(super) async fn pause(&mut self) -> Result<(), Error> {
        self.free_at = None;
        self.attempts.pause(&self.server.place, &self.job.step_name).await
    }

    /// Waits while the job is held.
    pub(super) async fn go_on(&mut self) -> Result<(), Error> {
        self.attempts.go_on(&self.server.place, &self.job.step_name).await
    }

    /// What the loop of a backfill needs of it.
    pub(super) fn around(&mut self) -> Around<'_, 'a> {
        let Self { server, job, progress, attempts, .. } = self;
        Around { job, place: &server.place, progress, attempts }
    }

    pub(super) fn measurement(&self, rows: u64, batches: u64) -> Measurement {
        let blocked_sessions_max = self.watchdog.blocked_sessions_max();
        Measurement { blocked_sessions_max, ..self.attempts.measurement(rows, batches) }
    }
}

/// Without gaps between rows being locked, others can insert into the range of a batch; a binary log of statements does not allow
/// that.
async fn locks_gaps(server: &Server, connection: &mut Conn) -> Result<bool, Error> {
    let sql = "SELECT @@log_bin AND @@binlog_format = 'STATEMENT'";
    let logs_statements: Option<u8> =
        connection.query_first(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    Ok(logs_statements == Some(1))
}

/// The server's own limits for waiting, which are behind the watchdog's.
fn settings(job: &Job, locks_gaps: bool) -> String {
    let isolation = if locks_gaps || locks_all_keys(&job.action) { "REPEATABLE READ" } else { "READ COMMITTED" };
    let seconds = job.patience.lock_timeout.as_secs_f64().ceil().max(1.0);
    let mode = match &job.action {
        Action::Backfill(Backfill { write: RowWrite::Insert { .. }, script: None, .. }) => COPYING,
        Action::Backfill(Backfill {
            write: RowWrite::Set(_) | RowWrite::Insert { .. },
            script: Some(BatchScript { is_work_list: true, .. }),
            ..
        }) => RESTORING,
        action if writes_rows(action) && !job.runs_as_written() => OWN_MODE,
        _ => "",
    };
    let dates = match &job.action {
        Action::Backfill(Backfill { write: RowWrite::Set(set), .. }) => zero_dates::for_backfill(set),
        _ => String::new(),
    };
    format!(
        "SET SESSION lock_wait_timeout = {seconds}, innodb_lock_wait_timeout = {seconds} {NO_SNAPSHOT_ISOLATION} {NO_SKIP_SCAN};
         SET SESSION TRANSACTION ISOLATION LEVEL {isolation}{mode}{dates}"
    )
}

/// See [`LOCKS_ALL_KEYS`].
fn locks_all_keys(action: &Action) -> bool {
    let is_meant = |sql: &String| sql.ends_with(LOCKS_ALL_KEYS);
    match action {
        Action::Statements { statements, .. } => statements.iter().any(is_meant),
        Action::Backfill(backfill) => backfill.statements("").iter().any(is_meant),
        Action::Nothing | Action::Assert { .. } => false,
    }
}

/// The values of a journal return as they were: a number 0, and a date of zeros.
const RESTORING: &str = "; SET SESSION sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'";

/// What a person wrote of rows means what it means to the server (`||`, for one). A value that does not fit is an error all the same. Without the
/// modes that change texts: the ends of batches are written as such.
const OWN_MODE: &str = "; SET SESSION sql_mode = CONCAT(REPLACE(REPLACE(@@global.sql_mode, 'NO_BACKSLASH_ESCAPES', ''), \
                        'EMPTY_STRING_IS_NULL', ''), ',STRICT_TRANS_TABLES')";

/// Rows are taken over as they are, whatever the mode would make of a 0. Triggers of the other table see that nobody writes it.
const COPYING: &str =
    "; SET SESSION sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_VALUE_ON_ZERO'; SET @lockstep_copies = 1";

fn writes_rows(action: &Action) -> bool {
    match action {
        Action::Backfill(_) => true,
        Action::Statements { statements, transactional } => {
            *transactional && !statements.is_empty() && statements.iter().all(|sql| is_transactional(sql))
        }
        Action::Nothing | Action::Assert { .. } => false,
    }
}

/// The locks of an agent that hangs, or is cut off, end when it has said nothing for this many seconds within a transaction; between two it may.
const BEGIN: &str = "SET SESSION wait_timeout = 3; START TRANSACTION";
const COMMIT: &str = "COMMIT; SET SESSION wait_timeout = 31536000";
const ROLLBACK: &str = "ROLLBACK; SET SESSION wait_timeout = 31536000";

/// See [`Run::write_once`].
pub(super) async fn write_once<W: Work>(
    connection: &mut Conn,
    place: &str,
    job: &Job,
    work: &W,
) -> Result<W::Output, Error> {
    attempt(connection, place, job, &CancellationToken::new(), work).await
}

async fn attempt<W: Work>(
    connection: &mut Conn,
    place: &str,
    job: &Job,
    cancel: &CancellationToken,
    work: &W,
) -> Result<W::Output, Error> {
    let result = async {
        let begin = work.begins_with().map_or(BEGIN.to_owned(), |first| format!("{BEGIN}; {first}"));
        let rows_at_begin = run(place, connection, &begin).await?;
        work.run(&mut Here { place, connection, job, rows_at_begin }).await
    }
    .await;
    let output = match result {
        // Some functions end early and report success when they are interrupted.
        Ok(_) if cancel.is_cancelled() => {
            let _ = connection.query_drop(ROLLBACK).await;
            return Err(Error::Cancelled { database: place.to_owned(), what: job.step_name.clone() });
        }
        Ok(output) => output,
        Err(error) => {
            // When that fails, the connection is gone, and so is the transaction.
            let _ = connection.query_drop(ROLLBACK).await;
            return Err(error);
        }
    };
    connection.query_drop(COMMIT).await.map_err(|error| commit_meaning(place, &job.step_name, &error))?;
    Ok(output)
}

/// Waits for `work`; when cancelled, makes the server give up the statement and waits for its answer, which may still be success.
async fn cancellable<T>(
    watchdog: &Watchdog,
    locks: Locks,
    cancel: &CancellationToken,
    place: &str,
    what: &str,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    if cancel.is_cancelled() {
        return Err(Error::Cancelled { database: place.to_owned(), what: what.to_owned() });
    }
    let busy = watchdog.begin(locks);
    let mut work = pin!(work);
    let result = tokio::select! {
        result = &mut work => result,
        () = cancel.cancelled() => {
            busy.interrupt();
            work.await
        }
    };
    busy.end().await;
    match result {
        // Interrupted, and not because anybody wanted it to end.
        Err(Error::Cancelled { database, what }) if watchdog.has_fired() && !cancel.is_cancelled() => {
            Err(Error::Busy { database, what, attempts: 1, waited_ms: 0 })
        }
        result => result,
    }
}
