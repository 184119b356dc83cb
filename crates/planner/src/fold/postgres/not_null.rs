//! NOT NULL, which is a constraint with a name from PostgreSQL 18 on. A schema has no such names, so only some are known.

use crate::catalog::Catalog;
use crate::fold::postgres::alter_column;
use crate::fold::postgres::lookup::{Reach, primary_key};
use crate::fold::postgres::name::Name;
use crate::target::Target;
use lockstep_core::schema::Column;

/// The first release that has them.
pub(crate) const SINCE: u32 = 18;

/// SET NOT NULL and DROP NOT NULL.
pub(crate) fn set(catalog: &mut Catalog, table: &Name, reach: Reach, column: &str, is_required: bool) {
    alter_column::edit(catalog, table, reach, column, |own| own.nullable = !is_required);
    if !is_required {
        catalog.not_null_names.retain(|(of, _), named| *of != table.key() || named != column);
    }
}

/// Notes the name of a column's constraint.
pub(crate) fn set_name(catalog: &mut Catalog, table: &Name, column: &str, name: Option<&String>) {
    catalog.not_null_names.extend(name.map(|name| ((table.key(), name.clone()), column.to_owned())));
}

/// True when a name that the catalog lacks may be that of a NOT NULL constraint. Those of a primary key cannot be dropped.
pub(crate) fn may_be(target: Target, catalog: &Catalog, table: &Name, name: &str) -> bool {
    let Some(known) = catalog.schema.tables.get(&table.key()) else { return false };
    let is_candidate = |column: &Column| {
        !column.nullable && primary_key(known).is_none_or(|(_, key)| !key.columns.contains(&column.name))
    };
    let may_have_any_name = !catalog.is_created_here(&table.key()) && known.columns.iter().any(is_candidate);
    target.version >= SINCE
        && !known.constraints.contains_key(name)
        && (may_have_any_name || named_column(catalog, table, name).is_some())
}

/// The column, if a statement gave its constraint this name, or if the server would choose it.
fn named_column(catalog: &Catalog, table: &Name, name: &str) -> Option<String> {
    let named = catalog.not_null_names.get(&(table.key(), name.to_owned()));
    named.cloned().or_else(|| by_default_name(catalog, table, name))
}

pub(crate) fn by_default_name(catalog: &Catalog, table: &Name, name: &str) -> Option<String> {
    let has_it =
        |column: &&Column| !column.nullable && table.default_name(&column.name, "not_null", |_| false) == name;
    catalog.schema.tables.get(&table.key())?.columns.iter().find(has_it).map(|column| column.name.clone())
}

/// Notes the new name, if the constraint's column is known.
pub(super) fn rename(catalog: &mut Catalog, table: &Name, from: &str, to: &str) {
    if let Some(column) = named_column(catalog, table, from) {
        catalog.not_null_names.remove(&(table.key(), from.to_owned()));
        catalog.not_null_names.insert((table.key(), to.to_owned()), column);
    }
}

/// Allows NULL, if the constraint's column is known.
pub(crate) fn drop(catalog: &mut Catalog, table: &Name, reach: Reach, name: &str) {
    if let Some(column) = named_column(catalog, table, name) {
        set(catalog, table, reach, &column, false);
    }
}
