//! Drops indexes of a copy before it is filled, and builds them afterwards. Both are safe to repeat.
//!
//! The definitions come from the server, because a plan knows neither the comments of indexes nor their order.

use super::{SETTINGS, query_texts};
use crate::error::Error;
use crate::mysql::sql::{literal, quote};
use crate::mysql::transaction::Run;
use lockstep_sql::log_copy::LogCopy;

/// The key of the row among the checkpoints that has the copy's `CREATE TABLE` with all indexes. No table has this name.
const COMPLETE_DEFINITION: &str = "''";

pub(super) async fn drop(run: &mut Run<'_>, spec: &LogCopy, indexes: &[String]) -> Result<(), Error> {
    let current = definition(run, spec).await?;
    let keep_first = format!(
        "INSERT INTO {} VALUES ({COMPLETE_DEFINITION}, {}, 0, 1) ON DUPLICATE KEY UPDATE writes = writes + 1",
        quote(&spec.checkpoints),
        literal(&current)
    );
    run.rows(&keep_first).await?;
    let clauses = keys_in(&current, indexes).map(|(name, _)| format!("DROP KEY {}", quote(name))).collect();
    alter(run, spec, clauses).await
}

pub(super) async fn build(run: &mut Run<'_>, spec: &LogCopy, indexes: &[String]) -> Result<(), Error> {
    let current = definition(run, spec).await?;
    let mut missing = indexes.to_vec();
    missing.retain(|index| keys_in(&current, indexes).all(|(name, _)| name != index));

    let sql =
        format!("SELECT checkpoint FROM {} WHERE follower = {COMPLETE_DEFINITION}", quote(&spec.checkpoints));
    let complete = last_text(run, &sql).await?;
    let clauses = Vec::from_iter(keys_in(&complete, &missing).map(|(_, key)| format!("ADD {key}")));
    if clauses.len() != missing.len() {
        return Err(Error::Blocked {
            database: run.server.place.clone(),
            problem: format!("{} has lost the definitions of the indexes of {}", spec.checkpoints, spec.copy),
            remedy: "roll the change back, and submit it again".to_owned(),
        });
    }
    alter(run, spec, clauses).await
}

async fn definition(run: &mut Run<'_>, spec: &LogCopy) -> Result<String, Error> {
    run.rows(&format!("{SETTINGS}; SET SESSION sql_quote_show_create = ON")).await?;
    last_text(run, &format!("SHOW CREATE TABLE {}", quote(&spec.copy))).await
}

/// The last value of the answer; empty without a row.
async fn last_text(run: &mut Run<'_>, sql: &str) -> Result<String, Error> {
    Ok(query_texts(run, sql).await?.concat().pop().unwrap_or_default())
}

/// The names and definitions of these indexes, in the table's order. The server prints each on one line.
fn keys_in<'a>(create_table: &'a str, names: &'a [String]) -> impl Iterator<Item = (&'a String, &'a str)> {
    create_table.lines().filter_map(|line| {
        let key = line.trim_start().trim_end_matches(',');
        Some((names.iter().find(|name| key.starts_with(&format!("KEY {} ", quote(name))))?, key))
    })
}

async fn alter(run: &mut Run<'_>, spec: &LogCopy, clauses: Vec<String>) -> Result<(), Error> {
    if clauses.is_empty() {
        return Ok(());
    }
    let sql = format!("ALTER TABLE {} {}", quote(&spec.copy), clauses.join(", "));
    loop {
        run.go_on().await?;
        run.attempts.begin();
        match run.alone(&sql).await {
            Err(Error::Busy { .. }) => run.pause().await?,
            result => return result.map(|_| ()),
        }
    }
}
