//! The variants of a statement: each has one clause or token more, less or different.

use super::vocabulary::{self, Family, Place};
use lockstep_core::Engine;
use lockstep_sql::Kind;
use std::fmt;
use std::ops::Range;

/// A word that no grammar has.
const NONSENSE: &str = "FROBNICATE";

pub(super) struct Mutation {
    pub(super) sql: String,
    /// The tokens before the change, in upper case and with a space between any two. So are the next three fields.
    pub(super) before: String,
    pub(super) removed: String,
    pub(super) added: String,
    pub(super) after: String,
    /// Equal for variants that make the same change in the same kind of statement.
    pub(super) change: String,
    /// The keyword and the kind of token before the change.
    pub(super) place: String,
}

impl fmt::Display for Mutation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "-[{}] +[{}] after {}", self.removed, self.added, self.before)
    }
}

struct Token {
    kind: Kind,
    /// In upper case.
    text: String,
    bytes: Range<usize>,
    /// Brackets that are open around it.
    depth: usize,
    /// A word that is written in upper case, as the goldens write keywords.
    is_keyword: bool,
}

struct Statement<'a> {
    sql: &'a str,
    tokens: Vec<Token>,
}

/// The variants that have a clause of the vocabulary more, less or different.
pub(super) fn of_clauses(engine: Engine, sql: &str) -> Vec<Mutation> {
    let statement = Statement::read(engine, sql);
    let families = vocabulary::of(engine).iter().filter(|family| statement.is_of(family));
    families.flat_map(|family| statement.vary_clauses(family)).collect()
}

/// The variants that differ in one of the first `tokens_max` tokens.
pub(super) fn of_tokens(engine: Engine, sql: &str, tokens_max: usize) -> Vec<Mutation> {
    let statement = Statement::read(engine, sql);
    (0..statement.tokens.len().min(tokens_max)).flat_map(|at| statement.vary_token(at)).collect()
}

impl<'a> Statement<'a> {
    fn read(engine: Engine, sql: &'a str) -> Self {
        let (mut tokens, mut start, mut depth) = (Vec::new(), 0, 0);
        for piece in lockstep_sql::pieces(engine, sql) {
            let bytes = start..start + piece.text.len();
            start = bytes.end;
            if matches!(piece.kind, Kind::Blank | Kind::Comment) {
                continue;
            }
            let text = piece.text.to_uppercase();
            depth -= usize::from(text == ")");
            let is_keyword = piece.kind == Kind::Word && text == piece.text;
            tokens.push(Token { kind: piece.kind, text, bytes, depth, is_keyword });
            depth += usize::from(piece.text == "(");
        }
        Self { sql, tokens }
    }

    fn text(&self, tokens: Range<usize>) -> String {
        self.tokens[tokens].iter().map(|token| token.text.as_str()).collect::<Vec<_>>().join(" ")
    }

    /// Where the words of a phrase stand.
    fn find(&self, phrase: &str) -> Vec<Range<usize>> {
        let words: Vec<&str> = phrase.split(' ').collect();
        let is_phrase = |tokens: &[Token]| {
            tokens.iter().zip(&words).all(|(token, word)| token.text.eq_ignore_ascii_case(word))
        };
        let starts = self.tokens.windows(words.len()).enumerate().filter(|(_, tokens)| is_phrase(tokens));
        starts.map(|(start, _)| start..start + words.len()).collect()
    }

    fn is_of(&self, family: &Family) -> bool {
        family.statements.iter().any(|head| self.find(head).first().is_some_and(|found| found.start == 0))
    }

    /// The positions at which a clause can be put.
    fn positions(&self, place: &Place) -> Vec<usize> {
        let ends_of = |phrases: &[&str]| {
            phrases.iter().flat_map(|phrase| self.find(phrase)).map(|found| found.end).collect::<Vec<_>>()
        };
        let end_of_item = |start: usize| {
            let depth = self.tokens[start - 1].depth;
            let ends = |token: &Token| token.depth < depth || (token.depth == depth && token.text == ",");
            self.tokens[start..].iter().position(ends).map_or(self.tokens.len(), |length| start + length)
        };
        match place {
            Place::After(phrases) => ends_of(phrases),
            Place::EndOf(phrases) => ends_of(phrases).into_iter().map(end_of_item).collect(),
            Place::End => vec![self.tokens.len()],
        }
    }

    /// Removes and replaces the clause of the family that the statement has. If it has none, adds each.
    fn vary_clauses(&self, family: &Family) -> Vec<Mutation> {
        let mut variants = Vec::new();
        for clause in family.clauses {
            for found in self.find(clause) {
                let others = family.clauses.iter().filter(|other| *other != clause).chain([&""]);
                variants.extend(others.map(|other| self.replace(found.clone(), other, other)));
            }
        }
        if variants.is_empty() {
            for at in self.positions(&family.place) {
                variants.extend(family.clauses.iter().map(|clause| self.replace(at..at, clause, clause)));
            }
        }
        variants
    }

    /// Puts nonsense after a token, removes it, and replaces it with another of its kind. Brackets go with what they hold.
    fn vary_token(&self, at: usize) -> Vec<Mutation> {
        let token = &self.tokens[at];
        let written = &self.sql[token.bytes.clone()];
        let mut variants = vec![self.replace(at + 1..at + 1, NONSENSE, NONSENSE)];
        let other = match token.kind {
            Kind::Word if token.is_keyword => NONSENSE.to_owned(),
            Kind::Word => format!("{written}_2"),
            Kind::Number => format!("1{written}"),
            Kind::Name | Kind::Text => {
                let (content, quote) = written.split_at(written.len() - 1);
                format!("{content}2{quote}")
            }
            _ if written == "(" => {
                let length = self.tokens[at + 1..].iter().position(|later| later.depth == token.depth).unwrap();
                variants.push(self.replace(at..at + length + 2, "", ""));
                return variants;
            }
            _ if written == ")" => return variants,
            _ => NONSENSE.to_owned(),
        };
        variants.extend([self.replace(at..at + 1, "", ""), self.replace(at..at + 1, &other, "another")]);
        variants
    }

    /// The variant with `added` in the place of some tokens. `change` stands for `added` in [`Mutation::change`].
    fn replace(&self, tokens: Range<usize>, added: &str, change: &str) -> Mutation {
        let start = if tokens.is_empty() {
            self.tokens[tokens.start - 1].bytes.end
        } else {
            self.tokens[tokens.start].bytes.start
        };
        let end = if tokens.is_empty() { start } else { self.tokens[tokens.end - 1].bytes.end };
        // Only an insertion needs spaces: elsewhere they could be all that changes a step which runs as written.
        let space = if tokens.is_empty() { " " } else { "" };
        let needs_space = tokens.is_empty() && self.sql[end..].starts_with(|next: char| next.is_alphanumeric());
        let sql =
            [&self.sql[..start], space, added, if needs_space { " " } else { "" }, &self.sql[end..]].concat();

        let shape = |token: &'_ Token| match token.kind {
            _ if token.is_keyword => token.text.clone(),
            Kind::Symbol => token.text.clone(),
            Kind::Word | Kind::Name => "name".to_owned(),
            _ => "value".to_owned(),
        };
        let shapes = |range: Range<usize>| self.tokens[range].iter().map(shape).collect::<Vec<_>>().join(" ");
        let head = shapes(0..2.min(self.tokens.len()));
        let keyword =
            self.tokens[..tokens.start].iter().rfind(|token| token.is_keyword).map(shape).unwrap_or_default();
        let near = shapes(tokens.start.saturating_sub(1)..tokens.start);
        Mutation {
            sql,
            change: format!("{head}: {} to {change}", shapes(tokens.start..tokens.end.min(tokens.start + 3))),
            place: format!("{keyword} {near}"),
            before: self.text(0..tokens.start),
            after: self.text(tokens.end..self.tokens.len()),
            removed: self.text(tokens),
            added: added.to_uppercase(),
        }
    }
}
