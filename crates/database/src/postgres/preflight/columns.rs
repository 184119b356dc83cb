//! The limit of columns in a table. A dropped column keeps its number, so a table can reach the limit with few columns in use.

use crate::error::Error;
use crate::postgres::connect::{Server, meaning};
use crate::postgres::pipeline;
use crate::statement::quote;
use lockstep_core::Engine;
use lockstep_core::in_flight::{Obstacle, ObstacleKind};
use lockstep_core::step::Action;
use lockstep_sql::token::{Token, tokens};
use std::collections::BTreeMap;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Row};

pub(super) const COLUMNS_MAX: i64 = 1_600;

/// The table and those that inherit from it, if the columns in `$2` do not fit.
const FULL_TABLES: &str = "
WITH RECURSIVE tables (id) AS (
    SELECT pg_catalog.to_regclass($1)::oid
    UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN tables ON inhparent = id
)
SELECT * FROM (
    SELECT attrelid::regclass::text AS name, count(*) AS used, count(*) FILTER (WHERE attisdropped) AS dropped,
        cardinality($2::text[]) - count(*) FILTER (WHERE attname = ANY ($2::text[]::name[])) AS added
    FROM pg_catalog.pg_attribute WHERE attrelid = ANY (ARRAY(SELECT id FROM tables)) AND attnum > 0 GROUP BY attrelid
) AS counted WHERE used + added > $3 ORDER BY name LIMIT 1";

/// What follows `ADD` in a clause that adds no column.
const CONSTRAINTS: [&str; 7] = ["constraint", "check", "unique", "primary", "foreign", "exclude", "not"];

/// The columns that an action adds, by table.
pub(super) fn added_by(action: &Action) -> BTreeMap<String, Vec<String>> {
    let mut added: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let Action::Statements { statements, .. } = action else { return added };
    for (table, columns) in statements.iter().filter_map(|sql| added_columns(sql)) {
        added.entry(table).or_default().extend(columns);
    }
    added
}

/// The tables that have no room for their new columns.
pub(super) async fn full_tables(
    server: &Server,
    client: &Client,
    added: &BTreeMap<String, Vec<String>>,
) -> Result<Vec<Obstacle>, Error> {
    let looks = Vec::from_iter(added.iter().map(|(table, columns)| full_table(client, table, columns)));
    let found = pipeline::all(looks).await.map_err(|error| meaning(&server.place, "counting columns", &error))?;
    let mut obstacles = Vec::new();
    for full in found.into_iter().flatten() {
        let (name, used, dropped, added): (&str, i64, i64, i64) =
            (full.get("name"), full.get("used"), full.get("dropped"), full.get("added"));
        let remedy = if used - dropped + added > COLUMNS_MAX {
            "cancel the change, and put the new columns into another table"
        } else {
            "create the table again and copy its rows, e.g. with pg_dump; VACUUM FULL does not free dropped columns"
        };
        obstacles.push(Obstacle {
            kind: ObstacleKind::Violations,
            message: format!(
                "table {name} has {used} columns, {dropped} of them dropped, and the step adds {added}; PostgreSQL allows {COLUMNS_MAX}"
            ),
            remedy: remedy.to_owned(),
        });
    }
    Ok(obstacles)
}

async fn full_table(
    client: &Client,
    table: &str,
    columns: &[String],
) -> Result<Option<Row>, tokio_postgres::Error> {
    let values: [(&(dyn ToSql + Sync), Type); 3] =
        [(&table, Type::TEXT), (&columns, Type::TEXT_ARRAY), (&COLUMNS_MAX, Type::INT8)];
    client.query_typed_opt(FULL_TABLES, &values).await
}

/// The quoted table of an `ALTER TABLE` that adds columns, and their names.
fn added_columns(sql: &str) -> Option<(String, Vec<String>)> {
    let tokens = tokens(Engine::Postgres, sql);
    let rest = behind(&tokens, &["alter", "table"])?;
    let rest = behind(rest, &["if", "exists"]).unwrap_or(rest);
    let (table, rest) = match behind(rest, &["only"]).unwrap_or(rest) {
        [schema, dot, table, rest @ ..] if dot.is_symbol(".") => {
            (format!("{}.{}", quote(&schema.name()?), quote(&table.name()?)), rest)
        }
        [table, rest @ ..] => (quote(&table.name()?), rest),
        [] => return None,
    };
    let mut depth = 0;
    let clauses = rest.split(|token| {
        depth += i32::from(token.is_symbol("(")) - i32::from(token.is_symbol(")"));
        depth == 0 && token.is_symbol(",")
    });
    let columns: Vec<String> = clauses.filter_map(added_column).collect();
    (!columns.is_empty()).then_some((table, columns))
}

fn added_column(clause: &[Token]) -> Option<String> {
    let rest = behind(clause, &["add"])?;
    if CONSTRAINTS.iter().any(|word| behind(rest, &[word]).is_some()) {
        return None;
    }
    let rest = behind(rest, &["column"]).unwrap_or(rest);
    behind(rest, &["if", "not", "exists"]).unwrap_or(rest).first()?.name()
}

/// The rest of the tokens, if they begin with these words.
fn behind<'a>(tokens: &'a [Token], words: &[&str]) -> Option<&'a [Token]> {
    let (first, rest) = tokens.split_at_checked(words.len())?;
    first.iter().zip(words).all(|(token, word)| token.is_word(word)).then_some(rest)
}
