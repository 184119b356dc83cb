//! What has no safe form, with the reason and what to do instead; and what a directive accepts as written.

use crate::rules::mysql::text::Reader;
use crate::rules::rule::Planned;
use crate::wording::{Refused, refusal, statements};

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

pub(crate) fn not_understood(reader: &Reader<'_>) -> Planned {
    let words: Vec<&str> = reader.text().split_whitespace().take(4).collect();
    Err(refusal!(UnknownStatement(words.join(" "))))
}

/// By the first words of the statement.
pub(crate) fn other(reader: &Reader<'_>) -> Option<Planned> {
    let words: Vec<String> = reader.rest.iter().take(2).map(|token| token.value.to_uppercase()).collect();
    let begins = |head: &str| {
        head.split(' ').zip(&words).all(|(head, word)| head == word) && head.split(' ').count() <= words.len()
    };
    statements::refusal(statements::MYSQL, begins).map(Err)
}

fn of_server(reader: &Reader<'_>, verb: &str) -> Option<Planned> {
    statements::of_server(verb, |word| reader.is_word(word)).map(Err)
}

pub(crate) fn other_created(reader: &Reader<'_>) -> Option<Planned> {
    let mut reader = *reader;
    reader.words(&["or", "replace"]);
    if reader.is_word("table") {
        return Some(Err(Refused::ReplaceTable));
    }
    of_server(&reader, "CREATE")
}

pub(crate) fn other_dropped(reader: &Reader<'_>) -> Option<Planned> {
    of_server(reader, "DROP")
}

pub(crate) fn other_altered(reader: &Reader<'_>) -> Option<Planned> {
    for word in ["event", "procedure", "function", "sequence"] {
        if reader.find(&[word]).is_some() {
            return Some(Err(refusal!(AlterRoutine(word.to_uppercase()))));
        }
    }
    of_server(reader, "ALTER")
}
