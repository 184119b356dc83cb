//! Whether a server lets the agent follow its binary log.

use crate::error::Error;
use crate::mysql::connect::{Server, meaning};
use crate::mysql::rights;
use lockstep_core::Engine;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};
use std::collections::BTreeMap;

/// Settings, with the values that they need where a server has them. Galera keeps no table locks across its members.
const NEEDED: [(&str, &str); 6] = [
    ("log_bin", "ON"),
    ("binlog_format", "ROW"),
    ("binlog_order_commits", "ON"),
    ("log_bin_compress", "OFF"),
    ("wsrep_on", "OFF"),
    ("group_replication_single_primary_mode", "ON"),
];

/// The statement that shows the log's file, its end, and its filters.
pub(super) fn show_end(engine: Engine, connection: &Conn) -> &'static str {
    if engine == Engine::Mysql && connection.server_version() >= (8, 2, 0) {
        "SHOW BINARY LOG STATUS"
    } else {
        "SHOW MASTER STATUS"
    }
}

/// Fails with [`Error::Blocked`] if it does not.
pub(in crate::mysql) async fn check(server: &Server, connection: &mut Conn) -> Result<(), Error> {
    let failed = |error| meaning(&server.place, "looking at the binary log", &error);
    let blocked = |cause: &str, remedy: String| Error::Blocked {
        database: server.place.clone(),
        problem: format!("a table copy cannot follow the binary log: {cause}"),
        remedy: format!("{remedy}, or plan the change with copy.by_log = false"),
    };
    if server.engine == Engine::Mysql && connection.server_version() < (8, 0, 13) {
        return Err(blocked("this server cannot rename a locked table", "upgrade to MySQL 8.0.13".to_owned()));
    }
    let names = NEEDED.map(|(name, _)| format!("'{name}'")).join(", ");
    let settings = connection.query(format!("SHOW GLOBAL VARIABLES WHERE Variable_name IN ({names})")).await;
    let settings: BTreeMap<String, String> = settings.map_err(failed)?.into_iter().collect();
    for (name, needed) in NEEDED {
        if let Some(value) = settings.get(name).filter(|value| *value != needed) {
            return Err(blocked(&format!("{name} is {value}"), format!("set it to {needed}")));
        }
    }
    if let Some(grant) = rights::missing_for_log(server, connection).await? {
        return Err(blocked("the agent may not read it", format!("let an administrator run {grant}")));
    }

    let status: Option<Row> = connection.query_first(show_end(server.engine, connection)).await.map_err(failed)?;
    let is_listed = |list: &String| list.split(',').any(|name| name == server.database());
    match status.as_ref().map(super::texts_of).as_deref() {
        Some([_, _, only, ignored, ..]) if (only.is_empty() && !is_listed(ignored)) || is_listed(only) => Ok(()),
        _ => Err(blocked("it leaves out this database", "change binlog-do-db or binlog-ignore-db".to_owned())),
    }
}
