//! Keys and foreign keys of a partitioned table. Each partition gets its own online; the table's constraint then adopts these, and
//! reads no row.

use crate::catalog::Catalog;
use crate::fold::postgres::lookup::{children, is_key};
use crate::fold::postgres::name::Name;
use lockstep_core::schema::{Constraint, ConstraintKind, Table};

/// A partition's part of a constraint.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Part {
    pub(crate) table: Name,
    pub(crate) name: String,
}

/// True when the constraint is added to this table by its [`parts`].
pub(crate) fn has_parts(catalog: &Catalog, table: &Name, constraint: &Constraint) -> bool {
    (is_key(constraint) || constraint.kind == ConstraintKind::ForeignKey)
        && catalog.schema.tables.get(&table.key()).is_some_and(Table::is_partitioned)
}

/// One for each direct partition. If the table has a constraint called `name`, the parts keep the names that they have.
pub(crate) fn parts(catalog: &Catalog, table: &Name, name: &str, constraint: &Constraint) -> Vec<Part> {
    if !has_parts(catalog, table, constraint) {
        return Vec::new();
    }
    let existing = catalog.schema.tables[&table.key()].constraints.get(name);
    let part = |(key, partition): (&String, &Table)| {
        let table = Name::from_key(key)?;
        let alike = partition.constraints.iter().filter(|(_, own)| Some(*own) == existing);
        let name = match alike.max_by_key(|(own, _)| *own == name) {
            Some((own, _)) => own.clone(),
            // The names of indexes are unique in their schema.
            None if is_key(constraint) => table.own("part", name),
            None => name.to_owned(),
        };
        Some(Part { table, name })
    };
    children(catalog, &table.key()).into_iter().filter_map(part).collect()
}

/// The [`parts`] at any depth, each before its own parts.
pub(crate) fn all_parts(catalog: &Catalog, table: &Name, name: &str, constraint: &Constraint) -> Vec<Part> {
    let with_own = |part: Part| {
        let own = all_parts(catalog, &part.table, &part.name, constraint);
        [part].into_iter().chain(own)
    };
    parts(catalog, table, name, constraint).into_iter().flat_map(with_own).collect()
}
