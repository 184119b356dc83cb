//! Who holds the tables that a definition needs.
//!
//! MySQL's performance schema and MariaDB's plugin `metadata_lock_info` tell. Without them every open transaction of the database may
//! hold them.

use super::connect::meaning;
use super::open_transactions;
use super::open_transactions::AGE_MS;
use super::preflight::{holds, not_seen};
use super::transaction::Run;
use crate::error::Error;
use crate::holders::{Holder, Lookout};
use crate::job::Job;
use crate::row_values::statement_without_values;
use lockstep_core::Engine;
use lockstep_core::progress::LockHolder;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::time::{Duration, Instant};

/// A look may have to wait for [`open_transactions`], so quick statements in a row share one. The watchdog gives way to a holder that came in between.
const FREE_FOR: Duration = Duration::from_millis(300);

/// Connection, user, host, age in milliseconds, statement.
type Found = (u64, String, String, i64, Option<String>);

/// Looks who holds the targets, on the connection of the job.
pub(super) struct TableHolders<'a> {
    pub(super) server: &'a super::Server,
    pub(super) connection: &'a mut Conn,
    pub(super) targets: &'a [String],
    holds: Option<String>,
    /// How old the server's list of transactions may be. It lacks only younger ones.
    list_age_max: Duration,
}

impl<'a> TableHolders<'a> {
    async fn new(server: &'a super::Server, connection: &'a mut Conn, job: &'a Job) -> Self {
        let holds = holds(server.engine, connection, &job.targets).await;
        // A transaction that is younger than the lock timeout is not waited for anyway.
        let list_age_max = job.patience.lock_timeout.min(open_transactions::UNREAD);
        Self { server, connection, targets: &job.targets, holds, list_age_max }
    }

    /// A transaction's beginning is told in whole seconds, so it may be younger by one. MariaDB tells exactly for how long a session has been
    /// at its present statement, or idle; MySQL's performance schema how old a transaction is.
    fn sql(&self) -> String {
        let (age, more) = match (self.server.engine, &self.holds) {
            (Engine::Mariadb, _) => ("p.TIME_MS", ""),
            (_, Some(_)) => ("COALESCE(e.TIMER_WAIT DIV 1000000000, p.TIME * 1000)", TRANSACTIONS),
            (_, None) => ("p.TIME * 1000", ""),
        };
        format!(
            "SELECT p.ID, p.USER, p.HOST, CAST(GREATEST({age},
                {AGE_MS} - 1000) AS SIGNED) AS age_ms, p.INFO
             FROM information_schema.INNODB_TRX t
             JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id {more}
             WHERE p.ID <> CONNECTION_ID() AND p.DB = DATABASE() AND {} ORDER BY age_ms DESC",
            self.holds.as_deref().unwrap_or("TRUE")
        )
    }
}

/// Ages in picoseconds.
const TRANSACTIONS: &str = "LEFT JOIN performance_schema.threads h ON h.PROCESSLIST_ID = p.ID
    LEFT JOIN performance_schema.events_transactions_current e ON e.THREAD_ID = h.THREAD_ID AND e.STATE = 'ACTIVE'";

#[async_trait::async_trait]
impl Lookout for TableHolders<'_> {
    async fn holders(&mut self) -> Result<Vec<Holder>, Error> {
        let sql = self.sql();
        let rows = open_transactions::read_within(self.list_age_max, self.connection.query(&sql)).await;
        let rows: Vec<Found> = rows.map_err(|error| not_seen(self.server, &error))?;
        let (holds, is_certain) = (self.targets.join(", "), self.holds.is_some());
        Ok(rows.into_iter().map(|found| holder(found, &holds, is_certain)).collect())
    }

    async fn end(&mut self, process: u64) -> Result<(), Error> {
        let sql = format!("KILL {process}");
        match self.connection.query_drop(&sql).await {
            Err(error) if super::code(&error) != Some(GONE_ALREADY) => {
                Err(meaning(&self.server.place, &sql, &error))
            }
            _ => Ok(()),
        }
    }
}

/// The error of a KILL for a connection that is not there any more.
pub(super) const GONE_ALREADY: u16 = 1094;

fn holder((process, user, host, age_ms, query): Found, holds: &str, is_certain: bool) -> Holder {
    let blocker = LockHolder {
        process: Some(process),
        user,
        application: host,
        age_ms: Some(u64::try_from(age_ms).unwrap_or(0)),
        holds: holds.to_owned(),
        is_certain,
        remedy: format!("wait for that transaction, or end it: KILL {process}"),
        ..LockHolder::default()
    };
    Holder {
        blocker: LockHolder {
            query: statement_without_values(Engine::Mysql, &query.unwrap_or_default()),
            ..blocker
        },
        transaction: process.to_string(),
    }
}

impl Run<'_> {
    /// Waits until nobody has been holding a target for long. True when somebody had, and has finished.
    pub(super) async fn wait_for_holders(&mut self) -> Result<bool, Error> {
        let is_known = self.free_at.is_some_and(|at| at.elapsed() < FREE_FOR);
        if is_known || self.job.targets.is_empty() {
            return Ok(false);
        }
        let (server, job) = (self.server, self.job);
        let mut lookout = TableHolders::new(server, &mut self.connection, job).await;
        let (place, what) = (server.place.as_str(), job.step_name.as_str());
        let has_ended =
            crate::holders::wait_out(&mut self.attempts, &job.patience, place, what, &mut lookout).await?;
        self.free_at = Some(Instant::now());
        Ok(has_ended)
    }
}
