//! What becomes of a column's values in another type, whoever converts them: a backfill, or a client of a release that was never told.
//!
//! While a column has two forms, every write of a running release is converted. So a conversion must keep every value that the old
//! type can hold, and must give the same in every session.

use crate::catalog::Catalog;
use crate::fold::postgres::types::parts;
use crate::name::quote;
use crate::rules::postgres::dialect::TableInfo;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::Column;
use lockstep_sql::postgres::quote_if_needed;

/// Digits before the point that each integer type can have.
const DIGITS: [(&str, u32); 3] = [("smallint", 5), ("integer", 10), ("bigint", 19)];

/// Refuses a plain cast of a column that could change a value, or fail.
pub(crate) fn check(catalog: &Catalog, found: &TableInfo, there: &Column, to: &str) -> Result<(), Refused> {
    let from = &there.data_type;
    let (shown, name, plain) = (found.display_name(&there.name), quote_if_needed(&there.name), quote(&there.name));
    if depends_on_session(from, to) {
        return Err(match (parts(from).0.as_str(), parts(to).0.as_str()) {
            ("timestamp without time zone", "timestamp with time zone")
            | ("timestamp with time zone", "timestamp without time zone") => {
                refusal!(CastNeedsZone { column: shown, to, quoted: plain })
            }
            ("date", "timestamp with time zone") => {
                refusal!(DateNeedsZone { column: shown, to, name, quoted: plain })
            }
            _ => refusal!(CastNeedsFormat { column: shown, to, name, quoted: plain }),
        });
    }
    if keeps_every_value(catalog, from, to) {
        return Ok(());
    }
    if let [length] = parts(to).1[..]
        && is_text(from)
        && is_text(to)
    {
        return Err(refusal!(ShorterText { to, from, column: shown, table: found, name, length }));
    }
    let (fits, by) = match catalog.labels(to) {
        Some(labels) => (format!("{name} IS NULL OR {name}::text IN ({})", labels.join(", ")), "::text"),
        None => ("...".to_owned(), ""),
    };
    Err(refusal!(LossyCast { to, from, column: shown, name, fits, by }))
}

pub(crate) fn is_text(data_type: &str) -> bool {
    kind(data_type) == Kind::Text
}

pub(crate) fn is_of_time(data_type: &str) -> bool {
    let base = parts(data_type).0;
    base.starts_with("time") || base == "date" || base == "interval"
}

pub(crate) fn is_zoned(data_type: &str) -> bool {
    data_type.ends_with(" with time zone")
}

/// True between a time with a zone and one without.
pub(crate) fn changes_zone(from: &str, to: &str) -> bool {
    is_of_time(from) && is_of_time(to) && is_zoned(from) != is_zoned(to)
}

/// True between `timestamp` and `timestamptz`.
pub(crate) fn moves_zone(from: &str, to: &str) -> bool {
    from.starts_with("timestamp") && to.starts_with("timestamp") && is_zoned(from) != is_zoned(to)
}

/// True when the time zone, or how a session prints times and bytes, decides about the new value.
fn depends_on_session(from: &str, to: &str) -> bool {
    let is_printed_by_setting = ["bytea", "money", "real", "double precision"].contains(&from) || is_of_time(from);
    changes_zone(from, to) || (is_text(to) && is_printed_by_setting)
}

/// True when every value of `from` is one of `to`, and can be told from all others there.
pub(crate) fn keeps_every_value(catalog: &Catalog, from: &str, to: &str) -> bool {
    if from == to || (is_text(from) && is_citext(to)) {
        return true;
    }
    if let (Some(from), Some(to)) = (from.strip_suffix("[]"), to.strip_suffix("[]")) {
        return keeps_every_value(catalog, from, to);
    }
    if let Some(old) = catalog.labels(from) {
        return match catalog.labels(to) {
            Some(new) => old.iter().all(|label| new.contains(label)),
            None => is_text(to) && old.iter().all(|label| has_room(to, label.chars().count())),
        };
    }
    let ((one, size), (other, room)) = (parts(from), parts(to));
    let digits = |name: &str| DIGITS.iter().find(|(integer, _)| *integer == name).map(|(_, digits)| *digits);
    // Before and behind the point.
    let exact = |name: &str, size: &[u32]| match (digits(name), size) {
        (Some(digits), _) => Some((digits, 0)),
        (None, [precision, scale]) if name == "numeric" => Some((precision.checked_sub(*scale)?, *scale)),
        _ => None,
    };
    match (one.as_str(), other.as_str()) {
        (_, "numeric") if room.is_empty() => one == "numeric" || digits(&one).is_some(),
        (_, "smallint" | "integer" | "bigint" | "numeric") => {
            let sizes = exact(&one, &size).zip(exact(&other, &room));
            sizes.is_some_and(|(digits, room)| digits.0 <= room.0 && digits.1 <= room.1)
        }
        ("smallint", "real") | ("smallint" | "integer" | "real", "double precision") => true,
        // Blanks at the end count in one of the two only.
        ("text" | "character varying", "character") => false,
        (_, "text" | "character varying") if is_text(&one) => {
            room.is_empty() || size.first().is_some_and(|size| *size <= room[0])
        }
        ("bit" | "bit varying", "bit varying") => grows(&size, &room),
        ("date", "timestamp without time zone") | ("json" | "jsonb", "json" | "jsonb") => true,
        ("cidr", "inet") | ("macaddr", "macaddr8") => true,
        (_, "text" | "character varying") => {
            let longest = digits(&one).map(|digits| digits as usize + 1);
            let longest = longest.or((one == "boolean").then_some(5)).or((one == "uuid").then_some(36));
            room.is_empty() || longest.is_some_and(|longest| has_room(to, longest))
        }
        _ => one == other && is_of_time(&one) && grows(&size, &room),
    }
}

fn has_room(to: &str, length: usize) -> bool {
    parts(to).1.first().is_none_or(|room| length <= *room as usize)
}

/// True when every value of `from` is one of `to`, bit by bit (PostgreSQL 13 to 18).
pub(crate) fn is_widening(from: &str, to: &str) -> bool {
    let ((from_base, from_size), (to_base, to_size)) = (parts(from), parts(to));
    let grows = grows(&from_size, &to_size);
    match (from_base.as_str(), to_base.as_str()) {
        ("character varying", "text") | ("text", "character varying") => to_size.is_empty(),
        ("cidr", "inet") => true,
        // The digits behind the point stay.
        ("numeric", "numeric") => grows && (to_size.is_empty() || from_size.get(1) == to_size.get(1)),
        ("character varying", "character varying") | ("bit varying", "bit varying") => grows,
        (one, other) => one == other && is_of_time(one) && one != "date" && grows,
    }
}

/// True when `to` only has more room than `from`: clients read, write and compare its values in the same way.
pub(crate) fn widens_within_family(from: &str, to: &str) -> bool {
    family(from) == family(to) && keeps_every_value(&Catalog::default(), from, to)
}

/// One name for the types that differ in their room only. A foreign key compares them with each other by an index.
pub(crate) fn family(data_type: &str) -> String {
    match parts(data_type).0.as_str() {
        "smallint" | "bigint" => "integer".to_owned(),
        "character varying" => "text".to_owned(),
        "real" => "double precision".to_owned(),
        other => other.to_owned(),
    }
}

/// True when a length or precision does not shrink; without one there is no limit.
fn grows(size: &[u32], room: &[u32]) -> bool {
    room.first().is_none_or(|room| size.first().is_some_and(|size| size <= room))
}

/// True for text without regard to case, of the extension of that name.
pub(crate) fn is_citext(data_type: &str) -> bool {
    data_type == "citext" || data_type.ends_with(".citext")
}

/// True when a value of `from` may be assigned to a column of type `to` without a cast.
pub(crate) fn is_assignable(from: &str, to: &str) -> bool {
    if let (Some(from), Some(to)) = (from.strip_suffix("[]"), to.strip_suffix("[]")) {
        return is_assignable(from, to);
    }
    let (from, to) = (parts(from).0, parts(to).0);
    // Everything becomes text.
    from == to || kind(&to) == Kind::Text || (kind(&from) == kind(&to) && !matches!(kind(&to), Kind::Other(_)))
}

/// Types whose values are compared with each other.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Number,
    Text,
    Time,
    Json,
    Bits,
    Address,
    Other(String),
}

pub(crate) fn kind(data_type: &str) -> Kind {
    let base = parts(data_type).0;
    match base.as_str() {
        "smallint" | "integer" | "bigint" | "numeric" | "real" | "double precision" => Kind::Number,
        "text" | "character varying" | "character" => Kind::Text,
        _ if is_citext(&base) => Kind::Text,
        "date" | "timestamp without time zone" | "timestamp with time zone" => Kind::Time,
        "json" | "jsonb" => Kind::Json,
        "bit" | "bit varying" => Kind::Bits,
        "inet" | "cidr" => Kind::Address,
        _ => Kind::Other(base),
    }
}

#[cfg(test)]
mod tests {
    use super::{depends_on_session, is_assignable, is_widening, keeps_every_value};
    use crate::catalog::Catalog;

    #[test]
    fn no_value_is_changed_or_refused() {
        let mut catalog = Catalog::default();

        catalog.put_object("type", "few", "enum 'a', 'b'".to_owned());
        catalog.put_object("type", "more", "enum 'a', 'b', 'long'".to_owned());
        for (from, to, expected) in [
            ("integer", "bigint", true),
            ("bigint", "integer", false),
            ("integer", "numeric(10,0)", true),
            ("integer", "numeric(10,2)", false),
            ("numeric(12,4)", "numeric(12,2)", false),
            ("numeric(12,4)", "numeric(12,6)", false),
            ("numeric(12,4)", "numeric(14,6)", true),
            ("numeric", "numeric(30,10)", false),
            ("numeric(5,0)", "integer", true),
            ("numeric(5,1)", "integer", false),
            ("bigint", "double precision", false),
            ("double precision", "real", false),
            ("double precision", "numeric", false),
            ("character varying(20)", "character varying(5)", false),
            ("text", "character varying(5)", false),
            ("text", "citext", true),
            ("text", "integer", false),
            ("integer", "text", true),
            ("integer", "character varying(5)", false),
            ("integer[]", "bigint[]", true),
            ("bigint[]", "integer[]", false),
            ("few", "more", true),
            ("more", "few", false),
            ("text", "more", false),
            ("more", "character varying(6)", true),
            ("more", "character varying(5)", false),
            ("timestamp(6) without time zone", "timestamp(0) without time zone", false),
            ("timestamp without time zone", "date", false),
            ("inet", "cidr", false),
            ("boolean", "integer", false),
        ] {
            assert_eq!(keeps_every_value(&catalog, from, to), expected, "{from} to {to}");
        }
    }

    #[test]
    fn a_time_zone_decides() {
        for (from, to, expected) in [
            ("timestamp without time zone", "timestamp with time zone", true),
            ("timestamp(3) with time zone", "timestamp without time zone", true),
            ("date", "timestamp with time zone", true),
            ("date", "timestamp without time zone", false),
            ("timestamp with time zone", "text", true),
            ("integer", "text", false),
        ] {
            assert_eq!(depends_on_session(from, to), expected, "{from} to {to}");
        }
    }

    #[test]
    fn the_server_looks_at_no_row() {
        for (from, to, expected) in [
            ("character varying(10)", "character varying(20)", true),
            ("character varying(20)", "character varying(10)", false),
            ("character varying(20)", "text", true),
            ("text", "character varying", true),
            ("text", "character varying(9)", false),
            ("character(3)", "character varying(3)", false),
            ("numeric(10,2)", "numeric(12,2)", true),
            ("numeric(10,2)", "numeric(12,3)", false),
            ("numeric(10,2)", "numeric", true),
            ("timestamp(3) without time zone", "timestamp without time zone", true),
            ("timestamp without time zone", "timestamp with time zone", false),
            ("integer", "bigint", false),
        ] {
            assert_eq!(is_widening(from, to), expected, "{from} to {to}");
        }
        assert!(is_assignable("integer", "text") && !is_assignable("text", "integer"));
        assert!(is_assignable("integer[]", "bigint[]") && !is_assignable("text[]", "integer[]"));
    }
}
