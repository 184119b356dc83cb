//! DO blocks that only wrap plain statements: what is in them is planned as if it stood in the file.
//!
//! Three forms are known: statements one after the other; one statement with `EXCEPTION WHEN duplicate_... THEN NULL`; statements
//! behind `IF [NOT] EXISTS (...) THEN` whose query asks the server's catalog for something that they name. `EXECUTE 'statement'`
//! counts as the statement. Everything else, such as loops and variables, stays opaque.

use crate::plan::Finding;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::{Words, significant, tokens, verbatim};
use crate::rules::reader::Lexeme;
use crate::script::{self, Kind};
use sqlparser::ast;
use sqlparser::tokenizer::Token;

/// A statement of a block, and what the block passes over.
struct Inner {
    statement: Statement,
    guard: Guard,
}

/// The failures that a block ignores.
enum Guard {
    None,
    /// `EXCEPTION WHEN duplicate_...`: what would be made exists.
    Duplicates,
    /// `IF [NOT] EXISTS (...) THEN`: the objects that the query asks for, by name.
    Asked(Vec<String>),
}

impl Guard {
    /// True when the block would have done nothing because of what was found.
    fn passes_over(&self, finding: Option<Finding>) -> bool {
        match (self, finding) {
            (Self::Duplicates, Some(Finding::Exists(_))) => true,
            (Self::Asked(names), Some(Finding::Exists(found) | Finding::Missing(found))) => {
                let found = Name::from_key(&found).map_or(found, |name| name.name);
                let found = found.split('(').next().unwrap_or_default().to_lowercase();
                names.contains(&found)
            }
            _ => false,
        }
    }
}

/// The plan for what is in the block; `None` when it is more than a wrapping.
pub(crate) fn plan(rule: &mut Rule<'_>) -> Option<Planned> {
    let inner = statements(&body(&rule.statement.sql)?)?;
    let mut all = Drafts::default();
    for Inner { mut statement, guard } in inner {
        statement.line = rule.statement.line;
        statement.directives.clone_from(&rule.statement.directives);

        let before = rule.catalog.clone();
        match rule.plan_another(&statement) {
            Ok(drafts) => all.append(drafts),
            Err(refusal) if before.is_complete && guard.passes_over(refusal.finding()) => {
                *rule.catalog = before;
                let [reason, _] = refusal.sentences();
                all.append(nothing_at_all(hazard!(Skipped(reason))));
            }
            Err(refusal) => return Some(Err(refusal)),
        }
    }
    Some(Ok(all))
}

/// What stands between the dollar quotes.
fn body(sql: &str) -> Option<String> {
    let words = significant(sql);
    let (first, rest) = words.split_first()?;
    let is_language = |token: &&Token| {
        token.is_word("language")
            || token.is_word("plpgsql")
            || matches!(token, Token::SingleQuotedString(name) if name.eq_ignore_ascii_case("plpgsql"))
    };
    let rest: Vec<&Token> = rest.iter().filter(|token| !is_language(token)).collect();
    match rest.as_slice() {
        [Token::DollarQuotedString(quoted)] if first.is_word("do") => Some(quoted.value.clone()),
        _ => None,
    }
}

/// The statements between BEGIN and END.
fn statements(body: &str) -> Option<Vec<Inner>> {
    let tokens: Vec<Token> = tokens(body)?;

    let begin = tokens.iter().position(|token| !is_blank(token)).filter(|at| tokens[*at].is_word("begin"))?;
    let end = tokens.iter().rposition(|token| !is_blank(token)).filter(|at| tokens[*at].is_word("end"))?;
    let inside = tokens.get(begin + 1..end)?;
    let (inside, is_tolerant) = match inside.iter().position(|token| token.is_word("exception")) {
        Some(at) if passes_over_duplicates(&inside[at + 1..]) => (&inside[..at], true),
        Some(_) => return None,
        None => (inside, false),
    };
    let mut found = Vec::new();
    let mut guard: Option<String> = None;
    for statement in script::parse(Engine::Postgres, &verbatim(&without_end_of_if(inside))).ok()?.statements {
        if statement.sql.eq_ignore_ascii_case("if") {
            guard.take()?;
            continue;
        }
        let statement = match guarded(&statement.sql) {
            Some(_) if guard.is_some() => return None,
            Some((query, sql)) => {
                guard = Some(query);
                only(&sql)?
            }
            None => statement,
        };
        let statement = executed(&statement.sql).map_or(Some(statement), |sql| only(&sql))?;
        if !is_plain(&statement) || guard.as_ref().is_some_and(|query| !asks_for(query, &statement.sql)) {
            return None;
        }
        let unasked = if is_tolerant { Guard::Duplicates } else { Guard::None };
        found
            .push(Inner { statement, guard: guard.as_ref().map_or(unasked, |query| Guard::Asked(quoted(query))) });
    }
    // Of several, all would be undone by what goes wrong in one.
    (guard.is_none() && !(is_tolerant && found.len() > 1)).then_some(found)
}

/// The statement that the text consists of.
fn only(sql: &str) -> Option<Statement> {
    let mut statements = script::parse(Engine::Postgres, sql).ok()?.statements;
    statements.pop().filter(|_| statements.is_empty())
}

/// What `EXECUTE 'statement'` runs: a text that stands there is no other than the statement itself.
fn executed(sql: &str) -> Option<String> {
    match significant(sql).as_slice() {
        [execute, Token::SingleQuotedString(text)] if execute.is_word("execute") => Some(text.replace("''", "'")),
        _ => None,
    }
}

/// `END IF` as `IF`: in a file, END is the end of a transaction.
fn without_end_of_if(tokens: &[Token]) -> Vec<Token> {
    let next = |at: usize| tokens[at + 1..].iter().find(|token| !matches!(token, Token::Whitespace(_)));
    let ends_if = |at: usize| tokens[at].is_word("end") && next(at).is_some_and(|next| next.is_word("if"));
    (0..tokens.len()).filter(|at| !ends_if(*at)).map(|at| tokens[at].clone()).collect()
}

/// `WHEN duplicate_object OR duplicate_table THEN NULL`
fn passes_over_duplicates(tokens: &[Token]) -> bool {
    let words: Vec<&Token> = tokens.iter().filter(|token| !is_blank(token)).collect();
    let is_known = |token: &&Token| {
        let word = token.to_string().to_lowercase();
        ["when", "or", "then", "null"].contains(&word.as_str()) || word.starts_with("duplicate_")
    };
    matches!(words[..], [first, .., last] if first.is_word("when") && last.is_word("null"))
        && words.iter().all(is_known)
}

fn is_blank(token: &Token) -> bool {
    matches!(token, Token::Whitespace(_) | Token::SemiColon)
}

/// Of `IF [NOT] EXISTS (...) THEN statement`: the query and the statement.
fn guarded(sql: &str) -> Option<(String, String)> {
    let tokens = tokens(sql)?;
    let mut head = significant(sql);
    head.retain(|token| *token != Token::LParen && !token.is_word("not"));
    Words::new(&head).expect(&["IF", "EXISTS"]).ok()?;
    let then = tokens.iter().position(|token| token.is_word("then"))?;
    Some((verbatim(&tokens[..then]), verbatim(&tokens[then + 1..]).trim().to_owned()))
}

/// True when the query asks the server's catalog for a name that the statement says.
fn asks_for(query: &str, statement: &str) -> bool {
    let lower = query.to_lowercase();
    let asks_catalog = lower.contains("pg_") || lower.contains("information_schema.");
    let is_one_question = [" and not ", " or ", " join "].iter().all(|word| !lower.contains(word));
    let word = |token: &Token| if let Token::Word(word) = token { Some(word.value.to_lowercase()) } else { None };
    let said: Vec<String> = significant(statement).iter().filter_map(word).chain(quoted(statement)).collect();
    asks_catalog && is_one_question && quoted(query).iter().any(|name| said.contains(name))
}

/// The string literals of a query, in lower case.
fn quoted(query: &str) -> Vec<String> {
    let text = |token| if let Token::SingleQuotedString(text) = token { Some(text.to_lowercase()) } else { None };
    significant(query).into_iter().filter_map(text).collect()
}

/// True for what means in a block what it means in a file.
fn is_plain(statement: &Statement) -> bool {
    use ast::Statement as S;
    let Kind::Parsed(parsed) = &statement.kind else { return false };
    matches!(
        **parsed,
        S::CreateTable(_)
            | S::AlterTable(_)
            | S::CreateIndex(_)
            | S::AlterIndex { .. }
            | S::CreateType { .. }
            | S::AlterType(_)
            | S::CreateDomain(_)
            | S::CreateView(_)
            | S::CreateFunction(_)
            | S::CreateTrigger(_)
            | S::CreateExtension(_)
            | S::CreateSchema { .. }
            | S::CreateSequence { .. }
            | S::CreatePolicy(_)
            | S::Drop { .. }
            | S::DropTrigger(_)
            | S::DropFunction(_)
            | S::DropPolicy(_)
            | S::DropExtension(_)
            | S::Comment { .. }
            | S::Grant(_)
            | S::Revoke(_)
            | S::Insert(_)
            | S::Update(_)
            | S::Delete(_)
    )
}

#[cfg(test)]
mod tests {
    use super::{Guard, body, statements};
    use crate::name::joined;

    /// The statements of a block, with a mark behind those that may find their work done; or that it stays opaque.
    fn check(sql: &str, expected: &str) {
        let mark = |guard| if matches!(guard, Guard::None) { "" } else { " ?" };
        let inner = body(sql).and_then(|body| statements(&body));
        let shown = inner.map(|inner| joined(inner, "; ", |inner| inner.statement.sql + mark(inner.guard)));
        assert_eq!(shown.as_deref().unwrap_or("opaque"), expected, "{sql}");
    }

    #[test]
    fn blocks_that_only_wrap_are_opened() {
        check("DO $$ BEGIN CREATE TABLE a (b int); DROP TABLE c; END $$", "CREATE TABLE a (b int); DROP TABLE c");
        check(
            "do language plpgsql $x$ begin create type a as enum ('b'); exception when duplicate_object then null; end; $x$",
            "create type a as enum ('b') ?",
        );
        check(
            "DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_type WHERE typname = 'a') THEN CREATE TYPE a AS ENUM ('b'); END IF; END $$",
            "CREATE TYPE a AS ENUM ('b') ?",
        );
        check(
            "DO $$ BEGIN IF ( NOT EXISTS (select extname from pg_extension where extname = 'x') ) THEN CREATE EXTENSION x; END IF; END $$",
            "CREATE EXTENSION x ?",
        );

        check(
            "DO $$ BEGIN EXECUTE 'ALTER TABLE a ALTER COLUMN b SET DEFAULT ''c'''; END $$",
            "ALTER TABLE a ALTER COLUMN b SET DEFAULT 'c'",
        );
        check(
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'a') THEN EXECUTE 'DROP TABLE a'; END IF; END $$",
            "DROP TABLE a ?",
        );
    }

    #[test]
    fn blocks_that_do_more_stay_closed() {
        for sql in [
            "DO $$ DECLARE n int; BEGIN DROP TABLE a; END $$",
            "DO $$ BEGIN FOR r IN SELECT 1 LOOP DROP TABLE a; END LOOP; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM users) THEN DROP TABLE users; END IF; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'b') THEN DROP TABLE a; END IF; END $$",
            "DO $$ BEGIN IF EXISTS (SELECT FROM pg_class WHERE relname = 'a') THEN DROP TABLE a; ELSE DROP TABLE b; END IF; END $$",
            "DO $$ BEGIN DROP TABLE a; EXCEPTION WHEN others THEN NULL; END $$",
            "DO $$ BEGIN DROP TABLE a; DROP TABLE b; EXCEPTION WHEN duplicate_table THEN NULL; END $$",
            "DO $$ BEGIN PERFORM f(); END $$",
            "DO $$ BEGIN EXECUTE 'DROP TABLE a; DROP TABLE b'; END $$",
            "DO $$ BEGIN EXECUTE 'DROP TABLE ' || a; END $$",
            "DO $$ BEGIN EXECUTE format('DROP TABLE %I', a); END $$",
            "DO $$ BEGIN RAISE EXCEPTION 'no'; END $$",
        ] {
            check(sql, "opaque");
        }
    }
}
