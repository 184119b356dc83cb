//! The names that texts mention. Strings count too: they name sequences, and hold the bodies of functions.

use crate::catalog::postgres::outside_quotes;
use crate::name::bare;
use crate::rules::usage;
use lockstep_core::Engine;
use lockstep_sql::token::opened;
use lockstep_sql::{Kind, postgres};
use std::collections::{BTreeMap, BTreeSet};

/// All words of some statements.
#[derive(Default)]
pub(super) struct Words {
    pub(super) words: BTreeSet<String>,
    text: String,
    /// Each word with the word before it, where only a dot stands between them, and otherwise with an empty one.
    qualified: BTreeSet<(String, String)>,
    /// True when all columns of any table may be meant.
    pub(super) has_star: bool,
    /// The tables of which `name.*` means all columns, in lower case.
    starred: BTreeSet<String>,
}

impl Words {
    pub(super) fn of(texts: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let mut words = Self::default();
        texts.into_iter().for_each(|text| words.add(text.as_ref()));
        words
    }

    pub(super) fn add(&mut self, sql: &str) {
        let (mut previous, mut gap) = ("", String::new());
        for piece in sql.split_inclusive(is_between) {
            let word = piece.trim_end_matches(is_between);
            if !word.is_empty() {
                self.add_word(if gap == "." { previous } else { "" }, word);
                (previous, gap) = (word, String::new());
            }
            gap.push_str(piece[word.len()..].trim_matches('"'));
        }
        self.text.push_str(&sql.to_lowercase());
    }

    fn add_word(&mut self, qualifier: &str, word: &str) {
        // PostgreSQL cuts a long name, and the catalog has what is left.
        let qualifier = postgres::truncate(qualifier).to_lowercase();
        for word in [word, postgres::truncate(word)].map(str::to_lowercase) {
            self.qualified.insert((word.clone(), qualifier.clone()));
            self.words.insert(word);
        }
    }

    /// Adds the names of a statement that Lockstep has written: it quotes them all.
    pub(super) fn add_names(&mut self, engine: Engine, sql: &str) {
        let tokens = opened(engine, sql);
        for (at, name) in tokens.iter().enumerate().filter(|(_, token)| token.kind == Kind::Name) {
            let qualifier = match &tokens[..at] {
                [.., qualifier, dot] if dot.is_symbol(".") && qualifier.is_name() => &qualifier.value,
                _ => "",
            };
            self.add_word(qualifier, &name.value);
        }
    }

    /// Adds what a person has written, without its comments.
    pub(super) fn add_written(&mut self, engine: Engine, sql: &str) {
        let pieces = lockstep_sql::pieces(engine, sql);
        self.add(&String::from_iter(
            pieces.map(|piece| if piece.kind == Kind::Comment { " " } else { piece.text }),
        ));
        let code = opened(engine, sql);
        let starred = usage::starred_tables(&code);
        self.has_star |= starred.is_none() || usage::inserts_by_position(&code);
        self.starred.extend(starred.into_iter().flatten());
    }

    /// True when all columns of this table may be meant.
    pub(super) fn has_all_of(&self, table: &str) -> bool {
        self.has_star || self.starred.contains(&bare(table).to_lowercase())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        let name = name.to_lowercase();
        if name.contains(is_between) { self.text.contains(&name) } else { self.words.contains(&name) }
    }

    /// As [`Self::has`], for a name as the catalog has it.
    pub(super) fn mentions(&self, name: &str) -> bool {
        self.has(bare(name))
    }

    /// As [`Self::mentions`], unless the name always stands behind another schema than the table's.
    pub(super) fn mentions_table(&self, table: &str) -> bool {
        let (schema, name) = (prefix(table).trim_matches(['.', '"']).to_lowercase(), bare(table).to_lowercase());
        let is_one_word = !table[prefix(table).len()..].trim_matches('"').contains(is_between);
        if schema.is_empty() || schema.contains(is_between) || !is_one_word {
            return self.has(&name);
        }
        [schema, String::new()].into_iter().any(|qualifier| self.qualified.contains(&(name.clone(), qualifier)))
    }
}

/// Items by their names in the catalog, so that a statement is compared with few of them.
pub(super) struct NameIndex<'a, T> {
    by_first_word: BTreeMap<String, Vec<(&'a str, T)>>,
}

impl<'a, T> NameIndex<'a, T> {
    pub(super) fn of(items: impl IntoIterator<Item = (&'a str, T)>) -> Self {
        let mut by_first_word: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (name, item) in items {
            let first_word = bare(name).split(is_between).find(|word| !word.is_empty()).unwrap_or_default();
            by_first_word.entry(first_word.to_lowercase()).or_default().push((name, item));
        }
        Self { by_first_word }
    }

    /// The items whose names the words mention.
    pub(super) fn mentioned(&self, words: &Words) -> Vec<&T> {
        let keys = words.words.iter().map(String::as_str).chain([""]);
        let candidates = keys.filter_map(|word| self.by_first_word.get(word)).flatten();
        candidates.filter(|(name, _)| words.mentions(name)).map(|(_, item)| item).collect()
    }
}

fn is_between(character: char) -> bool {
    !(character.is_alphanumeric() || character == '_' || character == '$')
}

/// The namespace of a name with its dot, if it has one.
pub(super) fn prefix(name: &str) -> &str {
    outside_quotes(name, ".").map_or("", |dot| &name[..=dot])
}
