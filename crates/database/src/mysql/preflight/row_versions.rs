//! Answers most [`RowVersionCheck`]s from the table's columns. For the check's own query, MySQL opens every table of every database.

use crate::mysql::sql::quote;
use lockstep_sql::mysql::row_versions::RowVersionCheck;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};

/// How the name of an instantly dropped column begins. It stays in the table until that is rebuilt.
const DROPPED: &str = "!hidden!_dropped_";

/// True when `query` is such a check, and cannot find anything: each row version has added or dropped at least one column.
pub(super) async fn is_sure_to_pass(connection: &mut Conn, query: &str) -> bool {
    let Some(check) = RowVersionCheck::parse(query) else { return false };
    let versions_max = |column: Row| match column.get_opt::<String, _>(0) {
        Some(Ok(name)) if !name.starts_with(DROPPED) => 1,
        _ => 2,
    };
    // An earlier assertion has lowered the limit, and the server's default may be low too.
    if connection.query_drop(format!("SET SESSION sql_select_limit = {}", u64::MAX)).await.is_err() {
        return false;
    }
    let columns = format!("SHOW EXTENDED COLUMNS FROM {}", quote(check.table));
    let versions = connection.query_map(columns, versions_max).await;
    versions.is_ok_and(|versions| versions.iter().sum::<u32>() <= check.used_max)
}
