//! Copies on MariaDB and MySQL have the name of the original, which definitions may repeat. So each replaces the one before.
//!
//! Creating and dropping tables is most of what a rehearsal costs there. The next copy keeps the tables that are still as new.

use super::Stage;
use super::shadow::names;
use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_database::blueprint::MYSQL_USER;
use lockstep_database::plain::{self, Connection};
use lockstep_sql::{literal, quote};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A table in each copy that says what it is. See [`super::shadow`].
const MARK: &str = "lockstep_rehearsal";

/// Queries for the kinds and names of a database's objects, in an order in which they can be dropped.
const OBJECTS: [&str; 4] = [
    "SELECT 'TRIGGER', TRIGGER_NAME FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE()",
    "SELECT 'EVENT', EVENT_NAME FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE()",
    "SELECT CAST(ROUTINE_TYPE AS char), ROUTINE_NAME FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()",
    "SELECT IF(TABLE_TYPE = 'VIEW', 'VIEW', 'TABLE'), TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE()",
];

/// A versioned table hides rows, and reading one of another engine may reach another server.
const PLAIN_TABLES: &str = "SELECT TABLE_NAME FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = DATABASE() AND TABLE_TYPE = 'BASE TABLE' AND ENGINE = 'InnoDB'";

/// `CREATE TABLE` statements by name, as the server prints them: with the next `AUTO_INCREMENT` value.
pub(super) type Definitions = BTreeMap<String, String>;

/// Makes a database without rows. Returns its data source name for the agent, and the tables that it already has.
pub(super) async fn prepare(stage: &Stage) -> Result<(String, BTreeSet<String>), Error> {
    let blueprint = &stage.blueprint;
    let administrator = stage.administrator("mysql").await?;
    let of_server = ["SET GLOBAL event_scheduler = OFF", "SET GLOBAL log_bin_trust_function_creators = ON"];
    for statement in of_server.into_iter().chain(blueprint.frame[0].iter().map(String::as_str)) {
        // Such as a time zone that only the original knows.
        let _ = administrator.batch(statement).await;
    }
    end_sessions(&administrator).await?;

    let dsn = stage.dsn(&blueprint.database, Some(MYSQL_USER));
    let mut kept = None;
    if let Some(new_tables) = stage.new_tables.get() {
        let dropped = drop_used(stage, &dsn, new_tables).await;
        kept = dropped.inspect_err(|error| tracing::debug!(%error, "the next copy keeps no table")).ok();
    }
    if kept.is_none() {
        create_database(stage, &administrator).await?;
    }
    create_user(stage, &administrator).await?;
    let loader = plain::connect(stage.engine, &dsn).await?;
    for statement in &blueprint.frame[1] {
        loader.batch(statement).await?;
    }
    Ok((dsn, kept.unwrap_or_default()))
}

/// Call it when a copy has its tables, and no rows yet.
pub(super) async fn note_new_tables(stage: &Stage, dsn: &str) -> Result<(), Error> {
    if stage.new_tables.get().is_none() {
        let _ = stage.new_tables.set(empty_tables(stage, &plain::connect(stage.engine, dsn).await?).await?);
    }
    Ok(())
}

/// Leaves out the tables that the changes name. Those may differ invisibly: the server counts a table's instant changes, up to a limit.
async fn empty_tables(stage: &Stage, connection: &Connection) -> Result<Definitions, Error> {
    let mut tables = names(connection, PLAIN_TABLES).await?;
    tables.retain(|table| !stage.words_of_changes.contains(&table.to_lowercase()));
    let mut definitions = Definitions::new();
    for name in tables {
        let table = quote(Engine::Mysql, &name);
        if connection.query(&format!("SELECT 1 FROM {table} LIMIT 1"), &[]).await?.is_empty() {
            let printed = pairs(connection, &format!("SHOW CREATE TABLE {table}")).await?;
            definitions.extend(printed.into_iter().map(|(_, definition)| (name.clone(), definition)));
        }
    }
    Ok(definitions)
}

/// Drops all objects but the mark and the tables that are as new. Returns the names of those.
async fn drop_used(stage: &Stage, dsn: &str, new_tables: &Definitions) -> Result<BTreeSet<String>, Error> {
    let connection = plain::connect(stage.engine, dsn).await?;
    let mut kept = empty_tables(stage, &connection).await?;
    kept.retain(|name, definition| new_tables.get(name) == Some(definition));

    connection.batch("SET SESSION foreign_key_checks = 0").await?;
    for query in OBJECTS {
        for (kind, name) in pairs(&connection, query).await? {
            if kind != "TABLE" || !(name == MARK || kept.contains_key(&name)) {
                connection.batch(&format!("DROP {kind} {}", quote(Engine::Mysql, &name))).await?;
            }
        }
    }
    Ok(kept.into_keys().collect())
}

async fn pairs(connection: &Connection, sql: &str) -> Result<Vec<(String, String)>, Error> {
    let text = |row: &[plain::Value], at: usize| Some(row.get(at)?.as_text()?.to_owned());
    let rows = connection.query(sql, &[]).await?;
    let pairs: Option<_> = rows.iter().map(|row| text(row, 0).zip(text(row, 1))).collect();
    pairs.ok_or_else(|| Error::Engine { database: "a copy".to_owned(), reason: format!("`{sql}` gives no texts") })
}

/// Fails if there is a database of that name which is no copy.
async fn create_database(stage: &Stage, administrator: &Connection) -> Result<(), Error> {
    let name = &stage.blueprint.database;
    let (database, name) = (quote(Engine::Mysql, name), literal(Engine::Mysql, name));
    let earlier = format!(
        "SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_SCHEMA = {name} AND TABLE_NAME = '{MARK}'"
    );
    if !names(administrator, &earlier).await?.is_empty() {
        administrator.batch(&format!("DROP DATABASE {database}")).await?;
    }
    administrator.batch(&format!("CREATE DATABASE {database}")).await?;
    administrator.batch(&format!("CREATE TABLE {database}.{MARK} (nothing int)")).await
}

async fn create_user(stage: &Stage, administrator: &Connection) -> Result<(), Error> {
    // Users are known by where they come from, too.
    let host = names(administrator, "SELECT SUBSTRING_INDEX(USER(), '@', -1)").await?.pop().unwrap_or_default();
    let user = format!("{MYSQL_USER}@{}", literal(Engine::Mysql, &host));
    for statement in [
        format!("DROP USER IF EXISTS {user}"),
        format!("CREATE USER {user} IDENTIFIED BY '{}'", stage.password),
        format!("GRANT ALL ON {}.* TO {user}", quote(Engine::Mysql, &stage.blueprint.database)),
        format!("GRANT PROCESS ON *.* TO {user}"),
    ] {
        administrator.batch(&statement).await?;
    }
    if stage.engine == Engine::Mysql {
        administrator.batch(&format!("GRANT SELECT ON performance_schema.* TO {user}")).await?;
    }
    Ok(())
}

/// Sessions of the copy before may still hold its claim: it had the same name.
async fn end_sessions(administrator: &Connection) -> Result<(), Error> {
    let sessions =
        format!("SELECT CAST(ID AS char) FROM information_schema.PROCESSLIST WHERE USER = '{MYSQL_USER}'");
    loop {
        let left = names(administrator, &sessions).await?;
        if left.is_empty() {
            return Ok(());
        }
        for session in left {
            // It may have ended meanwhile.
            let _ = administrator.batch(&format!("KILL {session}")).await;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}
