//! How each engine spells the comparisons of kept values.

use super::definition::{Column, Default};
use lockstep_core::Engine;
use lockstep_sql::name::joined;
use lockstep_sql::quote;

/// What statements call the application's table.
pub(super) const TARGET: &str = "lockstep_target";

pub(super) fn of(engine: Engine, table: &str, column: &str) -> String {
    format!("{table}.{}", quote(engine, column))
}

/// True for two values that print alike, whatever their collation, and for two NULLs. Never NULL.
pub(super) fn is_same(engine: Engine, one: &str, other: &str) -> String {
    match engine {
        Engine::Postgres => {
            format!(r#"(CAST({one} AS text) COLLATE "C" IS NOT DISTINCT FROM CAST({other} AS text))"#)
        }
        Engine::Mariadb | Engine::Mysql => format!("(CAST({one} AS BINARY) <=> CAST({other} AS BINARY))"),
        Engine::Sqlite => format!("({one} COLLATE BINARY IS {other})"),
    }
}

/// True when a column of `table` has its default.
pub(super) fn is_default(engine: Engine, table: &str, column: &Column) -> String {
    match &column.default {
        Default::Value(default) => is_same(engine, &of(engine, table, &column.name), default),
        Default::Varying => "(1 = 0)".to_owned(),
    }
}

/// True when `from` has a row whose values `there` are the values `here`. It needs no index.
pub(super) fn is_among(engine: Engine, here: &[String], there: &[String], from: &str) -> String {
    let (here, there) = (as_one_text(engine, here), as_one_text(engine, there));
    match engine {
        Engine::Postgres => format!("EXISTS (SELECT FROM {from} WHERE {there} = {here})"),
        _ => format!("({here} IN (SELECT {there} FROM {from}))"),
    }
}

fn as_one_text(engine: Engine, values: &[String]) -> String {
    match engine {
        Engine::Postgres => format!(r#"CAST(ROW({}) AS text) COLLATE "C""#, values.join(", ")),
        Engine::Mariadb | Engine::Mysql => {
            let hash = |value: &String| format!("COALESCE(SHA2(CAST({value} AS BINARY), 256), '')");
            format!("CAST(SHA2(CONCAT_WS(',', {}), 256) AS BINARY(64))", joined(values, ", ", hash))
        }
        Engine::Sqlite => format!("concat_ws(',', {})", joined(values, ", ", |value| format!("quote({value})"))),
    }
}

/// The statements that change a table of kept data, so that no publication has the changes.
pub(super) fn unpublished(engine: Engine, kept: &str, statements: Vec<String>) -> Vec<String> {
    if engine != Engine::Postgres {
        return statements;
    }
    // Logical decoding skips both an unlogged table and its rewrite.
    let [before, after] = ["UNLOGGED", "LOGGED"].map(|how| vec![format!("ALTER TABLE {kept} SET {how}")]);
    [before, statements, after].concat()
}
