//! Tables whose engine cannot roll back (MyISAM, Aria, MEMORY). A statement that writes there keeps its effect when its
//! transaction fails, and would have it twice when it is run again.

use super::connect::meaning;
use super::sql::{quote, tokens};
use super::statement::is_transactional;
use crate::error::{Error, beginning};
use lockstep_core::Engine;
use lockstep_sql::Piece;
use lockstep_sql::guard::Form;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use std::collections::BTreeSet;

const TABLES: &str = "SELECT LOWER(t.TABLE_NAME), t.TABLE_NAME FROM information_schema.TABLES t
    JOIN information_schema.ENGINES e ON e.ENGINE = t.ENGINE
    WHERE t.TABLE_SCHEMA = DATABASE() AND t.TABLE_TYPE = 'BASE TABLE' AND COALESCE(e.TRANSACTIONS, 'NO') <> 'YES'";

/// What runs with a statement that names a table or calls a function.
const BODIES: &str = "SELECT LOWER(EVENT_OBJECT_TABLE), ACTION_STATEMENT FROM information_schema.TRIGGERS
        WHERE EVENT_OBJECT_SCHEMA = DATABASE()
    UNION ALL SELECT LOWER(ROUTINE_NAME), COALESCE(ROUTINE_DEFINITION, '') FROM information_schema.ROUTINES
        WHERE ROUTINE_SCHEMA = DATABASE()";

/// Refuses the first statement that writes to such a table, itself or through triggers and functions.
///
/// # Errors
///
/// [`Error::InvalidAction`], with what to do instead.
pub(super) async fn check(
    place: &str,
    connection: &mut Conn,
    step: &str,
    statements: &[String],
) -> Result<(), Error> {
    let may_write = |sql: &String| is_transactional(sql) && Form::of(Engine::Mysql, sql) != Some(Form::Query);
    if !statements.iter().any(may_write) {
        return Ok(());
    }
    let failed = |error: mysql_async::Error| meaning(place, "looking for tables that cannot roll back", &error);
    let tables: Vec<(String, String)> = connection.query(TABLES).await.map_err(failed)?;
    if tables.is_empty() {
        return Ok(());
    }
    let bodies: Vec<(String, String)> = connection.query(BODIES).await.map_err(failed)?;
    for sql in statements.iter().filter(|sql| may_write(sql)) {
        let reached = reached(sql, &bodies);
        if let Some((_, table)) = tables.iter().find(|(name, _)| reached.contains(name)) {
            let table = quote(table);
            let reason = format!(
                "`{}` writes to {table}, whose engine cannot roll back, so that it could take effect twice; first run \
                 ALTER TABLE {table} ENGINE = InnoDB",
                beginning(sql)
            );
            return Err(Error::InvalidAction { step: step.to_owned(), reason });
        }
    }
    Ok(())
}

/// Names of everything that the statement may write to, in lower case, and of more.
fn reached(sql: &str, bodies: &[(String, String)]) -> BTreeSet<String> {
    let mut new: Vec<String> = written_or_called(&tokens(sql));
    let mut reached = BTreeSet::new();
    while let Some(name) = new.pop() {
        if reached.insert(name.clone()) {
            let run = bodies.iter().filter(|(of, _)| *of == name);
            new.extend(run.flat_map(|(_, body)| tokens(body).into_iter().filter_map(name_of).collect::<Vec<_>>()));
        }
    }
    reached
}

/// What stands before the values, the query or the condition, and each function.
fn written_or_called(tokens: &[Piece<'_>]) -> Vec<String> {
    const WRITING: [&str; 6] = ["insert", "replace", "update", "delete", "load", "with"];
    const ENDS: [&str; 5] = ["select", "values", "value", "set", "where"];
    let is = |token: &Piece<'_>, words: &[&str]| words.iter().any(|word| token.is_word(word));
    let writes = tokens.first().is_some_and(|first| is(first, &WRITING));
    let is_with = tokens.first().is_some_and(|first| first.is_word("with"));
    let end = tokens.iter().position(|token| !is_with && is(token, &ENDS)).unwrap_or(tokens.len());
    let written = tokens[..if writes { end } else { 0 }].iter().copied();
    let called = tokens.windows(2).filter(|pair| pair[1].text == "(").map(|pair| pair[0]);
    written.chain(called).filter_map(name_of).collect()
}

fn name_of(token: Piece<'_>) -> Option<String> {
    token.name().map(|name| name.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_only_read_is_not_reached() {
        let bodies = [
            ("users".to_owned(), "INSERT INTO log VALUES (1)".to_owned()),
            ("note".to_owned(), "BEGIN UPDATE `Notes` SET a = 1; RETURN 1; END".to_owned()),
        ];
        for (sql, table, wanted) in [
            ("UPDATE log SET a = 1", "log", true),
            ("INSERT INTO other SELECT * FROM log", "log", false),
            ("DELETE FROM other WHERE a IN (SELECT a FROM log)", "log", false),
            ("INSERT INTO `Users` (id) VALUES (1)", "log", true),
            ("SELECT note(1)", "notes", true),
            ("UPDATE other SET a = note(1)", "notes", true),
            ("SELECT * FROM log", "log", false),
        ] {
            assert_eq!(reached(sql, &bodies).contains(table), wanted, "{sql}");
        }
    }
}
