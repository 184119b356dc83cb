//! Texts from outside: what may be in them, and how the rest is shown.
//!
//! Names, reasons and descriptions end up in the terminals and logs of operators. A line break in a name forges a line there, and an
//! escape sequence does what it likes with the terminal. So callers are refused such texts, and texts of databases are escaped.
//!
//! A field's JSON name selects its rules. The fields are plain strings in the stored formats and in the client's API, so they cannot have
//! types of their own.

use crate::message::TextFlaw;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::fmt::Write as _;

/// Ends a sentence that stands alone. What follows, such as a server's error, is left out of a short screen. The API has each such text
/// as one string, so the details cannot be a field.
pub const DETAILS: &str = ". Details: ";

/// Fields whose texts may have several lines. All others, also those that are added later, are names and sentences.
const SEVERAL_LINES: [&str; 8] =
    ["description", "statements", "set", "copy", "select", "end", "only_where", "violations_query"];

/// Fields whose length another rule limits, with a better message.
const LIMITED_ELSEWHERE: [&str; 6] = ["reason", "now", "app", "instance", "needs", "understands"];

/// The longest name of a hold or a step, in bytes.
const NAME_BYTES_MAX: usize = crate::change::NAME_BYTES_MAX;

/// The longest text of one line, in bytes.
const LINE_BYTES_MAX: usize = 2_000;

/// The longest description, in bytes.
const DESCRIPTION_BYTES_MAX: usize = 10_000;

/// Comments within each other: PostgreSQL takes seconds for thousands of them, and cannot be interrupted while it holds locks.
const COMMENTS_WITHIN_MAX: usize = 100;

/// What is wrong with a text, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The field, e.g. `steps.0.name`.
    pub field: String,
    /// What is wrong with it, without repeating the text.
    pub problem: TextFlaw,
}

/// True for control characters, and for marks that change the order in which a terminal shows others.
#[must_use]
pub fn is_hidden(character: char) -> bool {
    let reorders = matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    character.is_control() || reorders || matches!(character, '\u{2028}' | '\u{2029}')
}

/// The first text of a value that callers may not give. SQL and descriptions may have line breaks and tabs; SQL may also hold texts that
/// are written from right to left.
///
/// # Panics
///
/// When the value does not serialise.
#[must_use]
pub fn problem(value: &impl Serialize) -> Option<Problem> {
    find("", "", &serde_json::to_value(value).expect("it serialises"))
}

fn find(path: &str, field: &str, value: &Value) -> Option<Problem> {
    let below = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
    match value {
        Value::String(text) => problem_of(field, text).map(|problem| Problem { field: path.to_owned(), problem }),
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(index, item)| find(&below(&index.to_string()), field, item))
        }
        Value::Object(fields) => fields.iter().find_map(|(name, value)| match problem_of("", name) {
            Some(problem) => Some(Problem { field: path.to_owned(), problem }),
            None => find(&below(name), name, value),
        }),
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}

fn problem_of(field: &str, text: &str) -> Option<TextFlaw> {
    let has_lines = SEVERAL_LINES.contains(&field);
    let is_allowed = |character: char| match has_lines {
        // A file that was written on Windows has both characters at the end of each line.
        true => !character.is_control() || matches!(character, '\n' | '\t' | '\r'),
        false => !is_hidden(character),
    };
    if let Some(found) = text.chars().find(|character| !is_allowed(*character)) {
        return Some(TextFlaw::ControlCharacter { code: found.into(), is_sql: has_lines });
    }
    if has_lines && comments_within(text) > COMMENTS_WITHIN_MAX {
        return Some(TextFlaw::NestedComments { depth_max: COMMENTS_WITHIN_MAX });
    }
    if field == "name" && text.starts_with('-') {
        return Some(TextFlaw::LeadingDash);
    }
    let bytes_max = match field {
        "hold" | "step" => NAME_BYTES_MAX,
        "description" => DESCRIPTION_BYTES_MAX,
        _ if has_lines || LIMITED_ELSEWHERE.contains(&field) => return None,
        _ => LINE_BYTES_MAX,
    };
    (text.len() > bytes_max).then_some(TextFlaw::TooLong { bytes: text.len(), bytes_max })
}

/// The first `chars_max` characters of a text, followed by `…` if there were more.
#[must_use]
pub fn cut(text: &str, chars_max: usize) -> String {
    match text.char_indices().nth(chars_max) {
        None => text.to_owned(),
        Some((end, _)) => format!("{}…", &text[..end]),
    }
}

/// How many `/*` are open at once, wherever they stand.
fn comments_within(text: &str) -> usize {
    let (mut open, mut most) = (0_usize, 0);
    let mut rest = text.as_bytes();
    while let [first, second, ..] = rest {
        let length = match (first, second) {
            (b'/', b'*') => {
                open += 1;
                most = most.max(open);
                2
            }
            (b'*', b'/') => {
                open = open.saturating_sub(1);
                2
            }
            _ => 1,
        };
        rest = &rest[length..];
    }
    most
}

/// The value with all hidden characters escaped ([`is_hidden`]); `None`: there are none. SQL and
/// descriptions keep their lines; in all other texts, line breaks and tabs become spaces.
///
/// # Errors
///
/// When the value cannot be read back from what it serialises to.
pub fn escaped<T: Serialize + DeserializeOwned>(value: &T) -> Result<Option<T>, serde_json::Error> {
    let mut escaped = serde_json::to_value(value)?;
    if escape_all("", &mut escaped) { serde_json::from_value(escaped).map(Some) } else { Ok(None) }
}

/// True when something was escaped.
fn escape_all(field: &str, value: &mut Value) -> bool {
    match value {
        Value::String(text) => {
            let escaped = escape(text, SEVERAL_LINES.contains(&field));
            escaped.map(|escaped| *text = escaped).is_some()
        }
        Value::Array(items) => items.iter_mut().fold(false, |found, item| escape_all(field, item) | found),
        Value::Object(fields) => {
            let has_hidden_names = fields.keys().any(|name| name.contains(is_hidden));
            if has_hidden_names {
                let renamed = std::mem::take(fields).into_iter();
                *fields = renamed.map(|(name, value)| (escape(&name, false).unwrap_or(name), value)).collect();
            }
            fields.iter_mut().fold(has_hidden_names, |found, (name, value)| escape_all(name, value) | found)
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

/// The text as [`escaped`] has it; `None`: there is nothing to escape.
#[must_use]
pub fn escape(text: &str, keeps_lines: bool) -> Option<String> {
    let stays = |character: char| keeps_lines && matches!(character, '\n' | '\t');
    if !text.contains(|character| is_hidden(character) && !stays(character)) {
        return None;
    }
    let mut escaped = String::with_capacity(text.len() + 8);
    for character in text.replace("\r\n", "\n").chars() {
        match character {
            '\n' | '\t' if !keeps_lines => escaped.push(' '),
            hidden if is_hidden(hidden) && !stays(hidden) => {
                let _ = write!(escaped, "\\u{{{:x}}}", u32::from(hidden));
            }
            shown => escaped.push(shown),
        }
    }
    Some(escaped)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn what_a_terminal_does_not_show_is_escaped() {
        for (text, line, lines) in [
            ("shop", None, None),
            ("Größe 寸法 🦀", None, None),
            ("a\nb\tc", Some("a b c"), None),
            ("a\r\nb", Some("a b"), Some("a\nb")),
            ("\u{1b}[2J", Some("\\u{1b}[2J"), Some("\\u{1b}[2J")),
            ("\u{9b}2J\u{7f}", Some("\\u{9b}2J\\u{7f}"), Some("\\u{9b}2J\\u{7f}")),
            ("a\u{202e}b", Some("a\\u{202e}b"), Some("a\\u{202e}b")),
        ] {
            assert_eq!((escape(text, false).as_deref(), escape(text, true).as_deref()), (line, lines), "{text:?}");
        }
    }

    #[test]
    fn a_text_is_cut_between_characters_and_only_if_it_is_too_long() {
        assert_eq!(["", "üüü", "üüüü"].map(|text| cut(text, 3)), ["", "üüü", "üüü…"]);
    }

    #[test]
    fn comments_lie_within_each_other_only_so_deep() {
        let sql = |depth: usize| format!("SELECT 1 {}{}", "/* a ".repeat(depth), "*/".repeat(depth));
        assert_eq!(problem_of("statements", &sql(COMMENTS_WITHIN_MAX)), None);
        assert_eq!(problem_of("statements", &"/* a */".repeat(1_000)), None);
        assert!(problem_of("violations_query", &sql(COMMENTS_WITHIN_MAX + 1)).is_some());
    }

    #[test]
    fn names_of_a_map_are_texts_too() {
        let map: BTreeMap<String, Vec<String>> = [("a\u{1b}".to_owned(), vec!["b\u{7}".to_owned()])].into();
        assert!(problem(&map).is_some());
        let expected: BTreeMap<String, Vec<String>> = [("a\\u{1b}".to_owned(), vec!["b\\u{7}".to_owned()])].into();
        assert_eq!(escaped(&map).unwrap(), Some(expected));
    }
}
