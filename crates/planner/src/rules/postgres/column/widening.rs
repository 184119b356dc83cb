//! What the server knows of its types: which change needs no look at a row, and what becomes what by itself.

/// True when every value of `from` is one of `to` as it stands, bit by bit (PostgreSQL 13 to 18).
pub(crate) fn is_widening(from: &str, to: &str) -> bool {
    let ((from_base, from_size), (to_base, to_size)) = (parts(from), parts(to));
    let grows = grows(&from_size, &to_size);
    match (from_base.as_str(), to_base.as_str()) {
        ("character varying", "text") | ("text", "character varying") => to_size.is_empty(),
        ("cidr", "inet") => true,
        // The digits behind the point stay.
        ("numeric", "numeric") => grows && (to_size.is_empty() || from_size.get(1) == to_size.get(1)),
        ("character varying", "character varying") | ("bit varying", "bit varying") => grows,
        (one, other) => one == other && is_time(one) && grows,
    }
}

/// True when a length or precision does not shrink; without one there is no limit.
pub(crate) fn grows(size: &[u32], room: &[u32]) -> bool {
    room.first().is_none_or(|room| size.first().is_some_and(|size| size <= room))
}

fn is_time(base: &str) -> bool {
    base.starts_with("time") || base == "interval"
}

/// True for text without regard to case, of the extension of that name.
pub(crate) fn is_citext(data_type: &str) -> bool {
    data_type == "citext" || data_type.ends_with(".citext")
}

/// `numeric(10,2)`: `numeric` and its numbers; `timestamp(3) with time zone`: `timestamp with time zone` and 3.
pub(crate) fn parts(data_type: &str) -> (String, Vec<u32>) {
    let Some((head, rest)) = data_type.split_once('(') else { return (data_type.to_owned(), Vec::new()) };
    let Some((numbers, tail)) = rest.split_once(')') else { return (data_type.to_owned(), Vec::new()) };
    let numbers = numbers.split(',').filter_map(|number| number.trim().parse().ok()).collect();
    (format!("{head}{tail}"), numbers)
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
    use super::{is_assignable, is_widening};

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
