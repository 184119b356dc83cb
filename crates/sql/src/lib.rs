//! How each engine reads SQL: where a piece of it ends, and how names and texts are quoted. The one place that knows.
//!
//! [`postgres`], [`mysql`] and [`sqlite`] read statements into types. [`token`] has the cursor for all other text.

pub mod column_copy;
pub mod conditional;
pub mod generator;
pub mod guard;
pub mod kept;
pub mod log_copy;
pub mod mysql;
pub mod name;
pub mod postgres;
pub mod session;
pub mod sqlite;
pub mod token;
mod write;

pub use write::Write;

use lockstep_core::Engine;

/// What a piece of SQL is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Blank,
    /// A comment. What MariaDB and MySQL run of one (`/*! ... */`) is one, too.
    Comment,
    /// A bare word. To MariaDB and MySQL it may begin with a digit or `@`.
    Word,
    Number,
    /// A quoted name.
    Name,
    Text,
    /// Any other character.
    Symbol,
}

/// A piece of SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece<'a> {
    pub kind: Kind,
    /// As written, with its quotes.
    pub text: &'a str,
    /// False: a quote or a comment that the text does not end.
    pub is_closed: bool,
}

impl Piece<'_> {
    /// True for this bare word, in any case.
    #[must_use]
    pub fn is_word(&self, word: &str) -> bool {
        self.kind == Kind::Word && self.text.eq_ignore_ascii_case(word)
    }

    /// The name that a bare word or a quoted name spells, without quotes.
    #[must_use]
    pub fn name(&self) -> Option<String> {
        match self.kind {
            Kind::Word => Some(self.text.to_owned()),
            Kind::Name => Some(unquoted(self.text)),
            _ => None,
        }
    }
}

/// True for MariaDB and MySQL: `"x"` is a text there, and `\` escapes.
#[must_use]
pub fn is_mysql(engine: Engine) -> bool {
    matches!(engine, Engine::Mariadb | Engine::Mysql)
}

/// The pieces of a text, one after the other; together they are the text.
pub fn pieces(engine: Engine, sql: &str) -> impl Iterator<Item = Piece<'_>> {
    let mut rest = sql;
    std::iter::from_fn(move || {
        let piece = first(engine, rest)?;
        rest = &rest[piece.text.len()..];
        Some(piece)
    })
}

/// As [`pieces`], without white space and comments.
pub fn tokens(engine: Engine, sql: &str) -> impl Iterator<Item = Piece<'_>> {
    pieces(engine, sql).filter(|piece| !matches!(piece.kind, Kind::Blank | Kind::Comment))
}

/// The first piece of a text; `None` when it is empty.
#[must_use]
pub fn first(engine: Engine, text: &str) -> Option<Piece<'_>> {
    let first = text.chars().next()?;
    let follows = |second: fn(char) -> bool| text[first.len_utf8()..].starts_with(second);
    let is_escaped = engine == Engine::Postgres && first.eq_ignore_ascii_case(&'e') && text[1..].starts_with('\'');
    let (kind, length) = match first {
        _ if is_blank(first) => (Kind::Blank, Some(text.find(|c| !is_blank(c)).unwrap_or(text.len()))),
        _ if begins_line_comment(engine, text) => (Kind::Comment, Some(line_length(engine, text))),
        '/' if text.starts_with("/*") => (Kind::Comment, block_comment(text, engine == Engine::Postgres)),
        _ if is_escaped => (Kind::Text, escape_string(text)),
        '\'' => (Kind::Text, quoted(text, '\'', is_mysql(engine))),
        '"' if is_mysql(engine) => (Kind::Text, quoted(text, '"', true)),
        '"' => (Kind::Name, quoted(text, '"', false)),
        '`' if engine != Engine::Postgres => (Kind::Name, quoted(text, '`', false)),
        '[' if engine == Engine::Sqlite => (Kind::Name, text.find(']').map(|end| end + 1)),
        '$' if engine == Engine::Postgres && dollar_tag(text).is_some() => {
            let tag = dollar_tag(text).unwrap_or_default();
            (Kind::Text, text[tag.len()..].find(tag).map(|end| end + 2 * tag.len()))
        }
        _ if first.is_ascii_digit() || (first == '.' && follows(|c| c.is_ascii_digit())) => {
            let (kind, length) = number_or_word(engine, text);
            (kind, Some(length))
        }
        _ if is_word_part(engine, first) && (first != '$' || engine != Engine::Postgres) => {
            (Kind::Word, Some(word_length(engine, text)))
        }
        _ => (Kind::Symbol, Some(first.len_utf8())),
    };
    Some(Piece { kind, text: &text[..length.unwrap_or(text.len())], is_closed: length.is_some() })
}

/// To every engine, the other white space of Unicode is part of a name.
fn is_blank(character: char) -> bool {
    character.is_ascii() && character.is_whitespace()
}

fn is_letter(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_' || !character.is_ascii()
}

fn is_word_part(engine: Engine, character: char) -> bool {
    is_letter(character) || character == '$' || (character == '@' && is_mysql(engine))
}

fn word_length(engine: Engine, text: &str) -> usize {
    text.find(|character| !is_word_part(engine, character)).unwrap_or(text.len())
}

/// `1.5e-3`, `0x1F`; to MariaDB and MySQL a name may begin with a digit.
fn number_or_word(engine: Engine, text: &str) -> (Kind, usize) {
    let word = word_length(engine, text);
    let digits = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let is_hex = text.starts_with("0x") && text[2..word].chars().all(|c| c.is_ascii_hexdigit());
    if let Some(exponent) = text[digits..].strip_prefix(['e', 'E']) {
        let unsigned = exponent.trim_prefix(['+', '-']);
        let length = unsigned.find(|c: char| !c.is_ascii_digit()).unwrap_or(unsigned.len());
        let end = text.len() - unsigned.len() + length;
        if length > 0 && !text[end..].starts_with(|c| is_word_part(engine, c)) {
            return (Kind::Number, end);
        }
    }
    if digits >= word || is_hex { (Kind::Number, digits.max(word)) } else { (Kind::Word, word) }
}

/// To MariaDB and MySQL two dashes begin a comment only with white space or a control character behind them, and `#` begins one too.
fn begins_line_comment(engine: Engine, text: &str) -> bool {
    let Some(after) = text.strip_prefix("--") else { return is_mysql(engine) && text.starts_with('#') };
    !is_mysql(engine) || after.is_empty() || after.starts_with(|c: char| c == ' ' || c.is_ascii_control())
}

/// To PostgreSQL a carriage return alone ends a line.
fn line_length(engine: Engine, text: &str) -> usize {
    text.find(|c| c == '\n' || (c == '\r' && engine == Engine::Postgres)).unwrap_or(text.len())
}

fn block_comment(text: &str, nests: bool) -> Option<usize> {
    let (mut at, mut depth) = (2, 1);
    while depth > 0 {
        // Whichever begins first counts: `/*/` opens a comment.
        match text.as_bytes().get(at..at + 2)? {
            b"/*" if nests => (at, depth) = (at + 2, depth + 1),
            b"*/" => (at, depth) = (at + 2, depth - 1),
            _ => at += 1,
        }
    }
    Some(at)
}

/// Length of what is quoted at the start of the text, with its quotes. A doubled quote stands for itself.
fn quoted(text: &str, quote: char, backslash_escapes: bool) -> Option<usize> {
    let mut characters = text.char_indices().skip(1).peekable();
    while let Some((position, character)) = characters.next() {
        if backslash_escapes && character == '\\' {
            characters.next();
        } else if character == quote && characters.next_if(|(_, next)| *next == quote).is_none() {
            return Some(position + 1);
        }
    }
    None
}

/// Length of PostgreSQL's `E'...'`. A string that follows on a later line continues it, with the same escapes.
fn escape_string(text: &str) -> Option<usize> {
    let mut end = 1;
    loop {
        end += quoted(&text[end..], '\'', true)?;
        let mut rest = &text[end..];
        while rest.starts_with(is_blank) || rest.starts_with("--") {
            rest = &rest[if rest.starts_with("--") { line_length(Engine::Postgres, rest) } else { 1 }..];
        }
        let next = text.len() - rest.len();
        if !rest.starts_with('\'') || !text[end..next].contains(['\n', '\r']) {
            return Some(end);
        }
        end = next;
    }
}

/// `$tag$`, which begins a string of PostgreSQL.
fn dollar_tag(text: &str) -> Option<&str> {
    let end = text[1..].find(|c| !is_letter(c))? + 1;
    let is_tag = text[end..].starts_with('$') && !text[1..].starts_with(|c: char| c.is_ascii_digit());
    is_tag.then(|| &text[..=end])
}

/// A name without its quotes.
#[must_use]
pub fn unquoted(name: &str) -> String {
    let quote = match name.chars().next() {
        Some('[') => return name[1..].trim_end_matches(']').to_owned(),
        Some(quote @ ('"' | '`' | '\'')) => quote,
        _ => return name.to_owned(),
    };
    let inner = name[1..].strip_suffix(quote).unwrap_or(&name[1..]);
    inner.replace(&quote.to_string().repeat(2), &quote.to_string())
}

/// A name, quoted so that it is taken as it is.
#[must_use]
pub fn quote(engine: Engine, name: &str) -> String {
    let quote = if is_mysql(engine) { '`' } else { '"' };
    format!("{quote}{}{quote}", name.replace(quote, &quote.to_string().repeat(2)))
}

/// A text as a string of SQL, under `standard_conforming_strings` and without `NO_BACKSLASH_ESCAPES`.
#[must_use]
pub fn literal(engine: Engine, text: &str) -> String {
    let text = text.replace('\'', "''");
    if is_mysql(engine) {
        format!("'{}'", text.replace('\\', "\\\\").replace('\0', "\\0"))
    } else {
        format!("'{text}'")
    }
}

#[cfg(test)]
mod tests {
    use super::{Kind, literal, pieces, quote, tokens, unquoted};
    use lockstep_core::Engine::{self, Mariadb, Postgres, Sqlite};

    fn check(engine: Engine, sql: &str, expected: &str) {
        let mark = |kind| match kind {
            Kind::Word => 'w',
            Kind::Number => 'n',
            Kind::Name => 'q',
            Kind::Text => 't',
            _ => 's',
        };
        let found: Vec<String> =
            tokens(engine, sql).map(|piece| format!("{}:{}", mark(piece.kind), piece.text)).collect();
        assert_eq!(found.join(" "), expected, "{engine} {sql}");
        assert_eq!(pieces(engine, sql).map(|piece| piece.text).collect::<String>(), sql);
    }

    #[test]
    fn each_engine_reads_its_own_way() {
        check(Postgres, "a -- b\n /* c /* d */ e */ f", "w:a w:f");
        check(Sqlite, "a /* c /* d */ e", "w:a w:e");
        check(Mariadb, "a--1 # b\n-- c\nd", "w:a s:- s:- n:1 w:d");
        check(Postgres, r"E'\'' 'a\' $f$ ; $f$ $1 a$1", r"t:E'\'' t:'a\' t:$f$ ; $f$ s:$ n:1 w:a$1");
        check(Mariadb, r#"'it''s \' x' "y" `a``b\` @last 2fa"#, r#"t:'it''s \' x' t:"y" q:`a``b\` w:@last w:2fa"#);
        check(Sqlite, r#"[a b] `c``d` "e" x"#, r#"q:[a b] q:`c``d` q:"e" w:x"#);
        check(Sqlite, "1.5 .5 1e-3 0x1F a.b größe", "n:1.5 n:.5 n:1e-3 n:0x1F w:a s:. w:b w:größe");
    }

    /// Where the server ends a string or a comment elsewhere, a statement could hide in it.
    #[test]
    fn strings_and_comments_end_where_the_server_ends_them() {
        check(Postgres, "/* a /*/ ' */ */ b", "w:b");
        check(Sqlite, "/*/ a */ b", "w:b");
        check(Postgres, "$€$ -- $€$ a", "t:$€$ -- $€$ w:a");
        check(Postgres, "€$$ a \u{a0}$$", "w:€$$ w:a w:\u{a0}$$");
        check(Postgres, "E'a' -- b\n'\\'' c", "t:E'a' -- b\n'\\'' w:c");
        check(Postgres, "E'a' '\\' c", "t:E'a' t:'\\' w:c");
        check(Mariadb, "--\u{1}'\na --\u{a0}b", "w:a s:- s:- w:\u{a0}b");
    }

    #[test]
    fn what_is_not_closed_is_told() {
        for sql in ["'a", "/* a", "\"a", "$x$ a $y$"] {
            assert!(pieces(Postgres, sql).any(|piece| !piece.is_closed), "{sql}");
        }
    }

    #[test]
    fn names_and_texts_come_back() {
        for engine in [Postgres, Sqlite, Mariadb] {
            for text in ["a", "a\"b`c'd\\e"] {
                assert_eq!(unquoted(&quote(engine, text)), text);
                assert_eq!(tokens(engine, &literal(engine, text)).count(), 1);
            }
        }
        assert_eq!(unquoted("[a b]"), "a b");
    }
}
