//! What has no safe form, with the reason and what to do instead; and what a directive accepts as written.

use crate::rules::mysql::prelude::*;
use crate::rules::mysql::text::Reader;
use crate::wording::statements;

/// A clause of ALTER TABLE or CREATE TABLE without a rule.
pub(crate) fn clause(text: &str) -> Refused {
    let lower = text.to_lowercase();
    if lower.starts_with("order by") || lower.ends_with("order by") {
        return Refused::OrderBy;
    }
    if lower.contains("system versioning") || lower.starts_with("add period") || lower.starts_with("with system") {
        return refusal!(SystemVersioning(text));
    }
    if lower.starts_with("discard") || lower.starts_with("import") {
        return refusal!(ServerFiles(text));
    }
    refusal!(UnknownClause(text))
}

/// By the first words of the statement.
pub(crate) fn other(reader: &Reader<'_>) -> Refused {
    let words: Vec<String> = reader.rest.iter().take(2).map(|token| token.value.to_uppercase()).collect();
    let begins = |head: &str| {
        head.split(' ').zip(&words).all(|(head, word)| head == word) && head.split(' ').count() <= words.len()
    };
    statements::refusal(statements::MYSQL, begins).unwrap_or(Unreadable)
}

pub(crate) fn of_server(reader: &Reader<'_>, verb: &str) -> Planned {
    Err(statements::of_server(verb, |word| reader.is_word(word)).unwrap_or(Unreadable))
}

pub(crate) fn other_created(reader: &Reader<'_>) -> Planned {
    let mut reader = *reader;
    reader.words(&["or", "replace"]);
    if reader.is_word("table") {
        return Err(Refused::ReplaceTable);
    }
    of_server(&reader, "CREATE")
}

pub(crate) fn other_altered(reader: &Reader<'_>) -> Planned {
    for word in ["event", "procedure", "function", "sequence"] {
        if reader.find(&[word]).is_some() {
            return Err(refusal!(AlterRoutine(word.to_uppercase())));
        }
    }
    of_server(reader, "ALTER")
}
