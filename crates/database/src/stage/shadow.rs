//! A server that is configured for rehearsals. Only what is marked as made for one is removed there, and a server that holds anything else is
//! refused: it may be somebody's database.

use super::Refusal;
use crate::dsn::redirected;
use crate::error::Error;
use crate::mysql::quote as quote_mysql;
use crate::plain::{self, Connection, Value};
use crate::statement::quote;
use lockstep_core::Engine;

/// What is said of PostgreSQL's roles that were made for a rehearsal. A copy belongs to one of them from the start.
pub(super) const MARK: &str = "made by Lockstep for a rehearsal; removed after it";

/// How the names of PostgreSQL's copies begin.
pub(super) const COPIES: &str = "lockstep_rehearsal";

/// How long to wait for another rehearsal.
const WAIT: &str = "60";

/// What providers of managed servers keep there for themselves.
const OF_PROVIDERS: &str = "'rdsadmin', 'cloudsqladmin', 'azure_maintenance', 'azure_sys'";

/// Tables of anybody else: in the database that one is connected with on PostgreSQL, on the whole server on MariaDB and MySQL.
const TABLES_OF_POSTGRES: &str = "SELECT current_database() || '.' || pg_class.oid::regclass::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relkind IN ('r', 'p', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
      AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e') LIMIT 1";

const TABLES_OF_MYSQL: &str = "SELECT concat(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES
    WHERE TABLE_SCHEMA NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
      AND TABLE_SCHEMA NOT IN (SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_NAME = 'lockstep_rehearsal') LIMIT 1";

/// Takes the server for one rehearsal, and removes what an earlier one left there. For as long as the connection lives, others wait.
pub(super) async fn enter(engine: Engine, dsn: &str) -> Result<Connection, Refusal> {
    let is_postgres = engine == Engine::Postgres;
    let lock =
        plain::connect(engine, &redirected(dsn, if is_postgres { "postgres" } else { "mysql" }, None)).await?;
    let refused = |reason: String| Err(Refusal::Shadow(reason));
    if is_postgres {
        if names(&lock, "SELECT 'yes' FROM pg_roles WHERE rolname = current_user AND rolsuper").await?.is_empty() {
            return refused("its user must be a superuser there".to_owned());
        }
        lock.batch(&format!("SET lock_timeout = '{WAIT}s'")).await?;
        if lock.batch("SELECT pg_advisory_lock(hashtext('lockstep rehearsal'))").await.is_err() {
            return refused("another rehearsal has been using it for a minute".to_owned());
        }
    } else if names(&lock, &format!("SELECT 'yes' WHERE GET_LOCK('lockstep rehearsal', {WAIT})")).await?.is_empty()
    {
        return refused("another rehearsal has been using it for a minute".to_owned());
    }
    sweep(engine, &lock).await?;
    let others = if is_postgres {
        let mut others = Vec::new();
        let databases = format!(
            "SELECT datname::text FROM pg_database WHERE datallowconn AND NOT datistemplate AND datname NOT IN ({OF_PROVIDERS})"
        );
        for database in names(&lock, &databases).await? {
            let connection = plain::connect(engine, &redirected(dsn, &database, None)).await?;
            others.extend(names(&connection, TABLES_OF_POSTGRES).await?);
        }
        others
    } else {
        names(&lock, TABLES_OF_MYSQL).await?
    };
    match others.first() {
        None => Ok(lock),
        Some(table) => refused(format!("it holds {table}; rehearsals need a server that nobody else uses")),
    }
}

/// Removes what was made for rehearsals.
pub(super) async fn sweep(engine: Engine, lock: &Connection) -> Result<(), Error> {
    if engine != Engine::Postgres {
        let marked = "SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_NAME = 'lockstep_rehearsal'";
        for database in names(lock, marked).await? {
            lock.batch(&format!("DROP DATABASE {}", quote_mysql(&database))).await?;
        }
        return Ok(());
    }
    let is_marked = |role: &str| format!("shobj_description({role}, 'pg_authid') = '{MARK}'");
    let copies =
        format!("SELECT datname::text FROM pg_database WHERE datname ~ '^{COPIES}' AND {}", is_marked("datdba"));
    for database in names(lock, &copies).await? {
        // A rehearsed step may have made it one, and a template cannot be dropped.
        lock.batch(&format!("ALTER DATABASE {} IS_TEMPLATE false", quote(&database))).await?;
        lock.batch(&format!("DROP DATABASE {} WITH (FORCE)", quote(&database))).await?;
    }
    let roles = names(lock, &format!("SELECT rolname::text FROM pg_roles WHERE {}", is_marked("oid"))).await?;
    if !roles.is_empty() {
        let roles: Vec<String> = roles.iter().map(|role| quote(role)).collect();
        lock.batch(&format!("DROP ROLE {}", roles.join(", "))).await?;
    }
    Ok(())
}

/// The texts in the first column.
pub(super) async fn names(connection: &Connection, sql: &str) -> Result<Vec<String>, Error> {
    let rows = connection.query(sql, &[]).await?;
    Ok(rows.iter().filter_map(|row| row.first().and_then(Value::as_text).map(str::to_owned)).collect())
}
