//! Adds, drops and renames columns, in a table and in its partitions and heirs.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::catalog::table::PARTITION_BY;
use crate::fold::postgres::foreign_key::{self, own_part};
use crate::fold::postgres::lookup::{Reach, edit_tables};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::{self, NewColumn, sequence_of};
use crate::fold::postgres::{constraint, references};
use crate::wording::Refused;
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::schema::{Constraint, Index, Table};

/// An heir that already has a column of this name keeps it.
pub(crate) fn add(catalog: &mut Catalog, table: &Name, reach: Reach, new: &NewColumn) -> Result<(), Refused> {
    let column = new_column::create(catalog, table, new);
    edit_tables(catalog, table, reach, |own| {
        if own.columns.iter().all(|known| known.name != column.name) {
            own.columns.push(column.clone());
        }
    });
    new.constraints.iter().try_for_each(|written| constraint::add(catalog, table, reach, written))
}

/// Drops a column with its constraints, its indexes and its sequence.
pub(crate) fn drop(catalog: &mut Catalog, table: &Name, reach: Reach, column: &str) {
    edit_tables(catalog, table, reach, |own| {
        own.columns.retain(|known| known.name != column);
        own.constraints.retain(|_, constraint| !constraint_uses(constraint, column));
        own.indexes.retain(|_, index| !index_uses(index, column));
    });
    catalog.drop_object("sequence", &sequence_of(table, column).key());
}

pub(crate) fn constraint_uses(constraint: &Constraint, column: &str) -> bool {
    let own = own_part(constraint);
    constraint.columns.iter().any(|known| known == column) || references::mentions(own, column)
}

pub(crate) fn index_uses(index: &Index, column: &str) -> bool {
    IndexDefinition::of(index).is_some_and(|index| references::mentions(&index.body, column))
}

/// The new name everywhere in the catalog.
pub(crate) fn rename(catalog: &mut Catalog, table: &Name, reach: Reach, from: &str, to: &str) {
    let [old, new] = [from, to].map(|column| ObjectRef::part(ObjectKind::Column, &table.key(), column));
    catalog.renaming(&old, &new, |catalog| rename_in_schema(catalog, table, from, to));
    for descendant in reach.tables(catalog, table).iter().skip(1) {
        catalog.schema.tables.entry(descendant.clone()).and_modify(|own| rename_in_table(own, from, to));
    }
}

fn rename_in_schema(catalog: &mut Catalog, table: &Name, from: &str, to: &str) {
    let users = catalog.users(
        &[ObjectKind::Relation, ObjectKind::Statistics],
        &ObjectRef::whole(ObjectKind::Relation, &table.key()),
    );
    if let Some(known) = catalog.schema.tables.get_mut(&table.key()) {
        rename_in_table(known, from, to);
    }
    for constraint in catalog.schema.tables.values_mut().flat_map(|known| known.constraints.values_mut()) {
        constraint.definition = foreign_key::with_target(constraint, table, from, to);
    }
    for user in users {
        let kind = if user.kind == ObjectKind::Statistics { "statistics" } else { "view" };
        if let Some(text) = catalog.schema.objects.get_mut(kind).and_then(|all| all.get_mut(&user.name)) {
            *text = references::with_column(text, from, to);
        }
    }
}

pub(crate) fn rename_in_table(table: &mut Table, from: &str, to: &str) {
    let replace = |text: &mut String| *text = references::with_column(text, from, to);
    for column in &mut table.columns {
        column.generated.iter_mut().for_each(replace);
        if column.name == from {
            to.clone_into(&mut column.name);
        }
    }
    let of_columns = |name: &String| name.starts_with("policy ") || name == PARTITION_BY;
    table.options.iter_mut().filter(|(name, _)| of_columns(name)).for_each(|(_, text)| replace(text));
    for constraint in table.constraints.values_mut() {
        *constraint = foreign_key::with_own_column(constraint, from, to);
    }
    for index in table.indexes.values_mut() {
        *index = IndexDefinition::edited(index, |index| replace(&mut index.body));
    }
}
