//! Reading PostgreSQL: names from tokens, and syntax trees for the rules that look into expressions.

use crate::rules::postgres::table_name::{Name, quoted};
use crate::rules::prelude::*;
use crate::script;
use crate::tokens::{tokens, verbatim};
use lockstep_sql::unquoted;
use sqlparser::ast;

/// The tokens of a text.
pub(crate) fn lex(sql: &str) -> Vec<Token> {
    tokens(Engine::Postgres, sql)
}

/// The one statement that a text is.
pub(crate) fn statement(sql: &str) -> Option<Statement> {
    let mut statements = script::parse(Engine::Postgres, sql).ok()?.statements;
    statements.pop().filter(|_| statements.is_empty())
}

/// The expression that a text begins with.
pub(crate) fn expression(sql: &str) -> Option<ast::Expr> {
    script::parser(sql).ok()?.parse_expr().ok()
}

/// The type that a text is.
pub(crate) fn data_type(sql: &str) -> Option<ast::DataType> {
    let mut parser = script::parser(sql).ok()?;
    parser.parse_data_type().ok().filter(|_| parser.peek_token().token == sqlparser::tokenizer::Token::EOF)
}

/// What a string in plain quotes says.
pub(crate) fn string(token: &Token) -> Option<String> {
    token.text.starts_with('\'').then(|| unquoted(&token.text))
}

/// The statement as written, with the name behind `keyword` qualified and quoted.
pub(crate) fn qualified(sql: &str, keyword: &str) -> Result<String, Refused> {
    let tokens = lex(sql);
    let mut words = Reader::new(&tokens);
    words.skip_past(keyword);
    words.word("IF NOT EXISTS");
    let head = verbatim(&tokens[..tokens.len() - words.rest.len()]);
    Ok(format!("{head} {}{}", words.full_name()?.sql(), words.tail()))
}

/// The syntax tree of a statement whose rule prints parts of it again. The parser does not know every clause: these are left out.
pub(crate) fn tree(statement: &Statement) -> Result<Option<ast::Statement>, Refused> {
    let tokens = lex(&statement.sql);
    if let Some(text) = printed_otherwise(&tokens) {
        return Err(refusal!(UnprintableQuotes(text)));
    }
    Ok(statement.parsed().cloned().or_else(|| {
        let without_toast = || toast_settings(&tokens).map(|(without, _)| without);
        let simpler = without_only(&tokens).or_else(without_toast).or_else(|| with_identity_in_order(&tokens))?;
        self::statement(&simpler)?.parsed().cloned()
    }))
}

/// A text or name that the printer of the syntax tree would not print verbatim: it takes two quotation marks side by side,
/// or one behind a backslash, for one that is escaped already.
fn printed_otherwise(tokens: &[Token]) -> Option<String> {
    tokens.iter().find_map(|token| {
        let (mark, text) = (token.text.matches(['\'', '"']).next()?, unquoted(&token.text));
        let is_harmed = text.contains(&mark.repeat(2)) || text.contains(&format!("\\{mark}"));
        (token.text.starts_with(mark) && is_harmed).then_some(text)
    })
}

/// `CREATE INDEX ... ON ONLY table` without ONLY; `None` when it is not there.
pub(crate) fn without_only(tokens: &[Token]) -> Option<String> {
    let mut words = Reader::new(tokens);
    Some(format!("{} ON {}", words.take_until(&["ON"]).text(), words.after("ON ONLY")?.text()))
}

/// A CREATE TABLE without settings such as `WITH (toast.autovacuum_enabled = false)`, and these settings; `None` without any.
pub(crate) fn toast_settings(tokens: &[Token]) -> Option<(String, String)> {
    let mut words = Reader::new(tokens);
    let head = words.take_until(&["WITH"]).text();
    words.expect("WITH").ok()?;
    let (toast, other): (Vec<_>, Vec<_>) =
        words.group()?.items().into_iter().partition(|one| one.is_word("toast"));
    let with =
        if other.is_empty() { String::new() } else { format!("WITH ({})", joined(other, ", ", Reader::text)) };
    (!toast.is_empty()).then(|| (format!("{head} {with}{}", words.tail()), joined(toast, ", ", Reader::text)))
}

/// `IDENTITY (SEQUENCE NAME a.b_seq START 5 INCREMENT 2)`, as pg_dump writes it, without the name and in the order that the parser
/// wants. `None` for a name that the server would not choose.
fn with_identity_in_order(tokens: &[Token]) -> Option<String> {
    const ORDER: [&str; 6] = ["increment", "minvalue", "maxvalue", "start", "cache", "cycle"];
    let mut words = Reader::new(tokens);
    let head =
        words.take(tokens.windows(2).position(|pair| pair[0].is_word("identity") && pair[1].is_symbol("("))? + 1);
    let mut inside = words.group()?;
    let before = inside.take_until(&["SEQUENCE NAME"]);
    if inside.word("SEQUENCE NAME") {
        inside.full_name().ok().filter(|sequence| sequence.name.ends_with("_seq"))?;
    }
    let rank = |token: &Token| ORDER.iter().position(|option| token.is_word(option));
    // An option begins with its word, or with NO.
    let continues =
        |before: &Token, token: &Token| before.is_word("no") || !(token.is_word("no") || rank(token).is_some());
    let mut options: Vec<_> = before.rest.chunk_by(continues).chain(inside.rest.chunk_by(continues)).collect();
    options.sort_by_key(|option| option.iter().find_map(rank));
    Some(format!("{} ({}){}", head.text(), joined(options, " ", verbatim), words.tail()))
}

/// The names of PostgreSQL.
impl Reader<'_> {
    /// Takes a name without a schema.
    pub(crate) fn bare_name(&mut self) -> Result<String, Refused> {
        self.name().ok_or(Unreadable)
    }

    /// The name that ends a statement. What follows a forgotten semicolon must not get lost.
    pub(crate) fn last_name(mut self) -> Result<String, Refused> {
        self.bare_name().and_then(|name| self.cascade().map(|_| name))
    }

    /// True for CASCADE at the end of a statement. Only that or RESTRICT may be left.
    pub(crate) fn cascade(mut self) -> Result<bool, Refused> {
        let word = self.one_of(&["CASCADE", "RESTRICT"]);
        self.expect_end().map(|()| word == Some("CASCADE"))
    }

    /// Takes a name that may have a schema.
    pub(crate) fn full_name(&mut self) -> Result<Name, Refused> {
        let mut parts = vec![quoted(&self.bare_name()?)];
        while self.symbol(".") {
            parts.push(quoted(&self.bare_name()?));
        }
        Name::of(&parts.into())
    }

    /// The names in `from TO to`.
    pub(crate) fn old_and_new_name(mut self) -> Result<(String, String), Refused> {
        Ok((self.bare_name()?, self.after("TO").ok_or(Unreadable)?.last_name()?))
    }

    /// What is left as written, with the white space before it.
    pub(crate) fn tail(self) -> String {
        self.rest.iter().flat_map(|token| [&*token.gap, &token.text]).collect()
    }

    /// What is left on one line, without comments.
    pub(crate) fn on_one_line(self) -> String {
        joined(self.rest.chunk_by(|_, next| next.gap.is_empty()), " ", verbatim)
    }
}

#[cfg(test)]
mod tests {
    use super::{lex, printed_otherwise};

    #[test]
    fn what_the_printer_would_harm_is_found() {
        for sql in ["SELECT 'a''''b'", "SELECT \"a\"\"\"\"b\"", "SELECT 'a\\''b'"] {
            assert!(printed_otherwise(&lex(sql)).is_some(), "{sql}");
        }
        for sql in ["SELECT 'a''b', \"a\"\"b\", $$a''''b$$, ''", "SELECT 'a\\b'"] {
            assert_eq!(printed_otherwise(&lex(sql)), None, "{sql}");
        }
    }
}
