//! Statements that the parser does not know only because of a clause that no rule looks at: without it, it knows them.

use crate::name::joined;
use crate::rules::postgres::words::{self, Words, parsed, significant};
use crate::rules::reader::Lexeme;
use sqlparser::ast;
use sqlparser::tokenizer::Token;

/// What the parser makes of the statement without that clause. What is run is the statement as written.
pub(crate) fn parse(sql: &str) -> Option<ast::Statement> {
    let words = significant(sql);
    let is = |at: usize, word: &str| words.get(at).is_some_and(|token| token.is_word(word));
    let kind = if is(0, "create") && is(1, "or") && is(2, "replace") { 3 } else { 1 };
    let kept = match () {
        () if is(0, "create") && is(kind, "function") => without_estimates(&words),
        () if is(0, "create") && (is(kind, "trigger") || is(kind, "constraint")) => without_arguments(&words)?,
        () if is(0, "create") && is(1, "extension") => with_with(&words),
        () if is(0, "create") && is(1, "sequence") => up_to_type(&words),
        () if Words::new(&words).words(&["alter", "index", "if", "exists"]) => [&words[..2], &words[4..]].concat(),
        () if is(0, "create") && (is(1, "index") || is(2, "index")) => without_only(&words)?,
        () if is(0, "create") && toast_settings(sql).is_some() => without_toast(&words)?.0,
        () if is(1, "table") && (is(0, "alter") || is(0, "create")) => {
            with_options_in_order(&without_sequence_name(&words)?)?
        }
        () => return None,
    };
    parsed(&words::spaced(&kept))
}

/// True for an index over a partitioned table alone: `CREATE INDEX ... ON ONLY table`.
pub(crate) fn is_on_only(sql: &str) -> bool {
    without_only(&significant(sql)).is_some()
}

/// What a CREATE TABLE sets for the values that lie outside of its rows, as `WITH (toast.autovacuum_enabled = false)`.
pub(crate) fn toast_settings(sql: &str) -> Option<String> {
    Some(without_toast(&significant(sql))?.1)
}

/// A table without these settings, and what they are; `None` without any.
fn without_toast(words: &[Token]) -> Option<(Vec<Token>, String)> {
    let start = words.windows(2).rposition(|pair| pair[0].is_word("with") && pair[1] == Token::LParen)?;
    let end = start + words[start..].iter().position(|token| *token == Token::RParen)?;
    let is_toast =
        |setting: &&[Token]| setting.len() > 2 && setting[0].is_word("toast") && setting[1] == Token::Period;
    let settings: Vec<&[Token]> = words[start + 2..end].split(|token| *token == Token::Comma).collect();
    let (toast, other): (Vec<_>, Vec<_>) = settings.into_iter().partition(is_toast);
    let with = [&words[start..start + 2], &other.join(&Token::Comma), &[Token::RParen]].concat();
    let kept = [&words[..start], if other.is_empty() { &[] } else { &with }, &words[end + 1..]].concat();
    (!toast.is_empty()).then(|| (kept, joined(toast, ", ", words::verbatim)))
}

/// An index without ONLY before its table; `None` when it is not there.
fn without_only(words: &[Token]) -> Option<Vec<Token>> {
    let on = words.windows(2).position(|pair| pair[0].is_word("on") && pair[1].is_word("only"))?;
    Some([&words[..=on], &words[on + 2..]].concat())
}

/// A function without `COST 100` and `ROWS 10`, which say how dear it is.
fn without_estimates(words: &[Token]) -> Vec<Token> {
    let is_estimate = |at: usize| {
        let is_number = matches!(words.get(at + 1), Some(Token::Number(..)));
        is_number && (words[at].is_word("cost") || words[at].is_word("rows"))
    };
    let is_kept =
        |at: &usize| !is_estimate(*at) && (*at == 0 || !is_estimate(*at - 1)) && !words[*at].is_word("leakproof");
    (0..words.len()).filter(is_kept).map(|at| words[at].clone()).collect()
}

/// A trigger without the arguments that it gives its function.
fn without_arguments(words: &[Token]) -> Option<Vec<Token>> {
    let start = words.iter().rposition(|token| *token == Token::LParen)?;
    Some([&words[..=start], &[Token::RParen]].concat())
}

/// `CREATE EXTENSION a SCHEMA b` as `CREATE EXTENSION a WITH SCHEMA b`.
fn with_with(words: &[Token]) -> Vec<Token> {
    let at = words.iter().position(|token| token.is_word("schema") || token.is_word("version"));
    let mut words = words.to_vec();
    if let Some(at) = at.filter(|at| !words[*at - 1].is_word("with")) {
        words.insert(at, Token::make_keyword("WITH"));
    }
    words
}

/// A sequence without its options, of which only the type is looked at.
fn up_to_type(words: &[Token]) -> Vec<Token> {
    let options = ["start", "increment", "minvalue", "maxvalue", "no", "cache", "cycle", "owned"];
    let is_option = |token: &Token| options.iter().any(|option| token.is_word(option));
    // Behind CREATE SEQUENCE and a name, which may be called so.
    let end = words.iter().skip(3).position(is_option).map_or(words.len(), |at| at + 3);
    words[..end].to_vec()
}

/// `IDENTITY (SEQUENCE NAME a.b_seq START 5)`, as pg_dump writes it, without the name. `None` for a name that the server would not choose.
fn without_sequence_name(words: &[Token]) -> Option<Vec<Token>> {
    let named = words.windows(2).position(|pair| pair[0].is_word("sequence") && pair[1].is_word("name"));
    let Some(at) = named else { return Some(words.to_vec()) };
    let length = if words.get(at + 3) == Some(&Token::Period) { 5 } else { 3 };
    let Some(Token::Word(name)) = words.get(at + length - 1) else { return None };
    name.value.ends_with("_seq").then(|| [&words[..at], words.get(at + length..).unwrap_or_default()].concat())
}

/// `IDENTITY (START 5 INCREMENT 2)` with its options in the order in which the parser wants them; `None` without any.
fn with_options_in_order(words: &[Token]) -> Option<Vec<Token>> {
    const ORDER: [&str; 6] = ["increment", "minvalue", "maxvalue", "start", "cache", "cycle"];
    let is_start = |at: &usize| words[*at].is_word("identity") && words.get(*at + 1) == Some(&Token::LParen);
    let start = (0..words.len()).find(is_start)? + 2;
    let end = start + words[start..].iter().position(|token| *token == Token::RParen)?;
    let rank = |token: &Token| ORDER.iter().position(|option| token.is_word(option));
    // An option begins with its word, or with NO.
    let continues =
        |before: &Token, token: &Token| before.is_word("no") || !(token.is_word("no") || rank(token).is_some());
    let ranked = |option: &[Token]| Some((option.iter().take(2).find_map(rank)?, option.to_vec()));
    let mut options: Vec<_> = words[start..end].chunk_by(continues).map(ranked).collect::<Option<_>>()?;
    options.sort_by_key(|(rank, _)| *rank);
    let options: Vec<Token> = options.into_iter().flat_map(|(_, tokens)| tokens).collect();
    Some([&words[..start], &options, &words[end..]].concat())
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn clauses_that_no_rule_looks_at_are_passed_over() {
        for sql in [
            "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql COST 100 AS $$ BEGIN RETURN NEW; END $$",
            "CREATE FUNCTION f(a int) RETURNS SETOF int AS $$ SELECT 1 $$ LANGUAGE sql IMMUTABLE ROWS 10",
            "CREATE EXTENSION IF NOT EXISTS pgcrypto SCHEMA public",
            "CREATE SEQUENCE a.b AS integer START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1",
            "ALTER INDEX IF EXISTS a RENAME TO b",
            "CREATE TABLE a (b text) WITH (fillfactor = 70, toast.autovacuum_enabled = false)",
            "CREATE UNIQUE INDEX IF NOT EXISTS a ON ONLY b.c USING btree (d)",
            "ALTER TABLE a.b ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY ( SEQUENCE NAME a.b_id_seq START WITH 1 INCREMENT BY 1 \
             NO MINVALUE NO MAXVALUE CACHE 1 )",
            "ALTER TABLE a ADD b int GENERATED ALWAYS AS IDENTITY (START WITH 5 INCREMENT BY 2 NO MAXVALUE NO MINVALUE)",
        ] {
            assert!(parse(sql).is_some(), "{sql}");
        }
        assert!(parse("CREATE PUBLICATION a").is_none());
    }
}
