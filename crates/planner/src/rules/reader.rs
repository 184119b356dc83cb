//! A cursor over the tokens of a statement, for any engine's kind of token.

use crate::name::joined;
use crate::wording::Refused::{self, Unreadable};

/// A token, as far as keywords, brackets and commas go.
pub(crate) trait Lexeme {
    /// True for this bare word, in any case.
    fn is_word(&self, word: &str) -> bool;
    fn is_symbol(&self, symbol: &str) -> bool;
}

/// Reads tokens from the front.
pub(crate) struct Reader<'a, T> {
    /// The text that the tokens point into; empty for tokens that do not.
    pub(crate) sql: &'a str,
    pub(crate) rest: &'a [T],
}

impl<T> Copy for Reader<'_, T> {}

impl<T> Clone for Reader<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<'a, T: Lexeme> Reader<'a, T> {
    pub(crate) fn new(rest: &'a [T]) -> Self {
        Self { sql: "", rest }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    pub(crate) fn is_word(&self, word: &str) -> bool {
        self.rest.first().is_some_and(|token| token.is_word(word))
    }

    pub(crate) fn is_symbol(&self, symbol: &str) -> bool {
        self.rest.first().is_some_and(|token| token.is_symbol(symbol))
    }

    /// Takes the first `count` tokens, as a reader of their own.
    pub(crate) fn take(&mut self, count: usize) -> Self {
        let (taken, rest) = self.rest.split_at(count.min(self.rest.len()));
        self.rest = rest;
        Self { rest: taken, ..*self }
    }

    pub(crate) fn skip(&mut self) {
        self.take(1);
    }

    /// Takes these words if they are next.
    pub(crate) fn words(&mut self, words: &[&str]) -> bool {
        let is_next =
            words.len() <= self.rest.len() && words.iter().zip(self.rest).all(|(word, token)| token.is_word(word));
        is_next && !self.take(words.len()).is_empty()
    }

    /// Takes words that must be next.
    pub(crate) fn expect(&mut self, words: &[&str]) -> Result<(), Refused> {
        self.words(words).then_some(()).ok_or(Unreadable)
    }

    /// Nothing may be left.
    pub(crate) fn expect_end(&self) -> Result<(), Refused> {
        self.is_empty().then_some(()).ok_or(Unreadable)
    }

    pub(crate) fn word(&mut self, word: &str) -> bool {
        self.words(&[word])
    }

    pub(crate) fn symbol(&mut self, symbol: &str) -> bool {
        self.is_symbol(symbol) && !self.take(1).is_empty()
    }

    /// Takes the brackets that begin here, and returns what is between them.
    pub(crate) fn bracketed(&mut self) -> Option<&'a [T]> {
        self.is_symbol("(").then_some(())?;
        let (end, _) = outside_brackets(self.rest).next()?;
        Some(&self.take(end + 1).rest[1..end])
    }

    /// As [`Self::bracketed`], as a reader.
    pub(crate) fn group(&mut self) -> Option<Self> {
        self.bracketed().map(|rest| Self { rest, ..*self })
    }

    /// Takes the first of these words that is next.
    pub(crate) fn one_of<'w>(&mut self, words: &[&'w str]) -> Option<&'w str> {
        words.iter().copied().find(|word| self.word(word))
    }

    /// Takes all before the first of these words outside of brackets, or all that is left.
    pub(crate) fn take_until(&mut self, words: &[&str]) -> Self {
        self.take(self.find(words).unwrap_or(self.rest.len()))
    }

    /// As [`items`], as readers.
    pub(crate) fn items(&self) -> Vec<Self> {
        items(self.rest).into_iter().map(|rest| Self { rest, ..*self }).collect()
    }

    /// See [`find_word`].
    pub(crate) fn find(&self, words: &[&str]) -> Option<usize> {
        find_word(self.rest, words)
    }
}

/// The tokens after which no bracket is open, with their positions.
fn outside_brackets<T: Lexeme>(tokens: &[T]) -> impl Iterator<Item = (usize, &T)> {
    let mut depth = 0_usize;
    tokens.iter().enumerate().filter(move |(_, token)| {
        depth = (depth + usize::from(token.is_symbol("("))).saturating_sub(token.is_symbol(")").into());
        depth == 0
    })
}

/// The parts between commas that stand outside of brackets.
pub(crate) fn items<T: Lexeme>(tokens: &[T]) -> Vec<&[T]> {
    let (mut items, mut start) = (Vec::new(), 0);
    for (position, _) in outside_brackets(tokens).filter(|(_, token)| token.is_symbol(",")) {
        items.push(&tokens[start..position]);
        start = position + 1;
    }
    items.extend(tokens.get(start..).filter(|last| !last.is_empty()));
    items
}

/// Position of the first of these words outside of brackets.
pub(crate) fn find_word<T: Lexeme>(tokens: &[T], words: &[&str]) -> Option<usize> {
    outside_brackets(tokens).find(|(_, token)| words.iter().any(|word| token.is_word(word))).map(|(at, _)| at)
}

/// The first words of a statement, for a message.
pub(crate) fn beginning(sql: &str) -> String {
    joined(sql.split_whitespace().take(4), " ", str::to_owned)
}
