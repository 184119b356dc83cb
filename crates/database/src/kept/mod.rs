//! Carries out the [calls](lockstep_sql::kept) that keep, restore and discard the data of a rolled-back release.
//!
//! A table of kept data lies beside the ledger. It has a number for each row, and copies of the columns with no key, check or trigger.
//! Each call finds out by itself what is left to do, so it may be interrupted and repeated.

mod definition;
mod fence;
pub(crate) mod keep;
mod restore;
mod spelling;

use crate::{Database, Error};
use lockstep_core::Engine;
use lockstep_core::kept::Cause;
use lockstep_sql::kept::{Call, JOURNAL_PREFIX, PREFIX};
use lockstep_sql::{literal, quote};
use std::collections::{BTreeMap, BTreeSet};

/// The column that numbers the kept rows.
const ROW: &str = "lockstep_row";

/// The column that says why a row was not restored.
const CAUSE: &str = "lockstep_cause";

/// The column that marks a kept default of unknown origin: a client has put it back, or the migration has not seen the row.
const UNCERTAIN: &str = "lockstep_uncertain";

/// Of one table on one node, so that a list takes seconds.
const COUNTED_ROWS_MAX: u64 = 2_000_000;

pub(crate) type Rows = Vec<Vec<Option<String>>>;

/// The connection of a job.
pub(crate) trait Session {
    fn engine(&self) -> Engine;

    /// The tenant whose schema has the node's ledger.
    fn tenant(&self) -> Option<&str> {
        None
    }

    /// The template schema, during a step of the tenants. A host keeps its journals there, so that a new tenant gets them too.
    fn template(&self) -> Option<&str> {
        None
    }

    /// A table of kept data, or a journal, as SQL.
    fn table(&self, kept: &str) -> String {
        let schema = self.tenant().or_else(|| self.template().filter(|_| kept.starts_with(JOURNAL_PREFIX)));
        table(self.engine(), schema, kept)
    }

    /// Each value as text.
    async fn rows(&mut self, query: &str) -> Result<Rows, Error>;

    /// Runs the statements in one transaction, where the engine can. Returns the number of written rows.
    async fn write(&mut self, statements: &[String]) -> Result<u64, Error>;

    /// The statements that have logical subscribers run a definition.
    fn for_subscribers(&self, _sql: &str) -> Vec<String> {
        Vec::new()
    }
}

pub(crate) async fn run(session: &mut impl Session, call: &Call) -> Result<(), Error> {
    match call {
        Call::Keep(keep) => keep::run(session, keep).await,
        Call::Restore(all) => restore::run(session, all).await,
        Call::Discard(all) => {
            for kept in all {
                discard(session, kept).await?;
            }
            Ok(())
        }
        Call::Forget(all) => {
            for (fill, _) in all {
                discard(session, &fill.journal).await?;
            }
            Ok(())
        }
        Call::Close(all) => {
            for (kept, _) in all {
                let journal = session.table(kept);
                if !exists(session, &journal).await? || !has_rows(session, &journal).await? {
                    discard(session, kept).await?;
                }
            }
            Ok(())
        }
    }
}

/// `table` is SQL.
pub(crate) async fn exists(session: &mut impl Session, table: &str) -> Result<bool, Error> {
    Ok(definition::Definition::read(session, table).await?.is_some())
}

async fn discard(session: &mut impl Session, kept: &str) -> Result<(), Error> {
    let drop = format!("DROP TABLE IF EXISTS {}", session.table(kept));
    let statements = [session.for_subscribers(&drop), vec![drop]].concat();
    session.write(&statements).await.map(|_| ())
}

/// A table of kept data, as SQL.
fn table(engine: Engine, tenant: Option<&str>, kept: &str) -> String {
    match (engine, tenant) {
        (Engine::Postgres, Some(tenant)) => format!("{}.{}", quote(engine, tenant), quote(engine, kept)),
        (Engine::Postgres, None) => format!("lockstep.{}", quote(engine, kept)),
        _ => quote(engine, kept),
    }
}

/// What one node has in one table of kept data.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Content {
    pub rows: u64,
    /// Why rows were not restored.
    pub causes: BTreeSet<Cause>,
}

/// The content of those of these tables that a node has rows in. `tenant` is the name of a node that is a PostgreSQL schema.
///
/// # Errors
///
/// As [`Database::text_rows`].
pub async fn contents(
    database: &dyn Database,
    tenant: Option<&str>,
    tables: &BTreeSet<String>,
) -> Result<BTreeMap<String, Content>, Error> {
    let engine = database.engine();
    let names = match engine {
        Engine::Postgres => format!(
            "SELECT relname FROM pg_catalog.pg_class WHERE relname ^@ '{PREFIX}' AND relnamespace = pg_catalog.to_regnamespace({})",
            literal(engine, &quote(engine, tenant.unwrap_or("lockstep")))
        ),
        Engine::Mariadb | Engine::Mysql => format!(
            "SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME LIKE '{PREFIX}%'"
        ),
        Engine::Sqlite => format!("SELECT name FROM sqlite_schema WHERE name LIKE '{PREFIX}%'"),
    };
    let mut contents = BTreeMap::<String, Content>::new();
    for kept in
        database.text_rows(&names).await?.concat().into_iter().flatten().filter(|name| tables.contains(name))
    {
        let cause = if kept.starts_with(JOURNAL_PREFIX) { "''" } else { CAUSE };
        let rows =
            format!("SELECT {cause} AS {CAUSE} FROM {} LIMIT {COUNTED_ROWS_MAX}", table(engine, tenant, &kept));
        let counts = format!("SELECT {CAUSE}, count(*) FROM ({rows}) AS kept GROUP BY {CAUSE}");
        for row in database.text_rows(&counts).await? {
            let content = contents.entry(kept.clone()).or_default();
            content.causes.extend(row[0].as_deref().and_then(Cause::from_name));
            content.rows += number(&row[1]);
        }
    }
    Ok(contents)
}

/// `None` if the server has rejected values.
fn attempt<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::Statement { .. } | Error::ForeignKey { .. }) => Ok(None),
        result => result.map(Some),
    }
}

/// 0 for NULL.
fn number(text: &Option<String>) -> u64 {
    text.as_deref().and_then(|text| text.parse().ok()).unwrap_or_default()
}

/// The highest number of a kept row.
async fn last_row(session: &mut impl Session, kept: &str) -> Result<u64, Error> {
    Ok(session.rows(&format!("SELECT max({ROW}) FROM {kept}")).await?.concat().first().map_or(0, number))
}

async fn has_rows(session: &mut impl Session, from: &str) -> Result<bool, Error> {
    Ok(!session.rows(&format!("SELECT 1 FROM {from} LIMIT 1")).await?.is_empty())
}
