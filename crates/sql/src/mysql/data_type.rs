//! Data types, read into the form in which the server prints them (`information_schema.COLUMNS.COLUMN_TYPE`).

use super::text::{self, content, literal};
use crate::Kind;
use crate::name::joined;
use crate::token::Reader;
use lockstep_core::Engine;
use lockstep_core::schema::Column;

/// Reads a type, and returns it as the server prints it.
pub(super) fn read(engine: Engine, reader: &mut Reader<'_>) -> Option<String> {
    let written = reader.name()?.to_lowercase();
    let name = if ["nchar", "nvarchar"].contains(&written.as_str()) { &written[1..] } else { &written };
    let name = match name {
        "double" if reader.word("precision") => "double",
        "char" | "character" if reader.word("varying") => "varchar",
        "long" if reader.word("varchar") => "mediumtext",
        "long" if reader.word("varbinary") => "mediumblob",
        name => name,
    };
    let arguments = match reader.group() {
        Some(list) => Some(read_arguments(list)?),
        None => None,
    };
    let signs = text::flags(reader, &["signed", "unsigned", "zerofill"]);
    let zerofill = signs.contains(&"zerofill");
    let unsigned = zerofill || signs.contains(&"unsigned");
    let mut printed = base(engine, name, arguments, unsigned, zerofill);
    printed.extend(unsigned.then_some(" unsigned"));
    printed.extend(zerofill.then_some(" zerofill"));
    Some(printed)
}

/// `None` for a list that ends with a comma, or a number with more digits behind the point than in all.
fn read_arguments(list: Reader<'_>) -> Option<String> {
    let arguments = joined(list.items(), ",", argument);
    let digits =
        arguments.split_once(',').and_then(|(all, scale)| all.parse::<u64>().ok().zip(scale.parse().ok()));
    let is_valid = !list.rest.last()?.is_symbol(",") && digits.is_none_or(|(all, scale): (u64, u64)| scale <= all);
    is_valid.then_some(arguments)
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
pub fn parts(printed: &str) -> (&str, &str, &str) {
    let end = printed.find(['(', ' ']).unwrap_or(printed.len());
    let (name, rest) = printed.split_at(end);
    match rest.strip_prefix('(').and_then(|rest| rest.rsplit_once(')')) {
        Some((arguments, behind)) => (name, arguments, behind.trim()),
        None => (name, "", rest.trim()),
    }
}

/// The bits of an integer type, and the digits of its largest unsigned value.
pub fn integer(printed: &str) -> Option<(u32, u64)> {
    let all = [("tinyint", 8, 3), ("smallint", 16, 5), ("mediumint", 24, 8), ("int", 32, 10), ("bigint", 64, 20)];
    all.into_iter().find_map(|(name, bits, digits)| (name == parts(printed).0).then_some((bits, digits)))
}

pub fn is_integer(printed: &str) -> bool {
    integer(printed).is_some()
}

/// True when a default is the present time, and stands in no brackets.
pub fn is_now(default: &str) -> bool {
    let lower = default.to_lowercase();
    let head = lower.split('(').next().unwrap_or_default().trim();
    ["current_timestamp", "now", "localtime", "localtimestamp"].contains(&head)
}

/// True when the server stores the present time for a NULL, as MariaDB does in a required timestamp.
pub fn replaces_null(engine: Engine, column: &Column) -> bool {
    engine == Engine::Mariadb && !column.nullable && parts(&column.data_type).0 == "timestamp"
}

#[cfg(test)]
mod tests {
    use super::{Engine, Reader, read, text::tokens};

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
}
