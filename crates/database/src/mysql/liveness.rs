//! Whether the server is working for the agent, as another connection sees it.

use super::Mysql;
use super::claim::job_lock;
use super::connect::meaning;
use crate::error::Error;
use lockstep_core::Version;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;

/// Asks on a new connection, since the kept one may be dead too; or on the kept one, if the server admits no more.
pub(super) async fn is_working(database: &Mysql, version: Option<Version>) -> Result<bool, Error> {
    let place = &database.server.place;
    if let Ok(mut connection) = database.server.connect_plain().await {
        let answer = ask(place, &mut connection, version).await;
        // The server would log a connection that is only dropped as aborted.
        let _ = connection.disconnect().await;
        return answer;
    }
    let mut kept = database.reader.lock().await;
    let mut connection = database.take_reader(&mut kept).await?;
    let answer = ask(place, &mut connection, version).await;
    *kept = Some(connection);
    answer
}

/// A job's session may be between two statements, or show the definer of a trigger as its user. Of other sessions only a long statement counts: readings are taken all the time.
/// MySQL counts the ticks of the clock, so that a statement of one millisecond can be one second old.
async fn ask(place: &str, connection: &mut Conn, version: Option<Version>) -> Result<bool, Error> {
    let job = version.map_or("NULL".to_owned(), |version| format!("IS_USED_LOCK({})", job_lock(version)));
    let sql = format!(
        "SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST
         WHERE DB = DATABASE() AND ID <> CONNECTION_ID()
             AND IF(ID = {job}, COMMAND <> 'Sleep' OR TIME < 5,
                 LOCATE(CONCAT(USER, '@'), USER()) = 1 AND COMMAND <> 'Sleep' AND TIME >= 2)"
    );
    let found: Option<bool> = connection
        .query_first(sql)
        .await
        .map_err(|error| meaning(place, "looking for the agent's sessions", &error))?;
    Ok(found == Some(true))
}
