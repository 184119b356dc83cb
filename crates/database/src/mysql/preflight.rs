//! What stands in the way of a step.
//!
//! Not looked at: free space on disk (SQL does not tell it), syntax (the server offers no check without running).

pub(super) mod cluster;
mod row_versions;

use super::claim::READ_ONLY;
use super::connect::{Server, meaning};
use super::definer;
use super::execute;
use super::open_transactions;
use super::rights::{self, Rights};
use super::sql::{literal, tokens};
use super::transaction::Run;
use crate::error::{Error, beginning, start_time};
use crate::preflight::{Limits, Violation, failed_look, statements_of};
use crate::retry::milliseconds;
use crate::row_values::statement_without_values;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::step::{Action, Assertion};
use lockstep_core::{Engine, Step};
use lockstep_sql::Piece;
use lockstep_sql::log_copy::Call;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::time::{Duration, Instant};

pub(super) async fn preflight(server: &Server, step: &Step, limits: &Limits) -> Vec<Obstacle> {
    match look(server, step, limits).await {
        Ok(obstacles) => obstacles,
        Err(error) => vec![failed_look(&error)],
    }
}

async fn look(server: &Server, step: &Step, limits: &Limits) -> Result<Vec<Obstacle>, Error> {
    let began = Instant::now();
    let (mut connection, release) = server.connect().await?;
    let mut obstacles = Vec::new();
    for statements in statements_of(step) {
        let checked = execute::check(&server.place, &mut connection, &step.name, statements).await;
        obstacles.extend(checked.err().map(|error| failed_look(&error)));
    }
    if !step.is_as_written {
        obstacles.extend(definers(server, &mut connection, &step.forward).await);
    }
    obstacles
        .extend(binary_log(server, &mut connection, &step.forward).await.err().map(|error| failed_look(&error)));
    obstacles.extend(read_only(server, &mut connection).await?);
    obstacles.extend(cluster::stall(server, &mut connection, step).await?);
    let Rights { missing, sees_others } = rights::read(server, &mut connection).await?;
    if sees_others {
        obstacles.extend(old_transactions(server, &mut connection, release.engine, &step.targets, limits).await?);
    }
    obstacles.extend(missing);
    for assertion in &step.preconditions {
        let query = &assertion.violations_query;
        check_query(&server.place, query)?;
        if row_versions::is_sure_to_pass(&mut connection, query).await {
            continue;
        }
        run_read_only(server, &mut connection, assertion).await?;
        // A query of the server's catalog may read its list of transactions.
        let rows: Result<Vec<mysql_async::Row>, _> = match assertion.names_remedies {
            true => open_transactions::read_within(began.elapsed(), connection.query(query)).await,
            false => connection.query(query).await,
        };
        let ended = connection.query_drop("ROLLBACK").await;
        let rows = rows.map_err(|error| meaning(&server.place, query, &error))?;
        ended.map_err(|error| meaning(&server.place, "ROLLBACK", &error))?;
        obstacles.extend(violation(assertion, rows).map(Violation::into_obstacle));
    }
    Ok(obstacles)
}

/// Fails if the action needs the binary log and cannot read it, or creates a trigger and the log forbids that.
async fn binary_log(server: &Server, connection: &mut Conn, action: &Action) -> Result<(), Error> {
    let Action::Statements { statements, .. } = action else { return Ok(()) };
    if server.user() != crate::blueprint::MYSQL_USER && statements.iter().any(|sql| Call::parse(sql).is_some()) {
        super::log_copy::support::check(server, connection).await?;
    }
    if statements.iter().any(|sql| definer::TriggerStatement::of(sql).is_some()) {
        rights::check_triggers(server, connection).await?;
    }
    Ok(())
}

/// The first trigger that could not keep its definer.
async fn definers(server: &Server, connection: &mut Conn, action: &Action) -> Option<Obstacle> {
    let Action::Statements { statements, .. } = action else { return None };
    for sql in statements {
        if let Err(error) = definer::put_in(server, connection, sql).await {
            return Some(failed_look(&error));
        }
    }
    None
}

async fn read_only(server: &Server, connection: &mut Conn) -> Result<Option<Obstacle>, Error> {
    let read_only: Option<u8> =
        connection.query_first(READ_ONLY).await.map_err(|error| meaning(&server.place, READ_ONLY, &error))?;
    Ok((read_only == Some(1)).then(|| Obstacle {
        kind: ObstacleKind::ReadOnly,
        message: format!("{} accepts no writes: read_only is set", server.place),
        remedy: "point the agent at the primary, or turn read_only off".to_owned(),
    }))
}

/// Transactions older than the limit that hold a target.
async fn old_transactions(
    server: &Server,
    connection: &mut Conn,
    engine: Engine,
    targets: &[String],
    limits: &Limits,
) -> Result<Vec<Obstacle>, Error> {
    let began = Instant::now();
    if targets.is_empty() || are_all_young(server, connection, limits.transaction_age_max).await? {
        return Ok(Vec::new());
    }
    let holds = holds(engine, connection, targets).await;
    let certainly = if holds.is_some() { "holds" } else { "may hold" };
    let sql = format!(
        "SELECT p.ID, p.USER, p.HOST, {age_ms}, p.INFO
         FROM information_schema.INNODB_TRX t JOIN information_schema.PROCESSLIST p ON p.ID = t.trx_mysql_thread_id
         WHERE p.ID <> CONNECTION_ID() AND p.DB = DATABASE() AND {}
            AND {age_ms} >= {}
         ORDER BY t.trx_started",
        holds.as_deref().unwrap_or("TRUE"),
        milliseconds(limits.transaction_age_max),
        age_ms = open_transactions::AGE_MS,
    );
    let rows: Vec<(u64, String, String, i64, Option<String>)> =
        open_transactions::read_within(began.elapsed(), connection.query(&sql))
            .await
            .map_err(|error| not_seen(server, &error))?;
    let describe = |(id, user, host, age_ms, query): (u64, String, String, i64, Option<String>)| Obstacle {
        kind: ObstacleKind::LockHeld,
        message: format!(
            "a transaction of connection {id} (user {user}, from {host}) {certainly} {}, and has been open since {}; \
             its current statement: {}",
            targets.join(", "),
            start_time(age_ms),
            query.map_or("none".to_owned(), |sql| statement_without_values(engine, &sql))
        ),
        remedy: format!("wait for that transaction, or end it: KILL {id}"),
    };
    Ok(rows.into_iter().map(describe).collect())
}

/// True when no transaction of the database can have this age yet. The steps of a change follow each other quickly, and share an answer.
async fn are_all_young(server: &Server, connection: &mut Conn, age: Duration) -> Result<bool, Error> {
    let mut oldest = server.oldest_transaction.lock().await;
    let is_young = |(at, age_then): (Instant, Duration)| age_then + at.elapsed() < age;
    if oldest.is_some_and(is_young) {
        return Ok(true);
    }
    let at = Instant::now();
    let query = connection.query_first(open_transactions::oldest());
    let age_ms = open_transactions::read_within(open_transactions::UNREAD, query).await;
    let age_ms: Option<Option<i64>> = age_ms.map_err(|error| not_seen(server, &error))?;
    // A transaction that began a moment ago may be missing from the list.
    let listed = Duration::from_millis(age_ms.flatten().unwrap_or(0).unsigned_abs());
    Ok(is_young(*oldest.insert((at, listed.max(open_transactions::UNREAD)))))
}

pub(super) fn not_seen(server: &Server, error: &mysql_async::Error) -> Error {
    match meaning(&server.place, "looking for old transactions in information_schema.PROCESSLIST", error) {
        Error::NoPermission { database, reason, .. } => {
            let remedy = format!("GRANT PROCESS ON *.* TO the agent's user {}", server.user());
            Error::NoPermission { database, reason, remedy }
        }
        other => other,
    }
}

/// A condition on `p.ID`: the session holds one of the tables. MySQL's performance schema and MariaDB's plugin `metadata_lock_info`
/// tell; `None` without them.
pub(super) async fn holds(engine: Engine, connection: &mut Conn, targets: &[String]) -> Option<String> {
    let (is_there, holders) = if engine == Engine::Mysql { METADATA_LOCKS } else { METADATA_LOCK_INFO };
    let found: Result<Option<u8>, _> = connection.query_first(is_there).await;
    matches!(found, Ok(Some(1))).then(|| format!("p.ID IN ({holders} IN ({}))", names(targets)))
}

/// Gives 1 where the server keeps a list of who holds which table; and the beginning of a query for holders of tables by their names.
type ListOfHolders = (&'static str, &'static str);

/// MySQL's. Empty where the performance schema is off, or was told not to look at these locks.
const METADATA_LOCKS: ListOfHolders = (
    "SELECT COUNT(*) FROM performance_schema.setup_instruments i JOIN performance_schema.setup_consumers c
        WHERE i.NAME = 'wait/lock/metadata/sql/mdl' AND i.ENABLED = 'YES' AND c.NAME = 'global_instrumentation' AND c.ENABLED = 'YES'",
    "SELECT t.PROCESSLIST_ID FROM performance_schema.metadata_locks m
        JOIN performance_schema.threads t ON t.THREAD_ID = m.OWNER_THREAD_ID
        WHERE m.OBJECT_SCHEMA = DATABASE() AND m.OBJECT_NAME",
);

/// MariaDB's.
const METADATA_LOCK_INFO: ListOfHolders = (
    "SELECT COUNT(*) FROM information_schema.PLUGINS
        WHERE PLUGIN_NAME = 'METADATA_LOCK_INFO' AND PLUGIN_STATUS = 'ACTIVE'",
    "SELECT THREAD_ID FROM information_schema.METADATA_LOCK_INFO WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME",
);

fn names(targets: &[String]) -> String {
    let name = |token: &Piece<'_>| token.name().unwrap_or_else(|| token.text.to_owned());
    let bare = |target: &String| literal(&tokens(target).last().map(name).unwrap_or_default());
    targets.iter().map(bare).collect::<Vec<_>>().join(", ")
}

/// Fails when the assertion does not hold.
pub(super) async fn assert_one(run: &mut Run<'_>, assertion: &Assertion) -> Result<(), Error> {
    let query = &assertion.violations_query;
    check_query(&run.server.place, query)?;
    run_read_only(run.server, &mut run.connection, assertion).await?;
    let rows = run.rows(query).await;
    // Ends the transaction in any case; when that fails, the connection is gone, and so is the transaction.
    let ended = run.connection.query_drop("ROLLBACK; SET SESSION sql_select_limit = DEFAULT").await;
    let violation = violation(assertion, rows?);
    ended.map_err(|error| meaning(&run.server.place, "ROLLBACK", &error))?;
    violation.map_or(Ok(()), |violation| Err(violation.into_error(&run.server.place)))
}

fn violation(assertion: &Assertion, rows: Vec<mysql_async::Row>) -> Option<Violation> {
    let text = |value| mysql_async::from_value_opt(value).unwrap_or_default();
    let texts = |row: mysql_async::Row| row.unwrap().into_iter().map(text).collect();
    Violation::new(assertion, &rows.into_iter().map(texts).collect::<Vec<_>>())
}

/// An assertion is one query.
fn check_query(place: &str, query: &str) -> Result<(), Error> {
    let tokens = tokens(query);
    let first = tokens.iter().find(|token| token.text != "(");
    let asks = ["select", "with", "values", "table"];
    let is_query = first.is_some_and(|first| asks.iter().any(|word| first.is_word(word)));
    let end = tokens.iter().rposition(|token| token.text != ";").map_or(0, |last| last + 1);
    if is_query && !tokens[..end].iter().any(|token| token.text == ";") {
        return Ok(());
    }
    Err(Error::Statement {
        database: place.to_owned(),
        statement: beginning(query),
        message: "an assertion is one query: SELECT the offending rows".to_owned(),
    })
}

/// Begins a transaction that can change nothing, with as many rows to a query as are needed.
async fn run_read_only(server: &Server, connection: &mut Conn, assertion: &Assertion) -> Result<(), Error> {
    let rows_max = Violation::rows_max(assertion);
    let sql = format!("SET SESSION sql_select_limit = {rows_max}; START TRANSACTION READ ONLY");
    connection.query_drop(&sql).await.map_err(|error| meaning(&server.place, &sql, &error))
}
