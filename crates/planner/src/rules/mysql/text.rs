//! SQL as tokens that know where they stand: rules read these, and cut out of the text what they take over verbatim.

use crate::name::backquote as q;
use crate::rules::prelude::*;
use crate::rules::reader::{self, Lexeme};
use lockstep_sql::Piece;

pub(crate) use lockstep_sql::Kind;

/// A piece of SQL. Comments and white space are none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Token {
    pub(crate) kind: Kind,
    /// As written, but a quoted name without its quotes.
    pub(crate) value: String,
    /// Where it begins and ends in the text, in bytes.
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl Lexeme for Token {
    fn is_word(&self, word: &str) -> bool {
        self.kind == Kind::Word && self.value.eq_ignore_ascii_case(word)
    }

    fn is_symbol(&self, symbol: &str) -> bool {
        self.kind == Kind::Symbol && self.value == symbol
    }
}

impl Token {
    fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Name)
    }

    /// True when it can be this name. Names of columns and indexes have no case to these engines.
    pub(crate) fn names(&self, name: &str) -> bool {
        self.is_name() && same(&self.value, name)
    }
}

/// True when two names of columns, indexes or constraints are the same to the engine.
pub(crate) fn same(one: &str, other: &str) -> bool {
    one == other || one.to_lowercase() == other.to_lowercase()
}

/// True when the name is one of these.
pub(crate) fn includes(names: &[String], name: &str) -> bool {
    names.iter().any(|other| same(other, name))
}

/// The tokens of a text. What is not closed ends at the end of the text.
pub(crate) fn tokens(sql: &str) -> Vec<Token> {
    first_tokens(sql, usize::MAX)
}

/// So many of them at most: where the beginning says enough, the rest need not be read.
pub(crate) fn first_tokens(sql: &str, most: usize) -> Vec<Token> {
    let token = |piece: Piece<'_>| {
        let kind = piece.kind;
        let value = if kind == Kind::Name { lockstep_sql::unquoted(piece.text) } else { piece.text.to_owned() };
        let start = piece.text.as_ptr() as usize - sql.as_ptr() as usize;
        Token { kind, value, start, end: start + piece.text.len() }
    };
    lockstep_sql::tokens(Engine::Mysql, sql).map(token).take(most).collect()
}

/// The content of a string as the server reads it.
pub(crate) fn content(literal: &str) -> String {
    let Some(quote) = literal.chars().next() else { return String::new() };
    let inner = &literal[1..literal.len().max(2) - 1];
    let mut text = String::new();
    let mut characters = inner.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            '\\' => match characters.next() {
                Some('n') => text.push('\n'),
                Some('t') => text.push('\t'),
                Some('r') => text.push('\r'),
                Some('0') => text.push('\0'),
                // These stay, for LIKE.
                Some(kept @ ('%' | '_')) => text.extend(['\\', kept]),
                Some(other) => text.push(other),
                None => {}
            },
            _ if character == quote => {
                characters.next_if_eq(&quote);
                text.push(quote);
            }
            _ => text.push(character),
        }
    }
    text
}

/// Text as a string of SQL.
pub(crate) fn literal(text: &str) -> String {
    lockstep_sql::literal(Engine::Mysql, text)
}

/// Quoted names with commas between.
pub(crate) fn q_list(names: &[String]) -> String {
    joined(names.iter(), ", ", |name| q(name))
}

/// Operators that the catalog's texts have in pieces.
const OPERATORS: [&str; 14] =
    ["<=>", "->>", "<>", "<=", ">=", "!=", "||", "&&", ":=", "<<", ">>", "->", "@@", "=>"];

/// A text of the catalog, in which white space stands between all pieces, as the server takes it.
pub(crate) fn executable(canonical: &str) -> String {
    let (mut text, mut before) = (String::new(), None);
    for token in tokens(canonical) {
        if before.is_some_and(|before| !are_joined(&before, &token, &text)) {
            text.push(' ');
        }
        text.push_str(&canonical[token.start..token.end]);
        before = Some(token);
    }
    text
}

/// True when nothing stands between two pieces; `text` ends with the first.
fn are_joined(before: &Token, token: &Token, text: &str) -> bool {
    let is_prefix = ["b", "x", "n"].iter().any(|prefix| before.is_word(prefix)) || before.value.starts_with('_');
    match (&before.kind, &token.kind) {
        (Kind::Symbol, Kind::Symbol) => OPERATORS
            .iter()
            .any(|operator| text.ends_with(&operator[..operator.len() - 1]) && operator.ends_with(&token.value)),
        _ if before.is_symbol(".") || (token.is_symbol(".") && before.is_name()) => true,
        (Kind::Word, Kind::Text) => is_prefix || before.value == "@",
        (Kind::Word, Kind::Word | Kind::Name) => before.value == "@" || before.value == "@@",
        // Some functions want their bracket right behind their name.
        (Kind::Word, Kind::Symbol) => ["(", ",", ")"].contains(&token.value.as_str()),
        _ => token.is_symbol(",") || token.is_symbol(")"),
    }
}

/// True when the text has this name in it. It may be another thing of the same name: callers err on that side.
pub(crate) fn mentions(sql: &str, name: &str) -> bool {
    tokens(sql).iter().any(|token| token.names(name))
}

/// `sql` with each use of a column replaced by what `other` gives for its name; calls, other tables' columns and strings aside.
pub(crate) fn with_columns(sql: &str, table: &str, other: impl Fn(&str) -> Option<String>) -> String {
    let tokens = tokens(sql);
    let (mut text, mut from) = (String::new(), 0);
    let symbol = |at: usize, symbol: &str| tokens.get(at).is_some_and(|token| token.is_symbol(symbol));
    let value = |at: Option<usize>| at.and_then(|at| tokens.get(at)).map_or("", |token| &token.value);
    for (position, first) in tokens.iter().enumerate() {
        // `table.column` is the column too.
        let at = if first.names(table) && symbol(position + 1, ".") { position + 2 } else { position };
        let follows_point = position > 0 && symbol(position - 1, ".");
        let Some(column) = tokens.get(at).filter(|token| token.is_name() && !follows_point) else { continue };
        let before = [value(at.checked_sub(2)), value(at.checked_sub(1))];
        let is_syntax = column.kind == Kind::Word
            && (symbol(at + 1, "(") || name::is_grammar(before, &column.value, value(Some(at + 1))));
        if !is_syntax
            && !symbol(at + 1, ".")
            && let Some(replaced) = other(&column.value)
        {
            text.extend([&sql[from..first.start], &replaced]);
            from = column.end;
        }
    }
    text.push_str(&sql[from..]);
    text
}

/// Reads tokens from the front.
pub(crate) type Reader<'a> = reader::Reader<'a, Token>;

impl<'a> Reader<'a> {
    pub(crate) fn over(sql: &'a str, rest: &'a [Token]) -> Self {
        Self { sql, rest }
    }

    /// A name, quoted or not.
    pub(crate) fn name(&mut self) -> Option<String> {
        let token = self.rest.first().filter(|token| token.is_name())?;
        self.skip();
        Some(token.value.clone())
    }

    /// A string; its text as written.
    pub(crate) fn literal(&mut self) -> Option<String> {
        let token = self.rest.first().filter(|token| token.kind == Kind::Text)?;
        self.skip();
        Some(token.value.clone())
    }

    /// Takes all that is left, verbatim.
    pub(crate) fn take_text(&mut self) -> String {
        self.take(self.rest.len()).text().to_owned()
    }

    /// What is left, verbatim.
    pub(crate) fn text(&self) -> &'a str {
        match (self.rest.first(), self.rest.last()) {
            (Some(first), Some(last)) => &self.sql[first.start..last.end],
            _ => "",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Kind, Reader, content, executable, literal, tokens, with_columns};

    #[test]
    fn words_numbers_names_and_strings_are_told_apart() {
        let sql = "2fa 1.5 .5 1e-3 0x1F `a``b` 'it\\'s' \"x\" # c\n-- d\n b--1 /* e */";
        let kinds: Vec<Kind> = tokens(sql).into_iter().map(|token| token.kind).collect();
        use Kind::{Name, Number, Symbol, Text, Word};
        assert_eq!(kinds, [Word, Number, Number, Number, Number, Name, Text, Text, Word, Symbol, Symbol, Number]);
        let list = tokens("f(a, (b, c)), d");
        assert_eq!(Reader::over("f(a, (b, c)), d", &list).items().len(), 2);
    }

    #[test]
    fn texts_of_the_catalog_become_executable() {
        for (canonical, expected) in [
            ("BEGIN SET @ last = NEW . id ; SET @ @ x = 1 ; END", "BEGIN SET @last = NEW.id ; SET @@x = 1 ; END"),
            (
                "select count ( * ) , a < = > b, c : = 1 , d - > > '$.x'",
                "select count( * ) , a <=> b, c := 1, d ->> '$.x'",
            ),
            ("a ! = b '0' | | x '1f'", "a != b'0' || x'1f'"),
        ] {
            assert_eq!(executable(canonical), expected);
            assert_eq!(executable(expected), expected);
        }
    }

    #[test]
    fn strings_are_read_and_written() {
        for (text, inner) in [("'a''b'", "a'b"), ("'a\\'b\\\\'", "a'b\\"), ("\"a'\"", "a'"), ("''", "")] {
            assert_eq!(content(text), inner);
            assert_eq!(content(&literal(inner)), inner);
        }
    }

    #[test]
    fn columns_are_replaced_and_calls_and_strings_are_not() {
        let new = |name: &str| (name == "name").then(|| "NEW.`name`".to_owned());
        assert_eq!(
            with_columns("lower(name) = 'name' and t.`name` > x.name and name(1)", "t", new),
            "lower(NEW.`name`) = 'name' and NEW.`name` > x.name and name(1)"
        );
    }
}
