//! Who holds the tables that a definition needs.

use super::connect::meaning;
use super::lock_mode::LockMode;
use crate::error::Error;
use crate::holders::{Holder, Lookout};
use crate::row_values::statement_without_values;
use lockstep_core::Engine;
use lockstep_core::progress::LockHolder;
use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Row};

/// An agent without `pg_read_all_stats` sees who holds what, and neither since when nor what others' statements are. Prepared
/// transactions belong to no session.
const SQL: &str = "
SELECT l.pid, l.virtualtransaction, coalesce(a.usename::text, p.owner::text, ''), coalesce(a.application_name, ''),
    coalesce(a.query, ''), p.gid,
    (extract(epoch FROM clock_timestamp() - coalesce(a.xact_start, p.prepared)) * 1000)::bigint,
    string_agg(DISTINCT l.relation::regclass::text, ', '), bool_and(l.mode = 'ShareUpdateExclusiveLock')
FROM pg_locks l
LEFT JOIN pg_stat_activity a ON a.pid = l.pid
LEFT JOIN pg_prepared_xacts p ON l.pid IS NULL AND l.virtualtransaction = '-1/' || p.transaction::text
WHERE l.locktype = 'relation' AND l.granted AND l.pid IS DISTINCT FROM pg_backend_pid() AND l.mode = ANY ($2)
    AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND l.relation IN (SELECT to_regclass(target)::oid FROM unnest($1::text[]) target)
GROUP BY l.pid, l.virtualtransaction, a.usename, p.owner, a.application_name, a.query, p.gid, a.xact_start, p.prepared
ORDER BY 7 DESC NULLS LAST, 1";

/// Has a row if another session may hold one of the tables `$1`. Mostly none does, and the full queries are costly to plan.
const IS_ANY_HELD: &str = "SELECT FROM pg_lock_status() WHERE pid IS DISTINCT FROM pg_backend_pid()
    AND relation = ANY (ARRAY(SELECT to_regclass(unnest($1))::oid)) LIMIT 1";

/// The default lock timeout: a transaction that has begun since then is too young to be waited out.
const FREE_AGE_MAX: Duration = Duration::from_millis(100);

/// The tables that a tenant's survey has found without any holder, and when.
#[derive(Default)]
pub(super) struct FreeTables(Mutex<Option<(Vec<String>, Instant)>>);

impl FreeTables {
    pub(super) fn note(&self, tables: &[String], at: Instant) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((tables.to_vec(), at));
    }

    /// True when these tables need no second look yet.
    pub(super) fn include(&self, tables: &[String]) -> bool {
        let noted = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        noted.as_ref().is_some_and(|(free, at)| {
            at.elapsed() < FREE_AGE_MAX && tables.iter().all(|table| free.contains(table))
        })
    }
}

/// As [`SQL`], for the transactions that process `$1` waits for. The agent's other builds end by themselves.
const AWAITED: &str = "
SELECT a.pid, '', coalesce(a.usename::text, ''), coalesce(a.application_name, ''), coalesce(a.query, ''), NULL::text,
    (extract(epoch FROM clock_timestamp() - a.xact_start) * 1000)::bigint, 'an older transaction open'
FROM unnest(pg_blocking_pids($1)) blocking (pid) LEFT JOIN pg_stat_activity a USING (pid)
WHERE (a.usename, a.application_name) IS DISTINCT FROM (session_user, current_setting('application_name'))
    AND (blocking.pid = 0 OR a.xact_start < clock_timestamp() - interval '1 s')
ORDER BY 7 DESC";

/// Whom a concurrent statement waits for: any older transaction of the database, whichever tables it uses.
pub(super) async fn awaited_by(watcher: &Client, process: i32) -> Vec<LockHolder> {
    // The statement does not depend on the answer.
    let rows = watcher.query_typed(AWAITED, &[(&process, Type::INT4)]).await.unwrap_or_default();
    rows.iter().map(|row| holder(row).blocker).collect()
}

/// See [`IS_ANY_HELD`].
pub(super) async fn is_any_held(place: &str, client: &Client, tables: &[String]) -> Result<bool, Error> {
    let rows = client.query_typed(IS_ANY_HELD, &[(&tables, Type::TEXT_ARRAY)]).await;
    Ok(!rows.map_err(|error| meaning(place, "looking who holds the tables", &error))?.is_empty())
}

/// An automatic vacuum is asked to give way when it is still there at so many looks.
const LOOKS_BEFORE_ASKING: u32 = 3;

/// Looks who holds the targets in a mode that a definition cannot be had beside.
pub(super) struct TableHolders<'a> {
    place: &'a str,
    client: &'a Client,
    targets: &'a [String],
    mode: LockMode,
    /// How often each transaction was seen that does nothing but maintenance.
    maintenance: HashMap<String, u32>,
}

impl<'a> TableHolders<'a> {
    pub(super) fn new(place: &'a str, client: &'a Client, targets: &'a [String], mode: LockMode) -> Self {
        Self { place, client, targets, mode, maintenance: HashMap::new() }
    }

    async fn look(&self) -> Result<Vec<Row>, Error> {
        let failed = |error| meaning(self.place, "looking who holds the tables", &error);
        if !is_any_held(self.place, self.client, self.targets).await? {
            return Ok(Vec::new());
        }
        self.client.query(SQL, &[&self.targets, &self.mode.conflicts()]).await.map_err(failed)
    }

    /// True the moment at which those who are there, and do nothing but maintenance, are to be asked to give way.
    fn is_time_to_ask(&mut self, rows: &[Row]) -> bool {
        let transaction = |row: &Row| row.get::<_, String>(1);
        self.maintenance.retain(|known, _| rows.iter().any(|row| transaction(row) == *known));
        let mut is_time = false;
        for row in rows.iter().filter(|row| row.get(8)) {
            let looks = self.maintenance.entry(transaction(row)).or_default();
            *looks += 1;
            is_time |= *looks == LOOKS_BEFORE_ASKING;
        }
        is_time
    }

    /// The server ends an automatic vacuum for whoever has waited behind it for `deadlock_timeout`, unless it prevents a wraparound.
    /// No application waits behind the lock that is asked for here. It is a courtesy: without the right to it, nothing is lost.
    async fn ask_to_give_way(&self, rows: &[Row]) {
        let tables: Vec<&str> = rows.iter().filter(|row| row.get(8)).map(|row| row.get(7)).collect();
        let ask = format!(
            "BEGIN; SELECT set_config('lock_timeout', (extract(epoch FROM current_setting('deadlock_timeout')::interval) * 1000
                 + 500)::bigint::text, true);
             LOCK TABLE {} IN SHARE UPDATE EXCLUSIVE MODE; COMMIT",
            tables.join(", ")
        );
        if let Err(error) = self.client.batch_execute(&ask).await {
            tracing::debug!(database = self.place, %error, "who does maintenance does not give way");
            let _ = self.client.batch_execute("ROLLBACK").await;
        }
    }
}

#[async_trait::async_trait]
impl Lookout for TableHolders<'_> {
    async fn holders(&mut self) -> Result<Vec<Holder>, Error> {
        let mut rows = self.look().await?;
        if self.is_time_to_ask(&rows) {
            self.ask_to_give_way(&rows).await;
            rows = self.look().await?;
        }
        Ok(rows.iter().map(holder).collect())
    }

    async fn end(&mut self, process: u64) -> Result<(), Error> {
        let sql = "SELECT pg_terminate_backend($1)";
        let Ok(process) = i32::try_from(process) else { return Ok(()) };
        let ended = self.client.execute(sql, &[&process]).await;
        ended.map(drop).map_err(|error| meaning(self.place, sql, &error))
    }
}

fn holder(row: &Row) -> Holder {
    let (process, prepared): (Option<i32>, Option<&str>) = (row.get(0), row.get(5));
    let application = match prepared {
        Some(name) => format!("prepared transaction `{name}`"),
        None => row.get(3),
    };
    let remedy = match process {
        Some(process) => format!("wait for that transaction, or end it: SELECT pg_terminate_backend({process})"),
        None => "end it: COMMIT PREPARED or ROLLBACK PREPARED".to_owned(),
    };
    let blocker = LockHolder {
        process: process.and_then(|process| u64::try_from(process).ok()),
        user: row.get(2),
        application,
        age_ms: row.get::<_, Option<i64>>(6).and_then(|age_ms| u64::try_from(age_ms).ok()),
        holds: row.get(7),
        is_certain: true,
        remedy,
        ..LockHolder::default()
    };
    Holder {
        blocker: LockHolder { query: statement_without_values(Engine::Postgres, row.get(4)), ..blocker },
        transaction: row.get(1),
    }
}
