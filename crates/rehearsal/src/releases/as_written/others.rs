//! MariaDB, MySQL and SQLite show no locks. A statement counts as locking the tables that it names, for as long as it goes through rows.

use super::Watch;
use crate::releases::answer::{self, Answer, rejection};
use crate::releases::definition::{bare, words};
use lockstep_core::Engine;
use lockstep_core::as_written::{Locked, Loss};
use lockstep_database::Error;
use lockstep_sql::session::{Control, begins_with_any, for_sqlite_copy, is_setting};
use lockstep_sql::{is_mysql, quote};
use std::time::Instant;

const MARKED: &str =
    "SELECT TRIGGER_NAME, EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE()";

/// The inner error is that of a statement.
pub(super) async fn run(watch: &mut Watch<'_>, statements: &[String]) -> Result<Result<(), String>, Error> {
    let (engine, connection) = (watch.engine, watch.connection);
    // One statement can give a table's name to a copy. A trigger stays with the table, and is not copied.
    let tables = watch.tables.keys().filter(|_| is_mysql(engine)).enumerate();
    let marks = Vec::from_iter(tables.map(|(number, table)| (format!("lockstep_mark_{number}"), table.clone())));
    let create = |(mark, table): &(String, String)| {
        format!("CREATE TRIGGER {mark} BEFORE DELETE ON {} FOR EACH ROW DO 0", quote(engine, table))
    };
    // MySQL keeps a savepoint only within a transaction.
    let session = if is_mysql(engine) { "SET autocommit = 0" } else { "PRAGMA foreign_keys = OFF" };
    for sql in marks.iter().map(create).chain([session.to_owned()]) {
        if let Err(reason) = rejection(connection.batch(&sql).await)? {
            return Ok(Err(reason));
        }
    }

    let sent = statements.iter().filter(|sql| Control::of(engine, sql).is_none());
    for sql in &if is_mysql(engine) { sent.cloned().collect() } else { for_sqlite_copy(sent) } {
        let began = Instant::now();
        let scans =
            match if is_mysql(engine) { on_mysql(watch, sql).await? } else { on_sqlite(watch, sql).await? } {
                Ok(scans) => scans,
                Err(reason) => return Ok(Err(reason)),
            };
        if scans {
            watch.hold(began.elapsed());
        }
        let words = words(engine, sql);
        let mut named =
            Vec::from_iter(watch.tables.keys().filter(|table| words.contains(&bare(engine, table))).cloned());
        if scans && begins_with_any(engine, sql, &["call", "execute"]) {
            named = watch.tables.keys().cloned().collect();
        }
        if !is_setting(engine, sql) && !begins_with_any(engine, sql, &["select"]) {
            named
                .iter()
                .for_each(|table| watch.lock(table, if scans { Locked::Scanned } else { Locked::Briefly }));
        }
        watch.read_tables().await?;
    }

    if is_mysql(engine) {
        connection.batch("COMMIT; SET autocommit = 1").await?;
        let found = answer::read(connection, MARKED).await?;
        for (mark, table) in marks {
            connection.batch(&format!("DROP TRIGGER IF EXISTS {mark}")).await?;
            if !matches!(&found, Answer::Rows(rows) if rows.contains(&vec![Some(mark), Some(table.clone())])) {
                watch.lose(Loss::Table(table));
            }
        }
    }
    Ok(Ok(()))
}

/// Runs a statement, and returns whether it has locked rows. An `ALTER TABLE` counts rows only if it blocks writes to copy them.
async fn on_mysql(watch: &Watch<'_>, sql: &str) -> Result<Result<bool, String>, Error> {
    let outcome = rejection(watch.connection.batch(&format!("{sql}\n; SET @lockstep_rows = ROW_COUNT()")).await)?;
    let rows = answer::read(watch.connection, "SELECT 1 FROM DUAL WHERE @lockstep_rows > 0").await?;
    let only_adds =
        begins_with_any(watch.engine, sql, &["insert", "replace", "create table", "create temporary", "select"]);
    Ok(outcome.map(|()| !only_adds && matches!(rows, Answer::Rows(rows) if !rows.is_empty())))
}

/// Runs a statement, and returns whether it reads a whole table. All other writers wait meanwhile.
async fn on_sqlite(watch: &Watch<'_>, sql: &str) -> Result<Result<bool, String>, Error> {
    let is_scan =
        |step: &String| step.starts_with("SCAN ") && !step.contains("CONSTANT ROW") && !step.contains("VALUES");
    let scans = match answer::read(watch.connection, &format!("EXPLAIN QUERY PLAN {sql}")).await? {
        Answer::Rows(rows) => rows.iter().flatten().flatten().any(is_scan),
        Answer::Rejected(_) | Answer::NotSent => false,
    };
    let builds_index = begins_with_any(Engine::Sqlite, sql, &["create index", "create unique index"]);
    Ok(rejection(watch.connection.batch(sql).await)?.map(|()| scans || builds_index))
}
