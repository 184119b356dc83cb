//! Who is connected, and what they run: `pg_stat_activity` and `pg_stat_statements`.

mod counters;
mod pgbouncer;

pub(super) use self::counters::KnownEntries;
pub use self::pgbouncer::Pooler;
use super::Postgres;
use super::connect::{Server, meaning};
use crate::census::Census;
use crate::error::Error;
use crate::statistics::Statement;
use crate::tenants::{ByDatabase, Reach, ServerCensus};
use lockstep_core::Engine;
use lockstep_core::connection::Login;
use tokio_postgres::{Client, Row, SimpleQueryMessage, SimpleQueryRow};

const LOGINS: &str = "
    SELECT DISTINCT datname::text, usename::text, coalesce(application_name, ''), current_setting('application_name')
    FROM pg_stat_activity
    WHERE datname IS NOT NULL AND usename IS NOT NULL AND coalesce(backend_type, 'client backend') = 'client backend'";

/// The extension's function, if it counts statements.
const STATISTICS: &str = "
SELECT extnamespace::regnamespace || '.pg_stat_statements', session_user::text,
    EXISTS (SELECT FROM pg_proc WHERE pronamespace = extnamespace AND proname = extname AND 'toplevel' = ANY (proargnames)),
    current_setting('server_version_num')::int < 180000
FROM pg_extension
WHERE extname = 'pg_stat_statements' AND current_setting('pg_stat_statements.track', true) IN ('top', 'all')
    AND current_setting('compute_query_id', true) IS DISTINCT FROM 'off' AND has_schema_privilege(extnamespace, 'USAGE')";

/// The condition for rows with a `datname`.
fn within(reach: Reach) -> &'static str {
    if reach == Reach::Database { "datname = current_database()" } else { "true" }
}

/// `pg_stat_statements`, as it is installed.
struct Extension {
    /// With its schema.
    function: String,
    own_user: String,
    /// True from PostgreSQL 14 on: statements inside others have entries of their own.
    tells_nesting: bool,
    /// True before PostgreSQL 18, which tells statements apart by the names or aliases of their tables.
    follows_renames: bool,
}

impl Extension {
    /// What follows FROM for its entries, each with a `datname`. It ends with a condition.
    fn entries(&self, with_texts: bool, reach: Reach) -> String {
        format!(
            "{}({with_texts}) JOIN pg_database ON pg_database.oid = dbid WHERE {}",
            self.function,
            within(reach)
        )
    }
}

async fn extension(database: &Postgres) -> Result<Option<Extension>, Error> {
    let row = rows(database, STATISTICS).await?.pop();
    Ok(row.map(|row| Extension {
        function: row.get(0),
        own_user: row.get(1),
        tells_nesting: row.get(2),
        follows_renames: row.get(3),
    }))
}

pub(super) async fn rows(database: &Postgres, sql: &str) -> Result<Vec<Row>, Error> {
    database.reader().await?.query(sql, &[]).await.map_err(|error| meaning(&database.server.place, sql, &error))
}

/// Runs a query that calls the extension's function. Whoever owns its schema can put another function in its place, so the transaction is
/// read-only and is rolled back.
async fn statistics_rows(database: &Postgres, query: &str) -> Result<Vec<SimpleQueryRow>, Error> {
    // With BEGIN first, an error would leave the shared connection in a failed transaction.
    let sql = format!("SET TRANSACTION READ ONLY; {query}; BEGIN; ROLLBACK");
    text_rows(&database.server, &*database.reader().await?, &sql).await
}

async fn text_rows(server: &Server, client: &Client, sql: &str) -> Result<Vec<SimpleQueryRow>, Error> {
    let messages = client.simple_query(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    let row = |message| if let SimpleQueryMessage::Row(row) = message { Some(row) } else { None };
    Ok(messages.into_iter().filter_map(row).collect())
}

fn text(row: &SimpleQueryRow, column: &str) -> String {
    row.try_get(column).ok().flatten().unwrap_or_default().to_owned()
}

fn calls(row: &SimpleQueryRow) -> u64 {
    text(row, "calls").parse().unwrap_or_default()
}

/// A pooler may know the database and the user under other names than the server does.
pub(super) async fn own_census(database: &Postgres) -> Result<Census, Error> {
    let names = rows(database, "SELECT current_database()::text, session_user::text").await?;
    Ok(census(database, Reach::Database).await?.of(names[0].get(0), names[0].get(1)))
}

pub(super) async fn census(database: &Postgres, reach: Reach) -> Result<ServerCensus, Error> {
    // The agent runs `pg_dump` for rehearsals.
    let own_applications = ["pg_dump", crate::JOB_APPLICATION_NAME].map(str::to_owned).into();
    let mut census = ServerCensus { own_applications, ..ServerCensus::default() };
    for row in rows(database, &format!("{LOGINS} AND {}", within(reach))).await? {
        census.logins.entry(row.get(0)).or_default().insert(Login { user: row.get(1), application: row.get(2) });
        census.own_applications.insert(row.get(3));
    }
    if let Some(extension) = extension(database).await? {
        census.counters = counters::read(database, &extension, reach, &mut census).await.ok();
    }
    Ok(census)
}

pub(super) async fn statements(
    database: &Postgres,
    words: &[String],
    reach: Reach,
) -> Result<ByDatabase<Vec<Statement>>, Error> {
    let mut statements: ByDatabase<Vec<Statement>> = ByDatabase::new();
    let Some(extension) = extension(database).await? else { return Ok(statements) };
    let words: Vec<String> = words.iter().map(|word| lockstep_sql::literal(Engine::Postgres, word)).collect();
    let sql = format!(
        "SELECT datname, concat(userid, ' ', queryid) AS id, pg_get_userbyid(userid) AS login, sum(calls) AS calls, min(query) AS query
         FROM {}
             AND EXISTS (SELECT FROM unnest(ARRAY[{}]::text[]) AS word WHERE strpos(lower(query), lower(word)) > 0)
         GROUP BY datname, userid, queryid",
        extension.entries(true, reach),
        words.join(", ")
    );
    let statement = |row: &SimpleQueryRow| {
        let (id, user) = (text(row, "id"), Some(text(row, "login")));
        let mut statement = Statement::new(Engine::Postgres, id, user, calls(row), &text(row, "query"), false);
        statement.follows_renames = extension.follows_renames;
        statement
    };
    for row in statistics_rows(database, &sql).await? {
        // No program sends the statements of foreign keys, and they follow their tables and columns.
        let sent = Some(statement(&row))
            .filter(|statement| !statement.is_of_foreign_key() && !statement.is_of_preflight());
        statements.entry(text(&row, "datname")).or_default().extend(sent);
    }
    Ok(statements)
}
