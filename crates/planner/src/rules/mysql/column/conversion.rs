//! What becomes of a column's values in another type, whoever converts them: a batch, or a client of a release that was never told.
//!
//! While a column or a table has two forms, every write of a running release is converted. So a conversion must keep every value that
//! the old type can hold, and must give the same in every session.

use crate::catalog::column::Attributes;
use crate::fold::mysql::schema;
use crate::fold::mysql::schema::collation;
use crate::rules::mysql::column::{self, charset_of, types};
use crate::rules::mysql::dialect::TableInfo;
use crate::script::ScriptStatement;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql::text::{self, quote};

/// Refuses another form of a column that could change a value, or refuse one. `becomes` has the column as it is to be.
pub(crate) fn check(found: &TableInfo, there: &Column, becomes: &Table, made: &Column) -> Result<(), Refused> {
    let shown = found.display_name(&there.name);
    let (from, to) = (&there.data_type, &made.data_type);
    if column::is_json(made) && !column::is_json(there) {
        return Err(refusal!(MayNotBeJson { column: shown, table_sql: found.sql(), quoted: quote(&there.name) }));
    }
    if types::is_timestamp(from) != types::is_timestamp(to) {
        let (from_utc, to_utc) = ("'+00:00', @@time_zone", "@@time_zone, '+00:00'");
        let (one, other) = if types::is_timestamp(to) { (from_utc, to_utc) } else { (to_utc, from_utc) };
        return Err(refusal!(TimestampNeedsZone {
            column: shown,
            to,
            name: there.name,
            name_sql: quote(&there.name),
            zones: one,
            zones_back: other
        }));
    }
    let charsets = [collation(&found.table, there), collation(becomes, made)].map(|name| name.map(charset_of));
    if let ([Some(one), Some(other)], true) = (charsets, types::is_text(from) && types::is_text(to)) {
        if !holds_characters(one, other) {
            return Err(refusal!(NarrowerCharset { to: other, from: one, column: shown }));
        }
        // These types have room for a number of bytes.
        let keeps_bytes = one == other || (matches!(one, "ascii" | "utf8mb3") && other.starts_with("utf8"));
        if !keeps_bytes && from == to && matches!(to.as_str(), "tinytext" | "text" | "mediumtext") {
            return Err(refusal!(LongerInCharset { column: shown, data_type: to, charset: other }));
        }
    }
    if keeps_every_value(from, to, types::bytes_max(charsets[1].unwrap_or("utf8mb4"))) {
        return Ok(());
    }
    Err(refusal!(NarrowerType { to, from, column: shown, name: there.name }))
}

/// A condition that the values of a column must meet in its new type, if that type rejects only what no client is likely to write. A
/// copy of the table enforces it like a new check.
pub(crate) fn new_condition(there: &Column, made: &Column) -> Option<String> {
    let (name, [(from, _, old_sign), (to, _, new_sign)]) =
        (quote(&there.name), [there, made].map(|column| types::parts(&column.data_type)));
    if column::is_json(made) && !column::is_json(there) && from.ends_with("text") {
        return Some(format!("json_valid({name})"));
    }
    // The server gives out no negative numbers.
    let is_numbered = [there, made].iter().all(|column| Attributes::of(column).auto_increment);
    let loses_sign = !old_sign.contains("unsigned") && new_sign.contains("unsigned");
    let has_room = range(from, false).zip(range(to, true)).is_some_and(|(old, new)| old.1 <= new.1);
    (is_numbered && loses_sign && has_room).then(|| format!("{name} >= 0"))
}

/// True when the new release cannot work with the old definition, not even for a while.
pub(crate) fn is_needed(there: &Column, made: &Column) -> bool {
    let is_filled = |column: &Column| column.default.is_some() || Attributes::of(column).auto_increment;
    !types::are_of_one_family(&there.data_type, &made.data_type)
        || (made.nullable && !there.nullable)
        || (is_filled(made) && !is_filled(there))
}

/// True when the same texts are the same in both: the kinds of utf8 differ in what they can hold only.
pub(crate) fn tells_apart_as(one: Option<&str>, other: Option<&str>) -> bool {
    let (Some(one), Some(other)) = (one, other) else { return one == other };
    let rules = |collation: &str| collation.split_once('_').map(|(_, rules)| rules.to_owned());
    one == other || (charset_of(one) == "utf8mb3" && charset_of(other) == "utf8mb4" && rules(one) == rules(other))
}

/// A unique key over the column may take other texts for the same in the collation `to`.
pub(crate) fn keys_merge(found: &TableInfo, there: &Column, to: Option<&str>) -> Option<Hazard> {
    let is_other = types::is_text(&there.data_type) && !tells_apart_as(collation(&found.table, there), to);
    (is_other && schema::is_of_unique_key(&found.table, &there.name))
        .then(|| hazard!(KeysMerge { column: found.display_name(&there.name) }))
}

fn holds_characters(from: &str, to: &str) -> bool {
    from == to
        || from == "ascii"
        || to == "utf8mb4"
        || (from == "latin1" && matches!(to, "utf8mb3" | "ucs2" | "utf16" | "utf32"))
}

/// [`check`] for each column of a copied table. There labels are converted as the server keeps them, and those outside ASCII are not
/// found again.
pub(crate) fn check_copy(statement: &ScriptStatement, found: &TableInfo, becomes: &Table) -> Result<(), Refused> {
    for there in &found.table.columns {
        let Some(made) = schema::column(becomes, &there.name) else { continue };
        let has_labels = ["enum", "set"].contains(&types::parts(&there.data_type).0);
        let charsets = [collation(&found.table, there), collation(becomes, made)].map(|name| name.map(charset_of));
        if has_labels && !there.data_type.is_ascii() && charsets[0] != charsets[1] {
            return Err(refusal!(LabelsInOtherCharset { column: found.display_name(&there.name) }));
        }
        // An upgrade asks whether the running release meets the condition.
        if !statement.is_of_upgrade() || new_condition(there, made).is_none() {
            check(found, there, becomes, made)?;
        }
    }
    Ok(())
}

/// Which values of a column are none of a type; `None` where that takes no query, or none could tell.
pub(crate) fn not_of(data_type: &str, column: &str) -> Option<String> {
    let (name, arguments, behind) = types::parts(data_type);
    if let Some((first, last)) = range(name, behind.contains("unsigned")) {
        return Some(format!("{column} NOT BETWEEN {first} AND {last}"));
    }
    match name {
        "enum" => Some(format!("{column} NOT IN ({arguments})")),
        "char" | "varchar" => Some(format!("CHAR_LENGTH({column}) > {arguments}")),
        "float" if data_type == name => Some(format!("ABS({column}) > {:e}", f64::from(f32::MAX))),
        "year" => Some(format!("{column} <> 0 AND {column} NOT BETWEEN 1901 AND 2155")),
        "decimal" => {
            let (digits, scale) = arguments.split_once(',')?;
            let mut last = "9".repeat(digits.parse().ok()?);
            last.insert(last.len().checked_sub(scale.parse().ok()?)?, '.');
            let first = if behind.is_empty() { format!("-{last}") } else { "0".to_owned() };
            Some(format!("{column} NOT BETWEEN {first} AND {last}"))
        }
        _ => None,
    }
}

/// As [`not_of`], also for what the type would round. For queries only: where rows are written, the server refuses such a cast.
pub(crate) fn not_exactly(data_type: &str, column: &str) -> Option<String> {
    let (name, arguments, _) = types::parts(data_type);
    let brackets = if arguments.is_empty() { String::new() } else { format!("({arguments})") };
    let rounded = |cast: &str| Some(format!("{column} <> CAST({column} AS {cast}{brackets})"));
    match name {
        "decimal" | "datetime" | "time" => rounded(&name.to_uppercase()),
        "timestamp" => rounded("DATETIME"),
        _ => not_of(data_type, column),
    }
}

/// True when every value of `from` is one of `to`, and can be told from all others there.
fn keeps_every_value(from: &str, to: &str, bytes_per_character: u32) -> bool {
    let ((one, size, behind), (other, room, behind_there)) = (types::parts(from), types::parts(to));
    let numbers =
        |text: &str| text.split(',').filter_map(|number| number.trim().parse::<u64>().ok()).collect::<Vec<_>>();
    let (sizes, rooms) = (numbers(size), numbers(room));
    let (first, first_there) = (sizes.first().copied().unwrap_or(0), rooms.first().copied().unwrap_or(0));
    let is_unsigned = [behind, behind_there].map(|text| text.contains("unsigned"));
    if let (Some(old), Some(new)) = (range(one, is_unsigned[0]), range(other, is_unsigned[1])) {
        return new.0 <= old.0 && old.1 <= new.1;
    }
    // Before and behind the point.
    let digits = |name: &str, sizes: &[u64]| match (name, sizes) {
        ("decimal", [all, behind]) => Some((all - behind, *behind)),
        _ => types::integer(name).map(|(_, digits)| (digits, 0)),
    };
    let digits = digits(one, &sizes).zip(digits(other, &rooms));
    let keeps_sign = is_unsigned[0] || !is_unsigned[1];
    match (one, other) {
        _ if from == to => true,
        (_, "decimal") => keeps_sign && digits.is_some_and(|(old, new)| old.0 <= new.0 && old.1 <= new.1),
        ("decimal", _) if types::is_integer(other) => {
            keeps_sign && digits.is_some_and(|(old, new)| old.1 == 0 && old.0 < new.0)
        }
        ("tinyint" | "smallint", "float") | ("tinyint" | "smallint" | "mediumint" | "int" | "float", "double") => {
            keeps_sign && rooms.is_empty()
        }
        ("enum" | "set", _) if one == other => {
            let labels = types::enum_values(room);
            types::enum_values(size).iter().all(|label| labels.contains(label))
        }
        ("enum" | "set", "char" | "varchar") => longest(one, size) <= first_there,
        ("enum" | "set", "tinytext") => longest(one, size) * u64::from(bytes_per_character) <= 255,
        ("enum" | "set", _) => other.ends_with("text"),
        ("date", "datetime") | ("year", "smallint" | "int" | "bigint") => true,
        ("datetime" | "timestamp" | "time", _) if one == other => first <= first_there,
        // Blanks at the end count in one of the two only.
        ("char", "char")
        | ("char" | "varchar", "varchar")
        | ("binary" | "varbinary", "varbinary")
        | ("bit", "bit") => first <= first_there,
        _ => {
            let length = |name: &str, size: u64| match name {
                "char" | "varchar" => Some(size * u64::from(bytes_per_character)),
                "binary" | "varbinary" => Some(size),
                "tinytext" | "tinyblob" => Some(255),
                "text" | "blob" => Some(65_535),
                "mediumtext" | "mediumblob" => Some(16_777_215),
                "longtext" | "longblob" | "json" => Some(4_294_967_295),
                "decimal" | "date" | "datetime" | "time" | "year" => Some(70),
                _ => types::is_integer(name).then_some(70),
            };
            let is_large = |name: &str| name.ends_with("text") || name.ends_with("blob");
            let is_bytes = |name: &str| name.ends_with("blob") || name.ends_with("binary");
            let room =
                if is_large(other) { length(other, 0) } else { (other == "varchar").then_some(first_there) };
            is_bytes(one) == is_bytes(other)
                && length(one, first).zip(room).is_some_and(|(length, room)| length <= room)
        }
    }
}

/// The characters of the longest value of an enum or a set: that of a set has all members, and a comma between any two.
fn longest(name: &str, labels: &str) -> u64 {
    let lengths = types::enum_values(labels).into_iter().map(|label| text::content(&label).chars().count() as u64);
    lengths.reduce(|one, other| if name == "set" { one + 1 + other } else { one.max(other) }).unwrap_or(0)
}

fn range(name: &str, is_unsigned: bool) -> Option<(i128, i128)> {
    let all = 1_i128 << types::integer(name)?.0;
    Some(if is_unsigned { (0, all - 1) } else { (-all / 2, all / 2 - 1) })
}

#[cfg(test)]
mod tests {
    use super::keeps_every_value;

    #[test]
    fn no_value_is_changed_or_refused() {
        for (from, to, expected) in [
            ("int(11)", "bigint(20)", true),
            ("int(11)", "int(10) unsigned", false),
            ("int(10) unsigned", "bigint(20)", true),
            ("bigint(20)", "int(11)", false),
            ("decimal(12,4)", "decimal(12,2)", false),
            ("decimal(12,4)", "decimal(14,4)", true),
            ("int(11)", "decimal(10,2)", false),
            ("decimal(5,0)", "int(11)", true),
            ("int(11)", "double", true),
            ("bigint(20)", "double", false),
            ("double", "float", false),
            ("varchar(20)", "varchar(5)", false),
            ("varchar(20)", "text", true),
            ("varchar(20)", "tinytext", true),
            ("text", "varchar(100)", false),
            ("text", "mediumtext", true),
            ("mediumtext", "text", false),
            ("varchar(9)", "char(9)", false),
            ("int(11)", "varchar(20)", false),
            ("int(11)", "text", true),
            ("varchar(20)", "int(11)", false),
            ("enum('a','b')", "enum('b','a','c')", true),
            ("enum('a','b')", "enum('a')", false),
            ("varchar(9)", "enum('a')", false),
            ("enum('a','long')", "varchar(4)", true),
            ("enum('a','it''s')", "varchar(4)", true),
            ("set('a','b','c')", "varchar(5)", true),
            ("set('a','b','c')", "varchar(4)", false),
            ("datetime(6)", "datetime", false),
            ("date", "datetime", true),
            ("datetime", "date", false),
            ("longtext", "longblob", false),
        ] {
            assert_eq!(keeps_every_value(from, to, 4), expected, "{from} to {to}");
        }
    }
}
