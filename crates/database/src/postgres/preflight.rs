//! What stands in the way of a step.
//!
//! Not looked at: free space on disk (SQL does not tell it), syntax (the server offers no check without running).

mod columns;
pub(super) mod glance;

use self::glance::{Glance, Glances, StepTables};
use super::connect::{Server, meaning};
use super::{commits, pipeline, rights};
use crate::error::{Error, start_time};
use crate::preflight::{Limits, Violation, failed_look, statements_of};
use crate::retry::milliseconds;
use crate::row_values::statement_without_values;
use futures_util::future::join;
use lockstep_core::Step;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::step::Assertion;
use tokio_postgres::{Client, SimpleQueryMessage};

pub(super) async fn preflight(server: &Server, step: &Step, limits: &Limits) -> Vec<Obstacle> {
    match look(server, step, limits).await {
        Ok(obstacles) => obstacles,
        Err(error) => vec![failed_look(&error)],
    }
}

/// A survey skips this after a clear glance, so each check needs a [`Glance`] field or a condition in [`StepTables::if_sufficient`].
async fn look(server: &Server, step: &Step, limits: &Limits) -> Result<Vec<Obstacle>, Error> {
    let tables = StepTables::of(step);
    // Under one search path for all tenants, the first query is planned once.
    let is_repeated = server.tenant.is_some() && tables.are_qualified();
    let mut connection = if is_repeated { server.acquire_for_own().await? } else { server.acquire().await? };
    let Glance { is_read_only, is_any_held, has_prepared, may_lack_rights, may_be_full } =
        Glances::read(server, &connection, &[&tables], is_repeated).await?.of(&tables);
    server.set_path_of_steps(&mut connection).await?;
    let client = &connection.client;
    let mut obstacles = Vec::new();
    for statements in statements_of(step) {
        let checked = commits::check(&server.place, client, &step.name, statements).await;
        obstacles.extend(checked.err().map(|error| failed_look(&error)));
    }
    obstacles.extend(is_read_only.then(|| read_only(server)));
    if may_lack_rights {
        obstacles.extend(rights::missing(server, client, Some(&step.targets)).await?);
    }
    if may_be_full {
        obstacles.extend(columns::full_tables(server, client, &tables.new_columns).await?);
    }
    if is_any_held {
        obstacles.extend(old_transactions(server, client, &step.targets, limits).await?);
    }
    if has_prepared {
        obstacles.extend(prepared_transactions(server, client, limits).await?);
    }
    for assertion in &step.preconditions {
        obstacles.extend(violation(server, client, assertion).await?.map(Violation::into_obstacle));
    }
    match step.preconditions.is_empty() {
        true => server.release_unchanged(connection),
        false => server.release(connection).await,
    }
    Ok(obstacles)
}

fn read_only(server: &Server) -> Obstacle {
    Obstacle {
        kind: ObstacleKind::ReadOnly,
        message: format!("{} accepts no writes: it is a standby, or read-only", server.place),
        remedy: "point the agent at the primary, or turn default_transaction_read_only off".to_owned(),
    }
}

/// Transactions older than the limit that hold a target. An automatic vacuum gives way to the step, unless it prevents a wraparound.
pub(super) async fn old_transactions(
    server: &Server,
    client: &Client,
    targets: &[String],
    limits: &Limits,
) -> Result<Vec<Obstacle>, Error> {
    let sql = "SELECT a.pid, coalesce(a.usename::text, ''), coalesce(a.application_name, ''),
            (extract(epoch FROM clock_timestamp() - a.xact_start) * 1000)::bigint, coalesce(a.query, ''),
            string_agg(DISTINCT l.relation::regclass::text, ', ')
        FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid
        WHERE l.locktype = 'relation' AND l.granted AND a.pid <> pg_backend_pid()
            AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
            AND l.relation IN (SELECT to_regclass(target)::oid FROM unnest($1::text[]) target)
            AND a.xact_start < clock_timestamp() - $2::bigint * interval '1 millisecond'
            AND (a.backend_type IS DISTINCT FROM 'autovacuum worker' OR a.query LIKE '%(to prevent wraparound)')
        GROUP BY a.pid, a.usename, a.application_name, a.xact_start, a.query ORDER BY a.xact_start";
    let age_max_ms = i64::try_from(milliseconds(limits.transaction_age_max)).unwrap_or(i64::MAX);
    let rows = client.query(sql, &[&targets, &age_max_ms]).await;
    let rows = rows.map_err(|error| meaning(&server.place, "looking for locks", &error))?;
    Ok(rows.iter().map(held).collect())
}

fn held(row: &tokio_postgres::Row) -> Obstacle {
    let (pid, user, application, age_ms): (i32, &str, &str, i64) =
        (row.get(0), row.get(1), row.get(2), row.get(3));
    let (query, tables): (&str, &str) = (row.get(4), row.get(5));
    Obstacle {
        kind: ObstacleKind::LockHeld,
        message: format!(
            "a transaction of process {pid} (user {user}, application `{application}`) holds {tables}, and has been open \
             since {}; its last statement: {}",
            start_time(age_ms),
            statement_without_values(lockstep_core::Engine::Postgres, query)
        ),
        remedy: format!("wait for that transaction, or end it: SELECT pg_terminate_backend({pid})"),
    }
}

/// Prepared transactions belong to no session and can hold anything for ever.
async fn prepared_transactions(server: &Server, client: &Client, limits: &Limits) -> Result<Vec<Obstacle>, Error> {
    let sql = "SELECT gid, owner::text, (extract(epoch FROM clock_timestamp() - prepared) * 1000)::bigint
        FROM pg_prepared_xacts WHERE database = current_database()
            AND prepared < clock_timestamp() - $1::bigint * interval '1 millisecond' ORDER BY prepared";
    let age_max_ms = i64::try_from(milliseconds(limits.transaction_age_max)).unwrap_or(i64::MAX);
    let rows = client.query(sql, &[&age_max_ms]).await.map_err(|error| meaning(&server.place, sql, &error))?;
    let describe = |row: &tokio_postgres::Row| {
        let (name, owner, age_ms): (&str, &str, i64) = (row.get(0), row.get(1), row.get(2));
        Obstacle {
            kind: ObstacleKind::LockHeld,
            message: format!(
                "the prepared transaction `{name}` of {owner} has been open since {}",
                start_time(age_ms)
            ),
            remedy: "end it: COMMIT PREPARED or ROLLBACK PREPARED".to_owned(),
        }
    };
    Ok(rows.iter().map(describe).collect())
}

/// Fails when the assertion does not hold. On a connection of its own.
pub(super) async fn assert_one(server: &Server, assertion: &Assertion) -> Result<(), Error> {
    let connection = server.acquire().await?;
    let client = &connection.client;
    let violation = violation(server, client, assertion).await?;
    server.release(connection).await;
    violation.map_or(Ok(()), |violation| Err(violation.into_error(&server.place)))
}

/// Looks for offending rows, in a transaction that can change nothing.
pub(super) async fn violation(
    server: &Server,
    client: &Client,
    assertion: &Assertion,
) -> Result<Option<Violation>, Error> {
    let query = &assertion.violations_query;
    let failed = |error: tokio_postgres::Error| meaning(&server.place, query, &error);
    let declare = format!("DECLARE lockstep NO SCROLL CURSOR FOR {query}");
    let fetch = format!("FETCH {} FROM lockstep", Violation::rows_max(assertion));
    // Outside a transaction, the server declares no cursor, so the query never runs with the right to write.
    let opened = pipeline::both(client.batch_execute("BEGIN READ ONLY"), client.execute_typed(&declare, &[]));
    // Ends the transaction in any case; when that fails, the connection is gone, and so is the transaction.
    let (rows, ended) =
        join(pipeline::both(opened, client.simple_query(&fetch)), client.batch_execute("ROLLBACK")).await;
    let rows = match rows {
        // Class 22: data exceptions.
        Err(error) if error.code().is_some_and(|state| state.code().starts_with("22")) => {
            return Ok(Some(Violation::of_value(assertion, &failed(error))));
        }
        rows => rows.map_err(failed)?.1,
    };
    ended.map_err(failed)?;
    let texts = |message: &SimpleQueryMessage| {
        let SimpleQueryMessage::Row(row) = message else { return None };
        Some((0..row.len()).map(|column| row.get(column).unwrap_or_default().to_owned()).collect())
    };
    Ok(Violation::new(assertion, &rows.iter().filter_map(texts).collect::<Vec<_>>()))
}
