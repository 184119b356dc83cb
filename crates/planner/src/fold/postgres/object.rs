//! Objects that are no tables, as statements name them and as the catalog lists them.

use crate::catalog::Catalog;
use crate::catalog::postgres::outside_quotes;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::types;
use crate::name::joined;
use lockstep_core::facts::{self, ObjectRef};
use lockstep_sql::postgres::{ObjectKind, ObjectName, Signature, quote_if_needed};
use std::fmt::Display;

/// An object that a statement names. It displays as in a message: `domain public.email`.
#[derive(Clone)]
pub(crate) struct Object {
    pub(crate) kind: ObjectKind,
    /// The statement says IF EXISTS, or IF NOT EXISTS.
    pub(crate) is_optional: bool,
    pub(crate) name: Name,
    /// Of a function or an aggregate: in brackets, if they are known.
    pub(crate) arguments: String,
}

impl Object {
    pub(crate) fn of(catalog: &Catalog, written: &ObjectName, is_optional: bool) -> Self {
        let name = Name::of(&written.name);
        let arguments = match (written.kind, &written.signature) {
            (ObjectKind::Aggregate, Some(signature)) => signature.sql.clone(),
            (_, Some(signature)) => known_signature(catalog, &name, printed_signature(catalog, signature)),
            (ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine, None) => {
                known_arguments(catalog, &name)
            }
            (_, None) => String::new(),
        };
        Self { kind: written.kind, is_optional, name, arguments }
    }

    /// Its kind as the catalog has it.
    pub(crate) fn catalog_kind(&self) -> &'static str {
        match self.kind {
            ObjectKind::Aggregate => "aggregate",
            ObjectKind::Collation => "collation",
            ObjectKind::Domain | ObjectKind::Type => "type",
            ObjectKind::Extension => "extension",
            ObjectKind::ForeignTable | ObjectKind::MaterializedView | ObjectKind::Table => "table",
            ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine => "function",
            ObjectKind::Index => "index",
            ObjectKind::Schema => "schema",
            ObjectKind::Sequence => "sequence",
            ObjectKind::Statistics => "statistics",
            ObjectKind::TextSearchConfiguration => "text search configuration",
            ObjectKind::TextSearchDictionary => "text search dictionary",
            ObjectKind::TextSearchParser => "text search parser",
            ObjectKind::TextSearchTemplate => "text search template",
            ObjectKind::View => "view",
        }
    }

    /// True when the catalog has it among its tables.
    pub(crate) fn is_table(&self) -> bool {
        self.catalog_kind() == "table"
    }

    pub(crate) fn is_view(&self) -> bool {
        matches!(self.kind, ObjectKind::View | ObjectKind::MaterializedView)
    }

    /// Its kind as a message has it.
    pub(crate) fn noun(&self) -> String {
        self.kind.keywords().to_lowercase()
    }

    /// Its name in the catalog.
    pub(crate) fn key(&self) -> String {
        match self.kind {
            ObjectKind::Extension => self.name.name.clone(),
            ObjectKind::Schema => quote_if_needed(&self.name.name),
            _ => self.name.key() + &self.arguments,
        }
    }

    /// As dependencies name it; `None` for a kind that they do not cover.
    pub(crate) fn reference(&self) -> Option<ObjectRef> {
        let kind = match self.kind {
            ObjectKind::ForeignTable | ObjectKind::MaterializedView | ObjectKind::Table | ObjectKind::View => {
                facts::ObjectKind::Relation
            }
            ObjectKind::Function | ObjectKind::Procedure | ObjectKind::Routine => facts::ObjectKind::Function,
            ObjectKind::Domain | ObjectKind::Type => facts::ObjectKind::Type,
            ObjectKind::Statistics => facts::ObjectKind::Statistics,
            _ => return None,
        };
        Some(ObjectRef::whole(kind, &self.key()))
    }

    /// The tables and other objects of a schema.
    pub(super) fn all_in(catalog: &Catalog, schema: &str) -> Vec<Self> {
        let tables = catalog.schema.tables.keys().map(|key| (ObjectKind::Table, key));
        let kinds = [
            ObjectKind::View,
            ObjectKind::Type,
            ObjectKind::Sequence,
            ObjectKind::Function,
            ObjectKind::Statistics,
        ];
        let of_kind =
            |kind: ObjectKind| catalog.objects(&kind.keywords().to_lowercase()).map(move |(key, _)| (kind, key));
        let object = |(kind, key): (ObjectKind, &String)| {
            let (name, arguments) = key.split_at(outside_quotes(key, "(").unwrap_or(key.len()));
            let name = Name::from_key(name).filter(|name| name.schema == schema)?;
            Some(Self { kind, is_optional: false, name, arguments: arguments.to_owned() })
        };
        tables.chain(kinds.into_iter().flat_map(of_kind)).filter_map(object).collect()
    }

    pub(crate) fn exists(&self, catalog: &Catalog) -> bool {
        catalog.object(self.catalog_kind(), &self.key()).is_some()
            || (self.is_table() && catalog.schema.tables.contains_key(&self.key()))
    }

    /// True when this change made it.
    pub(crate) fn is_created_here(&self, catalog: &Catalog) -> bool {
        let key = &self.key();
        catalog.is_object_created_here(self.catalog_kind(), key)
            || (self.is_table() && catalog.is_created_here(key))
    }
}

impl Display for Object {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} {}", self.noun(), self.key())
    }
}

/// The types of a function's arguments, as `regprocedure` prints them.
fn printed_signature(catalog: &Catalog, signature: &Signature) -> String {
    // Lengths do not count.
    let without_length = |data_type| types::parts(&types::printed(catalog, data_type)).0;
    format!("({})", joined(&signature.input_types, ",", without_length))
}

/// The arguments of each function of this name.
fn overloads<'a>(catalog: &'a Catalog, name: &Name) -> Vec<&'a str> {
    let known = catalog.objects("function").filter_map(|(key, _)| key.strip_prefix(&name.key()));
    known.filter(|rest| rest.starts_with('(')).collect()
}

/// The signature as the catalog has it. The catalog lists no types of extensions, but qualifies them in signatures.
fn known_signature(catalog: &Catalog, name: &Name, printed: String) -> String {
    let unqualified = |arguments: &str| arguments.replace("(public.", "(").replace(",public.", ",");
    let overloads = overloads(catalog, name);
    let same = overloads.iter().find(|known| **known == printed);
    let known = same.or_else(|| overloads.iter().find(|known| unqualified(known) == unqualified(&printed)));
    known.map_or(printed, |known| (*known).to_owned())
}

/// Those of the only function of this name.
fn known_arguments(catalog: &Catalog, name: &Name) -> String {
    if let [only] = overloads(catalog, name)[..] { only.to_owned() } else { String::new() }
}

/// Notes an object.
pub(super) fn put(catalog: &mut Catalog, kind: &str, key: &str, definition: String) {
    if catalog.is_complete && catalog.object(kind, key).is_none() {
        catalog.create_object(kind, key);
    }
    catalog.put_object(kind, key, definition);
}
