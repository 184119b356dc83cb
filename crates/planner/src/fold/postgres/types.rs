//! Types and default expressions as the server prints them.

use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use lockstep_sql::postgres::{BaseType, DataType, Expression, ExpressionKind, Literal, QualifiedName};

/// The type as `format_type` prints it with an empty search path. A type that the catalog does not know is taken as written.
pub(crate) fn printed(catalog: &Catalog, data_type: &DataType) -> String {
    let base = match &data_type.base {
        BaseType::BuiltIn(printed) => printed.clone(),
        BaseType::Serial(integer) => (*integer).to_owned(),
        BaseType::Named { name, modifiers } => resolved(catalog, name) + modifiers,
    };
    if data_type.is_array { format!("{base}[]") } else { base }
}

fn resolved(catalog: &Catalog, written: &QualifiedName) -> String {
    // A table is a type, too: that of its rows.
    let key = Name::of(written).key();
    if catalog.object("type", &key).is_some() || catalog.schema.tables.contains_key(&key) {
        return key;
    }

    // A client's search path need not lead to an extension that is called like its type.
    match catalog.object("extension", &written.to_string()).filter(|schema| !schema.is_empty()) {
        Some(schema) => format!("{schema}.{written}"),
        None => written.to_string(),
    }
}

/// True for `serial` and its kin.
pub(crate) fn is_serial(data_type: &DataType) -> bool {
    matches!(data_type.base, BaseType::Serial(_))
}

/// A default as the server prints it, as far as that is plain; otherwise as written.
fn printed_default(expression: &Expression, data_type: &str) -> String {
    let (base, _) = parts(data_type);
    // Without a length, `character` has one character.
    let of_text = match base.as_str() {
        "character" => "bpchar",
        "character[]" => "bpchar[]",
        "character varying" | "character varying[]" => &base,
        _ => data_type,
    };
    match &expression.kind {
        ExpressionKind::Literal(Literal::String(text)) => format!("{}::{of_text}", literal(text)),
        ExpressionKind::Literal(Literal::Null) if data_type.starts_with("character(") => "NULL::bpchar".to_owned(),
        ExpressionKind::Literal(Literal::Null) => format!("NULL::{base}"),
        ExpressionKind::Literal(Literal::Boolean(value)) => value.to_string(),
        ExpressionKind::Prefix { operator, operand }
            if operator == "-" && operand.kind == ExpressionKind::Literal(Literal::Other) =>
        {
            let number = format!("-{operand}");
            let data_type = match (number.parse::<i32>(), number.parse::<i64>()) {
                (Ok(_), _) => "integer",
                (_, Ok(_)) => "bigint",
                _ => "numeric",
            };
            format!("'{number}'::{data_type}")
        }
        ExpressionKind::Cast { operand, data_type: cast }
            if matches!(operand.kind, ExpressionKind::Literal(Literal::String(_)))
                && matches!(&cast.base, BaseType::Named { name, .. } if Name::of(name).key() == data_type) =>
        {
            printed_default(operand, data_type)
        }
        ExpressionKind::Parenthesized(inner) => printed_default(inner, data_type),
        _ => expression.to_string(),
    }
}

/// A default in the catalog. NULL is none, unless it was coerced to a length or the like: then the server notes it.
pub(crate) fn kept_default(expression: &Expression, data_type: &str) -> Option<String> {
    let printed = printed_default(expression, data_type);
    (!printed.starts_with("NULL::") || data_type.contains('(')).then_some(printed)
}

/// `numeric(10,2)`: `numeric` and its numbers; `timestamp(3) with time zone`: `timestamp with time zone` and 3.
pub(crate) fn parts(data_type: &str) -> (String, Vec<u32>) {
    let pieces = data_type.split_once('(').and_then(|(head, rest)| Some((head, rest.split_once(')')?)));
    let (head, (numbers, tail)) = pieces.unwrap_or((data_type, ("", "")));
    let numbers = numbers.split(',').filter_map(|number| number.trim().parse().ok()).collect();
    (format!("{head}{tail}"), numbers)
}
