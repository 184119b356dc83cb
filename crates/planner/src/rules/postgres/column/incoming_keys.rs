//! Foreign keys that point at a column, as they are to point at another one.

use crate::catalog::Catalog;
use crate::rules::postgres::constraint;
use crate::rules::postgres::constraint::foreign_key::{self, ForeignKey};
use crate::rules::postgres::dialect::{Found, Rule};
use crate::rules::postgres::references;
use crate::rules::postgres::table_name::Name;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Column, Constraint};

/// A foreign key that points at a table.
#[derive(Clone, Debug)]
pub(crate) struct IncomingKey {
    /// The table that has it.
    pub(crate) of: Name,
    pub(crate) name: String,
    pub(crate) constraint: Constraint,
}

impl IncomingKey {
    /// The same key under its other name, pointing at `other` in the place of `column`.
    pub(crate) fn at(&self, target: &Name, column: &str, other: &str, name: &str) -> Self {
        let definition = with_target(&self.constraint, target, column, other);
        let constraint = Constraint { definition, ..self.constraint.clone() };
        Self { of: self.of.clone(), name: name.to_owned(), constraint }
    }

    /// A name of our own for the one that takes its place.
    pub(crate) fn own(&self) -> String {
        self.of.own("twin", &self.name)
    }

    /// Gives it another name.
    pub(crate) fn renamed(&self, from: &str, to: &str) -> String {
        self.of.rename_constraint(from, to)
    }

    /// A table that has nothing but this key.
    pub(crate) fn found(&self) -> Found {
        Found::unknown(self.of.clone())
    }

    /// True when it points at just these columns.
    pub(crate) fn is_at(&self, target: &Name, columns: &[String]) -> bool {
        let key = ForeignKey::of(&self.constraint);
        key.is_some_and(|key| key.is_at(target) && key.columns == constraint::list(columns))
    }
}

fn with_target(constraint: &Constraint, target: &Name, column: &str, other: &str) -> String {
    let key = ForeignKey::of(constraint).filter(|key| key.is_at(target));
    let columns = key.and_then(|key| references::with_column(key.columns, column, other));
    match (key, columns) {
        (Some(key), Some(columns)) => ForeignKey { columns: &columns, ..key }.definition(),
        _ => constraint.definition.clone(),
    }
}

/// All that point at the column, in the order of their tables.
pub(crate) fn at(catalog: &Catalog, target: &Name, column: &str) -> Vec<IncomingKey> {
    let keys = foreign_key::pointing_at(catalog, target, |key| references::mentions(key.columns, column));
    let pointing = |(table, name): (String, String)| {
        let constraint = catalog.schema.tables[&table].constraints[&name].clone();
        Some(IncomingKey { of: Name::from_key(&table)?, name, constraint })
    };
    keys.filter_map(pointing).collect()
}

/// Refuses keys that cannot point at both forms of a column.
pub(crate) fn check(rule: &Rule<'_>, found: &Found, column: &Column, to: &str) -> Result<(), Refused> {
    for key in at(rule.catalog, &found.name, &column.name) {
        let shown = format!("foreign key {} of {}", key.name, key.of.key());
        let table = rule.catalog.schema.tables.get(&key.of.key());
        if table.is_some_and(|table| table.is_partitioned()) {
            return Err(refusal!(PartitionedChild(shown)));
        }
        if key.of == found.name && key.constraint.columns.contains(&column.name) {
            return Err(refusal!(SelfReference(shown, found.shown(&column.name))));
        }
        if family(&column.data_type) != family(to) {
            return Err(refusal!(ForeignKeyCannotCompare(shown, column.data_type, to)));
        }
    }
    Ok(())
}

/// Types that a foreign key compares with each other by an index.
fn family(data_type: &str) -> &str {
    match data_type.split('(').next().unwrap_or(data_type) {
        "smallint" | "integer" | "bigint" => "integer",
        "text" | "character varying" => "text",
        other => other,
    }
}

/// The new name of a column wherever a foreign key points at it.
pub(crate) fn rename_in_catalog(catalog: &mut Catalog, target: &Name, from: &str, to: &str) {
    for table in catalog.schema.tables.values_mut() {
        for constraint in table.constraints.values_mut() {
            constraint.definition = with_target(constraint, target, from, to);
        }
    }
}
