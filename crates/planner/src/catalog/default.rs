//! Compares the defaults of columns.

use lockstep_core::Engine;
use lockstep_sql::token::{Token, tokens};
use lockstep_sql::{Kind, unquoted};

/// Gives the written and the printed form of a default one spelling.
pub(crate) fn normalized(engine: Engine, default: &str) -> String {
    let mut is_in_cast = false;
    let word = |token: Token| {
        let is_of_type = token.is_name() || [".", "[", "]"].contains(&token.text.as_str());
        is_in_cast = token.is_symbol(":") || (is_in_cast && is_of_type);
        let word = match (token.kind, token.value.to_lowercase().as_str()) {
            _ if is_in_cast => return None,
            (Kind::Text | Kind::Name, _) => unquoted(&token.text).trim_end_matches(" 00:00:00").to_owned(),
            (_, "(" | ")" | "_utf8mb4") => return None,
            (_, "false") => "0".to_owned(),
            (_, "true") => "1".to_owned(),
            (_, "now") => "current_timestamp".to_owned(),
            (_, other) => other.to_owned(),
        };
        let is_decimal = word.contains('.') && word.parse::<f64>().is_ok();
        Some(if is_decimal { word.trim_end_matches('0').trim_end_matches('.').to_owned() } else { word })
    };
    tokens(engine, default).into_iter().filter_map(word).collect()
}

#[cfg(test)]
mod tests {
    use super::normalized;
    use lockstep_core::Engine::{Mysql, Postgres};

    #[test]
    fn another_spelling_is_no_change() {
        for (engine, printed, written, is_same) in [
            (Postgres, "'a'::character varying", "'a'", true),
            (Postgres, "'a'::public.\"Role\"", "'A'", false),
            (Postgres, "now()", "CURRENT_TIMESTAMP", true),
            (Postgres, "'-1'::integer", "-1", true),
            (Postgres, "('a'::text || 'b'::text)", "'a' || 'c'", false),
            (Mysql, "'0'", "FALSE", true),
            (Mysql, "10.00", "10", true),
            (Mysql, "10", "100", false),
            (Mysql, "NULL", "''", false),
        ] {
            assert_eq!(normalized(engine, printed) == normalized(engine, written), is_same, "{printed}");
        }
    }
}
