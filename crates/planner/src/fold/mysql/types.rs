//! Data types and defaults as the server prints them.

use lockstep_core::Engine;
use lockstep_sql::mysql::data_type::{is_integer, is_now, parts};
use lockstep_sql::mysql::text::{content, literal};

/// True for types that have a character set.
pub(crate) fn is_text(printed: &str) -> bool {
    let name = parts(printed).0;
    name.ends_with("text") || matches!(name, "char" | "varchar" | "enum" | "set")
}

pub(crate) fn is_number(printed: &str) -> bool {
    is_integer(printed) || is_float(printed) || matches!(parts(printed).0, "decimal" | "year")
}

pub(crate) fn is_float(printed: &str) -> bool {
    matches!(parts(printed).0, "float" | "double")
}

/// A default as the server prints it; `None` for NULL.
pub(crate) fn printed_default(engine: Engine, data_type: &str, written: &str) -> Option<String> {
    let lower = written.to_lowercase();
    if lower == "null" {
        return None;
    }
    if is_now(written) {
        let digits = lower.trim_matches(|character: char| !character.is_ascii_digit()).trim_start_matches('0');
        return Some(match engine {
            Engine::Mysql if digits.is_empty() => "CURRENT_TIMESTAMP".to_owned(),
            Engine::Mysql => format!("CURRENT_TIMESTAMP({digits})"),
            _ => format!("current_timestamp({digits})"),
        });
    }
    let is_quoted = written.starts_with(['\'', '"']);
    let text = match lower.as_str() {
        "true" => "1".to_owned(),
        "false" => "0".to_owned(),
        _ if is_quoted => content(written),
        _ => written.to_owned(),
    };
    let is_literal = is_quoted || text.parse::<f64>().is_ok();
    // MariaDB prints the defaults of numeric columns without quotes.
    Some(if is_literal && (engine == Engine::Mysql || !is_number(data_type)) { literal(&text) } else { text })
}

/// Bytes of a character, at most.
pub(crate) fn bytes_max(charset: &str) -> u32 {
    match charset {
        "latin1" | "ascii" | "binary" | "latin2" | "cp1251" | "cp1250" | "koi8r" => 1,
        "utf8" | "utf8mb3" => 3,
        "ucs2" | "gbk" | "sjis" | "big5" => 2,
        _ => 4,
    }
}

#[cfg(test)]
mod tests {
    use super::printed_default;
    use lockstep_core::Engine;

    #[test]
    fn defaults_are_printed_as_the_servers_do() {
        for (data_type, sql, mariadb, mysql) in [
            ("int(11)", "'0'", "0", "'0'"),
            ("varchar(9)", "0", "'0'", "'0'"),
            ("varchar(9)", "\"a'\"", "'a'''", "'a'''"),
            ("tinyint(1)", "TRUE", "1", "'1'"),
            ("datetime", "NOW()", "current_timestamp()", "CURRENT_TIMESTAMP"),
            ("datetime(3)", "CURRENT_TIMESTAMP(3)", "current_timestamp(3)", "CURRENT_TIMESTAMP(3)"),
            ("bit(1)", "b'0'", "b'0'", "b'0'"),
        ] {
            assert_eq!(printed_default(Engine::Mariadb, data_type, sql).as_deref(), Some(mariadb), "{sql}");
            assert_eq!(printed_default(Engine::Mysql, data_type, sql).as_deref(), Some(mysql), "{sql}");
        }
        assert_eq!(printed_default(Engine::Mysql, "int", "NULL"), None);
    }
}
