//! What MariaDB and MySQL do for the batches of a backfill.
//!
//! A batch that copies rows into another table never waits for a lock. It holds that table's AUTO-INC lock, which the triggers of clients
//! need: if it waited for a client's row meanwhile, the server would roll the client back to end the deadlock.

use super::connect::meaning;
use super::execute::one_transaction;
use super::key::{KeyColumn, beyond, up_to};
use super::ledger;
use super::sql::{literal, tokens};
use super::transaction::{Again, Here, Run, Work};
use super::watchdog::Locks;
use super::{analyze, counter, gap};
use crate::batches::{self, Around, Batch, Crew, End, Key, Seat, Shared, Table, Turn};
use crate::error::Error;
use crate::kept;
use crate::ledger_update::ClaimRow;
use crate::retry::milliseconds;
use crate::span::Span;
use lockstep_core::Engine;
use lockstep_core::in_flight::Measurement;
use lockstep_core::step::{Backfill, RowWrite};
use lockstep_sql::Piece;
use mysql_async::prelude::Queryable as _;
use std::time::Instant;

/// A copying batch that has shrunk to so few rows waits for them before it begins: otherwise it would never get a row that is always locked.
/// It has written nothing then and holds less than any writer, so a deadlock rolls the batch back, not the client.
const WAITING_ROWS_MAX: u64 = 4;

/// How the planner's name for a copy with triggers begins. They keep its counter up, once that is the table's.
const PLANNED_COPY: &str = "`lockstep_copy_";

/// The same for a copy by the log, on MySQL and on MariaDB. Only the agent writes it, and reads the rows for it without locks.
const LOG_COPIES: [&str; 2] = ["`lockstep_new_", "`~lockstep_new_"];

struct Rows<'r, 'a> {
    run: &'r mut Run<'a>,
    backfill: &'r Backfill,
    columns: Vec<KeyColumn>,
}

/// Runs the batches that are left.
pub(super) async fn run(run: &mut Run<'_>, backfill: &Backfill) -> Result<Measurement, Error> {
    let started = Instant::now();
    if backfill.batch_rows_max == 0 {
        return Err(unusable(run, "`batch_rows_max` must be at least 1".to_owned()));
    }
    if backfill.is_work_list() && !kept::exists(run, &backfill.table).await? {
        return one_transaction(run, &[]).await;
    }
    let columns = key_columns(run, &backfill.table, &backfill.key).await?;
    check_script(run, backfill).await?;
    let Some(begin) = run.write(&ClaimRow).await? else {
        return Ok(run.measurement(0, 0));
    };
    if let Some(copy) = copy_of(backfill).filter(|copy| copy.starts_with(PLANNED_COPY)) {
        let raise = counter::raising(run, &backfill.table, copy).await?;
        while let Some(raise) = &raise {
            run.attempts.begin();
            match gap::run_or_queue(run, raise).await {
                Err(Error::Busy { .. }) => run.pause().await?,
                Err(error) => return Err(error),
                Ok(_) => break,
            }
        }
    }
    // The rows of a work list may depend on each other.
    let again = (!backfill.is_work_list() && !copies_alone(run, backfill).await?).then(|| run.again());
    let helpers = Helpers { again, backfill, columns: columns.clone() };
    let mut rows = Rows { run: &mut *run, backfill, columns };
    let done = batches::run(&mut rows, &helpers, begin.reached, backfill.batch_rows_max).await;
    let (reached, helped) = done.map_err(|mut error| {
        // The bounds of a batch are values of rows.
        if let Error::Statement { statement, .. } | Error::ForeignKey { statement, .. } = &mut error {
            *statement = crate::error::beginning(&backfill.statement(None));
        }
        error
    })?;
    if reached.rows_written > 0 {
        analyze::table(run, copy_of(backfill).unwrap_or(&backfill.table)).await;
    }
    let duration_ms = milliseconds(started.elapsed());
    let own = Measurement { duration_ms, ..run.measurement(reached.rows_written, reached.batches) };
    Ok(batches::sum(own, &helped))
}

/// Has the server read the statements, so that a later error can only be due to a row.
async fn check_script(run: &mut Run<'_>, backfill: &Backfill) -> Result<(), Error> {
    for sql in backfill.statements("1 = 0").iter().filter(|_| backfill.script.is_some()) {
        let failed = |error| meaning(&run.server.place, sql, &error);
        let prepared = run.connection.prep(sql).await.map_err(failed)?;
        run.connection.close(prepared).await.map_err(failed)?;
    }
    Ok(())
}

/// The table that it copies rows into, as SQL.
fn copy_of(backfill: &Backfill) -> Option<&str> {
    let (RowWrite::Insert { select, .. }, None) = (&backfill.write, &backfill.script) else { return None };
    tokens(select).windows(2).find(|pair| pair[0].is_word("into")).map(|pair| pair[1].text)
}

/// True when each batch takes the AUTO-INC lock of the table that it copies into, so that a second one at the same time would fail.
async fn copies_alone(run: &mut Run<'_>, backfill: &Backfill) -> Result<bool, Error> {
    let Some(table) = copy_of(backfill) else { return Ok(false) };
    let sql = format!(
        "SELECT 1 FROM information_schema.COLUMNS WHERE {} AND EXTRA LIKE '%auto_increment%' AND @@innodb_autoinc_lock_mode < 2",
        is_table(table)
    );
    Ok(run.first_row(&sql).await?.is_some())
}

struct Helpers<'r, 'a> {
    /// `None` where they would be in each other's way.
    again: Option<Again<'a>>,
    backfill: &'r Backfill,
    columns: Vec<KeyColumn>,
}

#[async_trait::async_trait]
impl Crew for Helpers<'_, '_> {
    async fn help(&self, shared: &Shared, seat: &Seat) -> Result<Option<Measurement>, Error> {
        let Some(again) = self.again else { return Ok(None) };
        let Some(mut run) = again.connect().await else { return Ok(None) };
        let mut rows = Rows { run: &mut run, backfill: self.backfill, columns: self.columns.clone() };
        let done = batches::work(&mut rows, shared, seat).await;
        let measurement = run.measurement(0, 0);
        run.finish().await;
        done.map(|()| Some(measurement))
    }
}

#[async_trait::async_trait]
impl<'a> Table<'a> for Rows<'_, 'a> {
    fn around(&mut self) -> Around<'_, 'a> {
        self.run.around()
    }

    fn backfill(&self) -> &Backfill {
        self.backfill
    }

    fn has_integer_key(&self) -> bool {
        self.columns.iter().all(KeyColumn::is_integer)
    }

    fn locks_rows_in_use(&self) -> bool {
        !copy_of(self.backfill).is_some_and(|copy| LOG_COPIES.iter().any(|prefix| copy.starts_with(prefix)))
    }

    async fn estimate(&mut self) -> Result<Option<u64>, Error> {
        // What the server's own statistics say.
        let sql =
            format!("SELECT TABLE_ROWS FROM information_schema.TABLES WHERE {}", is_table(&self.backfill.table));
        let rows: Result<Option<Option<u64>>, _> = self.run.connection.query_first(&sql).await;
        Ok(rows.map_err(|error| meaning(&self.run.server.place, &sql, &error))?.flatten())
    }

    async fn last_key(&mut self) -> Result<Option<Key>, Error> {
        let backwards = self.list(&|column| format!("{} DESC", column.quoted()));
        let texts = self.list(&KeyColumn::text);
        self.key(&format!("SELECT {texts} FROM {} ORDER BY {backwards} LIMIT 1", self.backfill.table)).await
    }

    async fn end_of(&mut self, span: &Span<String>, rows: u32) -> Result<Option<End>, Error> {
        let (key, before) = (self.list(&KeyColumn::quoted), rows - 1);
        let (table, texts) = (&self.backfill.table, self.list(&KeyColumn::text));
        let last = format!("FROM {table} WHERE {} ORDER BY {key} LIMIT 1 OFFSET {before}", self.within(span)?);
        // MySQL puts a timestamp into a derived table as local time, which moves it in the hour that repeats.
        let sql = match self.columns.iter().any(KeyColumn::is_moment) {
            true => format!("SELECT {texts} {last}"),
            false => format!("SELECT {texts} FROM (SELECT {key} {last}) last"),
        };
        Ok(self.key(&sql).await?.map(|key| End { key, rows: rows.into() }))
    }

    async fn count(&mut self, span: &Span<String>) -> Result<u64, Error> {
        let sql = format!("SELECT COUNT(*) FROM {} WHERE {}", self.backfill.table, self.within(span)?);
        let row = self.run.first_row(&sql).await?;
        row.and_then(|row| row.get(0)).ok_or_else(|| unreadable(self.run, self.backfill))
    }

    async fn write<'s>(&mut self, batch: &Batch<'s>) -> Result<Turn<'s>, Error> {
        let until = batch.until.as_ref().filter(|_| !batch.is_skipped);
        let statements = until.map(|until| self.statements(batch, until)).unwrap_or_default();
        let locks = if self.locks_rows_in_use() { Locks::Rows } else { Locks::Nothing };
        self.run.try_write(&OneBatch { statements, batch, locks }).await
    }

    async fn left_over(&mut self) -> Result<Option<u64>, Error> {
        if !self.backfill.is_work_list() {
            return Ok(None);
        }
        let count = self.run.first_row(&format!("SELECT COUNT(*) FROM {}", self.backfill.table)).await?;
        Ok(count.and_then(|row| row.get(0)))
    }
}

impl Rows<'_, '_> {
    fn list(&self, form: &dyn Fn(&KeyColumn) -> String) -> String {
        self.columns.iter().map(form).collect::<Vec<_>>().join(", ")
    }

    /// What writes the rows of a batch.
    fn statements(&self, batch: &Batch<'_>, until: &Key) -> Vec<String> {
        let within = within(&self.columns, &batch.after, until);
        match copy_of(self.backfill) {
            Some(_) if self.locks_rows_in_use() => {
                vec![self.copying(batch, self.backfill.statement(Some(&within)))]
            }
            _ => self.backfill.statements(&within),
        }
    }

    /// The statement that copies the rows of a batch, so that it waits for no lock.
    fn copying(&self, batch: &Batch<'_>, write: String) -> String {
        let write = match self.run.server.engine {
            Engine::Mariadb => format!("SET STATEMENT innodb_lock_wait_timeout = 0 FOR {write}"),
            _ => write.replacen(" LOCK IN SHARE MODE ON DUPLICATE ", " FOR SHARE NOWAIT ON DUPLICATE ", 1),
        };
        if batch.rows > WAITING_ROWS_MAX {
            return write;
        }
        let rest = if batch.after.is_empty() { "TRUE".to_owned() } else { beyond(&self.columns, &batch.after) };
        // The server finds the end of a batch by locking the row behind it.
        let (table, key, rows) = (&self.backfill.table, self.list(&KeyColumn::quoted), batch.rows + 1);
        let lock = format!("SELECT * FROM {table} WHERE {rest} ORDER BY {key} LIMIT {rows} LOCK IN SHARE MODE");
        format!("SELECT COUNT(*) INTO @lockstep_locked FROM ({lock}) AS locked; {write}")
    }

    async fn key(&mut self, sql: &str) -> Result<Option<Key>, Error> {
        let Some(row) = self.run.first_row(sql).await? else { return Ok(None) };
        let text = |position: usize| row.get_opt::<String, _>(position).and_then(Result::ok);
        let key: Option<Key> = (0..self.columns.len()).map(text).collect();
        key.map(Some).ok_or_else(|| unreadable(self.run, self.backfill))
    }

    fn within(&self, span: &Span<String>) -> Result<String, Error> {
        if [&span.after, &span.until].iter().any(|key| !key.is_empty() && key.len() != self.columns.len()) {
            return Err(Error::DamagedLedger {
                database: self.run.server.place.clone(),
                reason: format!("the cursor of version {} is of another key", self.run.job.version),
            });
        }
        Ok(within(&self.columns, &span.after, &span.until))
    }
}

struct OneBatch<'a, 's> {
    statements: Vec<String>,
    batch: &'a Batch<'s>,
    locks: Locks,
}

#[async_trait::async_trait]
impl<'s> Work for OneBatch<'_, 's> {
    type Output = Turn<'s>;

    fn locks(&self) -> Locks {
        self.locks
    }

    fn begins_with(&self) -> Option<&str> {
        self.statements.first().map(String::as_str)
    }

    async fn run(&self, here: &mut Here<'_>) -> Result<Turn<'s>, Error> {
        let mut rows = here.rows_at_begin;
        for sql in self.statements.iter().skip(1) {
            rows = here.run(sql).await?;
        }
        let turn = self.batch.turn(rows).await;
        ledger::write(here, self.batch.state, &turn.reached).await?;
        Ok(turn)
    }
}

fn within(columns: &[KeyColumn], after: &Key, until: &Key) -> String {
    let mut conditions = vec![up_to(columns, until)];
    if !after.is_empty() {
        conditions.push(beyond(columns, after));
    }
    conditions.join(" AND ")
}

fn unreadable(run: &Run<'_>, backfill: &Backfill) -> Error {
    Error::Engine {
        database: run.server.place.clone(),
        reason: format!("the key of {} is not readable as text", backfill.table),
    }
}

/// The key's columns. Refuses columns that are not there or may hold NULL (a row without a key is in no batch).
pub(super) async fn key_columns(run: &mut Run<'_>, table: &str, key: &[String]) -> Result<Vec<KeyColumn>, Error> {
    if key.is_empty() {
        return Err(unusable(run, "a backfill needs the columns of a key".to_owned()));
    }
    let sql = format!(
        "SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, IS_NULLABLE FROM information_schema.COLUMNS WHERE {}",
        is_table(table)
    );
    let rows: Result<Vec<(String, String, String, String)>, _> = run.connection.query(&sql).await;
    let rows = rows.map_err(|error| meaning(&run.server.place, &sql, &error))?;
    if rows.is_empty() {
        return Err(unusable(run, format!("table {table} does not exist here")));
    }
    let column = |name: &String| {
        let found = rows.iter().find(|(column, ..)| column.eq_ignore_ascii_case(name));
        let Some((_, data_type, column_type, nullable)) = found else {
            return Err(unusable(run, format!("table {table} has no column `{name}`")));
        };
        if nullable == "YES" {
            let reason = format!("key column `{name}` of {table} may hold NULL; choose a key that is NOT NULL");
            return Err(unusable(run, reason));
        }
        KeyColumn::new(name, data_type, column_type).ok_or_else(|| {
            let reason = format!("key column `{name}` of {table} is {data_type}, which no batch can be cut by");
            unusable(run, format!("{reason}; choose a key of numbers, texts, times or bytes"))
        })
    };
    key.iter().map(column).collect()
}

fn unusable(run: &Run<'_>, reason: String) -> Error {
    Error::InvalidAction { step: run.job.step_name.clone(), reason }
}

/// A condition on `TABLE_SCHEMA` and `TABLE_NAME`.
pub(super) fn is_table(table: &str) -> String {
    let names: Vec<String> = tokens(table).iter().filter_map(Piece::name).collect();
    let table = names.last().map(|name| literal(name)).unwrap_or_else(|| "NULL".to_owned());
    let database = if names.len() > 1 { literal(&names[0]) } else { "DATABASE()".to_owned() };
    format!("TABLE_SCHEMA = {database} AND TABLE_NAME = {table}")
}
