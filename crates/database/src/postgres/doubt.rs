//! Statements of which an earlier attempt may have done the work already: recognised by what the server says.

use super::here::Here;
use crate::error::Error;
use crate::statement;
use lockstep_core::Engine;
use lockstep_sql::token::{Token, tokens};
use tokio_postgres::error::SqlState;

/// True when the error says that the statement's effect is there already.
pub(super) fn is_done(sql: &str, error: &tokio_postgres::Error) -> bool {
    let tokens = tokens(Engine::Postgres, sql);
    let removes = tokens.iter().any(|token| token.is_word("drop") || token.is_word("detach"));
    match error.code() {
        Some(
            &(SqlState::DUPLICATE_TABLE
            | SqlState::DUPLICATE_COLUMN
            | SqlState::DUPLICATE_OBJECT
            | SqlState::DUPLICATE_SCHEMA
            | SqlState::DUPLICATE_DATABASE
            | SqlState::DUPLICATE_FUNCTION),
        ) => !removes,
        Some(
            &(SqlState::UNDEFINED_TABLE
            | SqlState::UNDEFINED_COLUMN
            | SqlState::UNDEFINED_OBJECT
            | SqlState::UNDEFINED_FUNCTION
            | SqlState::INVALID_SCHEMA_NAME
            | SqlState::INVALID_CATALOG_NAME),
        ) => removes,
        _ => false,
    }
}

/// What completes a concurrent detach, if the error says that an earlier attempt stopped half-way.
pub(super) fn rest_of_detach(sql: &str, error: &tokio_postgres::Error) -> Option<String> {
    let is_pending = error.code() == Some(&SqlState::OBJECT_NOT_IN_PREREQUISITE_STATE);
    sql.strip_suffix(" CONCURRENTLY").filter(|_| is_pending).map(|detach| format!("{detach} FINALIZE"))
}

/// Runs a statement inside a transaction; one whose effect is there already counts as done.
pub(super) async fn run_in_transaction(here: &Here<'_>, sql: &str) -> Result<u64, Error> {
    let own = |sql: &'static str| async move {
        here.client.batch_execute(sql).await.map_err(|error| here.meaning(sql, &error))
    };
    if is_in_catalog(here, sql).await? {
        return Ok(0);
    }
    own("SAVEPOINT lockstep").await?;
    match here.client.execute(sql, &[]).await {
        Ok(rows) => own("RELEASE SAVEPOINT lockstep").await.map(|()| rows),
        Err(error) if is_done(sql, &error) => {
            tracing::info!(
                database = &here.server.place,
                statement = sql,
                "nothing to do for a statement in doubt"
            );
            own("ROLLBACK TO SAVEPOINT lockstep").await.map(|()| 0)
        }
        Err(error) => Err(here.meaning(sql, &error)),
    }
}

/// For statements whose error code does not tell whether their effect exists.
async fn is_in_catalog(here: &Here<'_>, statement: &str) -> Result<bool, Error> {
    let (sql, name, table) = if let Some(IndexConstraint { name, table }) = index_constraint(statement) {
        ("SELECT 1 FROM pg_constraint WHERE conname = $1 AND conrelid = to_regclass($2)", name, table)
    } else if let Some((table, rest)) = alteration(statement, &["attach", "partition"]) {
        let sql = "SELECT 1 FROM pg_inherits WHERE inhrelid = to_regclass($1) AND inhparent = to_regclass($2)";
        (sql, qualified_name(&rest), table)
    } else {
        return Ok(false);
    };
    let found = here.client.query_opt(sql, &[&name, &table]).await;
    Ok(found.map_err(|error| here.meaning(sql, &error))?.is_some())
}

/// The index that a `CREATE INDEX CONCURRENTLY` makes, and its table, as SQL.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ConcurrentIndex {
    pub(super) name: String,
    pub(super) table: String,
    pub(super) if_not_exists: bool,
}

/// Reads the statement's head. `None` for anything else, and for an index without a name.
pub(super) fn concurrent_index(sql: &str) -> Option<ConcurrentIndex> {
    let tokens = tokens(Engine::Postgres, sql);
    let mut rest = tokens.as_slice();
    skip(&mut rest, &["create"]).then_some(())?;
    skip(&mut rest, &["unique"]);
    skip(&mut rest, &["index", "concurrently"]).then_some(())?;
    let if_not_exists = skip(&mut rest, &["if", "not", "exists"]);
    let name = rest.first().filter(|token| !token.is_word("on")).and_then(Token::name)?;
    rest = &rest[1..];
    skip(&mut rest, &["on"]).then_some(())?;
    skip(&mut rest, &["only"]);
    Some(ConcurrentIndex { name, table: qualified_name(rest), if_not_exists })
}

/// The constraint that an `ALTER TABLE ... ADD CONSTRAINT name ... USING INDEX` makes, and its table, as SQL.
#[derive(Debug, PartialEq, Eq)]
struct IndexConstraint {
    name: String,
    table: String,
}

/// Reads the statement. `None` for anything else.
///
/// Done once more, such a statement does not say that the constraint is there: the index has its name by now, or belongs to it.
fn index_constraint(sql: &str) -> Option<IndexConstraint> {
    let (table, rest) = alteration(sql, &["add", "constraint"])?;
    (0..rest.len()).find(|at| statement::begins(&rest[*at..], &["using", "index"]))?;
    Some(IndexConstraint { name: rest.first()?.name()?, table })
}

/// Of an ALTER TABLE with these words: its table as SQL, and what follows the words.
fn alteration(sql: &str, words: &[&str]) -> Option<(String, Vec<Token>)> {
    let tokens = tokens(Engine::Postgres, sql);
    let mut rest = tokens.as_slice();
    skip(&mut rest, &["alter", "table"]).then_some(())?;
    skip(&mut rest, &["if", "exists"]);
    skip(&mut rest, &["only"]);
    let at = (0..rest.len()).find(|at| statement::begins(&rest[*at..], words))?;
    Some((qualified_name(rest), rest[at + words.len()..].to_vec()))
}

fn skip(rest: &mut &[Token], words: &[&str]) -> bool {
    let found = statement::begins(rest, words);
    if found {
        *rest = &rest[words.len()..];
    }
    found
}

/// `a`, `a.b`: words and quoted names with dots between them.
pub(super) fn qualified_name(tokens: &[Token]) -> String {
    let mut text = String::new();
    for (position, token) in tokens.iter().enumerate() {
        match position % 2 {
            0 if token.is_name() => text.push_str(&statement::quote(&token.value)),
            1 if token.is_symbol(".") => text.push('.'),
            _ => break,
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_constraint_that_takes_an_index() {
        let of = |sql: &str| index_constraint(sql).map(|found| format!("{} of {}", found.name, found.table));
        for (sql, wanted) in [
            ("ALTER TABLE Users ADD CONSTRAINT Mails UNIQUE USING INDEX by_mail", Some(r#"mails of "users""#)),
            (
                r#"alter table only app."Users" add constraint "Key" primary key using index k"#,
                Some(r#"Key of "app"."Users""#),
            ),
            ("ALTER TABLE users ADD CONSTRAINT mails UNIQUE (mail)", None),
            ("CREATE INDEX a ON users (b)", None),
        ] {
            assert_eq!(of(sql).as_deref(), wanted, "{sql}");
        }
    }

    #[test]
    fn finds_the_index_of_a_concurrent_build() {
        let index = |name: &str, table: &str, if_not_exists| {
            Some(ConcurrentIndex { name: name.to_owned(), table: table.to_owned(), if_not_exists })
        };
        for (sql, wanted) in [
            ("CREATE INDEX CONCURRENTLY by_mail ON Users (email)", index("by_mail", r#""users""#, false)),
            (
                r#"create unique index concurrently if not exists "By Mail" on only app."Users"(email)"#,
                index("By Mail", r#""app"."Users""#, true),
            ),
            ("CREATE INDEX CONCURRENTLY ON users (email)", None),
            ("CREATE INDEX by_mail ON users (email)", None),
        ] {
            assert_eq!(concurrent_index(sql), wanted, "{sql}");
        }
    }
}
