//! SQL as tokens, and a cursor over them: how statements of MariaDB, MySQL and SQLite are read, and the bodies and definitions that PostgreSQL keeps as text.

use crate::Kind;
use crate::name::{self, joined};
use lockstep_core::Engine;

/// A piece of SQL other than white space and comments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    pub kind: Kind,
    /// As written.
    pub text: String,
    /// The name that it means: without quotes, and folded where PostgreSQL folds it. Of other tokens, their text.
    pub value: String,
    /// The white space and comments before it.
    pub gap: String,
    engine: Engine,
}

/// The tokens of a text. What is not closed ends at the end of the text. `::`, `:=` and `=>` are two symbols each.
pub fn tokens(engine: Engine, sql: &str) -> Vec<Token> {
    let (mut tokens, mut gap) = (Vec::new(), String::new());
    for piece in crate::pieces(engine, sql) {
        match piece.kind {
            Kind::Blank | Kind::Comment => gap.push_str(piece.text),
            kind => tokens.push(Token { gap: std::mem::take(&mut gap), ..Token::new(engine, kind, piece.text) }),
        }
    }
    tokens
}

impl Token {
    /// A token with a space before it.
    pub fn new(engine: Engine, kind: Kind, text: &str) -> Self {
        let value = match kind {
            Kind::Name | Kind::Word if engine == Engine::Postgres => crate::postgres::fold(text),
            Kind::Name => crate::unquoted(text),
            _ => text.to_owned(),
        };
        Self { kind, text: text.to_owned(), value, gap: " ".to_owned(), engine }
    }

    /// True for this bare word, in any case.
    pub fn is_word(&self, word: &str) -> bool {
        self.kind == Kind::Word && self.text.eq_ignore_ascii_case(word)
    }

    /// True for this symbol.
    pub fn is_symbol(&self, symbol: &str) -> bool {
        self.kind == Kind::Symbol && self.text == symbol
    }

    /// True for a bare word or a quoted name.
    pub fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Name)
    }

    /// The name that it means, if it is one.
    pub fn name(&self) -> Option<String> {
        self.is_name().then(|| self.value.clone())
    }

    /// True when it can mean this column, as the engine compares their names.
    pub fn names(&self, column: &str) -> bool {
        self.is_name() && name::is_same(self.engine, &self.value, column)
    }

    /// A quoted name in its place.
    pub fn renamed(&self, name: &str) -> Self {
        Self { gap: self.gap.clone(), ..Self::new(self.engine, Kind::Name, &crate::quote(self.engine, name)) }
    }

    /// What stands between `$tag$` and `$tag$`.
    pub fn dollar_body(&self) -> Option<&str> {
        let tag = self.text.strip_prefix('$').filter(|_| self.kind == Kind::Text)?.find('$')? + 2;
        self.text[tag..].strip_suffix(&self.text[..tag])
    }

    /// True for a string, a number or a boolean.
    #[must_use]
    pub fn is_literal(&self) -> bool {
        matches!(self.kind, Kind::Text | Kind::Number) || self.is_word("true") || self.is_word("false")
    }
}

/// Tokens as they were written, from the first to the last.
pub fn verbatim(tokens: &[Token]) -> String {
    tokens.iter().flat_map(|token| [&*token.gap, &token.text]).skip(1).collect()
}

/// Words, names and symbols in lower case and without quotes, also those of a body in dollar quotes; no literals.
pub fn plain_words(engine: Engine, sql: &str) -> Vec<String> {
    let words = |token: &Token| match token.kind {
        Kind::Text | Kind::Number => plain_words(engine, token.dollar_body().unwrap_or_default()),
        _ => vec![token.value.to_lowercase()],
    };
    tokens(engine, sql).iter().flat_map(words).collect()
}

/// The tokens of a text. Each string is followed by its own tokens, since it may be executed.
pub fn opened(engine: Engine, sql: &str) -> Vec<Token> {
    let (mut all, mut pending) = (Vec::new(), Vec::from_iter(tokens(engine, sql).into_iter().rev()));
    while let Some(token) = pending.pop() {
        let quoted = || crate::unquoted(token.text.trim_start_matches(['e', 'E'])).replace("\\n", " ");
        let inner = (token.kind == Kind::Text).then(|| token.dollar_body().map_or_else(quoted, String::from));
        // What is not closed has no inside.
        let inner = inner.filter(|inner| inner.len() < token.text.len()).unwrap_or_default();
        pending.extend(tokens(engine, &inner).into_iter().rev());
        all.push(token);
    }
    all
}

/// True when the token at this position is a bare word that is no column there: a call, or a keyword as in `AT TIME ZONE`,
/// `NULLS FIRST`, `DATE '2024-01-01'`, `EXTRACT(year FROM ...)` and `INTERVAL 1 DAY`.
pub fn is_syntax(tokens: &[Token], at: usize) -> bool {
    let text = |distance| tokens.get(at.wrapping_add_signed(distance)).map_or("", |token| &token.text);
    tokens[at].kind == Kind::Word && (text(1) == "(" || name::is_grammar([text(-2), text(-1)], text(0), text(1)))
}

/// Reads tokens from the front.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    /// The tokens that are left.
    pub rest: &'a [Token],
}

impl<'a> Reader<'a> {
    /// A reader before the first of these tokens.
    pub fn new(rest: &'a [Token]) -> Self {
        Self { rest }
    }

    /// True when no token is left.
    pub fn is_empty(self) -> bool {
        self.rest.is_empty()
    }

    /// What is left, as written.
    pub fn text(self) -> String {
        verbatim(self.rest)
    }

    /// The same, with the white space before it.
    pub fn tail(self) -> String {
        self.rest.iter().flat_map(|token| [&*token.gap, &token.text]).collect()
    }

    /// Takes the first `count` tokens.
    pub fn take(&mut self, count: usize) -> Self {
        let (taken, rest) = self.rest.split_at(count.min(self.rest.len()));
        self.rest = rest;
        Self::new(taken)
    }

    /// Takes the next token if it is wanted.
    pub fn take_if(&mut self, is_wanted: impl FnOnce(&Token) -> bool) -> Option<&'a Token> {
        self.rest.first().is_some_and(is_wanted).then(|| &self.take(1).rest[0])
    }

    /// Takes these keywords if they are next, e.g. `"if not exists"`.
    pub fn word(&mut self, words: &str) -> bool {
        self.after(words).map(|rest| *self = rest).is_some()
    }

    /// What follows these keywords, if they are next.
    pub fn after(mut self, words: &str) -> Option<Self> {
        words.split(' ').all(|word| self.take_if(|token| token.is_word(word)).is_some()).then_some(self)
    }

    /// True when these keywords are next.
    pub fn is_word(self, words: &str) -> bool {
        self.after(words).is_some()
    }

    /// Takes the first of these phrases that is next.
    pub fn one_of<'w>(&mut self, phrases: &[&'w str]) -> Option<&'w str> {
        phrases.iter().copied().find(|words| self.word(words))
    }

    /// Takes this symbol if it is next.
    pub fn symbol(&mut self, symbol: &str) -> bool {
        self.take_if(|token| token.is_symbol(symbol)).is_some()
    }

    /// True when this symbol is next.
    pub fn is_symbol(mut self, symbol: &str) -> bool {
        self.symbol(symbol)
    }

    /// Takes a name, quoted or not. SQLite accepts a string where only a name can stand.
    pub fn name(&mut self) -> Option<String> {
        let string = self.take_if(|token| token.engine == Engine::Sqlite && token.text.starts_with('\''));
        let string = string.map(|string| crate::unquoted(&string.text));
        string.or_else(|| Some(self.take_if(Token::is_name)?.value.clone()))
    }

    /// Takes a string, as written.
    pub fn literal(&mut self) -> Option<String> {
        Some(self.take_if(|token| token.kind == Kind::Text)?.text.clone())
    }

    /// Takes the brackets that begin here, and returns what is between them.
    pub fn group(&mut self) -> Option<Self> {
        let end = self.outside_brackets().next().filter(|_| self.is_symbol("("))?;
        Some(Self::new(&self.take(end + 1).rest[1..end]))
    }

    /// The position of the first of these phrases outside of brackets. The FROM of `IS DISTINCT FROM` begins none.
    pub fn find(self, phrases: &[&str]) -> Option<usize> {
        let from = |at: usize| Self::new(&self.rest[at..]);
        let mut starts = self.outside_brackets().filter(|at| *at == 0 || !from(at - 1).is_word("distinct from"));
        starts.find(|at| from(*at).one_of(phrases).is_some())
    }

    /// Takes all before the first of these phrases outside of brackets, or all that is left.
    pub fn take_until(&mut self, phrases: &[&str]) -> Self {
        self.take(self.find(phrases).unwrap_or(self.rest.len()))
    }

    /// Takes all up to and including these keywords; false when they do not come.
    pub fn skip_past(&mut self, words: &str) -> bool {
        self.take_until(&[words]);
        self.word(words)
    }

    /// The parts between the commas that stand outside of brackets.
    pub fn items(self) -> Vec<Self> {
        let mut start = 0;
        let commas = self.outside_brackets().filter(|at| self.rest[*at].is_symbol(","));
        let item = |end: usize| Self::new(&self.rest[std::mem::replace(&mut start, end + 1)..end]);
        let mut items: Vec<Self> = commas.chain([self.rest.len()]).map(item).collect();
        items.pop_if(|last| last.is_empty());
        items
    }

    /// Of a list of assignments: the names left of each equals sign.
    pub fn assigned_names(self) -> Vec<String> {
        let target = |item: Self| item.rest.iter().take_while(|token| !token.is_symbol("="));
        let name = |token: &Token| Reader::new(std::slice::from_ref(token)).name();
        self.items().into_iter().flat_map(target).filter_map(name).collect()
    }

    /// The positions of the tokens after which no bracket is open.
    fn outside_brackets(self) -> impl Iterator<Item = usize> {
        let mut depth = 0_usize;
        (0..self.rest.len()).filter(move |at| {
            let is = |brackets: [&str; 2]| usize::from(brackets.iter().any(|one| self.rest[*at].is_symbol(one)));
            depth = (depth + is(["(", "["])).saturating_sub(is([")", "]"]));
            depth == 0
        })
    }
}

/// The first words of a statement, for a message.
pub fn beginning(sql: &str) -> String {
    format!("`{} ...`", joined(sql.split_whitespace().take(4), " ", str::to_owned))
}
