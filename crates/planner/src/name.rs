//! Names in SQL: quoting, folding, and names of our own that fit the engine.

pub(crate) use lockstep_sql::name::{is_same, joined};

use lockstep_core::Engine;
use lockstep_sql::postgres;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;

/// The longest name that every engine takes as it is, in bytes (PostgreSQL: NAMEDATALEN - 1).
pub(crate) const BYTES_MAX: usize = postgres::NAME_BYTES_MAX;

/// The name, quoted so that it is taken as it is. PostgreSQL and SQLite.
#[must_use]
pub fn quote(name: &str) -> String {
    lockstep_sql::quote(Engine::Postgres, name)
}

/// Quoted names with commas between. PostgreSQL and SQLite.
pub(crate) fn quoted_list(names: &[String]) -> String {
    joined(names, ", ", |name| quote(name))
}

/// The name, quoted so that it is taken as it is. MariaDB and MySQL.
pub(crate) fn backquote(name: &str) -> String {
    lockstep_sql::quote(Engine::Mysql, name)
}

/// True when `written`, with or without quotes, means `name`.
pub(crate) fn same(written: &str, name: &str) -> bool {
    postgres::fold(written) == name
}

/// A name of our own for something that belongs to `parts`: readable as far as it fits, and never the same for two.
pub(crate) fn own(purpose: &str, parts: &[&str]) -> String {
    let plain = format!("lockstep_{purpose}_{}", parts.join("_"));
    let hash = Sha256::digest(parts.join("\0"));
    let hash: String = hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect();
    let end = plain.floor_char_boundary(BYTES_MAX - hash.len() - 1);
    format!("{}_{hash}", &plain[..end])
}

/// One of our own names ([`own`]), changed so that it comes after all usual names in the engine's order.
pub(crate) fn own_last(own: &str) -> String {
    if own.len() < BYTES_MAX {
        return format!("~{own}");
    }
    // Cut from the middle: the hash at the end tells two names apart.
    let hash = own.rfind('_').unwrap_or(0);
    format!("~{}{}", &own[..own.floor_char_boundary(hash - 1)], &own[hash..])
}

/// The same, before all usual names.
pub(crate) fn own_first(own: &str) -> String {
    own_last(own).replacen('~', "!", 1)
}

/// True for names that Lockstep gives to what keeps two columns or tables equal: `lockstep_sync_...`, `public."~lockstep_sync_..."`.
pub(crate) fn is_helper(name: &str) -> bool {
    bare(name).trim_start_matches(['~', '!']).starts_with("lockstep_")
}

/// Without its schema, its quotes and its arguments.
pub(crate) fn bare(name: &str) -> &str {
    let name = name.split('(').next().unwrap_or(name);
    name.rsplit('.').next().unwrap_or(name).trim_matches('"')
}

/// True for a letter, a digit or an underscore.
pub(crate) fn is_of_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Every run of letters, digits and underscores in a text, even within quotes and comments.
pub(crate) fn words_in(text: &str) -> Vec<&str> {
    text.split(|c| !is_of_word(c)).filter(|word| !word.is_empty()).collect()
}

/// The words of some files, which show the objects that they may be about.
#[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
pub struct Words(BTreeSet<String>);

impl Words {
    /// Also those within quotes and comments.
    pub fn of<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        Self(texts.into_iter().flat_map(words_in).map(str::to_lowercase).collect())
    }

    /// True when they include each word of the object's own name, in any case.
    #[must_use]
    pub fn may_name(&self, object: &str) -> bool {
        words_in(bare(object)).iter().all(|word| self.0.contains(&word.to_lowercase()))
    }
}

/// True when a text has the word, in any case, and not only as a part of a longer one.
pub(crate) fn has_word(text: &str, word: &str) -> bool {
    let (text, word) = (text.to_lowercase(), word.to_lowercase());
    let is_whole =
        |at: usize| !text[..at].ends_with(is_of_word) && !text[at + word.len()..].starts_with(is_of_word);
    text.match_indices(&word).any(|(at, _)| is_whole(at))
}

/// True when the word is in a list of words that are separated by white space.
pub(crate) fn is_listed(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// The first word of a statement, in lower case.
pub(crate) fn first_word(sql: &str) -> String {
    sql.split(|c| !is_of_word(c)).next().unwrap_or_default().to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::{BYTES_MAX, own, quote, same};

    #[test]
    fn quotes_are_doubled_and_names_are_folded_unless_quoted() {
        assert_eq!(quote("a\"b"), "\"a\"\"b\"");
        assert!(same("Users", "users") && same("\"Users\"", "Users") && !same("\"Users\"", "users"));
        assert!(same("\"a\"\"b\"", "a\"b"));
    }

    #[test]
    fn own_names_fit_and_differ() {
        let long = "ü".repeat(60);
        assert!(own("sync", &[&long, "a"]).len() <= BYTES_MAX);
        assert_ne!(own("sync", &[&long, "a"]), own("sync", &[&long, "b"]));
        assert_ne!(own("sync", &["a_b", "c"]), own("sync", &["a", "b_c"]));
    }
}
