//! Statements and clauses whose effect is not known, with the reason and what to do instead.

use crate::wording::{Refused, refusal, statements};
use lockstep_sql::mysql::clause::{Feature, Unsupported};
use lockstep_sql::mysql::{self as syntax, UnsupportedStatement, text};
use lockstep_sql::token::{Reader, beginning};

/// The statement `sql` cannot be read.
pub(super) fn syntax_error(error: syntax::Error, sql: &str) -> Refused {
    match error {
        syntax::Error::Unexpected => not_understood(sql),
        syntax::Error::Clause(unsupported) => clause(&unsupported),
        syntax::Error::NamesDatabase { database, name } => refusal!(NamesDatabase { database, table: name }),
    }
}

/// The statement `sql` has no rule.
pub(crate) fn statement(statement: &UnsupportedStatement, sql: &str) -> Refused {
    let listed = match statement {
        UnsupportedStatement::Temporary => Some(refusal!(Temporary { kind: "table" })),
        UnsupportedStatement::ReplaceTable => Some(Refused::ReplaceTable),
        UnsupportedStatement::AlterObject(kind) => {
            Some(refusal!(AlterRoutine { kind: kind.name().to_uppercase() }))
        }
        UnsupportedStatement::OtherObject { verb, kind } => {
            statements::of_server(verb, |word| word.eq_ignore_ascii_case(kind))
        }
        UnsupportedStatement::Other { first_words } => {
            statements::refusal(statements::MYSQL, |head| Reader::new(first_words).is_word(head))
        }
    };
    listed.unwrap_or_else(|| not_understood(sql))
}

/// A clause of ALTER TABLE or CREATE TABLE without a rule.
pub(crate) fn clause(Unsupported { feature, text }: &Unsupported) -> Refused {
    match feature {
        Some(Feature::RowOrder) => Refused::OrderBy,
        Some(Feature::SystemVersioning) => refusal!(SystemVersioning { text }),
        Some(Feature::Tablespace) => refusal!(OfTheServer { what: format!("`{text}`") }),
        None => unknown_clause(text),
    }
}

/// The same, when there is nothing to say but its text.
pub(crate) fn unknown_clause(text: &str) -> Refused {
    refusal!(NotUnderstood { detail: format!("`{text}`") })
}

fn not_understood(sql: &str) -> Refused {
    refusal!(NotUnderstood { detail: beginning(&Reader::new(&text::tokens(sql)).text()) })
}
