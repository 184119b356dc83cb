//! Sends a probe, and compares the answers of a copy and its twins.

use super::definition::relation_sql;
use super::probe::Probe;
use crate::is_interruption;
use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_database::plain::{Connection, Value};
use lockstep_sql::quote;
use std::collections::BTreeSet;

/// Of a value that is shown.
const VALUE_CHARS_MAX: usize = 40;

/// Each value as text.
pub(super) type Rows = Vec<Vec<Option<String>>>;

/// What a database makes of a probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// The table after it.
    Rows(Rows),
    /// The server's message.
    Rejected(String),
    /// It was left out, or the rows that it refers to could not be inserted. The probes of their own tables show why.
    NotSent,
}

/// The inner error is the server's message. The outer one ends the rehearsal.
pub(crate) fn rejection<T>(outcome: Result<T, Error>) -> Result<Result<T, String>, Error> {
    match outcome {
        Ok(value) => Ok(Ok(value)),
        Err(error) if is_interruption(&error) => Err(error),
        Err(
            Error::Statement { message, .. } | Error::Syntax { message, .. } | Error::ForeignKey { message, .. },
        ) => Ok(Err(message)),
        Err(Error::NoPermission { reason, .. }) => Ok(Err(reason)),
        Err(error) => Ok(Err(error.to_string())),
    }
}

/// A write, and the checks that would wait for its commit.
fn checked(engine: Engine, write: &str) -> String {
    if engine == Engine::Postgres { format!("{write}; SET CONSTRAINTS ALL IMMEDIATE") } else { write.to_owned() }
}

/// Writes, and rolls back unless the write `is_kept`.
pub(super) async fn attempt(
    connection: &Connection,
    engine: Engine,
    write: &str,
    is_kept: bool,
) -> Result<Result<(), String>, Error> {
    let end = if is_kept { "COMMIT" } else { "ROLLBACK" };
    rejection(connection.batch(&format!("BEGIN; {}; {end}", checked(engine, write))).await)
}

pub(super) fn select(engine: Engine, relation: &str, columns: &[String]) -> String {
    let cast = if engine == Engine::Postgres { "::text" } else { "" };
    // SQLite takes an unqualified unknown column for a string.
    let columns = Vec::from_iter(columns.iter().map(|column| format!("t.{}{cast}", quote(engine, column))));
    format!("SELECT {} FROM {} AS t", columns.join(", "), relation_sql(engine, relation))
}

pub(super) async fn read(connection: &Connection, query: &str) -> Result<Answer, Error> {
    let text = |value: Value| match value {
        Value::Null => None,
        Value::Integer(number) => Some(number.to_string()),
        Value::Real(number) => Some(number.to_string()),
        Value::Text(text) => Some(text),
    };
    Ok(match rejection(connection.query(query, &[]).await)? {
        Ok(rows) => Answer::Rows(rows.into_iter().map(|row| row.into_iter().map(text).collect()).collect()),
        Err(message) => Answer::Rejected(message),
    })
}

/// Sends a write, reads its table with `query`, and rolls back. A batch that fails rolls back by itself.
pub(super) async fn send(
    connection: &Connection,
    engine: Engine,
    probe: &Probe,
    query: &str,
) -> Result<Answer, Error> {
    let mut write = checked(engine, &probe.write);
    if probe.setup.is_empty() {
        write = format!("BEGIN; {write}");
    } else if rejection(connection.batch(&format!("BEGIN; {}", probe.setup.join("; "))).await)?.is_err() {
        return Ok(Answer::NotSent);
    }
    if let Err(message) = rejection(connection.batch(&write).await)? {
        return Ok(Answer::Rejected(message));
    }
    let answer = read(connection, query).await?;
    connection.batch("ROLLBACK").await?;
    Ok(answer)
}

/// The rows of the first twin, and the columns in which the others differ from it. `None`: they disagree on more than those columns,
/// for example because a key that a trigger has numbered means another row.
pub(super) fn agreed<'a>(mut answers: impl Iterator<Item = &'a Answer>) -> Option<(&'a Rows, BTreeSet<usize>)> {
    let Answer::Rows(first) = answers.next()? else { return None };
    let others = answers.map(|answer| match answer {
        Answer::Rows(rows) if rows.len() == first.len() => Some(rows),
        _ => None,
    });
    let others: Vec<&Rows> = others.collect::<Option<_>>()?;
    let unstable = BTreeSet::from_iter(others.iter().flat_map(|rows| differing_columns(first, rows)));
    let agrees =
        |rows: &&Rows| subtract(&without_columns(first, &unstable), &without_columns(rows, &unstable)).is_empty();
    others.iter().all(agrees).then_some((first, unstable))
}

/// The values of one column, in order.
pub(super) fn column(rows: &Rows, position: usize) -> Vec<&Option<String>> {
    let mut values = Vec::from_iter(rows.iter().map(|row| &row[position]));
    values.sort();
    values
}

/// The positions of the columns that have other values in `other`.
pub(super) fn differing_columns(rows: &Rows, other: &Rows) -> BTreeSet<usize> {
    let width = rows.iter().chain(other).next().map_or(0, Vec::len);
    (0..width).filter(|position| column(rows, *position) != column(other, *position)).collect()
}

/// The rows without these columns.
pub(super) fn without_columns(rows: &Rows, ignored: &BTreeSet<usize>) -> Rows {
    let cell =
        |(position, value): (usize, &Option<String>)| value.clone().filter(|_| !ignored.contains(&position));
    rows.iter().map(|row| row.iter().enumerate().map(cell).collect()).collect()
}

/// The rows that `other` lacks. Equal rows count each.
pub(super) fn subtract(rows: &Rows, other: &Rows) -> Rows {
    let mut rest = rows.clone();
    for row in other {
        if let Some(position) = rest.iter().position(|own| own == row) {
            rest.remove(position);
        }
    }
    rest
}

pub(super) fn row_count(count: usize) -> String {
    format!("{count} row{}", if count == 1 { "" } else { "s" })
}

/// Two sets of rows as a person reads them: their numbers, or else the values of the first column that differs.
pub(super) fn contrast(columns: &[String], expected: &Rows, found: &Rows) -> [String; 2] {
    if expected.len() != found.len() {
        return [expected.len(), found.len()].map(row_count);
    }
    let (expected, found) = (subtract(expected, found), subtract(found, expected));
    let position = differing_columns(&expected, &found).first().copied().unwrap_or_default();
    [expected, found].map(|rows| {
        let shown = |value: &str| format!("'{}'", lockstep_core::text::cut(value, VALUE_CHARS_MAX));
        let values = rows.iter().map(|row| row[position].as_deref().map_or_else(|| "NULL".to_owned(), shown));
        format!("{} = {}", columns[position], Vec::from_iter(values).join(", "))
    })
}
