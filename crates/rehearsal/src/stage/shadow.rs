//! A server that is configured for rehearsals. Only what is marked as made for one is removed there, and a server that holds anything else is
//! refused: it may be somebody's database.

use super::{CLUSTER_ID, Refusal};
use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_database::plain::{self, Connection, Value};
use lockstep_database::redirected;
use lockstep_sql::quote;

/// What is said of PostgreSQL's roles that were made for a rehearsal. A copy belongs to one of them from the start.
pub(super) const MARK: &str = "made by Lockstep for a rehearsal; removed after it";

/// How the names of PostgreSQL's copies begin.
pub(super) const COPIES: &str = "lockstep_rehearsal";

/// How long to wait for another rehearsal.
const WAIT: &str = "60";

/// What providers of managed servers keep there for themselves.
const OF_PROVIDERS: &str = "'rdsadmin', 'cloudsqladmin', 'azure_maintenance', 'azure_sys'";

/// Tables of anybody else, in the database that one is connected with.
const TABLES_OF_POSTGRES: &str = "SELECT current_database() || '.' || pg_class.oid::regclass::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relkind IN ('r', 'p', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
      AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e') LIMIT 1";

/// The own databases of MariaDB and MySQL.
const OF_MYSQL: &str = "'mysql', 'sys', 'information_schema', 'performance_schema'";

/// Empty databases that their installers and providers make.
const EMPTY_OF_MYSQL: &str = "'test', 'innodb'";

/// Their databases that have the mark of a copy.
const MARKED: &str = "SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_NAME = 'lockstep_rehearsal'";

/// Takes the server for one rehearsal, and removes what an earlier one left there. For as long as the connection lives, others wait. Nothing is
/// removed from a server that is refused.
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
    match foreign(engine, dsn, &lock).await? {
        Some(what) => refused(format!("it holds {what}; rehearsals need a server that nobody else uses")),
        None => sweep(engine, &lock).await.map(|()| lock).map_err(Refusal::from),
    }
}

/// Something on the server that no rehearsal has made. A node's database has a ledger once its agent has started, and may be empty before.
async fn foreign(engine: Engine, dsn: &str, lock: &Connection) -> Result<Option<String>, Error> {
    let (tables, databases) = if engine == Engine::Postgres {
        let others =
            format!("FROM pg_database WHERE datname NOT IN ({OF_PROVIDERS}) AND ({}) IS NOT TRUE", is_copy());
        let mut tables = Vec::new();
        for database in names(lock, &format!("SELECT datname::text {others} AND datallowconn")).await? {
            let connection = plain::connect(engine, &redirected(dsn, &database, None)).await?;
            tables.extend(names(&connection, TABLES_OF_POSTGRES).await?);
        }
        let unusual =
            format!("SELECT datname::text {others} AND datname NOT IN ('postgres', 'template0', 'template1')");
        (tables, names(lock, &unusual).await?)
    } else {
        let tables = format!(
            "SELECT concat(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES
             WHERE (TABLE_SCHEMA NOT IN ({OF_MYSQL}) OR TABLE_NAME = 'lockstep_meta') AND TABLE_SCHEMA NOT IN ({MARKED}) LIMIT 1"
        );
        let unusual = format!(
            "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA
             WHERE SCHEMA_NAME NOT IN ({OF_MYSQL}, {EMPTY_OF_MYSQL}) AND SCHEMA_NAME NOT IN ({MARKED})"
        );
        let mut tables = names(lock, &tables).await?;
        tables.extend(ledger_behind_a_mark(lock).await?);
        (tables, names(lock, &unusual).await?)
    };
    // Containers and providers start a server with one database, which the data source name then names.
    let own = lockstep_database::database_name(engine, dsn);
    let database = databases.into_iter().find(|database| Some(database) != own.as_ref());
    Ok(tables.into_iter().next().or(database.map(|database| format!("the database {database}"))))
}

/// The ledger of a node whose database has the mark of a copy: anybody can create a table of that name.
async fn ledger_behind_a_mark(lock: &Connection) -> Result<Option<String>, Error> {
    let with_ledger = format!(
        "SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_NAME = 'lockstep_meta' AND TABLE_SCHEMA IN ({MARKED})"
    );
    for database in names(lock, &with_ledger).await? {
        let of_node = format!(
            "SELECT 'yes' FROM {}.lockstep_meta WHERE cluster_id <> '{CLUSTER_ID}'",
            quote(Engine::Mysql, &database)
        );
        if !names(lock, &of_node).await?.is_empty() {
            return Ok(Some(format!("{database}.lockstep_meta")));
        }
    }
    Ok(None)
}

/// A condition on a role of PostgreSQL.
fn is_marked(role: &str) -> String {
    format!("shobj_description({role}, 'pg_authid') = '{MARK}'")
}

/// A condition on `pg_database`.
fn is_copy() -> String {
    format!("datname ~ '^{COPIES}' AND {}", is_marked("datdba"))
}

/// Removes what was made for rehearsals.
pub(super) async fn sweep(engine: Engine, lock: &Connection) -> Result<(), Error> {
    if engine != Engine::Postgres {
        for database in names(lock, MARKED).await? {
            lock.batch(&format!("DROP DATABASE {}", quote(Engine::Mysql, &database))).await?;
        }
        return Ok(());
    }
    let copies = format!("SELECT datname::text FROM pg_database WHERE {}", is_copy());
    for database in names(lock, &copies).await? {
        // A rehearsed step may have made it one, and a template cannot be dropped.
        lock.batch(&format!("ALTER DATABASE {} IS_TEMPLATE false", quote(Engine::Postgres, &database))).await?;
        lock.batch(&format!("DROP DATABASE {} WITH (FORCE)", quote(Engine::Postgres, &database))).await?;
    }
    let roles = names(lock, &format!("SELECT rolname::text FROM pg_roles WHERE {}", is_marked("oid"))).await?;
    if !roles.is_empty() {
        let roles: Vec<String> = roles.iter().map(|role| quote(Engine::Postgres, role)).collect();
        lock.batch(&format!("DROP OWNED BY {0}; DROP ROLE {0}", roles.join(", "))).await?;
    }
    Ok(())
}

/// The texts in the first column.
pub(super) async fn names(connection: &Connection, sql: &str) -> Result<Vec<String>, Error> {
    let rows = connection.query(sql, &[]).await?;
    Ok(rows.iter().filter_map(|row| row.first().and_then(Value::as_text).map(str::to_owned)).collect())
}
