//! Types and default expressions as the server prints them.

use crate::rules::postgres::column::conversion;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{ArrayElemTypeDef, CharacterLength, ExactNumberInfo, TimezoneInfo, UnaryOperator, Value};

/// The type as `format_type` prints it with an empty search path. A type that the catalog does not know is taken as written.
pub(crate) fn printed(catalog: &Catalog, data_type: &DataType) -> String {
    match data_type {
        DataType::Int(_) | DataType::Integer(_) | DataType::Int4(_) => "integer".to_owned(),
        DataType::BigInt(_) | DataType::Int8(_) => "bigint".to_owned(),
        DataType::SmallInt(_) | DataType::Int2(_) => "smallint".to_owned(),
        DataType::Varchar(length) | DataType::CharacterVarying(length) | DataType::CharVarying(length) => {
            format!("character varying{}", in_brackets(length_of(*length)))
        }
        DataType::Char(length) | DataType::Character(length) => {
            format!("character({})", length_of(*length).unwrap_or(1))
        }
        DataType::Bit(length) => format!("bit({})", length.unwrap_or(1)),
        DataType::BitVarying(length) | DataType::VarBit(length) => format!("bit varying{}", in_brackets(*length)),
        DataType::Bool | DataType::Boolean => "boolean".to_owned(),
        DataType::Numeric(info) | DataType::Decimal(info) | DataType::Dec(info) => match info {
            ExactNumberInfo::Precision(precision) => format!("numeric({precision},0)"),
            other => format!("numeric{other}"),
        },
        DataType::Real | DataType::Float4 => "real".to_owned(),
        DataType::Float(ExactNumberInfo::Precision(digits)) if *digits <= 24 => "real".to_owned(),
        DataType::DoublePrecision | DataType::Float8 | DataType::Float(_) => "double precision".to_owned(),
        DataType::Timestamp(digits, zone) => format!("timestamp{} {}", in_brackets(*digits), zone_of(*zone)),
        DataType::Time(digits, zone) => format!("time{} {}", in_brackets(*digits), zone_of(*zone)),
        DataType::Array(ArrayElemTypeDef::SquareBracket(element, _) | ArrayElemTypeDef::Qualified(element, _)) => {
            let element = printed(catalog, element);
            // The server knows arrays of one kind only, whatever their dimensions.
            if element.ends_with("[]") { element } else { format!("{element}[]") }
        }
        DataType::Custom(written, modifiers) => custom(catalog, written, modifiers),
        other => other.to_string().to_lowercase(),
    }
}

fn custom(catalog: &Catalog, written: &ObjectName, modifiers: &[String]) -> String {
    let modifiers = if modifiers.is_empty() { String::new() } else { format!("({})", modifiers.join(",")) };
    let made = Name::of(written).ok().map(|name| name.key());
    // A table is a type, too: that of its rows.
    let is_known = |key: &String| catalog.object("type", key).is_some() || catalog.schema.tables.contains_key(key);
    if let Some(key) = made.filter(is_known) {
        return format!("{key}{modifiers}");
    }
    let written = joined(name::parts(written), ".", |part| as_printed(&part));
    // A client's search path need not lead to an extension that is called like its type.
    match catalog.object("extension", &written).filter(|schema| !schema.is_empty()) {
        Some(schema) => format!("{schema}.{written}{modifiers}"),
        None => format!("{written}{modifiers}"),
    }
}

fn length_of(length: Option<CharacterLength>) -> Option<u64> {
    if let CharacterLength::IntegerLength { length, .. } = length? { Some(length) } else { None }
}

fn in_brackets(number: Option<u64>) -> String {
    number.map(|number| format!("({number})")).unwrap_or_default()
}

fn zone_of(zone: TimezoneInfo) -> &'static str {
    match zone {
        TimezoneInfo::WithTimeZone | TimezoneInfo::Tz => "with time zone",
        TimezoneInfo::None | TimezoneInfo::WithoutTimeZone => "without time zone",
    }
}

/// `serial` and its kin: the integer type below.
pub(crate) fn serial(data_type: &DataType) -> Option<&'static str> {
    let DataType::Custom(written, _) = data_type else { return None };
    match name::parts(written).join(".").as_str() {
        "serial" | "serial4" => Some("integer"),
        "bigserial" | "serial8" => Some("bigint"),
        "smallserial" | "serial2" => Some("smallint"),
        _ => None,
    }
}

/// A default as the server prints it, as far as that is plain; otherwise as written.
fn printed_default(expression: &Expr, data_type: &str) -> String {
    let (base, _) = conversion::parts(data_type);
    let of_text =
        if base.starts_with("character") { data_type.split('(').next().unwrap_or(data_type) } else { data_type };
    match expression {
        Expr::Value(value) => match &value.value {
            Value::SingleQuotedString(text) => format!("{}::{}", literal(text), of_text),
            Value::Null if data_type.starts_with("character(") => "NULL::bpchar".to_owned(),
            Value::Null => format!("NULL::{base}"),
            other => other.to_string(),
        },
        Expr::UnaryOp { op: UnaryOperator::Minus, expr } if matches!(**expr, Expr::Value(_)) => {
            format!("'-{expr}'::integer")
        }
        Expr::Nested(inner) => printed_default(inner, data_type),
        other => other.to_string(),
    }
}

/// A default in the catalog. NULL is none, unless it was coerced to a length or the like: then the server notes it.
pub(crate) fn kept_default(expression: &Expr, data_type: &str) -> Option<String> {
    let printed = printed_default(expression, data_type);
    (!printed.starts_with("NULL::") || data_type.contains('(')).then_some(printed)
}
