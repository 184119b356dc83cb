//! What has no safe form, with the reason and what to do instead.

use crate::rules::mysql::prelude::*;
use crate::wording::statements;

/// A clause of ALTER TABLE or CREATE TABLE without a rule.
pub(crate) fn clause(text: &str) -> Refused {
    let tokens = text::tokens(text);
    let mut reader = Reader::new(&tokens);
    match reader.one_of(&["order by", "discard", "import"]) {
        Some("order by") => Refused::OrderBy,
        Some(_) => refusal!(OfTheServer(format!("`{text}`"))),
        None if reader.find(&["system versioning", "add period"]).is_some() => refusal!(SystemVersioning(text)),
        None => refusal!(NotUnderstood(format!("`{text}`"))),
    }
}

/// By the first words of the statement.
pub(crate) fn other(reader: Reader<'_>) -> Refused {
    statements::refusal(statements::MYSQL, |head| reader.is_word(head)).unwrap_or(Unreadable)
}

/// By what follows CREATE, ALTER or DROP.
pub(crate) fn of_server(reader: Reader<'_>, verb: &str) -> Planned {
    Err(statements::of_server(verb, |word| reader.is_word(word)).unwrap_or(Unreadable))
}
