//! How many digits a type keeps behind the point.

use lockstep_core::Engine;
use lockstep_sql::token::tokens;

/// True when `from` would round a value that `to` keeps.
pub(crate) fn grows(engine: Engine, from: &str, to: &str) -> bool {
    fraction_digits(engine, from).zip(fraction_digits(engine, to)).is_some_and(|(from, to)| from < to)
}

/// -1 for a date, which keeps no time at all. `None` if the type does not round.
fn fraction_digits(engine: Engine, data_type: &str) -> Option<i32> {
    let tokens = tokens(engine, data_type);
    let sizes = Vec::from_iter(tokens.iter().filter_map(|token| token.text.parse::<i32>().ok()));
    Some(match (tokens.first()?.text.as_str(), &sizes[..]) {
        ("decimal" | "numeric" | "float" | "double", [_, scale])
        | ("datetime" | "timestamp" | "time", [scale]) => *scale,
        ("numeric", []) => i32::MAX,
        ("float" | "real", _) => 6,
        ("double", _) => 15,
        ("timestamp" | "time", _) if engine == Engine::Postgres => 6,
        ("datetime" | "timestamp" | "time" | "decimal" | "numeric", _) => 0,
        ("tinyint" | "smallint" | "mediumint" | "int" | "integer" | "bigint", _) => 0,
        ("date", _) => -1,
        _ => return None,
    })
}
