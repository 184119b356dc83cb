//! Names, folded, cut and quoted as the server does it.

use super::Error;
use super::node::Node;
use crate::{quote, unquoted};
use lockstep_core::Engine;
use squawk_syntax::SyntaxKind;
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::LazyLock;

/// The longest name, in bytes (NAMEDATALEN - 1).
pub const NAME_BYTES_MAX: usize = 63;

/// Where a name without a schema is looked for and created: what follows `"$user"` in the default search path.
pub const DEFAULT_SCHEMA: &str = "public";

/// The name that a written one means. Without quotes, ASCII letters become lower case, and other letters stay.
#[must_use]
pub fn fold(written: &str) -> String {
    let name = if written.starts_with('"') { unquoted(written) } else { written.to_ascii_lowercase() };
    truncate(&name).to_owned()
}

/// As much of a name as the server keeps.
#[must_use]
pub fn truncate(name: &str) -> &str {
    &name[..name.floor_char_boundary(NAME_BYTES_MAX)]
}

/// The name as `quote_ident` prints it.
#[must_use]
pub fn quote_if_needed(name: &str) -> String {
    let mut bytes = name.bytes();
    let is_plain = bytes.next().is_some_and(|byte| byte.is_ascii_lowercase() || byte == b'_')
        && bytes.all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_');
    let is_keyword = || KEYWORD_SET.contains(name);
    if is_plain && !is_keyword() { name.to_owned() } else { quote(Engine::Postgres, name) }
}

/// A name that may have a schema. It displays as written, with quotes where they are needed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QualifiedName {
    /// The schema, if the statement names one.
    pub schema: Option<String>,
    /// The name within the schema.
    pub name: String,
}

impl QualifiedName {
    /// `None` for more than a schema and a name.
    pub(super) fn from_parts(mut parts: Vec<String>) -> Option<Self> {
        let (name, schema) = (parts.pop()?, parts.pop());
        parts.is_empty().then_some(Self { schema, name })
    }

    /// The schema that is named, or [`DEFAULT_SCHEMA`].
    #[must_use]
    pub fn schema_or_default(&self) -> &str {
        self.schema.as_deref().unwrap_or(DEFAULT_SCHEMA)
    }

    /// True when it can mean an object of `pg_catalog`, where the server looks first.
    #[must_use]
    pub fn may_be_built_in(&self) -> bool {
        self.schema.as_deref().is_none_or(|schema| schema == "pg_catalog")
    }

    /// With its schema, as the server prints a `regclass` under an empty search path.
    #[must_use]
    pub fn printed(&self) -> String {
        format!("{}.{}", quote_if_needed(self.schema_or_default()), quote_if_needed(&self.name))
    }

    pub(super) fn sql(&self) -> String {
        format!("{}.{}", quote(Engine::Postgres, self.schema_or_default()), quote(Engine::Postgres, &self.name))
    }
}

impl Display for QualifiedName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(schema) = &self.schema {
            write!(formatter, "{}.", quote_if_needed(schema))?;
        }
        formatter.write_str(&quote_if_needed(&self.name))
    }
}

/// The role that gets an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Role {
    /// As written.
    pub sql: String,
    /// True for `CURRENT_USER`, `CURRENT_ROLE` and `SESSION_USER`.
    pub is_current: bool,
}

impl Role {
    /// Reads `OWNER TO role`.
    pub(super) fn read_owner(node: &Node<'_>) -> Result<Self, Error> {
        let role = node.keywords("owner to").need(SyntaxKind::ROLE_REF)?;
        Ok(Self { sql: role.text(), is_current: role.child(SyntaxKind::ROLE_NAME_REF).is_none() })
    }
}

static KEYWORD_SET: LazyLock<BTreeSet<&str>> = LazyLock::new(|| KEYWORDS.split_whitespace().collect());

/// `SELECT word FROM pg_get_keywords() WHERE catcode <> 'U'`, of 13 to 18.
const KEYWORDS: &str = "all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both \
    case cast char character check coalesce collate collation column concurrently constraint create cross current_catalog \
    current_date current_role current_schema current_time current_timestamp current_user dec decimal default deferrable desc \
    distinct do else end except exists extract false fetch float for foreign freeze from full grant greatest group grouping \
    having ilike in initially inner inout int integer intersect interval into is isnull join json_array json_arrayagg json_exists \
    json_object json_objectagg json_query json_scalar json_serialize json_table json_value lateral leading least left like limit \
    localtime localtimestamp merge_action national natural nchar none normalize not notnull null nullif numeric offset on only or \
    order out outer overlaps overlay placing position precision primary real references returning right row select session_user \
    setof similar smallint some substring symmetric system_user table tablesample then time timestamp to trailing treat trim true \
    union unique user using values varchar variadic verbose when where window with xmlattributes xmlconcat xmlelement xmlexists \
    xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable";
