//! CREATE TABLE: nobody uses it yet.

use crate::rules::reader::Lexeme;
use crate::rules::sqlite::dialect::{self, named, touched};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::definition::read_table;
use crate::rules::sqlite::text::Reader;

/// `CREATE TABLE [IF NOT EXISTS] name (...)`.
pub(crate) fn plan(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    if reader.word("as") {
        return Err(Refused::CreateTableAs);
    }
    let body = reader.bracketed().ok_or(Unreadable)?;
    let table = read_table(body, reader.rest).ok_or(Unreadable)?;
    added(rule, &name, table, if_not_exists)
}

/// `CREATE VIRTUAL TABLE [IF NOT EXISTS] name USING module (...)`.
pub(crate) fn plan_virtual(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    let mut table = Table::default();
    table.options.insert("virtual".to_owned(), rule.statement.sql.clone());
    added(rule, &name, table, if_not_exists)
}

fn added(rule: &mut Rule<'_>, name: &str, table: Table, if_not_exists: bool) -> Planned {
    if if_not_exists && named(&rule.catalog.schema.tables, name).is_some() {
        return Ok(nothing_at_all(hazard!(TableKept(name))));
    }
    if dialect::is_taken(rule.catalog, name) {
        return Err(refusal!(TableNameTaken(name)));
    }
    let mut touches = touched(rule.catalog, &tokens(&rule.statement.sql));
    touches.push(name.to_owned());
    let (create, drop) = (surely(&rule.statement.sql, if_not_exists), format!("DROP TABLE {}", quote(name)));
    let draft = step(format!("create {name}"), Phase::Expand, create, drop).creates(name);
    rule.catalog.create_table(name, table);
    Ok(drafts(vec![draft.why("Nobody uses a table that is not there yet.")], touches))
}

/// Without IF NOT EXISTS: a revert must know that the table is the step's own.
pub(crate) fn surely(sql: &str, if_not_exists: bool) -> String {
    if !if_not_exists {
        return sql.to_owned();
    }
    let mut tokens = tokens(sql);
    if let Some(position) = tokens.iter().position(|token| token.is_word("if")) {
        tokens.drain(position..position + 3);
    }
    render(&tokens)
}
