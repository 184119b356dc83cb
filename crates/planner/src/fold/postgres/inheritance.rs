//! What partitions and heirs get from their parents, and under which names.

use crate::catalog::Catalog;
use crate::catalog::postgres::{Checking, IndexDefinition, typed_index, typed_key};
use crate::fold::postgres::constraint;
use crate::fold::postgres::index::{self, columns_in_name};
use crate::fold::postgres::lookup::{Reach, children, table_mut};
use crate::fold::postgres::name::Name;
use lockstep_core::schema::{Constraint, ConstraintKind, Index, Table};
use lockstep_sql::postgres::quote_if_needed;

/// The direct partitions.
pub(super) fn partitions(catalog: &Catalog, parent: &Name) -> Vec<Name> {
    let partitions = children(catalog, &parent.key()).into_iter().filter(|(_, table)| table.is_partition());
    partitions.filter_map(|(key, _)| Name::from_key(key)).collect()
}

/// True for a constraint that heirs have too. Partitions have every constraint.
pub(super) fn is_inherited(constraint: &Constraint) -> bool {
    constraint.kind == ConstraintKind::Check && !Checking::of(&constraint.definition).bare.ends_with(" NO INHERIT")
}

/// Gives a new partition or heir the constraints and indexes of its parent.
pub(super) fn inherit(catalog: &mut Catalog, parent: &Name, child: &Name) {
    let Some(Table { constraints, indexes, .. }) = catalog.schema.tables.get(&parent.key()).cloned() else {
        return;
    };
    for (name, constraint) in &constraints {
        give_constraint(catalog, child, name, constraint);
    }
    if table_mut(catalog, child).is_partition() {
        indexes.values().for_each(|index| give_index(catalog, parent, child, index));
    }
}

/// Gives a new constraint of `parent` to its partitions and heirs.
pub(super) fn pass_on_constraint(catalog: &mut Catalog, parent: &Name, name: &str, constraint: &Constraint) {
    let heirs =
        Vec::from_iter(children(catalog, &parent.key()).into_iter().filter_map(|(key, _)| Name::from_key(key)));
    heirs.iter().for_each(|child| give_constraint(catalog, child, name, constraint));
}

/// Gives a new index of `parent` to its partitions.
pub(super) fn pass_on_index(catalog: &mut Catalog, parent: &Name, index: &Index) {
    partitions(catalog, parent).iter().for_each(|partition| give_index(catalog, parent, partition, index));
}

/// The server adopts an equal key or foreign key that a partition already has.
fn give_constraint(catalog: &mut Catalog, child: &Name, name: &str, constraint: &Constraint) {
    let Some(own) = catalog.schema.tables.get(&child.key()) else { return };
    let is_needed = match constraint.kind {
        ConstraintKind::Check => is_inherited(constraint) && !own.constraints.contains_key(name),
        _ => own.is_partition() && own.constraints.values().all(|known| known != constraint),
    };
    if !is_needed {
        return;
    }

    let included = typed_key(constraint).into_iter().flat_map(|key| key.include);
    let columns = Vec::from_iter(constraint.columns.iter().cloned().chain(included)).join("_");
    let name = match constraint.kind {
        ConstraintKind::PrimaryKey => child.default_index_name(catalog, own, "", "pkey"),
        ConstraintKind::Unique => child.default_index_name(catalog, own, &columns, "key"),
        ConstraintKind::Exclusion => child.default_index_name(catalog, own, &columns, "excl"),
        _ => name.to_owned(),
    };
    constraint::put(table_mut(catalog, child), &name, constraint.clone());
    pass_on_constraint(catalog, child, &name, constraint);
}

/// The server adopts an equal index of the partition, unless another index of the parent has done so.
fn give_index(catalog: &mut Catalog, parent: &Name, partition: &Name, whole: &Index) {
    let [Some(of_parent), Some(own)] = [parent, partition].map(|table| catalog.schema.tables.get(&table.key()))
    else {
        return;
    };
    let alike =
        |table: &Table| table.indexes.values().filter(|index| IndexDefinition::are_alike(index, whole)).count();
    let Some(create) = typed_index(whole).filter(|_| alike(own) < alike(of_parent)) else { return };

    let name = partition.default_index_name(catalog, own, &columns_in_name(&create), "idx");
    let part = IndexDefinition::edited(whole, |index| {
        (index.name, index.table, index.is_only) = (quote_if_needed(&name), partition.key(), own.is_partitioned());
    });
    index::put(catalog, partition, Reach::Descendants, &name, &part);
}
