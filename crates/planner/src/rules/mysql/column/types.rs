//! Data types as the server prints them (`information_schema.COLUMNS.COLUMN_TYPE`).

use crate::name::joined;
use crate::rules::mysql::text::{self, content, literal};
use crate::tokens::Reader;
use lockstep_core::Engine;
use lockstep_sql::Kind;

/// Reads a type, and returns it as the server prints it.
pub(crate) fn read(engine: Engine, reader: &mut Reader<'_>) -> Option<String> {
    let written = reader.name()?.to_lowercase();
    let name = if ["nchar", "nvarchar"].contains(&written.as_str()) { &written[1..] } else { &written };
    let name = match name {
        "double" if reader.word("precision") => "double",
        "char" | "character" if reader.word("varying") => "varchar",
        "long" if reader.word("varchar") => "mediumtext",
        "long" if reader.word("varbinary") => "mediumblob",
        name => name,
    };
    let arguments = reader.group().map(|group| joined(group.items(), ",", argument));
    let signs = text::flags(reader, &["signed", "unsigned", "zerofill"]);
    let zerofill = signs.contains(&"zerofill");
    let unsigned = zerofill || signs.contains(&"unsigned");
    let mut printed = base(engine, name, arguments, unsigned, zerofill);
    printed.extend(unsigned.then_some(" unsigned"));
    printed.extend(zerofill.then_some(" zerofill"));
    Some(printed)
}

fn argument(item: Reader<'_>) -> String {
    match item.rest {
        [token] if token.kind == Kind::Text => literal(&content(&token.text)),
        _ => item.text(),
    }
}

fn base(engine: Engine, name: &str, arguments: Option<String>, unsigned: bool, zerofill: bool) -> String {
    let size = arguments.as_ref().and_then(|size| size.parse::<u64>().ok()).filter(|size| *size > 0);
    let name = match name {
        "float" | "float4" if size.is_some_and(|bits| bits > 24) => "double",
        // A length only chooses among the kinds. No character set has more than four bytes a character.
        "text" | "blob" => {
            let bytes = size.map(|size| size.saturating_mul(if name == "text" { 4 } else { 1 }));
            let fits = |(most, _): &(u64, &str)| bytes.unwrap_or(0xFFFF) <= *most;
            let kinds = [(0xFF, "tiny"), (0xFFFF, ""), (0xFF_FFFF, "medium")];
            return format!("{}{name}", kinds.into_iter().find(fits).map_or("long", |(_, kind)| kind));
        }
        "integer" | "int4" => "int",
        "bool" | "boolean" => return "tinyint(1)".to_owned(),
        "int1" => "tinyint",
        "int2" => "smallint",
        "int3" | "middleint" => "mediumint",
        "int8" => "bigint",
        "dec" | "numeric" | "fixed" | "number" => "decimal",
        "real" | "float8" => "double",
        "float4" => "float",
        "character" => "char",
        "varcharacter" | "varchar2" => "varchar",
        "serial" if engine == Engine::Mariadb => return "bigint(20) unsigned".to_owned(),
        "serial" => return "bigint unsigned".to_owned(),
        "json" if engine == Engine::Mariadb => "longtext",
        other => other,
    };
    // The digits and the sign of an integer.
    let width = |digits: u64| (digits + u64::from(!unsigned)).min(20);
    let arguments = match (name, arguments) {
        ("tinyint", Some(width)) if width == "1" => Some(width),
        (_, given) if is_integer(name) && engine == Engine::Mysql => given.filter(|_| zerofill),
        (_, None) if is_integer(name) => integer(name).map(|(_, digits)| width(digits).to_string()),
        ("decimal", None) => Some("10,0".to_owned()),
        ("decimal", Some(one)) if !one.contains(',') => Some(format!("{one},0")),
        ("char" | "binary" | "bit", None) => Some("1".to_owned()),
        ("year", _) => (engine == Engine::Mariadb).then(|| "4".to_owned()),
        ("float" | "double", Some(one)) if !one.contains(',') => None,
        ("datetime" | "timestamp" | "time", Some(one)) if one == "0" => None,
        (_, given) => given,
    };
    arguments.map_or_else(|| name.to_owned(), |arguments| format!("{name}({arguments})"))
}

/// What a printed type is made of: its name, what stands in its brackets, what stands behind.
pub(crate) fn parts(printed: &str) -> (&str, &str, &str) {
    let end = printed.find(['(', ' ']).unwrap_or(printed.len());
    let (name, rest) = printed.split_at(end);
    match rest.strip_prefix('(').and_then(|rest| rest.rsplit_once(')')) {
        Some((arguments, behind)) => (name, arguments, behind.trim()),
        None => (name, "", rest.trim()),
    }
}

/// True for types that have a character set.
pub(crate) fn is_text(printed: &str) -> bool {
    let name = parts(printed).0;
    name.ends_with("text") || matches!(name, "char" | "varchar" | "enum" | "set")
}

pub(crate) fn is_number(printed: &str) -> bool {
    is_integer(printed) || is_float(printed) || matches!(parts(printed).0, "decimal" | "year")
}

/// The bits of an integer type, and the digits of its largest unsigned value.
pub(crate) fn integer(printed: &str) -> Option<(u32, u64)> {
    let all = [("tinyint", 8, 3), ("smallint", 16, 5), ("mediumint", 24, 8), ("int", 32, 10), ("bigint", 64, 20)];
    all.into_iter().find_map(|(name, bits, digits)| (name == parts(printed).0).then_some((bits, digits)))
}

pub(crate) fn is_integer(printed: &str) -> bool {
    integer(printed).is_some()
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

/// True when a default is the present time, and stands in no brackets.
pub(crate) fn is_now(default: &str) -> bool {
    let lower = default.to_lowercase();
    let head = lower.split('(').next().unwrap_or_default().trim();
    ["current_timestamp", "now", "localtime", "localtimestamp"].contains(&head)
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
    use super::{implicit, printed_default, read};
    use crate::rules::mysql::text::tokens;
    use crate::tokens::Reader;
    use lockstep_core::Engine;

    fn printed(engine: Engine, sql: &str) -> String {
        read(engine, &mut Reader::new(&tokens(sql))).unwrap()
    }

    #[test]
    fn types_are_printed_as_the_servers_do() {
        for (sql, mariadb, mysql) in [
            ("INT", "int(11)", "int"),
            ("integer unsigned", "int(10) unsigned", "int unsigned"),
            ("BIGINT(20) UNSIGNED", "bigint(20) unsigned", "bigint unsigned"),
            ("bool", "tinyint(1)", "tinyint(1)"),
            ("tinyint(4)", "tinyint(4)", "tinyint"),
            ("DECIMAL(5)", "decimal(5,0)", "decimal(5,0)"),
            ("numeric( 10 , 2 )", "decimal(10,2)", "decimal(10,2)"),
            ("double precision", "double", "double"),
            ("character varying(30)", "varchar(30)", "varchar(30)"),
            ("enum( 'a', \"b'\" )", "enum('a','b''')", "enum('a','b''')"),
            ("DATETIME(0)", "datetime", "datetime"),
            ("json", "longtext", "json"),
            ("year", "year(4)", "year"),
            ("serial", "bigint(20) unsigned", "bigint unsigned"),
        ] {
            assert_eq!(printed(Engine::Mariadb, sql), mariadb, "{sql}");
            assert_eq!(printed(Engine::Mysql, sql), mysql, "{sql}");
        }
    }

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
