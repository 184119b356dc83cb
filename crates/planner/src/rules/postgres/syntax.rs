//! Reads text that is no statement of the file: definitions as the server prints them, bodies of functions, and directives.

use crate::rules::postgres::table_name::Name;
use crate::script::{self, Statement};
use crate::tokens::{Reader, Token, tokens};
use crate::wording::Refused;
use lockstep_core::Engine;
use lockstep_sql::postgres::{self as sql, Expression};

/// The tokens of a text.
pub(crate) fn lex(text: &str) -> Vec<Token> {
    tokens(Engine::Postgres, text)
}

/// The one statement that a text is.
pub(crate) fn statement(text: &str) -> Option<Statement> {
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

impl Reader<'_> {
    /// Takes a name that may have a schema.
    pub(crate) fn full_name(&mut self) -> Result<Name, Refused> {
        let first = self.name().ok_or(Refused::Unreadable)?;
        if self.symbol(".") {
            Ok(Name::new(&first, &self.name().ok_or(Refused::Unreadable)?))
        } else {
            Ok(Name::new(sql::DEFAULT_SCHEMA, &first))
        }
    }

    /// What is left as written, with the white space before it.
    pub(crate) fn tail(self) -> String {
        self.rest.iter().flat_map(|token| [&*token.gap, &token.text]).collect()
    }
}
