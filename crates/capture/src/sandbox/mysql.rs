//! Sandboxes on MariaDB and MySQL. The general log has each statement with its parameters filled in, whether it fails or not.

use super::{Address, Entry, Event, Ids, NameQueries, Sandbox, USER, text, utf8};
use crate::Error;
use lockstep_core::Engine;
use lockstep_database::plain;
use lockstep_rehearsal::local_mysql::LocalMysql;

pub(super) const SETTINGS: [&str; 3] = ["log-output=TABLE", "event-scheduler=OFF", "default-time-zone=+00:00"];

pub(super) const NAMES: NameQueries = NameQueries {
    catalog_tables: "SELECT 'dual'",
    functions: "SELECT lower(ROUTINE_NAME) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()",
};

/// The first id for [`Ids::Shifted`], and the distance between two. Two of them fit a `tinyint`.
const SHIFT: u32 = 50;

pub(super) async fn create(server: &LocalMysql, address: &Address, ids: Ids) -> Result<(), Error> {
    let administrator = plain::connect(address.engine, &server.dsn("mysql")).await?;
    let (database, user) = (&address.database, format!("{USER}@'127.0.0.1'"));
    let step = if ids == Ids::Shifted { SHIFT } else { 1 };
    for statement in [
        format!("CREATE DATABASE {database}"),
        format!("CREATE USER IF NOT EXISTS {user} IDENTIFIED BY '{}'", address.password),
        format!("GRANT ALL ON {database}.* TO {user}"),
        format!("SET GLOBAL auto_increment_increment = {step}, GLOBAL auto_increment_offset = {step}"),
    ] {
        administrator.batch(&statement).await?;
    }
    Ok(())
}

pub(super) async fn grant_as_to_agent(sandbox: &Sandbox) -> Result<(), Error> {
    Ok(sandbox.administrator.batch(&format!("GRANT PROCESS ON *.* TO {USER}@'127.0.0.1'")).await?)
}

pub(super) async fn start_log(sandbox: &Sandbox) -> Result<(), Error> {
    if sandbox.address.engine == Engine::Mariadb {
        // Its own type has no room for characters of four bytes.
        let widen = "ALTER TABLE mysql.general_log MODIFY argument mediumtext CHARACTER SET utf8mb4 NOT NULL";
        sandbox.administrator.batch(widen).await?;
    }
    sandbox.administrator.batch("TRUNCATE mysql.general_log").await?;
    Ok(sandbox.administrator.batch("SET GLOBAL general_log = ON").await?)
}

pub(super) async fn read_log(sandbox: &Sandbox) -> Result<Vec<Entry>, Error> {
    sandbox.administrator.batch("SET GLOBAL general_log = OFF").await?;
    let query = "SELECT thread_id, HEX(argument) FROM mysql.general_log
        WHERE command_type IN ('Query', 'Execute') AND thread_id <> CONNECTION_ID()";
    let rows = sandbox.administrator.query(query, &[]).await?.into_iter().flat_map(<[plain::Value; 2]>::try_from);
    let entry = |[session, sql]: [plain::Value; 2]| {
        let sql = utf8(from_hex(&text(sql)))?;
        if sandbox.address.engine == Engine::Mariadb && has_escaped_byte(&sql) {
            return Err(Error::NotUtf8);
        }
        Ok(Entry { session: text(session), event: Event::Executed(sql) })
    };
    rows.map(entry).collect()
}

/// MariaDB logs a byte that is no UTF-8 as `\xFF`, which in SQL means `xFF`.
fn has_escaped_byte(sql: &str) -> bool {
    let mut escapes = sql.split("\\\\").flat_map(|part| part.split("\\x").skip(1));
    escapes.any(|rest| matches!(rest.as_bytes(), [b'8' | b'9' | b'A'..=b'F', b'0'..=b'9' | b'A'..=b'F', ..]))
}

fn from_hex(digits: &str) -> Vec<u8> {
    (0..digits.len()).step_by(2).filter_map(|at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok()).collect()
}
