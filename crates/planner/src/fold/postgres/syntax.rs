//! Reads and writes text that is no statement of the file: definitions as the server prints them, bodies of functions, and directives.

use crate::fold::postgres::name::Name;
use crate::script::{self, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::postgres::{self as sql, Expression};
use lockstep_sql::token::{Reader, Token, tokens};
use std::fmt::Display;

/// The tokens of a text.
pub(crate) fn lex(text: &str) -> Vec<Token> {
    tokens(Engine::Postgres, text)
}

/// The one statement that a text is.
pub(crate) fn statement(text: &str) -> Option<ScriptStatement> {
    let mut statements = script::parse(Engine::Postgres, text).ok()?.statements;
    statements.pop().filter(|_| statements.is_empty())
}

/// The expression that a text is.
pub(crate) fn expression(text: &str) -> Option<Expression> {
    sql::parse_expression(text).ok()
}

/// The value of a string in plain quotes.
pub(crate) fn string(token: &Token) -> Option<String> {
    token.text.starts_with('\'').then(|| lockstep_sql::unquoted(&token.text))
}

/// Takes a name that may have a schema.
pub(crate) fn full_name(reader: &mut Reader<'_>) -> Option<Name> {
    let first = reader.name()?;
    Some(if reader.symbol(".") {
        Name::new(&first, &reader.name()?)
    } else {
        Name::new(sql::DEFAULT_SCHEMA, &first)
    })
}

/// True for `column IS NULL`.
pub(crate) fn tests_for_null(condition: &str, column: &str) -> bool {
    matches!(&lex(condition)[..], [name, is, null] if name.names(column) && is.is_word("is") && null.is_word("null"))
}

/// ` KEYWORD value`, or nothing without a value.
pub(crate) fn clause(keyword: &str, value: Option<impl Display>) -> String {
    value.map(|value| format!(" {keyword} {value}")).unwrap_or_default()
}

/// A text as a statement writes it.
pub(crate) fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Postgres, text)
}
