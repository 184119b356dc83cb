//! Moves the rows of partitions into a table of [kept data](crate::kept), and drops the partitions.
//!
//! A partition cannot be hidden from writers. So it is dropped under the table's lock, and only if it is still empty.

use super::sql::literal;
use super::table_lock::{self, busy};
use super::transaction::{Here, Run, Work};
use crate::error::Error;
use crate::kept::Session;
use crate::kept::keep::{Copy, copy_of_partitions, has_delete_trigger, rows_of};
use lockstep_sql::kept::Keep;
use lockstep_sql::name::joined;
use lockstep_sql::{quote, unquoted};

pub(super) async fn run(run: &mut Run<'_>, keep: &Keep) -> Result<(), Error> {
    let existing = format!(
        "SELECT 1 FROM information_schema.PARTITIONS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {} AND PARTITION_NAME IN ({})",
        literal(&unquoted(&keep.source.table)),
        joined(&keep.partitions, ", ", |name| literal(name))
    );
    while !Session::rows(run, &existing).await?.is_empty() {
        match attempt(run, keep).await {
            Err(Error::Busy { .. }) => run.pause().await?,
            result => return result,
        }
    }
    Ok(())
}

async fn attempt(run: &mut Run<'_>, keep: &Keep) -> Result<(), Error> {
    let rows = rows_of(run.server.engine, keep);
    if let Some(Copy { creation, insert }) = copy_of_partitions(run, keep).await? {
        if has_delete_trigger(run, keep).await? {
            return Err(Error::Blocked {
                database: run.server.place.clone(),
                problem: format!("{rows} has rows, and moving them would fire a DELETE trigger"),
                remedy: "copy the rows elsewhere, and truncate these partitions".to_owned(),
            });
        }
        Session::write(run, &creation).await?;
        run.try_write(&Move { insert: &insert, rows: &rows }).await?;
    }
    run.wait_for_holders().await?;
    let result = drop_if_empty(run, keep, &rows).await;
    table_lock::release(run).await;
    result
}

async fn drop_if_empty(
    run: &mut Run<'_>,
    Keep { source, partitions, .. }: &Keep,
    rows: &str,
) -> Result<(), Error> {
    table_lock::take(run, &source.table).await?;
    if run.first_row(&format!("SELECT 1 FROM {rows} LIMIT 1")).await?.is_some() {
        return Err(busy(&run.server.place, run.job));
    }
    let names = joined(partitions, ", ", |name| quote(run.server.engine, name));
    run.alone(&format!("ALTER TABLE {} DROP PARTITION {names}", source.table)).await.map(drop)
}

struct Move<'a> {
    insert: &'a str,
    /// As after `FROM`.
    rows: &'a str,
}

#[async_trait::async_trait]
impl Work for Move<'_> {
    type Output = ();

    async fn run(&self, here: &mut Here<'_>) -> Result<(), Error> {
        let copied = here.run(&format!("{} FOR UPDATE", self.insert)).await?;
        // The copied rows are locked, but a client may have inserted another one.
        let deleted = here.run(&format!("DELETE FROM {}", self.rows)).await?;
        if deleted == copied { Ok(()) } else { Err(busy(here.place, here.job)) }
    }
}
