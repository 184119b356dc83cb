//! Types of columns, casts and arguments.

use super::Error;
use super::name::QualifiedName;
use super::node::Node;
use squawk_syntax::SyntaxKind;
use squawk_syntax::ast::{self, AstNode};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataType {
    /// The type itself, or that of an array's elements.
    pub base: BaseType,
    /// The server knows one kind of array, whatever its dimensions.
    pub is_array: bool,
}

/// A type that is no array.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BaseType {
    /// One of the server's, as `format_type` prints it: `character varying(20)`.
    BuiltIn(String),
    /// `serial` and its kin, with the integer type below it.
    Serial(&'static str),
    /// Any other. Only the catalog can tell which schema has it.
    Named {
        name: QualifiedName,
        /// What follows the name, with its brackets.
        modifiers: String,
    },
}

/// Types of `pg_catalog` that print under their own name. They hide a table or type of that name in another schema.
const PLAIN: &str =
    "bytea cidr date inet json jsonb macaddr money name oid point regclass text tsquery tsvector uuid xml";

impl Node<'_> {
    /// Reads the child that is a type.
    pub(super) fn data_type(&self) -> Result<DataType, Error> {
        self.optional_type()?.ok_or_else(|| self.unsupported())
    }

    pub(super) fn optional_type(&self) -> Result<Option<DataType>, Error> {
        self.children().find(|child| ast::Type::can_cast(child.kind())).map(|child| read(&child)).transpose()
    }
}

fn read(node: &Node<'_>) -> Result<DataType, Error> {
    if node.kind() == SyntaxKind::ARRAY_TYPE {
        // The server ignores the bounds.
        node.keywords("array").all(SyntaxKind::ARRAY_BOUND).for_each(|bound| bound.accept());
        return Ok(DataType { is_array: true, ..node.data_type()? });
    }

    let modifiers: Vec<String> = match node.child(SyntaxKind::ARG_LIST) {
        Some(list) => list.children().map(|argument| argument.text()).collect(),
        None => node.all(SyntaxKind::LITERAL).map(|precision| precision.text()).collect(),
    };
    let internal_name = match node.kind() {
        SyntaxKind::PATH_TYPE => return Ok(DataType { base: named(node, &modifiers)?, is_array: false }),
        SyntaxKind::INTERVAL_TYPE => {
            let printed = node.text().to_ascii_lowercase().replace(" (", "(");
            return Ok(DataType { base: BaseType::BuiltIn(printed), is_array: false });
        }
        SyntaxKind::VARCHAR_TYPE => "varchar",
        SyntaxKind::CHARACTER_TYPE => "character",
        SyntaxKind::BIT_TYPE => "bit",
        SyntaxKind::BIT_VARYING_TYPE => "varbit",
        SyntaxKind::DOUBLE_TYPE => "float8",
        SyntaxKind::TIME_TYPE if node.flag(SyntaxKind::WITH_TIMEZONE) => "timetz",
        SyntaxKind::TIME_TYPE => "time",
        SyntaxKind::TIMESTAMP_TYPE if node.flag(SyntaxKind::WITH_TIMEZONE) => "timestamptz",
        SyntaxKind::TIMESTAMP_TYPE => "timestamp",
        _ => return Err(node.unsupported()),
    };
    node.keywords("bit char character double national nchar precision time timestamp varchar varying")
        .flag(SyntaxKind::WITHOUT_TIMEZONE);
    let printed = built_in(internal_name, &modifiers).ok_or_else(|| node.unsupported())?;
    Ok(DataType { base: BaseType::BuiltIn(printed), is_array: false })
}

fn named(node: &Node<'_>, modifiers: &[String]) -> Result<BaseType, Error> {
    let name = node.need(SyntaxKind::PATH_REF)?.qualified_name()?;
    if name.may_be_built_in() {
        match (name.name.as_str(), modifiers) {
            ("serial" | "serial4", []) => return Ok(BaseType::Serial("integer")),
            ("bigserial" | "serial8", []) => return Ok(BaseType::Serial("bigint")),
            ("smallserial" | "serial2", []) => return Ok(BaseType::Serial("smallint")),
            _ => {}
        }
        if let Some(printed) = built_in(&name.name, modifiers) {
            return Ok(BaseType::BuiltIn(printed));
        }
    }
    Ok(BaseType::Named { name, modifiers: in_brackets(modifiers) })
}

fn built_in(name: &str, modifiers: &[String]) -> Option<String> {
    let size = in_brackets(modifiers);
    Some(match (name, modifiers) {
        ("int" | "integer" | "int4", []) => "integer".to_owned(),
        ("bigint" | "int8", []) => "bigint".to_owned(),
        ("smallint" | "int2", []) => "smallint".to_owned(),
        ("bool" | "boolean", []) => "boolean".to_owned(),
        ("real" | "float4", []) => "real".to_owned(),
        ("float", [bits]) if bits.parse::<u32>().ok()? <= 24 => "real".to_owned(),
        ("float", [] | [_]) | ("float8", []) => "double precision".to_owned(),
        ("numeric" | "decimal" | "dec", [precision]) => format!("numeric({precision},0)"),
        ("numeric" | "decimal" | "dec", _) => format!("numeric{size}"),
        ("character" | "bit", []) => format!("{name}(1)"),
        ("character" | "bit", _) => format!("{name}{size}"),
        ("varchar", _) => format!("character varying{size}"),
        ("varbit", _) => format!("bit varying{size}"),
        ("time" | "timestamp", _) => format!("{name}{size} without time zone"),
        ("timetz", _) => format!("time{size} with time zone"),
        ("timestamptz", _) => format!("timestamp{size} with time zone"),
        (_, []) if PLAIN.split(' ').any(|plain| plain == name) => name.to_owned(),
        _ => return None,
    })
}

fn in_brackets(modifiers: &[String]) -> String {
    if modifiers.is_empty() { String::new() } else { format!("({})", modifiers.join(",")) }
}
