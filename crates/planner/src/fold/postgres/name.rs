//! Names of tables, views and the like, and the names that the server chooses for their parts.

use crate::catalog::Catalog;
use crate::catalog::postgres::outside_quotes;
use crate::name::{self, BYTES_MAX, joined, quote};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::postgres::{DEFAULT_SCHEMA, QualifiedName, quote_if_needed};
use lockstep_sql::unquoted;
use std::fmt::{self, Display};

/// A name with its schema.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name {
    pub(crate) schema: String,
    pub(crate) name: String,
}

impl Name {
    pub(crate) fn new(schema: &str, name: &str) -> Self {
        Self { schema: schema.to_owned(), name: name.to_owned() }
    }

    /// The written name, in schema `public` unless it says another.
    pub(crate) fn of(written: &QualifiedName) -> Self {
        Self::new(written.schema_or_default(), &written.name)
    }

    /// As the catalog has it: what the server prints for a `regclass` with an empty search path.
    pub(crate) fn key(&self) -> String {
        format!("{}.{}", quote_if_needed(&self.schema), quote_if_needed(&self.name))
    }

    /// As statements write it: nothing of a session's settings can divert it.
    pub(crate) fn sql(&self) -> String {
        format!("{}.{}", quote(&self.schema), quote(&self.name))
    }

    /// True when it may mean a table of `pg_catalog`, where the server looks first. Applications have such names, too.
    pub(crate) fn may_be_system(&self) -> bool {
        self.schema == "pg_catalog" || (self.schema == DEFAULT_SCHEMA && self.name.starts_with("pg_"))
    }

    /// Another name in the same schema.
    pub(crate) fn beside(&self, other: &str) -> Self {
        Self::new(&self.schema, other)
    }

    /// A name of our own for a helper that belongs to a part of this table.
    pub(crate) fn own(&self, purpose: &str, part: &str) -> String {
        name::own(purpose, &[&self.schema, &self.name, part])
    }

    /// The name that the server chooses for something of this table: `table_columns_label`, numbered if it is taken.
    pub(crate) fn default_name(&self, columns: &str, label: &str, is_taken: impl Fn(&str) -> bool) -> String {
        let labels = std::iter::once(label.to_owned()).chain((1..).map(|number| format!("{label}{number}")));
        labels.map(|label| fitting(&self.name, columns, &label)).find(|name| !is_taken(name)).unwrap_or_default()
    }

    /// The same for an index or a constraint of `table`, which share their names.
    pub(crate) fn default_index_name(
        &self,
        catalog: &Catalog,
        table: &Table,
        columns: &str,
        label: &str,
    ) -> String {
        self.default_name(columns, label, |name| {
            table.indexes.contains_key(name)
                || table.constraints.contains_key(name)
                || self.has_neighbour(catalog, name)
        })
    }

    /// True when a relation of this name exists in the table's schema, other than its own indexes. No index can get that name.
    pub(crate) fn has_neighbour(&self, catalog: &Catalog, name: &str) -> bool {
        let key = self.beside(name).key();
        let has_index = |table: &Table| {
            table.indexes.contains_key(name) || table.constraints.get(name).is_some_and(has_own_index)
        };
        let tables = catalog.schema.tables.iter().filter(|(_, table)| has_index(table));
        let mut owners = tables.filter_map(|(key, _)| Self::from_key(key));
        catalog.schema.tables.contains_key(&key)
            || ["view", "sequence"].iter().any(|kind| catalog.object(kind, &key).is_some())
            || owners.any(|owner| owner.schema == self.schema && owner != *self)
    }

    /// Reads a key back.
    pub(crate) fn from_key(key: &str) -> Option<Self> {
        let dot = outside_quotes(key, ".")?;
        let (schema, name) = (&key[..dot], &key[dot + 1..]);
        let has_two_parts = !schema.is_empty() && !name.is_empty() && outside_quotes(name, ".").is_none();
        has_two_parts.then(|| Self::new(&unquoted(schema), &unquoted(name)))
    }
}

/// True for a constraint that is enforced by an index of its name.
pub(crate) fn has_own_index(constraint: &Constraint) -> bool {
    !matches!(constraint.kind, ConstraintKind::Check | ConstraintKind::ForeignKey)
}

impl Display for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.key())
    }
}

/// Cuts the longer of the two names until all fits, as `makeObjectName` does in the server's source.
fn fitting(mut table: &str, mut columns: &str, label: &str) -> String {
    let room = BYTES_MAX.saturating_sub(label.len() + 1 + usize::from(!columns.is_empty()));
    let (mut one, mut two) = (table.len(), columns.len());
    while one + two > room {
        if one > two { one -= 1 } else { two -= 1 }
    }
    (table, columns) = (&table[..table.floor_char_boundary(one)], &columns[..columns.floor_char_boundary(two)]);
    joined([table, columns, label].into_iter().filter(|part| !part.is_empty()), "_", str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::Name;

    #[test]
    fn default_names_are_the_servers() {
        let (users, long) = (Name::new("public", "users"), Name::new("public", &"x".repeat(60)));
        assert_eq!(users.default_name("email", "key", |_| false), "users_email_key");
        assert_eq!(users.default_name("", "pkey", |_| false), "users_pkey");
        assert_eq!(users.default_name("a", "check", |name| name == "users_a_check"), "users_a_check1");
        assert_eq!(long.default_name("email", "key", |_| false), format!("{}_email_key", "x".repeat(53)));
    }

    #[test]
    fn keys_are_what_the_server_prints_and_read_back() {
        for (schema, table, key) in [
            ("public", "users", "public.users"),
            ("public", "user", "public.\"user\""),
            ("My App", "a\"b.c", "\"My App\".\"a\"\"b.c\""),
            ("public", "ünter", "public.\"ünter\""),
            ("public", "a$", "public.\"a$\""),
        ] {
            let name = Name::new(schema, table);
            assert_eq!(name.key(), key);
            assert_eq!(Name::from_key(key), Some(name));
        }
        assert_eq!(Name::from_key("a.b.c"), None);
    }
}
