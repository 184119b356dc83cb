//! What stands in the way of a step.
//!
//! Not looked at: free space on disk (the standard library does not tell it); transactions of other processes (SQLite does not
//! tell who they are: whether the write lock is free is tried instead).

use super::Sqlite;
use super::rights;
use super::session::{Here, Session};
use crate::error::Error;
use crate::preflight::{Limits, Violation, failed_look, statements_of};
use crate::statement::check_statements;
use lockstep_core::Engine;
use lockstep_core::Step;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::step::{Action, Assertion};
use lockstep_sql::kept::Call;
use tokio_util::sync::CancellationToken;

pub(super) async fn preflight(database: &Sqlite, step: &Step, limits: &Limits) -> Vec<Obstacle> {
    match look(database, step, limits).await {
        Ok(obstacles) => obstacles,
        Err(error) => vec![failed_look(&error)],
    }
}

async fn look(database: &Sqlite, step: &Step, limits: &Limits) -> Result<Vec<Obstacle>, Error> {
    let missing = rights::missing(database);
    if !missing.is_empty() {
        // Every other look would fail for that, and say less of it.
        return Ok(missing);
    }
    let mut session = database.session().await?;
    let mut obstacles = violations(&mut session, &step.preconditions).await?;
    for statements in statements_of(step) {
        let checked = check_statements(&step.name, statements, Engine::Sqlite);
        obstacles.extend(checked.err().map(|error| failed_look(&error)));
    }
    if let Action::Statements { statements, .. } = &step.forward
        && let Some(first) = statements.iter().find(|sql| Call::parse(Engine::Sqlite, sql).is_none()).cloned()
    {
        // Later statements may need what the first one makes; only the first can be judged before anything is run.
        let prepared = session.read(move |here| {
            here.connection.prepare(&first).map(drop).map_err(|error| here.meaning(&first, &error))
        });
        obstacles.extend(prepared.await.err().map(|error| failed_look(&error)));
    }
    if !step.targets.is_empty() {
        obstacles.extend(writer(&mut session, limits).await?);
    }
    Ok(obstacles)
}

/// A writer that keeps the lock for longer than the limit.
async fn writer(session: &mut Session, limits: &Limits) -> Result<Option<Obstacle>, Error> {
    let wait = limits.transaction_age_max;
    let tried = session
        .run(&CancellationToken::new(), move |connection, place| {
            let here = Here { place, connection };
            here.own(connection.busy_timeout(wait))?;
            here.own(connection.execute_batch("BEGIN IMMEDIATE; ROLLBACK"))
        })
        .await;
    match tried {
        Ok(()) => Ok(None),
        Err(Error::Busy { database, .. }) => Ok(Some(Obstacle {
            kind: ObstacleKind::LockHeld,
            message: format!(
                "another process has held the write lock of {database} for more than {} ms",
                wait.as_millis()
            ),
            remedy:
                "end that process or its transaction (SQLite does not tell which it is; `fuser` on the file does)"
                    .to_owned(),
        })),
        Err(error) => Err(error),
    }
}

async fn violations(session: &mut Session, assertions: &[Assertion]) -> Result<Vec<Obstacle>, Error> {
    let mut obstacles = Vec::new();
    for assertion in assertions {
        let assertion = assertion.clone();
        let violation = session.read(move |here| violation(here, &assertion)).await?;
        obstacles.extend(violation.map(Violation::into_obstacle));
    }
    Ok(obstacles)
}

/// Fails at the first assertion that does not hold.
pub(super) async fn assert_all(
    session: &mut Session,
    assertions: &[Assertion],
    cancel: &CancellationToken,
) -> Result<(), Error> {
    for assertion in assertions {
        let assertion = assertion.clone();
        session
            .read_or_cancel(cancel, move |here| match violation(here, &assertion)? {
                None => Ok(()),
                Some(violation) => Err(violation.into_error(here.place)),
            })
            .await?;
    }
    Ok(())
}

/// Looks for offending rows. Refuses what is no query.
pub(super) fn violation(here: &Here<'_>, assertion: &Assertion) -> Result<Option<Violation>, Error> {
    let query = &assertion.violations_query;
    let mut statement = here.connection.prepare(query).map_err(|error| here.meaning(query, &error))?;
    if !statement.readonly() {
        return Err(Error::Statement {
            database: here.place.to_owned(),
            statement: crate::error::beginning(query),
            message: "an assertion must be a query that changes nothing".to_owned(),
        });
    }
    let columns = statement.column_count();
    let texts = |row: &rusqlite::Row<'_>| {
        let text = |column| row.get_ref(column).map(|value| value.as_str().unwrap_or_default().to_owned());
        (0..columns).map(text).collect::<Result<Vec<_>, _>>()
    };
    let rows =
        statement.raw_query().mapped(texts).take(Violation::rows_max(assertion)).collect::<Result<Vec<_>, _>>();
    let rows = rows.map_err(|error| here.meaning(query, &error))?;
    Ok(Violation::new(assertion, &rows))
}
