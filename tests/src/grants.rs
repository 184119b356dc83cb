//! Agents connect with the rights that the docs recommend: the statements are taken from there.

use anyhow::{Context as _, Result};
use lockstep_core::Engine;
use lockstep_database::plain::Connection;

const POSTGRES_OWNER: &str =
    "CREATE ROLE shop_owner;\nCREATE ROLE shop_app;\nGRANT CREATE ON SCHEMA public TO shop_owner;\n";

/// Creates the agent's user, and grants it its rights in the database of an administrator's connection.
pub(crate) async fn give(engine: Engine, connection: &Connection, database: &str) -> Result<()> {
    let (before, page) = match engine {
        Engine::Postgres => (POSTGRES_OWNER, include_str!("../../docs/grants.md")),
        Engine::Mariadb | Engine::Mysql => ("", include_str!("../../docs/mariadb.md")),
        Engine::Sqlite => return Ok(()),
    };
    let grants = page.split("```").find_map(|block| block.strip_prefix("sql\n")).context("the page has no SQL")?;
    let grants = grants.replace("shop.*", &format!("`{database}`.*")).replace(" IDENTIFIED BY '...'", "");
    for line in before
        .lines()
        .chain(grants.lines())
        .filter(|line| engine == Engine::Mysql || !line.ends_with("MySQL only"))
    {
        let Some((statement, _)) = line.split_once(';') else { continue };
        let done = connection.batch(statement).await;
        // The databases of one server share its users.
        if !statement.starts_with("CREATE ROLE") && !statement.starts_with("CREATE USER") {
            done.with_context(|| statement.to_owned())?;
        }
    }
    Ok(())
}

/// The right that docs/mariadb.md adds for databases with routines of other users.
pub(crate) async fn show_routines(engine: Engine, connection: &Connection) -> Result<()> {
    let right = match engine {
        Engine::Mariadb => "SELECT ON mysql.proc",
        Engine::Mysql => "SHOW_ROUTINE ON *.*",
        Engine::Postgres | Engine::Sqlite => return Ok(()),
    };
    Ok(connection.batch(&format!("GRANT {right} TO lockstep@'127.0.0.1'")).await?)
}

/// The rights that docs/mariadb.md adds for databases with triggers of other users.
pub(crate) async fn set_definers(engine: Engine, connection: &Connection) -> Result<()> {
    let grant =
        async |right: &str| connection.batch(&format!("GRANT {right} ON *.* TO lockstep@'127.0.0.1'")).await;
    match engine {
        Engine::Mariadb => grant("SET USER").await?,
        Engine::Mysql if grant("SYSTEM_USER, SET_ANY_DEFINER").await.is_err() => {
            grant("SYSTEM_USER, SET_USER_ID").await?
        }
        _ => {}
    }
    Ok(())
}

/// The agent's data source name, from an administrator's.
pub(crate) fn as_agent(dsn: &str) -> String {
    as_user(dsn, "lockstep")
}

/// Somebody's data source name, from an administrator's.
pub(crate) fn as_user(dsn: &str, user: &str) -> String {
    dsn.replace("user=postgres", &format!("user={user}")).replace("//root@", &format!("//{user}@"))
}

/// The reverse of [`as_agent`].
pub(crate) fn as_administrator(dsn: &str) -> String {
    dsn.replace("user=lockstep", "user=postgres").replace("//lockstep@", "//root@")
}
