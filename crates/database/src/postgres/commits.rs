//! Procedures and blocks that commit: what they did before their COMMIT would stay when the rest fails, and be done twice afterwards.
//!
//! The server refuses such a COMMIT in a step, since each statement there runs in a transaction. This finds it beforehand.

use super::connect::meaning;
use crate::error::{Error, beginning};
use crate::statement;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::token::{Token, tokens};
use tokio_postgres::Client;

pub(super) const REMEDY: &str =
    "a step commits what it does, so write the statements out, each as a statement of the step";

/// Refuses the first statement that commits, as far as its text or the procedure's shows it, and an index without a name.
///
/// # Errors
///
/// [`Error::InvalidAction`], with what to do instead.
pub(super) async fn check(place: &str, client: &Client, step: &str, statements: &[String]) -> Result<(), Error> {
    for call in check_texts(step, statements)? {
        if calls_one_that_commits(place, client, &tokens(Engine::Postgres, call)).await? {
            return Err(refused_commit(step, call));
        }
    }
    Ok(())
}

/// True when [`check`] passes without asking the server.
pub(super) fn passes_by_text(step: &str, statements: &[String]) -> bool {
    check_texts(step, statements).is_ok_and(|calls| calls.is_empty())
}

/// Returns the calls of procedures, whose texts only the server has.
fn check_texts<'a>(step: &str, statements: &'a [String]) -> Result<Vec<&'a String>, Error> {
    statement::check_statements(step, statements, Engine::Postgres)?;
    let mut calls = Vec::new();
    for sql in statements {
        let tokens = tokens(Engine::Postgres, sql);
        if statement::begins(&tokens, &["do"]) && !is_planned_loop(&tokens) && tokens.iter().any(literal_commits) {
            return Err(refused_commit(step, sql));
        }
        if is_unnamed_concurrent_index(&tokens) {
            return Err(refused(
                step,
                sql,
                "makes an index without a name, so that after a crash nothing tells whether it was made; give it a name",
            ));
        }
        calls.extend(statement::begins(&tokens, &["call"]).then_some(sql));
    }
    Ok(calls)
}

fn refused(step: &str, sql: &str, reason: &str) -> Error {
    Error::InvalidAction { step: step.to_owned(), reason: format!("`{}` {reason}", beginning(sql)) }
}

fn refused_commit(step: &str, sql: &str) -> Error {
    refused(step, sql, &format!("has a COMMIT or ROLLBACK: {REMEDY}"))
}

/// True for a loop that the planner wrote, known by its quotes: it commits each of its passes, and can be run again.
pub(super) fn is_planned_loop(tokens: &[Token]) -> bool {
    let is_planned = |token: &Token| token.text.starts_with("$lockstep");
    statement::begins(tokens, &["do"]) && tokens.iter().any(is_planned)
}

async fn calls_one_that_commits(place: &str, client: &Client, tokens: &[Token]) -> Result<bool, Error> {
    let name = tokens.iter().take_while(|token| !token.is_symbol("(")).filter_map(Token::name).last();
    let sql = "SELECT prosrc FROM pg_proc WHERE prokind = 'p' AND proname = $1";
    let rows = client.query(sql, &[&name.unwrap_or_default()]).await;
    let rows = rows.map_err(|error| meaning(place, sql, &error))?;
    Ok(rows.iter().any(|row| commits(row.get(0))))
}

pub(super) fn literal_commits(token: &Token) -> bool {
    token.kind == Kind::Text && commits(inner(&token.text))
}

/// What stands between the quotes or dollar signs of a literal.
fn inner(literal: &str) -> &str {
    let tag = literal.strip_prefix('$').and_then(|rest| rest.find('$'));
    let quote = tag.map_or(1, |length| length + 2);
    literal.get(quote..literal.len().saturating_sub(quote)).unwrap_or_default()
}

/// True when a statement of the body ends the transaction.
fn commits(body: &str) -> bool {
    let tokens = tokens(Engine::Postgres, body);
    let ends = |token: &Token| token.is_word("commit") || token.is_word("rollback");
    tokens.windows(2).any(|pair| ends(&pair[0]) && (pair[1].is_symbol(";") || pair[1].is_word("and")))
}

fn is_unnamed_concurrent_index(tokens: &[Token]) -> bool {
    let rest = if statement::begins(tokens, &["create", "unique"]) { &tokens[1..] } else { tokens };
    rest.first().is_some_and(|first| first.is_word("create") || first.is_word("unique"))
        && statement::begins(&rest[1..], &["index", "concurrently", "on"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_in_a_body_is_a_statement_of_it() {
        for (body, wanted) in [
            ("BEGIN UPDATE t SET a = 1; COMMIT; END", true),
            ("BEGIN rollback and chain; END", true),
            ("BEGIN -- COMMIT;\n NULL; END", false),
            ("BEGIN RAISE NOTICE 'COMMIT;'; END", false),
            ("SELECT commit FROM t;", false),
        ] {
            assert_eq!(commits(body), wanted, "{body}");
            let tokens = tokens(Engine::Postgres, &format!("DO $x$ {body} $x$"));
            assert_eq!(tokens.iter().any(literal_commits), wanted, "{body}");
        }
    }

    #[test]
    fn an_index_without_a_name_is_found() {
        for (sql, wanted) in [
            ("CREATE INDEX CONCURRENTLY ON t (a)", true),
            ("CREATE UNIQUE INDEX CONCURRENTLY ON t (a)", true),
            ("CREATE INDEX CONCURRENTLY a ON t (a)", false),
            ("CREATE INDEX ON t (a)", false),
        ] {
            assert_eq!(is_unnamed_concurrent_index(&tokens(Engine::Postgres, sql)), wanted, "{sql}");
        }
    }
}
