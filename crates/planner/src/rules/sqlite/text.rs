//! SQL as tokens: SQLite's definitions are texts, as written or as introspection normalises them, and rules read and rewrite both.

use crate::name::{self, quote};
use crate::rules::reader::{self, Lexeme, items};
use lockstep_core::Engine;
use lockstep_sql::Kind;

/// A piece of SQL. Comments and white space are gone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Token {
    /// A bare word or number.
    Word(String),
    /// A quoted name, without its quotes.
    Quoted(String),
    /// A string or blob, as written.
    Literal(String),
    /// Anything else; operators of several characters are one.
    Symbol(String),
}

impl Lexeme for Token {
    fn is_word(&self, word: &str) -> bool {
        matches!(self, Self::Word(text) if text.eq_ignore_ascii_case(word))
    }

    fn is_symbol(&self, symbol: &str) -> bool {
        matches!(self, Self::Symbol(text) if text == symbol)
    }
}

impl Token {
    /// True when it can be this name: SQLite compares names without regard to the case of ASCII letters.
    pub(crate) fn names(&self, name: &str) -> bool {
        matches!(self, Self::Word(text) | Self::Quoted(text) if text.eq_ignore_ascii_case(name))
    }

    fn is_number_start(&self) -> bool {
        matches!(self, Self::Word(text) if text.starts_with(|c: char| c.is_ascii_digit()))
    }

    fn text(&self) -> String {
        match self {
            Self::Word(text) | Self::Literal(text) | Self::Symbol(text) => text.clone(),
            Self::Quoted(name) => crate::name::quote(name),
        }
    }
}

/// Operators that normalised texts have in pieces.
const OPERATORS: [&str; 10] = ["||", "<>", "<=", ">=", "==", "!=", "<<", ">>", "->", "->>"];

/// The tokens of a text. What is not closed ends at the end of the text.
pub(crate) fn tokens(sql: &str) -> Vec<Token> {
    let mut tokens: Vec<Token> = Vec::new();
    for piece in lockstep_sql::tokens(Engine::Sqlite, sql) {
        let token = match piece.kind {
            Kind::Name => Token::Quoted(lockstep_sql::unquoted(piece.text)),
            Kind::Text => Token::Literal(piece.text.to_owned()),
            Kind::Symbol => Token::Symbol(piece.text.to_owned()),
            _ => Token::Word(piece.text.to_owned()),
        };
        let (pieces, whole) = joined(&tokens, &token).unwrap_or((0, token));
        tokens.truncate(tokens.len() - pieces);
        tokens.push(whole);
    }
    tokens
}

/// What the last tokens and this one are together: how many of the last, and the whole.
fn joined(before: &[Token], token: &Token) -> Option<(usize, Token)> {
    let last = before.last()?;
    match (last, token) {
        (Token::Symbol(one), Token::Symbol(two)) => {
            let whole = format!("{one}{two}");
            OPERATORS.contains(&whole.as_str()).then_some((1, Token::Symbol(whole)))
        }
        (Token::Word(x), Token::Literal(text)) if x.eq_ignore_ascii_case("x") && text.starts_with('\'') => {
            Some((1, Token::Literal(format!("{x}{text}"))))
        }
        (Token::Symbol(dot), Token::Word(digits)) if dot == "." && token.is_number_start() => {
            Some((1, Token::Word(format!("0.{digits}"))))
        }
        (Token::Symbol(sign), Token::Word(digits)) if (sign == "-" || sign == "+") && token.is_number_start() => {
            let number = before.get(before.len().checked_sub(2)?)?;
            let is_open =
                number.is_number_start() && number.text().ends_with(['e', 'E']) && !number.text().contains('x');
            is_open.then(|| (2, Token::Word(format!("{}{sign}{digits}", number.text()))))
        }
        _ => None,
    }
}

/// Tokens as text again, spaced as people do.
pub(crate) fn render(tokens: &[Token]) -> String {
    let mut text = String::new();
    for (position, token) in tokens.iter().enumerate() {
        let before = position.checked_sub(1).map(|before| &tokens[before]);
        let is_close = [")", ",", "."].iter().any(|symbol| token.is_symbol(symbol));
        let follows_open = before.is_none_or(|before| before.is_symbol("(") || before.is_symbol("."));
        if !is_close && !follows_open {
            text.push(' ');
        }
        text.push_str(&token.text());
    }
    text
}

/// A definition that the engine takes: introspection's texts have operators in pieces.
pub(crate) fn executable(definition: &str) -> String {
    render(&tokens(definition))
}

/// As [`executable`], for an index, a trigger or a view. Normalised texts have names in lower case only; the name of the object itself
/// is kept unchanged.
pub(crate) fn definition_of(name: &str, definition: &str) -> String {
    let mut tokens = tokens(definition);
    // CREATE and what it creates stand before the name.
    if let Some(token) = tokens.iter_mut().skip(2).find(|token| token.names(name)) {
        *token = Token::Quoted(name.to_owned());
    }
    render(&tokens)
}

/// True when the text has this name in it. It may be another thing of the same name: callers err on that side.
pub(crate) fn mentions(tokens: &[Token], name: &str) -> bool {
    tokens.iter().any(|token| token.names(name))
}

/// As [`mentions`], for a definition in the catalog.
pub(crate) fn uses(definition: &str, name: &str) -> bool {
    mentions(&tokens(definition), name)
}

/// The text with a name replaced wherever it stands, calls of a function of the same name aside.
pub(crate) fn renamed(tokens: &[Token], from: &str, to: &str) -> Vec<Token> {
    let text = |at: Option<usize>| at.and_then(|at| tokens.get(at)).map(Token::text).unwrap_or_default();
    let is_syntax = |at: usize| {
        let [far, near, after] = [at.checked_sub(2), at.checked_sub(1), Some(at + 1)].map(text);
        matches!(&tokens[at], Token::Word(word) if after == "(" || name::is_grammar([&far, &near], word, &after))
    };
    let replaced = |(at, token): (usize, &Token)| {
        if token.names(from) && !is_syntax(at) { Token::Quoted(to.to_owned()) } else { token.clone() }
    };
    tokens.iter().enumerate().map(replaced).collect()
}

/// As [`renamed`], for a definition in the catalog.
pub(crate) fn with_name(definition: &str, from: &str, to: &str) -> String {
    render(&renamed(&tokens(definition), from, to))
}

/// As [`renamed`], for a table. Its name can stand before a list of columns.
pub(crate) fn table_renamed(tokens: &[Token], from: &str, to: &str) -> Vec<Token> {
    let mut all = renamed(tokens, from, to);
    for (before, pair) in tokens.windows(2).enumerate() {
        if pair[1].names(from) && ["on", "references", "into"].iter().any(|word| pair[0].is_word(word)) {
            all[before + 1] = Token::Quoted(to.to_owned());
        }
    }
    all
}

/// A condition that two values differ. To `IS`, 1 and 1.0 are the same.
pub(crate) fn differ(one: &str, other: &str) -> String {
    format!("{one} COLLATE BINARY IS NOT {other} OR typeof({one}) <> typeof({other})")
}

/// The name that each item of a list begins with.
pub(crate) fn names_of(list: &[Token]) -> Vec<String> {
    items(list).into_iter().filter_map(|item| Reader::new(item).name()).collect()
}

/// The terms of an index, without ASC and DESC.
pub(crate) fn index_terms(list: &[Token]) -> impl Iterator<Item = &[Token]> {
    items(list).into_iter().map(|term| match term {
        [term @ .., order] if order.is_word("asc") || order.is_word("desc") => term,
        term => term,
    })
}

/// `text` for each of the columns, quoted, with AND between.
pub(crate) fn for_all(columns: &[String], text: impl Fn(String) -> String) -> String {
    name::joined(columns, " AND ", |column| text(quote(column)))
}

/// True when the name is one of these.
pub(crate) fn includes(names: &[String], name: &str) -> bool {
    names.iter().any(|other| other.eq_ignore_ascii_case(name))
}

/// Quoted names with commas between.
pub(crate) fn quoted_list(names: &[String]) -> String {
    name::joined(names, ", ", |name| quote(name))
}

/// Reads tokens from the front.
pub(crate) type Reader<'a> = reader::Reader<'a, Token>;

impl<'a> Reader<'a> {
    /// What follows these words, if the tokens begin with them.
    pub(crate) fn after(tokens: &'a [Token], words: &[&str]) -> Option<Self> {
        let mut reader = Self::new(tokens);
        reader.words(words).then_some(reader)
    }

    /// Skips to ON, and takes the table of an index or trigger.
    pub(crate) fn on_table(&mut self) -> Option<String> {
        self.take_until(&["on"]);
        self.word("on").then(|| self.object())?
    }

    /// A name. SQLite takes a string for one where only a name can stand.
    pub(crate) fn name(&mut self) -> Option<String> {
        let name = match self.rest.first()? {
            Token::Word(text) | Token::Quoted(text) => text.clone(),
            Token::Literal(text) if text.starts_with('\'') => lockstep_sql::unquoted(text),
            _ => return None,
        };
        self.skip();
        Some(name)
    }

    /// A name with or without the name of its schema, which may be `main`.
    pub(crate) fn object(&mut self) -> Option<String> {
        let first = self.name()?;
        if !self.symbol(".") {
            return Some(first);
        }
        if first.eq_ignore_ascii_case("main") { self.name() } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::{executable, items, renamed, render, tokens};

    #[test]
    fn normalised_texts_become_executable_and_executable_ones_stay_so() {
        for (text, expected) in [
            ("select a | | b where c < > 1 and d > = 2", "select a || b where c <> 1 and d >= 2"),
            ("select a||b, c<>1 -- why", "select a || b, c <> 1"),
            ("select a - > > '$.b'", "select a ->> '$.b'"),
            ("values ( x '00' , 1e - 5 , . 5 , - 1 )", "values (x'00', 1e-5, 0.5, - 1)"),
            ("on [a b](`c``d`, \"e\"\"f\")", "on \"a b\" (\"c`d\", \"e\"\"f\")"),
            ("a . b", "a.b"),
        ] {
            assert_eq!(executable(text), expected);
            assert_eq!(executable(expected), expected);
        }
    }

    #[test]
    fn names_are_replaced_and_calls_are_not() {
        let text = tokens("create index i on t ( Name , name ( name ) , 'name' )");
        assert_eq!(
            render(&renamed(&text, "name", "a\"b")),
            "create index i on t (\"a\"\"b\", name (\"a\"\"b\"), 'name')"
        );
        assert_eq!(items(&tokens("a, f(b, c), d")).len(), 3);
    }
}
