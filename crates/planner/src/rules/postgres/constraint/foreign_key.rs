//! The foreign keys that point at a table, and what they mean for its steps.

use crate::catalog::Catalog;
use crate::catalog::postgres::{Checking, outside_quotes};
use crate::draft::KeyRules;
use crate::fold::postgres::foreign_key::{ForeignKey, target_of, with_target};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_constraint::list;
use crate::fold::postgres::partitioned::{self, Part};
use crate::fold::postgres::references;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::node_partitions::{self, Parts};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, Table};

/// `None` for the definition of another constraint, and of a key that some rows may violate.
pub(crate) fn rules(definition: &str) -> Option<KeyRules> {
    const ON_DELETE: &str = " ON DELETE ";
    let Checking { bare, deferral, is_valid: true, .. } = Checking::of(definition) else { return None };
    let key = ForeignKey::read(bare)?;
    let (rest, on_delete) = bare.split_at(outside_quotes(bare, ON_DELETE).unwrap_or(bare.len()));
    Some(KeyRules {
        parent: key.target.to_owned(),
        on_delete: on_delete.trim_start_matches(ON_DELETE).to_owned(),
        follows_deletes: key.follows_deletes(),
        rest: format!("{rest}{}", deferral.unwrap_or_default()),
    })
}

/// The tables that a table's foreign keys point at.
pub(crate) fn targets(table: &Table) -> Vec<Name> {
    table.constraints.values().filter_map(target_of).collect()
}

/// A foreign key that points at a table.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct IncomingKey {
    /// The table that has it.
    pub(crate) of: Name,
    pub(crate) name: String,
    pub(crate) constraint: Constraint,
    /// Empty unless the table is partitioned.
    pub(crate) parts: Vec<Part>,
}

impl IncomingKey {
    /// The same key under another name, pointing at `other` instead of `column`.
    pub(crate) fn at(&self, target: &Name, column: &str, other: &str, name: &str) -> Self {
        let definition = with_target(&self.constraint, target, column, other);
        let constraint = Constraint { definition, ..self.constraint.clone() };
        Self { of: self.of.clone(), name: name.to_owned(), constraint, parts: self.parts.clone() }
    }

    /// A name of our own for the one that takes its place.
    pub(crate) fn own(&self) -> String {
        self.of.own("twin", &self.name)
    }

    /// Its parts while it has this name, if nodes have partitions of their own.
    pub(crate) fn node_parts(&self, catalog: &Catalog, name: &str) -> Option<Parts> {
        Parts::of_constraint(catalog, &self.of, name, &self.constraint)
    }

    /// The key itself, and its parts unless they are [those of each node](Self::node_parts).
    pub(crate) fn with_common_parts(&self, catalog: &Catalog) -> impl Iterator<Item = Part> {
        let parts = if node_partitions::may_differ(catalog, &self.of) { Vec::new() } else { self.parts.clone() };
        [Part { table: self.of.clone(), name: self.name.clone() }].into_iter().chain(parts)
    }
}

/// Leaves out the keys that are parts of others, since they come and go with those.
pub(crate) fn without_parts(mut keys: Vec<IncomingKey>) -> Vec<IncomingKey> {
    let parts = Vec::from_iter(keys.iter().flat_map(|key| key.parts.clone()));
    keys.retain(|key| !parts.iter().any(|part| part.table == key.of && part.name == key.name));
    keys
}

/// The foreign keys that point at `target`, in the order of their tables. `is_meant` gets the columns that each points at.
pub(crate) fn pointing_at(catalog: &Catalog, target: &Name, is_meant: impl Fn(&str) -> bool) -> Vec<IncomingKey> {
    let mut keys = Vec::new();
    for (table, known) in &catalog.schema.tables {
        for (name, constraint) in &known.constraints {
            if ForeignKey::of(constraint).is_some_and(|key| key.target == target.key() && is_meant(key.columns)) {
                let key = |of| IncomingKey {
                    parts: partitioned::all_parts(catalog, &of, name, constraint),
                    of,
                    name: name.clone(),
                    constraint: constraint.clone(),
                };
                keys.extend(Name::from_key(table).map(key));
            }
        }
    }
    keys
}

/// Refuses to drop `what`, which makes the columns `key` unique, while a foreign key points at them.
pub(crate) fn refuse_relying(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    key: &[String],
    what: &str,
) -> Result<(), Refused> {
    let keys = pointing_at(rule.catalog, &found.name, |columns| columns == list(key));
    keys.first().map_or(Ok(()), |key| Err(refusal!(DropReferenced { key: key.name, child: key.of, column: what })))
}

/// Those that point at the column.
pub(crate) fn pointing_at_column(catalog: &Catalog, target: &Name, column: &str) -> Vec<IncomingKey> {
    pointing_at(catalog, target, |columns| references::mentions(columns, column))
}
