//! Keeps queries of every table out of the server's statement digests.
//!
//! The server has room for about 10,000 digests and never evicts one. Once they are taken, [`super::clients`] misses new statements.

use super::connect::code;
use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Row};

const TOO_MANY_PREPARED_STATEMENTS: u16 = 1461;

/// The first row of a query. It runs as a prepared statement if the server allows one, because that leaves no digest.
pub(super) async fn first_row_without_digest(
    connection: &mut Conn,
    sql: &str,
) -> mysql_async::Result<Option<Row>> {
    match connection.exec_first(sql, ()).await {
        Err(error) if code(&error) == Some(TOO_MANY_PREPARED_STATEMENTS) => connection.query_first(sql).await,
        row => row,
    }
}
