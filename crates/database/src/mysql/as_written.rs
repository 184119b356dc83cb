//! The session of MariaDB and MySQL for [a file as written](crate::as_written).
//!
//! The ledger has a connection of its own, which the file's settings do not reach. So the file's transactions are recorded before their
//! commit, and again after it.

use super::connect::{Server, meaning};
use super::sql::tokens;
use super::transaction::{self, Here, Run, Work};
use super::{engines, statement};
use crate::as_written::{Code, Cursor, File, FileSession, Repeat, Uncommitted};
use crate::control::Control;
use crate::decision::Begin;
use crate::error::Error;
use crate::job::Job;
use crate::ledger_update::{ClaimRow, LedgerUpdate};
use lockstep_core::in_flight::Measurement;
use lockstep_core::progress::Progress;
use lockstep_sql::session::{begins_with_any, is_setting};
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use tokio::sync::{Mutex, watch};

/// As for the file's migration tool.
const SERVER_MODE: &str = "SET SESSION sql_mode = @@global.sql_mode";

/// The file cannot set these within a transaction, or commits by setting them.
const NOT_IN_TRANSACTION: [&str; 4] = ["autocommit", "sql_log_bin", "binlog_format", "gtid_"];

/// First words of the statements that run others.
const CODE: [&str; 8] = ["call", "begin", "if", "case", "loop", "while", "repeat", "for"];

/// The name and text of each [`Code`].
const STORED_CODE: &str = "
    SELECT routine_name, routine_definition FROM information_schema.routines WHERE routine_schema = database()
    UNION ALL SELECT event_object_table, action_statement FROM information_schema.triggers
    WHERE trigger_schema = database() AND left(trigger_name, 9) <> 'lockstep_'";

pub(super) async fn execute(
    server: &Server,
    job: &Job,
    progress: &watch::Sender<Progress>,
    control: &Control,
) -> Result<Measurement, Error> {
    let mut kept = control.kept_session.take::<Conn>(job);
    if let Some(connection) = &mut kept
        && connection.ping().await.is_err()
    {
        kept = None;
    }
    let mut file = File::new(server.engine, &server.place, job, kept.is_some());
    let mut run = match kept {
        Some(connection) => Run::resumed(server, connection, job, progress, control).await?,
        None => {
            let mut run = Run::new(server, job, progress, control).await?;
            run.alone(SERVER_MODE).await?;
            run
        }
    };
    let can_roll_back =
        match engines::check(&server.place, &mut run.connection, &job.step_name, job.statements()).await {
            Err(Error::InvalidAction { .. }) => false,
            checked => checked.map(|()| true)?,
        };
    let ledger = Ledger { server, job, connection: Mutex::new(server.connect().await?.0) };
    let mut session = MysqlFileSession { run, ledger, can_roll_back };
    let outcome = file.run(&mut session).await;

    let MysqlFileSession { run, ledger, .. } = session;
    let measurement = run.measurement(0, 0);
    let _ = ledger.connection.into_inner().disconnect().await;
    match file.needs_session() {
        true => control.kept_session.keep(job, run.into_connection()),
        false => run.finish().await,
    }
    outcome.map(|()| measurement)
}

struct Ledger<'a> {
    server: &'a Server,
    job: &'a Job,
    connection: Mutex<Conn>,
}

impl Ledger<'_> {
    async fn write<U: LedgerUpdate>(&self, update: U) -> Result<U::Output, Error> {
        let mut connection = self.connection.lock().await;
        // It may have been idle for hours.
        if connection.ping().await.is_err() {
            *connection = self.server.connect().await?.0;
        }
        transaction::write_once(&mut connection, &self.server.place, self.job, &update).await
    }
}

struct MysqlFileSession<'a> {
    run: Run<'a>,
    ledger: Ledger<'a>,
    /// False: the file writes a table of an engine such as MyISAM.
    can_roll_back: bool,
}

impl MysqlFileSession<'_> {
    /// The watchdog bounds the waits for locks, whatever the file has set.
    async fn send(&mut self, sql: &str) -> Result<(), Error> {
        self.run.wait_for_holders().await?;
        self.run.attempts.begin();
        let outcome = self.run.alone(sql).await;
        // The file may have turned autocommit off.
        let end = if outcome.is_ok() { "COMMIT" } else { "ROLLBACK" };
        let ended = self.run.connection.query_drop(end).await;
        outcome?;
        ended.map_err(|error| meaning(&self.run.server.place, sql, &error))
    }
}

#[async_trait::async_trait]
impl FileSession for MysqlFileSession<'_> {
    async fn claim(&mut self) -> Result<Option<Begin>, Error> {
        self.ledger.write(ClaimRow).await
    }

    async fn go_on(&mut self) -> Result<(), Error> {
        self.run.go_on().await
    }

    async fn record(&mut self, cursor: Cursor) -> Result<(), Error> {
        self.ledger.write(cursor.row()).await
    }

    async fn code(&mut self) -> Result<Vec<Code>, Error> {
        let mut connection = self.ledger.connection.lock().await;
        let code = connection.query_map(STORED_CODE, |(name, text)| Code { name, text }).await;
        code.map_err(|error| meaning(&self.ledger.server.place, "reading the routines", &error))
    }

    fn can_join(&self, sql: &str) -> bool {
        let sets_transactions = is_setting(self.run.server.engine, sql)
            && NOT_IN_TRANSACTION.iter().any(|name| sql.to_ascii_lowercase().contains(name));
        let is_savepoint = begins_with_any(self.run.server.engine, sql, &["savepoint", "rollback", "release"]);
        self.can_roll_back && (statement::is_transactional(sql) || is_savepoint) && !sets_transactions
    }

    fn repeat(&self, sql: &str) -> Repeat {
        let engine = self.run.server.engine;
        let may_stop_half_way = begins_with_any(engine, sql, &CODE)
            || statement::is_several(&tokens(sql))
            || (!self.can_roll_back && statement::is_transactional(sql));
        match (is_setting(engine, sql), may_stop_half_way) {
            (true, _) => Repeat::Always,
            (false, true) => Repeat::Never,
            (false, false) => Repeat::AfterError,
        }
    }

    async fn run_together(
        &mut self,
        statements: Vec<String>,
        from: Cursor,
        to: Cursor,
    ) -> Result<(), Uncommitted> {
        self.run.attempts.next_transaction();
        let committing = Cursor { running: to.done - from.done, ..from };
        let outcome = self.run.write(&Transaction { statements, ledger: &self.ledger, committing }).await;
        let recorded = match &outcome {
            Ok(()) => self.record(to).await,
            Err(Error::Unknown { .. }) => Ok(()),
            Err(_) => self.record(from).await,
        };
        outcome.and(recorded).map_err(Uncommitted::Failed)
    }

    async fn run_alone(&mut self, sql: &str) -> Result<(), Error> {
        self.run.attempts.next_transaction();
        loop {
            match self.send(sql).await {
                Err(Error::Busy { .. }) if self.repeat(sql) != Repeat::Never => self.run.pause().await?,
                outcome => return outcome,
            }
        }
    }
}

/// Statements of the file, and the note that their commit follows.
struct Transaction<'a> {
    statements: Vec<String>,
    ledger: &'a Ledger<'a>,
    committing: Cursor,
}

#[async_trait::async_trait]
impl Work for Transaction<'_> {
    type Output = ();

    async fn run(&self, here: &mut Here<'_>) -> Result<(), Error> {
        for sql in &self.statements {
            here.run(sql).await?;
        }
        self.ledger.write(self.committing.row()).await
    }
}
