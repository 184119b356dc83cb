//! A trigger runs with the rights of its definer, so one that is created again must keep it. Definers differ from node to node, and no plan
//! names them: they are put in here.
//!
//! A `CREATE TRIGGER` without a definer gets that of the trigger with the same name and body, also if a step has dropped it: the table
//! `lockstep_definers` has a note of it. With `/* definer of trigger 0xNAME */` in its head, it gets that of another trigger.

use super::connect::{Server, code, meaning};
use super::ledger::MISSING;
use super::sql::{Token, canonical, literal, tokens, without_database};
use super::{printed, rights};
use crate::error::Error;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;

const MAKE: &str = "CREATE TABLE IF NOT EXISTS lockstep_definers (
        trigger_hash char(64) NOT NULL PRIMARY KEY,
        account varchar(400) NOT NULL
    ) ENGINE = InnoDB DEFAULT CHARSET = utf8mb4 COLLATE = utf8mb4_bin";

/// A `CREATE TRIGGER` that names no definer, or a `DROP TRIGGER`.
#[derive(Debug, PartialEq, Eq)]
struct Statement<'a> {
    /// What stands before the word `TRIGGER`.
    head: &'a str,
    name: String,
    /// `None` for a drop.
    body: Option<&'a str>,
}

impl<'a> Statement<'a> {
    fn of(sql: &'a str) -> Option<Self> {
        let all = tokens(sql);
        let tokens = super::statement::behind_set_statement(&all);
        let offset = |token: &Token<'_>| token.text().as_ptr() as usize - sql.as_ptr() as usize;
        let is_one_of = |token: &Token<'_>, words: &[&str]| words.iter().any(|word| token.is_word(word));
        let at = tokens.iter().position(|token| !is_one_of(token, &["create", "or", "replace", "drop"]))?;
        let word = tokens.get(at).filter(|token| token.is_word("trigger"))?;
        let name = match tokens[at + 1..].iter().find(|token| !is_one_of(token, &["if", "not", "exists"]))? {
            Token::Name(name) => lockstep_sql::unquoted(name),
            other => other.text().to_owned(),
        };
        Some(Self { head: &sql[..offset(word)], name, body: printed::body_of_trigger(sql) })
    }

    /// The name of the trigger whose definer it asks for, as SQL.
    fn model(&self) -> Option<String> {
        let (_, rest) = self.head.split_once("/* definer of trigger 0x")?;
        let digits: String = rest.chars().take_while(char::is_ascii_hexdigit).collect();
        Some(format!("CONVERT(X'{digits}' USING utf8mb4)"))
    }
}

/// Notes the definer of the trigger that the statement drops or replaces.
pub(super) async fn note(server: &Server, connection: &mut Conn, sql: &str) -> Result<(), Error> {
    let Some(Statement { name, .. }) = Statement::of(sql).filter(|one| !one.name.starts_with("lockstep_")) else {
        return Ok(());
    };
    let Some((account, body)) = existing(server, connection, &literal(&name)).await? else { return Ok(()) };
    let note =
        format!("REPLACE INTO lockstep_definers VALUES ({}, {})", hash(server, &name, &body), literal(&account));
    for sql in [MAKE, &note] {
        connection.query_drop(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    }
    Ok(())
}

/// The statement with the definer that its trigger must keep. Any other statement stays as it is.
///
/// # Errors
///
/// [`Error::NoPermission`] when the agent may not name that definer.
pub(super) async fn put_in(server: &Server, connection: &mut Conn, sql: &str) -> Result<String, Error> {
    let Some(statement) = Statement::of(sql) else { return Ok(sql.to_owned()) };
    let Some(account) = wanted(server, connection, &statement).await? else { return Ok(sql.to_owned()) };
    rights::check_definer(server, connection, &account).await?;
    let head = statement.head;
    Ok(format!("{head}DEFINER = {} {}", rights::grantee(&account), &sql[head.len()..]))
}

/// True for a `CREATE TRIGGER` whose name is taken. The server would say so too, but it first looks for the trigger in `FOLLOWS`.
pub(super) async fn is_created(server: &Server, connection: &mut Conn, sql: &str) -> Result<bool, Error> {
    let replaces = |one: &Statement<'_>| tokens(one.head).iter().any(|token| token.is_word("replace"));
    match Statement::of(sql).filter(|one| one.body.is_some() && !replaces(one)) {
        Some(one) => Ok(existing(server, connection, &literal(&one.name)).await?.is_some()),
        None => Ok(false),
    }
}

async fn wanted(
    server: &Server,
    connection: &mut Conn,
    statement: &Statement<'_>,
) -> Result<Option<String>, Error> {
    let Statement { name, body: Some(body), .. } = statement else { return Ok(None) };
    if let Some(model) = statement.model() {
        return Ok(existing(server, connection, &model).await?.map(|(account, _)| account));
    }
    let own = hash(server, name, body);
    let there = existing(server, connection, &literal(name)).await?;
    if let Some((account, _)) = there.filter(|(_, body)| hash(server, name, body) == own) {
        return Ok(Some(account));
    }
    let sql = format!("SELECT account FROM lockstep_definers WHERE trigger_hash = {own}");
    match connection.query_first(&sql).await {
        Err(error) if code(&error) == Some(MISSING) => Ok(None),
        noted => noted.map_err(|error| meaning(&server.place, &sql, &error)),
    }
}

/// The definer and the body of a trigger. `name` is SQL.
async fn existing(server: &Server, connection: &mut Conn, name: &str) -> Result<Option<(String, String)>, Error> {
    let sql = format!(
        "SELECT TRIGGER_NAME, DEFINER, ACTION_STATEMENT FROM information_schema.TRIGGERS
         WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND CAST(TRIGGER_NAME AS BINARY) = CAST({name} AS BINARY)"
    );
    let found: Option<(String, String, String)> =
        connection.query_first(&sql).await.map_err(|error| meaning(&server.place, &sql, &error))?;
    let Some((name, account, listed)) = found else { return Ok(None) };
    Ok(Some((account, printed::trigger(server, connection, &name, listed).await?)))
}

/// SQL for what identifies a trigger, however its body is spelled.
fn hash(server: &Server, name: &str, body: &str) -> String {
    let body = without_database(&canonical(body), server.database());
    let text: String = format!("{name} {body}").bytes().map(|byte| format!("{byte:02X}")).collect();
    format!("SHA2(X'{text}', 256)")
}
