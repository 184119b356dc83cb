//! A trigger runs with the rights of its definer, so one that is created again must keep it. Definers differ from node to node, and no plan
//! names them: they are put in here.
//!
//! A `CREATE TRIGGER` without a definer gets that of the trigger with the same name and body, also if a step has dropped it: the table
//! `lockstep_definers` has a note of it. With `/* definer of trigger 0xNAME */` in its head, it gets that of another trigger; of several, the first
//! that exists.
//!
//! The same goes for the collation of the session that created a trigger, in which it reads its texts. No clause sets that, so it is put in as
//! a comment, and whoever sends the statement sets the session by it: see [`collation_setting`].

use super::connect::{Server, code, meaning};
use super::ledger::MISSING;
use super::sql::{canonical, literal, tokens, without_database};
use super::{portable, printed, rights};
use crate::error::Error;
use lockstep_sql::Piece;
use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;

const MODEL: &str = "/* definer of trigger 0x";

const COLLATION: &str = "/* collation ";

/// Undoes a [`collation_setting`].
pub(super) const OWN_COLLATION: &str = "SET NAMES utf8mb4";

const MAKE: &str = "CREATE TABLE IF NOT EXISTS lockstep_definers (
        trigger_hash char(64) NOT NULL PRIMARY KEY,
        account varchar(400) NOT NULL,
        collation_name varchar(64) NOT NULL
    ) ENGINE = InnoDB DEFAULT CHARSET = utf8mb4 COLLATE = utf8mb4_bin";

/// What a trigger has from the session that created it.
struct Origin {
    account: String,
    collation: String,
}

/// A `CREATE TRIGGER` that names no definer, or a `DROP TRIGGER`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct TriggerStatement<'a> {
    /// What stands before the word `TRIGGER`.
    head: &'a str,
    pub(super) name: String,
    /// The trigger in `FOLLOWS`.
    pub(super) follows: Option<String>,
    /// `None` for a drop.
    pub(super) body: Option<&'a str>,
}

impl<'a> TriggerStatement<'a> {
    pub(super) fn of(sql: &'a str) -> Option<Self> {
        let all = tokens(sql);
        let tokens = super::statement::behind_set_statement(&all);
        let offset = |token: &Piece<'_>| token.text.as_ptr() as usize - sql.as_ptr() as usize;
        let is_one_of = |token: &Piece<'_>, words: &[&str]| words.iter().any(|word| token.is_word(word));
        let at = tokens.iter().position(|token| !is_one_of(token, &["create", "or", "replace", "drop"]))?;
        let word = tokens.get(at).filter(|token| token.is_word("trigger"))?;
        let name_of = |token: &Piece<'_>| token.name().unwrap_or_else(|| token.text.to_owned());
        let name = name_of(tokens[at + 1..].iter().find(|token| !is_one_of(token, &["if", "not", "exists"]))?);
        let order = tokens.windows(4).find(|four| four[0].is_word("each") && four[1].is_word("row"));
        let follows = order.filter(|four| four[2].is_word("follows")).map(|four| name_of(&four[3]));
        Some(Self { head: &sql[..offset(word)], name, follows, body: printed::body_of_trigger(sql) })
    }

    /// The names of the triggers whose definer it asks for, as SQL.
    fn models(&self) -> Vec<String> {
        let name = |rest: &str| {
            let digits: String = rest.chars().take_while(char::is_ascii_hexdigit).collect();
            format!("CONVERT(X'{digits}' USING utf8mb4)")
        };
        self.head.split(MODEL).skip(1).map(name).collect()
    }
}

/// True for a `CREATE TRIGGER` that stands in for a trigger of the application, also once its definer is put in.
pub(super) fn creates_stand_in(sql: &str) -> bool {
    head(sql).contains(MODEL)
}

/// What must run right before a statement from [`put_in`], if anything.
pub(super) fn collation_setting(sql: &str) -> Option<String> {
    let (collation, _) = head(sql).split_once(COLLATION)?.1.split_once(" */ DEFINER = ")?;
    Some(format!("SET collation_connection = {}", literal(collation)))
}

/// What stands before the word `TRIGGER`; nothing in a statement without it.
fn head(sql: &str) -> &str {
    let word = tokens(sql).into_iter().find(|token| token.is_word("trigger"));
    word.map_or("", |word| &sql[..word.text.as_ptr() as usize - sql.as_ptr() as usize])
}

/// Notes the definer of the trigger that the statement drops or replaces.
pub(super) async fn note(server: &Server, connection: &mut Conn, sql: &str) -> Result<(), Error> {
    let Some(TriggerStatement { name, .. }) =
        TriggerStatement::of(sql).filter(|one| !one.name.starts_with("lockstep_"))
    else {
        return Ok(());
    };
    let Some((origin, body)) = existing(server, connection, &literal(&name)).await? else { return Ok(()) };
    let values = [hash(server, &name, &body), literal(&origin.account), literal(&origin.collation)];
    let note = format!("REPLACE INTO lockstep_definers VALUES ({})", values.join(", "));
    for sql in [MAKE, &note] {
        connection.query_drop(sql).await.map_err(|error| meaning(&server.place, sql, &error))?;
    }
    Ok(())
}

/// The statement with the definer and the collation that its trigger must keep. Any other statement stays as it is.
///
/// # Errors
///
/// [`Error::NoPermission`] when the agent may not name that definer.
pub(super) async fn put_in(server: &Server, connection: &mut Conn, sql: &str) -> Result<String, Error> {
    let Some(statement) = TriggerStatement::of(sql) else { return Ok(sql.to_owned()) };
    let Some(Origin { account, collation }) = wanted(server, connection, &statement).await? else {
        return Ok(sql.to_owned());
    };
    rights::check_definer(server, connection, &account).await?;
    let head = statement.head;
    Ok(format!("{head}{COLLATION}{collation} */ DEFINER = {} {}", rights::grantee(&account), &sql[head.len()..]))
}

/// True for a `CREATE TRIGGER` whose name is taken. The server would say so too, but it first looks for the trigger in `FOLLOWS`.
pub(super) async fn is_created(server: &Server, connection: &mut Conn, sql: &str) -> Result<bool, Error> {
    let replaces = |one: &TriggerStatement<'_>| tokens(one.head).iter().any(|token| token.is_word("replace"));
    match TriggerStatement::of(sql).filter(|one| one.body.is_some() && !replaces(one)) {
        Some(one) => Ok(existing(server, connection, &literal(&one.name)).await?.is_some()),
        None => Ok(false),
    }
}

async fn wanted(
    server: &Server,
    connection: &mut Conn,
    statement: &TriggerStatement<'_>,
) -> Result<Option<Origin>, Error> {
    let TriggerStatement { name, body: Some(body), .. } = statement else { return Ok(None) };
    for model in statement.models() {
        if let Some((origin, _)) = existing(server, connection, &model).await? {
            return Ok(Some(origin));
        }
    }
    let own = hash(server, name, body);
    let there = existing(server, connection, &literal(name)).await?;
    if let Some((origin, _)) = there.filter(|(_, body)| hash(server, name, body) == own) {
        return Ok(Some(origin));
    }
    let sql = format!("SELECT account, collation_name FROM lockstep_definers WHERE trigger_hash = {own}");
    match connection.query_first(&sql).await {
        Err(error) if code(&error) == Some(MISSING) => Ok(None),
        Err(error) => Err(meaning(&server.place, &sql, &error)),
        Ok(noted) => Ok(noted.map(|(account, collation)| Origin { account, collation })),
    }
}

/// The origin and the body of a trigger. `name` is SQL.
async fn existing(server: &Server, connection: &mut Conn, name: &str) -> Result<Option<(Origin, String)>, Error> {
    let sql = format!(
        "SELECT TRIGGER_NAME, DEFINER, COLLATION_CONNECTION, ACTION_STATEMENT FROM information_schema.TRIGGERS
         WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND CAST(TRIGGER_NAME AS BINARY) = CAST({name} AS BINARY)"
    );
    let found: Option<(String, String, String, String)> =
        connection.query_first(&sql).await.map_err(|error| meaning(&server.place, &sql, &error))?;
    let Some((name, account, collation, listed)) = found else { return Ok(None) };
    Ok(Some((Origin { account, collation }, printed::trigger(server, connection, &name, listed).await?)))
}

/// SQL for what identifies a trigger, however its body is spelled.
fn hash(server: &Server, name: &str, body: &str) -> String {
    let body = without_database(&canonical(body), server.database());
    format!("SHA2(X'{}', 256)", portable::hex(&format!("{name} {body}")))
}
