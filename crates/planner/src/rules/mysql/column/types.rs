//! What rules ask about data types, as the server prints them (`information_schema.COLUMNS.COLUMN_TYPE`).

pub(crate) use crate::fold::mysql::types::{bytes_max, is_float, is_number, is_text};
pub(crate) use lockstep_sql::mysql::data_type::{integer, is_integer, is_now, parts};

use crate::name::joined;
use lockstep_core::Engine;
use lockstep_sql::Kind;
use lockstep_sql::mysql::text;

/// MariaDB prints the attribute behind the type: `text /*M!100301 COMPRESSED*/`.
pub(crate) fn is_compressed(printed: &str) -> bool {
    parts(printed).2.ends_with("COMPRESSED*/")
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
    use super::implicit;
    use lockstep_core::Engine;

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
