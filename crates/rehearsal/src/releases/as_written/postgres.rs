//! PostgreSQL shows within a transaction which tables it has locked, read and written, and gives tables and columns identities.

use super::{Watch, partitioned};
use crate::releases::answer::rejection;
use lockstep_core::as_written::{Locked, Loss};
use lockstep_core::tenant_schema::Part;
use lockstep_core::{Engine, Step};
use lockstep_database::Error;
use lockstep_database::plain::{Connection, Value};
use lockstep_sql::postgres::set_search_path;
use lockstep_sql::session::{Control, act_as_table_owner};
use std::collections::BTreeMap;
use std::time::Instant;

const TABLES: &str = "
WITH blocking AS MATERIALIZED (SELECT relation FROM pg_catalog.pg_locks WHERE pid = pg_catalog.pg_backend_pid()
    AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'))
SELECT pg_catalog.format('%I.%I', nspname, relname), c.oid::bigint, relfilenode::bigint,
    (SELECT pg_catalog.json_object_agg(attname, attnum)::text FROM pg_catalog.pg_attribute
        WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
    (SELECT pg_catalog.max(attnum)::bigint FROM pg_catalog.pg_attribute
        WHERE attrelid = c.oid AND attgenerated = '' AND (atthasdef OR attidentity <> '')),
    (c.oid IN (SELECT relation FROM blocking))::integer::bigint,
    pg_catalog.pg_stat_get_xact_numscans(c.oid), pg_catalog.pg_stat_get_xact_tuples_inserted(c.oid),
    pg_catalog.pg_stat_get_xact_tuples_updated(c.oid), pg_catalog.pg_stat_get_xact_tuples_deleted(c.oid)
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') AND c.oid >= 16384";

/// A table at one moment. The counters are those of the open transaction.
struct Seen {
    id: i64,
    file: i64,
    /// The number of each column.
    columns: BTreeMap<String, i64>,
    /// The highest number of a column with a default.
    last_default: i64,
    is_blocked: bool,
    scans: i64,
    inserted: i64,
    updated: i64,
    deleted: i64,
}

/// The inner error is that of a statement.
pub(super) async fn run(
    watch: &mut Watch<'_>,
    step: &Step,
    statements: &[String],
    is_joined: bool,
) -> Result<Result<(), String>, Error> {
    let connection = watch.connection;
    // The copy's tables are so small that no index would be used.
    let path = set_search_path(step.part.as_ref().and_then(Part::template));
    connection.batch(&format!("{path}; {}; SET enable_seqscan = off", act_as_table_owner(statements))).await?;
    let mut has_begun = false;
    for sql in statements {
        match Control::of(Engine::Postgres, sql) {
            Some(control) => has_begun = control == Control::Begin || (has_begun && control == Control::Ignored),
            None => {
                // Within a transaction, this does nothing.
                connection.batch("BEGIN").await?;
                let (before, began) = (look(connection).await?, Instant::now());
                let mut outcome = rejection(connection.batch(sql).await)?;
                let time = began.elapsed();
                if outcome.is_err() && !is_joined && !has_begun {
                    outcome = rejection(connection.batch(sql).await)?;
                }
                if outcome.is_err() {
                    return Ok(outcome);
                }
                if compare(watch, &before, &look(connection).await?) {
                    watch.hold(time);
                }
                watch.read_tables().await?;
            }
        }
        let commits = Control::of(Engine::Postgres, sql) == Some(Control::Commit);
        if (commits || !(is_joined || has_begun))
            && let Err(reason) = commit(watch).await?
        {
            return Ok(Err(reason));
        }
    }
    commit(watch).await
}

async fn commit(watch: &mut Watch<'_>) -> Result<Result<(), String>, Error> {
    let outcome = rejection(watch.connection.batch("COMMIT").await)?;
    partitioned::settle(watch).await?;
    Ok(outcome)
}

async fn look(connection: &Connection) -> Result<BTreeMap<String, Seen>, Error> {
    let seen = |row: Vec<Value>| {
        let number = |column: usize| row[column].as_integer().unwrap_or_default();
        let seen = Seen {
            id: number(1),
            file: number(2),
            columns: row[3].as_text().and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default(),
            last_default: number(4),
            is_blocked: number(5) == 1,
            scans: number(6),
            inserted: number(7),
            updated: number(8),
            deleted: number(9),
        };
        (row[0].as_text().unwrap_or_default().to_owned(), seen)
    };
    Ok(connection.query(TABLES, &[]).await?.into_iter().map(seen).collect())
}

fn with_id(tables: &BTreeMap<String, Seen>, id: i64) -> Option<&Seen> {
    tables.values().find(|seen| seen.id == id)
}

/// Notes what one statement has done. Returns whether requests would have waited meanwhile.
fn compare(watch: &mut Watch<'_>, before: &BTreeMap<String, Seen>, after: &BTreeMap<String, Seen>) -> bool {
    let is_old = |name: &String| watch.tables.contains_key(name) || watch.untouched.contains(name);
    let in_place = before.iter().filter(|(name, _)| is_old(name) && !watch.set_aside.contains_key(*name));
    let mut tables = Vec::from_iter(in_place.map(|(name, seen)| (name.clone(), seen)));
    tables.extend(watch.set_aside.iter().filter_map(|(name, id)| Some((name.clone(), with_id(before, *id)?))));
    let in_place = |name: &String, old: &Seen| after.get(name).filter(|new| new.id == old.id);
    let blocks = |seen: &Seen| seen.is_blocked || seen.updated + seen.deleted > 0;
    let is_blocking = tables.iter().any(|(name, old)| in_place(name, old).is_none_or(blocks));
    for (name, old) in &tables {
        let Some(new) = in_place(name, old).or_else(|| with_id(after, old.id)) else {
            watch.lose(Loss::Table(name.clone()));
            continue;
        };
        if in_place(name, old).is_none() {
            watch.set_aside.insert(name.clone(), old.id);
        }
        let columns = watch.tables.get(name).cloned().unwrap_or_default();
        for column in columns.into_iter().filter(|column| new.columns.get(column) != old.columns.get(column)) {
            watch.lose(Loss::Column(name.clone(), column));
        }
        let (is_rewritten, is_read) = (new.file != old.file, new.scans > old.scans);
        // A block may empty a table and fill it again.
        if new.inserted != old.inserted && (is_rewritten || new.deleted > old.deleted) {
            watch.lose(Loss::Rows(name.clone()));
        }
        if watch.untouched.contains(name) && (is_rewritten || is_read) {
            let line = format!("table {name}: the file uses it without naming it");
            watch.trial.comparison.not_tried.push(line);
        }

        let is_filled = is_rewritten && old.columns.values().all(|number| *number < new.last_default);
        if is_filled {
            watch.lock(name, Locked::Filled);
        } else if is_blocking && (is_rewritten || is_read) {
            watch.lock(name, Locked::Scanned);
        } else if blocks(new) {
            watch.lock(name, Locked::Briefly);
        }
    }
    is_blocking
}
