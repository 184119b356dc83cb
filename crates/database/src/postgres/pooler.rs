//! Recognises a pooler that gives a session's statements to whichever server connection is free (pool mode `transaction` or
//! `statement`). There a lock or a setting of a session is another's a moment later.

use super::connect::{Server, meaning};
use crate::error::Error;
use std::time::Duration;
use tokio_postgres::{Client, SimpleQueryMessage};

/// No server lets a session wait because another one has begun a transaction.
const ANSWER_MAX: Duration = Duration::from_secs(5);

const REMEDY: &str =
    "connect the agent to the server itself, or through a pool of its own with pool_mode = session";

/// Refuses a connection whose server process changes. Leaves nothing behind in the sessions of others.
///
/// # Errors
///
/// [`Error::Pooled`]; those of the connection.
pub(super) async fn check(server: &Server) -> Result<(), Error> {
    let (one, other) = (server.connect_plain().await?, server.connect_plain().await?);
    let first = process(server, &one).await?;
    // A pooler that takes turns shows here, one that takes the last connection again below: the other session has it.
    let second = process(server, &one).await?;
    let begun = other.batch_execute("BEGIN").await;
    let third = tokio::time::timeout(ANSWER_MAX, process(server, &one)).await;
    let _ = other.batch_execute("ROLLBACK").await;
    let reason = match third {
        _ if begun.is_err() => "it refuses transactions",
        Err(_) => "a session waits for another's transaction",
        Ok(third) => {
            if first == second && second == third? {
                return Ok(());
            }
            "the server process of a session changes"
        }
    };
    Err(Error::Pooled { database: server.place.clone(), reason: reason.to_owned(), remedy: REMEDY })
}

/// As text: a pooler may lose prepared statements, too.
async fn process(server: &Server, client: &Client) -> Result<String, Error> {
    let sql = "SELECT pg_catalog.pg_backend_pid()";
    let answer = client.simple_query(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    let row = answer.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0),
        _ => None,
    });
    Ok(row.unwrap_or_default().to_owned())
}
