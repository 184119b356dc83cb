//! Keyset batches, each its own transaction together with its cursor.
//!
//! A table without a key has the numbers of its rows, which VACUUM may change: rows must show whether they still need it, and the
//! table is gone through again until none does.

use super::execute::{Run, claim_row, one_transaction};
use super::ledger;
use super::session::Here;
use crate::batch_size::BatchSize;
use crate::batches::{Rounds, is_rejection};
use crate::error::Error;
use crate::failed_batch::FailedBatch;
use crate::kept;
use crate::ledger::{Reached, State};
use crate::retry::milliseconds;
use crate::span::Span;
use crate::statement::quote;
use lockstep_core::in_flight::Measurement;
use lockstep_core::step::{Backfill, RowWrite};
use rusqlite::config::DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER;
use rusqlite::types::{Assign, ToSql, Value};
use rusqlite::{Connection, OptionalExtension, params_from_iter};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A batch holds the write lock of the whole file: shorter than on engines that lock rows.
const BATCH_TARGET_MAX: Duration = Duration::from_millis(25);

/// The key of a table that has none.
const ROW_NUMBER: &str = "rowid";

/// One column of a key, kept so that nothing is lost on the way through text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum KeyValue {
    Integer(i64),
    /// The bits of the number.
    Real(u64),
    Text(String),
    Blob(Vec<u8>),
}

impl KeyValue {
    fn of(value: Value) -> Option<Self> {
        match value {
            Value::Null => None,
            Value::Integer(number) => Some(Self::Integer(number)),
            Value::Real(number) => Some(Self::Real(number.to_bits())),
            Value::Text(text) => Some(Self::Text(text)),
            Value::Blob(bytes) => Some(Self::Blob(bytes)),
        }
    }
}

/// A key as text; `None` unless it consists of integers.
fn integers(key: &[KeyValue]) -> Option<Vec<String>> {
    key.iter()
        .map(|value| if let KeyValue::Integer(number) = value { Some(number.to_string()) } else { None })
        .collect()
}

impl ToSql for KeyValue {
    fn to_sql(&self, parameter: Assign) -> rusqlite::Result<()> {
        match self {
            Self::Integer(number) => number.to_sql(parameter),
            Self::Real(bits) => f64::from_bits(*bits).to_sql(parameter),
            Self::Text(text) => text.to_sql(parameter),
            Self::Blob(bytes) => bytes.to_sql(parameter),
        }
    }
}

/// Where a batch ends.
#[derive(Clone)]
struct End {
    key: Vec<KeyValue>,
    rows: u64,
}

/// Runs the batches that are left.
pub(super) async fn run(run: &mut Run<'_>, backfill: &Backfill) -> Result<Measurement, Error> {
    check(run, backfill)?;
    if backfill.is_work_list() && !kept::exists(run, &backfill.table).await? {
        return one_transaction(run, Vec::new()).await;
    }
    let started = Instant::now();
    let backfill = Arc::new(backfill.clone());
    let rows_total = look(run, Arc::clone(&backfill), prepare).await?;
    let Some(begin) = claim_row(run).await? else {
        return Ok(run.measurement(0, 0));
    };
    let mut reached = begin.reached;
    let mut span = span_of(run, &backfill, &reached).await?;
    let mut size = BatchSize::new(backfill.batch_rows_max, run.job.patience.batch_target.min(BATCH_TARGET_MAX));
    let mut rounds = Rounds::default();
    // Set while it looks for a row that the server rejects.
    let mut narrowed = None;
    loop {
        run.progress.send_modify(|progress| {
            progress.rows_done = reached.rows_done;
            progress.batches = reached.batches;
            progress.rows_total = rows_total;
        });
        run.go_on().await?;
        let batch_started = Instant::now();
        let (within, rows) = (span.clone(), narrowed.take().unwrap_or_else(|| size.rows()));
        // The end of the batch is found before the write lock is taken: finding it may read pages from disk.
        let find =
            move |here: &Here<'_>, backfill: &Backfill, step: &str| find_end(here, backfill, step, &within, rows);
        let end = look(run, Arc::clone(&backfill), find).await?;
        if end.is_none()
            && has_rounds(&backfill)
            && rounds.goes_on(look(run, Arc::clone(&backfill), left_over).await?)
        {
            span = Span { after: Vec::new(), until: look(run, Arc::clone(&backfill), last_key).await? };
            continue;
        }
        let rows_before = reached.rows_done;
        let found = end.as_ref().map_or(0, |end| end.rows);
        let next = Next { span: span.clone(), reached: reached.clone(), end, rows, is_skipped: false };
        let done = match batch(run, &backfill, next.clone()).await {
            Err(error) if is_rejection(&backfill, &error) && found > 1 => {
                narrowed = u32::try_from(found / 2).ok();
                continue;
            }
            Err(error) if is_rejection(&backfill, &error) => {
                batch(run, &backfill, Next { is_skipped: true, ..next }).await?
            }
            done => done?,
        };
        (span, reached) = (done.span, done.reached);
        if done.is_last {
            break;
        }
        // What a commit takes does not depend on the rows.
        size.observe(reached.rows_done - rows_before, done.rows_took);
        give_way(run, batch_started.elapsed()).await?;
    }
    let duration_ms = milliseconds(started.elapsed());
    Ok(Measurement { duration_ms, ..run.measurement(reached.rows_written, reached.batches) })
}

/// Other writers poll for the lock: without a pause between two batches they would hardly ever find it free.
async fn give_way(run: &mut Run<'_>, took: Duration) -> Result<(), Error> {
    let pause = took.clamp(Duration::from_millis(1), Duration::from_millis(100));
    tokio::select! {
        () = tokio::time::sleep(pause) => Ok(()),
        () = run.cancel.cancelled() => {
            Err(Error::Cancelled { database: run.session.place().to_owned(), what: run.job.step_name.clone() })
        }
    }
}

fn check(run: &Run<'_>, backfill: &Backfill) -> Result<(), Error> {
    let reason = if backfill.key.is_empty() {
        "a backfill needs the columns of a key"
    } else if backfill.batch_rows_max == 0 {
        "`batch_rows_max` must be at least 1"
    } else if is_by_number(backfill) && backfill.only_where.is_none() {
        "rows of a table without a key must show whether they need it: give `only_where`"
    } else {
        return Ok(());
    };
    Err(Error::InvalidAction { step: run.job.step_name.clone(), reason: reason.to_owned() })
}

fn is_by_number(backfill: &Backfill) -> bool {
    backfill.key == [ROW_NUMBER]
}

/// True when only a look at all rows tells whether it is done.
fn has_rounds(backfill: &Backfill) -> bool {
    is_by_number(backfill) || backfill.is_work_list()
}

/// How many rows still need it.
fn left_over(here: &Here<'_>, backfill: &Backfill, _step: &str) -> Result<u64, Error> {
    let needs = backfill.only_where.as_deref().filter(|_| !backfill.is_work_list()).unwrap_or("true");
    let sql = format!("SELECT count(*) FROM {} WHERE {needs}", backfill.table);
    let count = here.connection.query_row(&sql, (), |row| row.get::<_, i64>(0));
    count.map(|rows| u64::try_from(rows).unwrap_or(0)).map_err(|error| here.meaning(&sql, &error))
}

async fn look<T: Send + 'static>(
    run: &mut Run<'_>,
    backfill: Arc<Backfill>,
    work: impl FnOnce(&Here<'_>, &Backfill, &str) -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let step = run.job.step_name.clone();
    run.session.read_or_cancel(run.cancel, move |here| work(here, &backfill, &step)).await
}

/// Refuses a key that can hold NULL (a row without a key is in no batch); an estimate of the rows.
fn prepare(here: &Here<'_>, backfill: &Backfill, step: &str) -> Result<Option<u64>, Error> {
    for column in &backfill.key {
        // Without its table, SQLite takes the quoted name of a missing column for a text.
        let sql = format!("SELECT 1 FROM {} AS one WHERE one.{} IS NULL LIMIT 1", backfill.table, quote(column));
        let null = here.connection.query_row(&sql, (), |_| Ok(())).optional();
        if null.map_err(|error| here.meaning(&sql, &error))?.is_some() {
            return Err(Error::InvalidAction {
                step: step.to_owned(),
                reason: format!("key column `{column}` of {} holds NULL; choose a key without", backfill.table),
            });
        }
    }
    // A later error can then only be due to a row.
    for sql in backfill.statements("1 = 0").iter().filter(|_| backfill.script.is_some()) {
        here.connection.prepare(sql).map_err(|error| here.meaning(sql, &error))?;
    }
    Ok(estimate(here, &backfill.table))
}

/// The span of row ids: cheap, and exact for a table without gaps.
fn estimate(here: &Here<'_>, table: &str) -> Option<u64> {
    let sql = format!("SELECT max(rowid) - min(rowid) + 1 FROM {table}");
    let span: Option<i64> = here.connection.query_row(&sql, (), |row| row.get(0)).ok()?;
    Some(span.and_then(|span| u64::try_from(span).ok()).unwrap_or(0))
}

/// A batch that is done.
struct Done {
    span: Span<KeyValue>,
    reached: Reached,
    is_last: bool,
    /// Writing the rows alone.
    rows_took: Duration,
}

/// A batch that is to be done.
#[derive(Clone)]
struct Next {
    span: Span<KeyValue>,
    reached: Reached,
    end: Option<End>,
    /// How many rows it was meant to have.
    rows: u32,
    /// True: only the ledger moves past its rows.
    is_skipped: bool,
}

async fn batch(run: &mut Run<'_>, backfill: &Arc<Backfill>, next: Next) -> Result<Done, Error> {
    let Next { span, reached, end, rows, is_skipped } = next;
    let is_end = |end: &End| !has_rounds(backfill) && (end.rows < u64::from(rows) || end.key == span.until);
    let is_last = end.as_ref().is_none_or(is_end);
    let backfill = Arc::clone(backfill);
    run.attempts.next_transaction();
    run.write(move |here, job| {
        ledger::check_fence(here, job)?;
        let (mut span, mut next, begun) = (span.clone(), reached.clone(), Instant::now());
        if let Some(end) = &end {
            let written = if is_skipped { Ok(0) } else { update(here, &backfill, &span.after, &end.key) };
            next.rows_written += written.map_err(|error| {
                let (after, until) = (integers(&span.after), integers(&end.key));
                let bounds = after.as_deref().zip(until.as_deref());
                FailedBatch { backfill: &backfill, bounds, rows_before: reached.rows_done, rows: end.rows }
                    .locate(error)
            })?;
            next.rows_done += end.rows;
            next.batches += 1;
            span.after.clone_from(&end.key);
            next.cursor = Some(span.text());
        }
        let rows_took = begun.elapsed();
        let state = if is_last { job.kind.done() } else { State::Claimed };
        ledger::write(here, job, state, &next)?;
        Ok(Done { span, reached: next, is_last, rows_took })
    })
    .await
}

/// What is left to do, by the ledger; up to the last row that is there now if it does not say.
async fn span_of(run: &mut Run<'_>, backfill: &Arc<Backfill>, reached: &Reached) -> Result<Span<KeyValue>, Error> {
    let until = look(run, Arc::clone(backfill), last_key).await?;
    let spans =
        Span::read_all(reached.cursor.as_deref(), until.clone()).map_err(|error| Error::DamagedLedger {
            database: run.session.place().to_owned(),
            reason: format!("the cursor of version {} is not readable: {error}", run.job.version),
        })?;
    // One writer at a time: there is one span, or nothing is left.
    Ok(spans.into_iter().next().unwrap_or_else(|| Span { after: until.clone(), until }))
}

fn last_key(here: &Here<'_>, backfill: &Backfill, step: &str) -> Result<Vec<KeyValue>, Error> {
    let sql = format!(
        "SELECT {} FROM {} ORDER BY {} LIMIT 1",
        columns(&backfill.key),
        backfill.table,
        backwards(&backfill.key)
    );
    let width = backfill.key.len();
    let found = here.connection.query_row(&sql, (), |row| values(row, width)).optional();
    let found = found.map_err(|error| here.meaning(&sql, &error))?;
    found.map_or(Ok(Vec::new()), |values| key_of(backfill, step, values))
}

fn values(row: &rusqlite::Row<'_>, width: usize) -> rusqlite::Result<Vec<Value>> {
    (0..width).map(|column| row.get(column)).collect()
}

fn key_of(backfill: &Backfill, step: &str, values: Vec<Value>) -> Result<Vec<KeyValue>, Error> {
    let key: Option<Vec<KeyValue>> = values.into_iter().map(KeyValue::of).collect();
    key.ok_or_else(|| Error::InvalidAction {
        step: step.to_owned(),
        reason: format!("a key column of {} holds NULL; choose a key without", backfill.table),
    })
}

fn find_end(
    here: &Here<'_>,
    backfill: &Backfill,
    step: &str,
    span: &Span<KeyValue>,
    rows: u32,
) -> Result<Option<End>, Error> {
    let (key, width) = (columns(&backfill.key), backfill.key.len());
    let Span { after, until } = span;
    if until.is_empty() {
        return Ok(None);
    }
    let beyond =
        if after.is_empty() { String::new() } else { format!("AND ({key}) > ({})", places(width, width)) };
    let sql = format!(
        "WITH batch AS (SELECT {key} FROM {} WHERE ({key}) <= ({}) {beyond} ORDER BY {key} LIMIT {rows})
         SELECT {key}, count(*) OVER () FROM batch ORDER BY {} LIMIT 1",
        backfill.table,
        places(width, 0),
        backwards(&backfill.key)
    );
    let found = here.connection.prepare_cached(&sql).and_then(|mut statement| {
        statement
            .query_row(params_from_iter(until.iter().chain(after)), |row| {
                Ok((values(row, width)?, row.get::<_, i64>(width)?))
            })
            .optional()
    });
    let Some((values, rows)) = found.map_err(|error| here.meaning(&sql, &error))? else {
        return Ok(None);
    };
    Ok(Some(End { key: key_of(backfill, step, values)?, rows: u64::try_from(rows).unwrap_or(0) }))
}

fn update(here: &Here<'_>, backfill: &Backfill, after: &[KeyValue], until: &[KeyValue]) -> Result<u64, Error> {
    let key = columns(&backfill.key);
    let mut conditions = vec![format!("({key}) <= ({})", places(until.len(), after.len()))];
    if !after.is_empty() {
        conditions.push(format!("({key}) > ({})", places(after.len(), 0)));
    }
    let mut rows = 0;
    for sql in backfill.statements(&conditions.join(" AND ")) {
        let run = || {
            let mut statement = here.connection.prepare_cached(&sql)?;
            let values = after.iter().chain(until).take(statement.parameter_count());
            statement.execute(params_from_iter(values))
        };
        let changed = match backfill.write {
            RowWrite::Copy(_) => without_triggers(here.connection, run),
            _ => run(),
        };
        rows = changed.map_err(|error| here.meaning(&sql, &error))?;
    }
    Ok(rows as u64)
}

/// Other connections keep their triggers.
fn without_triggers<T>(
    connection: &Connection,
    work: impl FnOnce() -> rusqlite::Result<T>,
) -> rusqlite::Result<T> {
    connection.set_db_config(SQLITE_DBCONFIG_ENABLE_TRIGGER, false)?;
    let result = work();
    connection.set_db_config(SQLITE_DBCONFIG_ENABLE_TRIGGER, true)?;
    result
}

fn columns(key: &[String]) -> String {
    key.iter().map(|column| quote(column)).collect::<Vec<_>>().join(", ")
}

fn backwards(key: &[String]) -> String {
    key.iter().map(|column| format!("{} DESC", quote(column))).collect::<Vec<_>>().join(", ")
}

fn places(count: usize, before: usize) -> String {
    (1..=count).map(|place| format!("?{}", place + before)).collect::<Vec<_>>().join(", ")
}
