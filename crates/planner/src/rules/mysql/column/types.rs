//! Data types as the server prints them (`information_schema.COLUMNS.COLUMN_TYPE`).

pub(crate) use lockstep_sql::mysql::data_type::{integer, is_integer, is_now, parts};

use crate::name::joined;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::mysql::text::{self, content, literal};

/// True for types that have a character set.
pub(crate) fn is_text(printed: &str) -> bool {
    let name = parts(printed).0;
    name.ends_with("text") || matches!(name, "char" | "varchar" | "enum" | "set")
}

/// MariaDB prints the attribute behind the type: `text /*M!100301 COMPRESSED*/`.
pub(crate) fn is_compressed(printed: &str) -> bool {
    parts(printed).2.ends_with("COMPRESSED*/")
}

pub(crate) fn is_number(printed: &str) -> bool {
    is_integer(printed) || is_float(printed) || matches!(parts(printed).0, "decimal" | "year")
}

pub(crate) fn is_float(printed: &str) -> bool {
    matches!(parts(printed).0, "float" | "double")
}

/// True for the one type whose text depends on the session's time zone.
pub(crate) fn is_timestamp(printed: &str) -> bool {
    parts(printed).0 == "timestamp"
}

/// True when clients read and write both types alike, apart from what fits. Another label of an enum is more than room.
pub(crate) fn are_of_one_family(from: &str, to: &str) -> bool {
    let family = |printed| match parts(printed).0 {
        name if is_integer(name) => "int",
        "float" => "double",
        "enum" | "set" => printed,
        name if is_text(name) => "text",
        name if name.ends_with("blob") || name.ends_with("binary") => "blob",
        name => name,
    };
    family(from) == family(to)
}

/// True when `<=>` tells whether values of two different types are the same.
pub(crate) fn are_comparable(from: &str, to: &str) -> bool {
    let is_exact = |printed: &str| is_number(printed) && !is_float(printed);
    [is_text, is_timestamp, is_exact].iter().any(|is| is(from) && is(to))
}

/// What the server itself puts into a NOT NULL column without a default when rows come into being without it, as a default that can
/// be written; `None` where that value is none that a strict server takes.
pub(crate) fn implicit(engine: Engine, printed: &str) -> Option<String> {
    let (name, arguments, _) = parts(printed);
    let is_mariadb = engine == Engine::Mariadb;
    match name {
        _ if is_number(printed) => Some("0".to_owned()),
        "bit" => Some("b'0'".to_owned()),
        "char" | "varchar" | "binary" | "varbinary" | "set" => Some("''".to_owned()),
        "enum" => enum_values(arguments).into_iter().next(),
        "time" => Some("'00:00:00'".to_owned()),
        _ if (name.ends_with("text") || name.ends_with("blob")) && is_mariadb => Some("''".to_owned()),
        _ => None,
    }
}

/// The values of an enum or set, quoted.
pub(crate) fn enum_values(arguments: &str) -> Vec<String> {
    let tokens = text::tokens(arguments);
    tokens.into_iter().filter(|token| token.kind == Kind::Text).map(|token| token.value).collect()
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

/// True when a default is the same for all rows of a statement: a literal, or the time at which the statement began.
pub(crate) fn is_stable(default: Option<&str>) -> bool {
    default.map(str::trim).is_none_or(|text| !text.contains('(') || text.starts_with(['\'', '"']) || is_now(text))
}

/// A condition that two sets of different types have the same members; `None` for other types. As texts they may differ: a set lists its
/// members in the order of its type.
pub(crate) fn same_members([from, to]: [&str; 2], one: &str, other: &str) -> Option<String> {
    let ((kind, ..), (new_kind, labels, _)) = (parts(from), parts(to));
    let has =
        |label: &String| format!("(FIND_IN_SET({label}, {one}) > 0) <=> (FIND_IN_SET({label}, {other}) > 0)");
    (kind == "set" && new_kind == "set" && from != to).then(|| joined(&enum_values(labels), " AND ", has))
}

#[cfg(test)]
mod tests {
    use super::{implicit, printed_default};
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

    #[test]
    fn what_the_server_puts_in_by_itself() {
        for (data_type, expected) in
            [("int(11)", Some("0")), ("enum('b','a')", Some("'b'")), ("text", Some("''")), ("date", None)]
        {
            assert_eq!(implicit(Engine::Mariadb, data_type).as_deref(), expected);
        }
        assert_eq!(implicit(Engine::Mysql, "text"), None);
    }
}
