//! Tells a changed default from one that is only printed otherwise, as it is after a change of type.

use lockstep_core::Engine;
use lockstep_core::schema::Column;
use lockstep_sql::{Kind, tokens, unquoted};

/// What a row gets that leaves a column out.
#[derive(Debug, PartialEq)]
enum Filling {
    Null,
    Number(f64),
    /// Without blanks, which JSON and arrays gain and lose.
    Text(String),
    Computed,
}

impl Filling {
    fn of(engine: Engine, default: Option<&str>) -> Self {
        let pieces = tokens(engine, default.unwrap_or("NULL")).filter(|piece| !["(", ")"].contains(&piece.text));
        // A cast or a character set says nothing about the value.
        let pieces = pieces.take_while(|piece| !piece.text.starts_with(':'));
        let pieces = Vec::from_iter(pieces.skip_while(|piece| piece.text.starts_with('_')));
        let text = match &pieces[..] {
            [word] if word.text.eq_ignore_ascii_case("null") => return Self::Null,
            [word] if word.text.eq_ignore_ascii_case("false") => return Self::Number(0.0),
            [word] if word.text.eq_ignore_ascii_case("true") => return Self::Number(1.0),
            [constant] if matches!(constant.kind, Kind::Text | Kind::Number) => unquoted(constant.text),
            [sign, number] if sign.text == "-" && number.kind == Kind::Number => format!("-{}", number.text),
            _ => return Self::Computed,
        };
        text.parse().map_or_else(|_| Self::Text(text.split_whitespace().collect()), Self::Number)
    }
}

/// True when the files give a column a default, and it is surely another value than before.
pub(super) fn is_replaced(engine: Engine, old: &Column, new: &Column) -> bool {
    let is_retyped = old.data_type != new.data_type;
    match [old, new].map(|column| Filling::of(engine, column.default.as_deref())) {
        [_, Filling::Null] => false,
        // An identity column has no default, and numbers its rows all the same.
        [Filling::Null, _] => old.generated.is_none() && !super::rows::is_numbered(old),
        // A sequence may only have another name.
        [Filling::Computed, Filling::Computed] => {
            !is_retyped && old.default != new.default && !super::rows::takes_numbers(engine, new)
        }
        // A date gains a time, and a time a zone.
        [Filling::Text(one), Filling::Text(other)] if is_retyped && one.starts_with(char::is_numeric) => {
            !one.starts_with(&other) && !other.starts_with(&one)
        }
        [one @ Filling::Number(_), other @ Filling::Number(_)]
        | [one @ Filling::Text(_), other @ Filling::Text(_)] => one != other,
        // The conversion may make one of the other.
        _ => !is_retyped,
    }
}

#[cfg(test)]
mod tests {
    use super::is_replaced;
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};
    use lockstep_core::schema::Column;

    #[test]
    fn another_spelling_is_no_other_default() {
        for (engine, old, new, expected) in [
            (Postgres, ("integer", "1"), ("bigint", "7"), true),
            (Postgres, ("integer", "'-1'::integer"), ("bigint", "'-1'::bigint"), false),
            (Postgres, ("integer", "NULL"), ("bigint", "0"), true),
            (Postgres, ("integer", "1"), ("bigint", "NULL"), false),
            (Postgres, ("text", "'a'::text"), ("public.kind", "'a'::public.kind"), false),
            (Postgres, ("text", "'a'::text"), ("public.kind", "'ab'::public.kind"), true),
            (Postgres, ("json", "'{\"a\":1}'::json"), ("jsonb", "'{\"a\": 1}'::jsonb"), false),
            (Postgres, ("integer", "0"), ("boolean", "false"), false),
            (Postgres, ("date", "CURRENT_DATE"), ("date", "'2001-01-01'::date"), true),
            (Mariadb, ("decimal(8,2)", "1.00"), ("decimal(12,4)", "1.0000"), false),
            (Mariadb, ("decimal(8,2)", "1.00"), ("decimal(12,2)", "7.00"), true),
            (Mariadb, ("date", "'2001-01-01'"), ("datetime", "'2001-01-01 00:00:00'"), false),
            (Mariadb, ("datetime", "current_timestamp()"), ("datetime(6)", "current_timestamp(6)"), false),
            (Sqlite, ("integer", "'0'"), ("integer", "(0)"), false),
        ] {
            let [one, other] = [old, new].map(|(data_type, default)| Column {
                data_type: data_type.to_owned(),
                default: Some(default.to_owned()),
                name: "c".to_owned(),
                nullable: true,
                generated: None,
                options: Vec::new(),
            });
            assert_eq!(is_replaced(engine, &one, &other), expected, "{old:?} {new:?}");
        }
    }
}
