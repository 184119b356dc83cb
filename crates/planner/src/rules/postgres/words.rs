//! The words of a statement that the parser does not know.

use crate::name::joined;
use crate::rules::postgres::table_name::{Name, quoted};
use crate::rules::reader::{Lexeme, Reader};
use crate::wording::Refused;
use sqlparser::ast;
use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::parser::Parser;
use sqlparser::tokenizer::{Token, Tokenizer, Word};

/// The one statement that a text is.
pub(crate) fn parsed(sql: &str) -> Option<ast::Statement> {
    let statements = Parser::parse_sql(&PostgreSqlDialect {}, sql).ok()?;
    <[ast::Statement; 1]>::try_from(statements).ok().map(|[statement]| statement)
}

/// The expression that a text begins with.
pub(crate) fn expression(sql: &str) -> Option<ast::Expr> {
    Parser::new(&PostgreSqlDialect {}).try_with_sql(sql).ok()?.parse_expr().ok()
}

/// All tokens. Quotes stay doubled, so that what is printed back is what was read.
pub(crate) fn tokens(sql: &str) -> Option<Vec<Token>> {
    Tokenizer::new(&PostgreSqlDialect {}, sql).with_unescape(false).tokenize().ok()
}

/// The tokens without white space and comments; none when the text cannot be read.
pub(crate) fn significant(sql: &str) -> Vec<Token> {
    tokens(sql).into_iter().flatten().filter(|token| !matches!(token, Token::Whitespace(_))).collect()
}

/// Tokens as SQL, with single spaces between.
pub(crate) fn spaced(tokens: &[Token]) -> String {
    joined(tokens, " ", ToString::to_string)
}

/// A text with single spaces between its tokens.
pub(crate) fn normalized(sql: &str) -> String {
    spaced(&significant(sql))
}

/// Tokens as SQL, with the white space that they have.
pub(crate) fn verbatim(tokens: &[Token]) -> String {
    joined(tokens, "", ToString::to_string)
}

/// Names without their quotes and symbols, in lower case, also those of a function's body; no literals.
pub(crate) fn plain(sql: &str) -> Vec<String> {
    let of_token = |token: Token| match token {
        Token::Word(word) => vec![word.value.to_lowercase()],
        Token::DollarQuotedString(body) => plain(&body.value),
        Token::SingleQuotedString(_) | Token::EscapedStringLiteral(_) | Token::Number(..) => Vec::new(),
        other => vec![other.to_string().to_lowercase()],
    };
    significant(sql).into_iter().flat_map(of_token).collect()
}

/// The name that a word means.
pub(crate) fn meant(word: &Word) -> String {
    if word.quote_style.is_some() { word.value.replace("\"\"", "\"") } else { word.value.to_lowercase() }
}

impl Lexeme for Token {
    fn is_word(&self, word: &str) -> bool {
        matches!(self, Self::Word(found) if found.quote_style.is_none() && found.value.eq_ignore_ascii_case(word))
    }

    fn is_symbol(&self, symbol: &str) -> bool {
        self.to_string() == symbol
    }
}

/// The words of a statement, one after the other.
pub(crate) type Words<'a> = Reader<'a, Token>;

impl Words<'_> {
    /// What is left, as SQL.
    pub(crate) fn text(&self) -> String {
        spaced(self.rest)
    }

    /// What is left, cut at commas that stand in no round or square brackets.
    pub(crate) fn parts(&self) -> Vec<Self> {
        let mut depth = 0_i32;
        let parts = self.rest.split(|token| {
            depth += i32::from(matches!(token, Token::LParen | Token::LBracket));
            depth -= i32::from(matches!(token, Token::RParen | Token::RBracket));
            *token == Token::Comma && depth == 0
        });
        parts.map(Self::new).collect()
    }

    /// Takes the brackets that begin here, and returns them with their content as SQL; empty if there are none.
    pub(crate) fn arguments(&mut self) -> String {
        let all = self.rest;
        self.bracketed().map(|inside| spaced(&all[..inside.len() + 2])).unwrap_or_default()
    }

    /// Takes everything up to and including this word; false when it does not come.
    pub(crate) fn skip_past(&mut self, word: &str) -> bool {
        self.take(self.rest.iter().take_while(|token| !token.is_word(word)).count());
        self.word(word)
    }

    pub(crate) fn ident(&mut self) -> Result<String, Refused> {
        let Some(Token::Word(word)) = self.rest.first() else { return Err(Refused::NameOmitted) };
        self.skip();
        Ok(meant(word))
    }

    /// Takes `from TO to`.
    pub(crate) fn renaming(&mut self) -> Result<(String, String), Refused> {
        let from = self.ident()?;
        self.word("TO");
        Ok((from, self.ident()?))
    }

    pub(crate) fn name(&mut self) -> Result<Name, Refused> {
        let mut parts = vec![quoted(&self.ident()?)];
        while self.symbol(".") {
            parts.push(quoted(&self.ident()?));
        }
        Name::of(&parts.into())
    }
}
