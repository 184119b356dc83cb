//! How each engine spells the comparisons of kept values.

use super::definition::{Column, Default};
use lockstep_core::Engine;
pub(super) use lockstep_sql::kept::is_same;
use lockstep_sql::name::joined;
use lockstep_sql::quote;

/// What statements call the application's table.
pub(super) const TARGET: &str = "lockstep_target";

pub(super) fn of(engine: Engine, table: &str, column: &str) -> String {
    format!("{table}.{}", quote(engine, column))
}

/// True when a column of `table` has this value.
pub(super) fn has_value(engine: Engine, table: &str, column: &Column, value: &str) -> String {
    let own = of(engine, table, &column.name);
    let is_same = is_same(engine, &own, value);
    // Without an affinity, SQLite stores both 1 and 1.0.
    if column.data_type.is_empty() { format!("({is_same} AND typeof({own}) = typeof({value}))") } else { is_same }
}

/// What a column would make of a value. `None`: it takes the value as it is, or rejects it.
pub(super) fn as_stored(engine: Engine, column: &Column, value: &str) -> Option<String> {
    let data_type = &column.data_type;
    let (name, rest) = data_type.split_at(data_type.find(['(', ' ']).unwrap_or(data_type.len()));
    let size = rest.split(' ').next().unwrap_or_default();
    let cast = |to: &str| format!("CAST({value} AS {to})");
    Some(match (engine, name) {
        (Engine::Postgres, _) => cast(data_type),
        (Engine::Sqlite, "numeric" | "real") => format!("iif({0} = {value}, {0}, {value})", cast(name)),
        (Engine::Sqlite, _) => return None,
        (_, "tinyint" | "smallint" | "mediumint" | "int" | "bigint") => cast("decimal(65)"),
        (_, "float" | "double") if !size.is_empty() => cast(&format!("decimal{size}")),
        (_, "decimal" | "float" | "double" | "date" | "datetime" | "time" | "json") => {
            cast(&format!("{name}{size}"))
        }
        (_, "timestamp") => cast(&format!("datetime{size}")),
        _ => return None,
    })
}

/// True when a column of `table` has its default.
pub(super) fn is_default(engine: Engine, table: &str, column: &Column) -> String {
    match &column.default {
        Default::Value(default) => has_value(engine, table, column, default),
        Default::Varying(_) => "(1 = 0)".to_owned(),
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
