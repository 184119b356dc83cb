//! The statements of SQLite, as types. The catalog keeps indexes, triggers and virtual tables as statements too.
//!
//! Each reader takes the tokens that it understands, and keeps in a field what only SQLite needs to understand: an expression, a
//! query, a body. [`parse`] fails if a token is left over. A token is dropped only where it cannot affect the result, and a comment
//! says so there.
//!
//! Deliberately absent: the catalog, and any decision on what is safe. Nothing here imports a rule.

pub(crate) mod column;
pub(crate) mod dml;
pub(crate) mod object;
pub(crate) mod references;
pub(crate) mod table;
pub(crate) mod text;

use self::dml::WriteRows;
use self::object::{CreateIndex, CreateTrigger, CreateView, Object, ObjectKind};
use self::table::{AlterTable, CreateTable};
use crate::tokens::{Reader, Token, verbatim};
use lockstep_core::Engine;

/// One statement.
pub(crate) enum Statement {
    CreateTable(CreateTable),
    CreateIndex(CreateIndex),
    CreateView(CreateView),
    CreateTrigger(CreateTrigger),
    AlterTable(AlterTable),
    Drop(Object),
    /// `INSERT`, `REPLACE`, `UPDATE` or `DELETE`.
    WriteRows(WriteRows),
    Pragma(Pragma),
    /// A statement that is only read far enough to name it in a refusal.
    Unsupported {
        first_words: Vec<Token>,
    },
}

/// `PRAGMA`. None is ever run, so its value is dropped.
pub(crate) struct Pragma {
    /// In lower case.
    pub(crate) name: String,
}

/// Reads one statement, without its semicolon. `None`: a token is missing, out of place or left over.
pub(crate) fn parse(sql: &str) -> Option<Statement> {
    let tokens = text::tokens(sql);
    let mut reader = Reader::new(&tokens);
    let unsupported = || Statement::Unsupported { first_words: tokens.iter().take(4).cloned().collect() };
    let statement =
        match reader.one_of(&["create temp", "create temporary", "create", "alter table", "drop", "pragma"]) {
            Some("create") => read_create(sql, &tokens, &mut reader)?,
            Some("alter table") => Statement::AlterTable(AlterTable::read(&mut reader)?),
            Some("drop") => Statement::Drop(read_drop(&mut reader)?),
            Some("pragma") => Statement::Pragma(read_pragma(&mut reader)?),
            None if WriteRows::begins(reader) => Statement::WriteRows(WriteRows::read(&mut reader)?),
            _ => return Some(unsupported()),
        };
    reader.is_empty().then_some(statement)
}

/// Reads what follows `CREATE`. `sql` and `tokens` are the whole statement.
fn read_create(sql: &str, tokens: &[Token], reader: &mut Reader<'_>) -> Option<Statement> {
    let modifier = reader.one_of(&["unique", "virtual"]);
    let kind = ObjectKind::read(reader)?;
    let before = &tokens[..tokens.len() - reader.rest.len()];
    let is_conditional = reader.word("if not exists");
    // A revert must know that the object is the step's own.
    let sql = if is_conditional { verbatim(&[before, reader.rest].concat()) } else { sql.to_owned() };
    let object = Object { kind, name: text::object_name(reader)?, is_conditional };
    Some(match (modifier, kind) {
        (None, ObjectKind::Table) => Statement::CreateTable(CreateTable::read(reader, object, sql)?),
        (Some("virtual"), ObjectKind::Table) => {
            Statement::CreateTable(CreateTable::read_virtual(reader, object, sql)?)
        }
        (None | Some("unique"), ObjectKind::Index) => {
            Statement::CreateIndex(CreateIndex::read(reader, object, modifier.is_some(), sql)?)
        }
        (None, ObjectKind::View) => Statement::CreateView(CreateView::read(reader, object, sql)?),
        (None, ObjectKind::Trigger) => Statement::CreateTrigger(CreateTrigger::read(reader, object, sql)?),
        _ => return None,
    })
}

fn read_drop(reader: &mut Reader<'_>) -> Option<Object> {
    let kind = ObjectKind::read(reader)?;
    let is_conditional = reader.word("if exists");
    Some(Object { kind, name: text::object_name(reader)?, is_conditional })
}

fn read_pragma(reader: &mut Reader<'_>) -> Option<Pragma> {
    let name = text::object_name(reader)?.to_lowercase();
    if reader.symbol("=") {
        column::read_value(reader)?;
    } else {
        reader.group();
    }
    Some(Pragma { name })
}

/// The table, if `sql` is a `DROP TABLE`.
pub(crate) fn dropped_table(sql: &str) -> Option<String> {
    let tokens = first_tokens(sql);
    let object = read_drop(&mut Reader::new(&tokens).after("drop")?)?;
    (object.kind == ObjectKind::Table).then_some(object.name)
}

/// The table, if `sql` is an `UPDATE` or a `DELETE`.
pub(crate) fn updated_or_emptied_table(sql: &str) -> Option<String> {
    let tokens = first_tokens(sql);
    let mut reader = Reader::new(&tokens);
    reader.one_of(&["update", "delete from"])?;
    dml::read_conflict_clause(&mut reader)?;
    text::object_name(&mut reader)
}

/// Enough tokens to tell what a statement is about. The rest, which may be long, is not read.
fn first_tokens(sql: &str) -> Vec<Token> {
    let pieces = lockstep_sql::tokens(Engine::Sqlite, sql).take(7);
    pieces.map(|piece| Token::new(Engine::Sqlite, piece.kind, piece.text)).collect()
}
