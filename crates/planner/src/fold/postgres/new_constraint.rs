//! A constraint as it is written, with the name and the definition that the server gives it.

use crate::catalog::Catalog;
use crate::fold::postgres::lookup::primary_key;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references;
use crate::name::joined;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::postgres::{self as sql, ConstraintRule, IndexStorage, quote_if_needed};

/// A constraint that is to be made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewConstraint {
    pub(crate) name: String,
    pub(crate) kind: ConstraintKind,
    pub(crate) columns: Vec<String>,
    /// As the server prints it, as far as that is plain; and as a statement says it.
    pub(crate) definition: String,
    /// Of a CHECK: its condition.
    pub(crate) condition: Option<String>,
    /// Of a foreign key: the table it points at, and its columns there.
    pub(crate) refers_to: Option<(Name, Vec<String>)>,
    /// False: NULL equals NULL.
    pub(crate) nulls_distinct: bool,
    /// True for a key or foreign key whose last column is a period.
    pub(crate) is_temporal: bool,
    /// Of a key: how its index is stored. The server does not print that in its definition.
    pub(crate) storage: IndexStorage,
}

impl NewConstraint {
    fn of(kind: ConstraintKind, name: String, columns: Vec<String>, definition: String) -> Self {
        Self {
            name,
            kind,
            columns,
            definition,
            condition: None,
            refers_to: None,
            nulls_distinct: true,
            is_temporal: false,
            storage: IndexStorage::default(),
        }
    }

    pub(crate) fn in_catalog(&self) -> Constraint {
        Constraint { kind: self.kind, columns: self.columns.clone(), definition: self.definition.clone() }
    }
}

/// Reads a constraint of `table`, which so far is as `existing` has it. Without a name, it gets the one that the server would choose.
pub(crate) fn read(
    catalog: &Catalog,
    table: &Name,
    existing: &Table,
    written: &sql::Constraint,
) -> Result<NewConstraint, Refused> {
    let named = |columns: &[String], label: &str| {
        written
            .name
            .clone()
            .unwrap_or_else(|| table.default_index_name(catalog, existing, &columns.join("_"), label))
    };
    let mut new = match &written.rule {
        ConstraintRule::Key(key) => {
            let (kind, name) = if key.is_primary {
                (ConstraintKind::PrimaryKey, named(&[], "pkey"))
            } else {
                (ConstraintKind::Unique, named(&[&key.columns[..], &key.include].concat(), "key"))
            };
            let plain = NewConstraint::of(kind, name, key.columns.clone(), key_definition(key));
            NewConstraint {
                nulls_distinct: key.nulls_distinct,
                is_temporal: key.is_temporal,
                storage: key.storage.clone(),
                ..plain
            }
        }
        ConstraintRule::ForeignKey(key) => {
            let parent = Name::of(&key.parent);
            let mut parent_columns = key.parent_columns.clone();
            if parent_columns.is_empty() {
                let known =
                    if parent == *table { Some(existing) } else { catalog.schema.tables.get(&parent.key()) };
                let unknown = || refusal!(UnknownParentKey { target: parent, table, foreign_table: key.parent });
                parent_columns.clone_from(&known.and_then(primary_key).ok_or_else(unknown)?.1.columns);
            }

            let [own, referenced] = [&key.columns, &parent_columns].map(|columns| match columns.split_last() {
                Some((period, others)) if key.is_temporal => {
                    format!("{}, PERIOD {}", list(others), quote_if_needed(period))
                }
                _ => list(columns),
            });
            let definition = format!("FOREIGN KEY ({own}) REFERENCES {parent}({referenced}){}", key.actions);
            let plain = NewConstraint::of(
                ConstraintKind::ForeignKey,
                named(&key.columns, "fkey"),
                key.columns.clone(),
                definition,
            );
            NewConstraint { refers_to: Some((parent, parent_columns)), is_temporal: key.is_temporal, ..plain }
        }
        ConstraintRule::Check { condition, no_inherit } => {
            let condition = condition.to_string();
            let columns = existing.columns.iter().map(|column| column.name.clone());
            let columns: Vec<String> = columns.filter(|column| references::mentions(&condition, column)).collect();
            let name = named(if columns.len() == 1 { &columns[..] } else { &[] }, "check");
            let definition = format!("CHECK (({condition})){}", if *no_inherit { " NO INHERIT" } else { "" });
            NewConstraint {
                condition: Some(condition),
                ..NewConstraint::of(ConstraintKind::Check, name, columns, definition)
            }
        }
        ConstraintRule::Exclusion { columns, sql } => {
            if written.name.is_none() && columns.contains(&None) {
                return Err(Refused::UnnamedExclusion);
            }
            let mut columns: Vec<String> = columns.iter().flatten().cloned().collect();
            let name = named(&columns, "excl");
            columns.retain(|column| existing.columns.iter().any(|known| known.name == *column));
            NewConstraint::of(ConstraintKind::Exclusion, name, columns, sql.clone())
        }
        // These have effects of their own, for a table whose columns are known.
        ConstraintRule::KeyUsingIndex { .. } | ConstraintRule::NotNull { .. } => return Err(Unreadable),
    };

    new.definition.push_str(written.deferral.sql());
    if written.not_enforced {
        new.definition.push_str(" NOT ENFORCED");
    }
    Ok(new)
}

fn key_definition(key: &sql::Key) -> String {
    let nulls = if key.nulls_distinct { "" } else { " NULLS NOT DISTINCT" };
    let period = if key.is_temporal { " WITHOUT OVERLAPS" } else { "" };
    format!("{}{nulls} ({}{period}){}", key_keywords(key.is_primary), list(&key.columns), including(&key.include))
}

pub(crate) fn key_keywords(is_primary: bool) -> &'static str {
    if is_primary { "PRIMARY KEY" } else { "UNIQUE" }
}

/// `a, "B"`, as the server prints it.
pub(crate) fn list(columns: &[String]) -> String {
    joined(columns.iter(), ", ", |column| quote_if_needed(column))
}

/// The INCLUDE clause of a key or an index.
pub(crate) fn including(columns: &[String]) -> String {
    let names = joined(columns, ", ", |column| quote_if_needed(column));
    if columns.is_empty() { String::new() } else { format!(" INCLUDE ({names})") }
}
