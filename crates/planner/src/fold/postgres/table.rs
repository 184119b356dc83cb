//! A table's name, its place among partitions, and its options.

use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::catalog::table::{INHERITS, PARTITION_FOR, REPLICA_IDENTITY, ROW_SECURITY};
use crate::fold::postgres::foreign_key::ForeignKey;
use crate::fold::postgres::inheritance;
use crate::fold::postgres::lookup::{find, table_mut, with_descendants};
use crate::fold::postgres::name::Name;
use crate::name::joined;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_sql::postgres::RowSecurity::{self, Disable, Enable, Force, NoForce};
use lockstep_sql::postgres::{PartitionBound, ReplicaIdentity};

/// RENAME TO and SET SCHEMA.
pub(crate) fn rename(catalog: &mut Catalog, from: &Name, to: &Name) {
    let [old, new] = [from, to].map(|table| ObjectRef::whole(ObjectKind::Relation, &table.key()));
    catalog.renaming(&old, &new, |catalog| rename_in_schema(catalog, from, to));
}

/// The same for a table whose columns are unknown.
pub(crate) fn rename_unknown(catalog: &mut Catalog, from: &Name, to: &Name) {
    catalog.drop_table(&from.key());
    catalog.create_formless_table(&to.key());
}

fn rename_in_schema(catalog: &mut Catalog, from: &Name, to: &Name) {
    let (old, new) = (from.key(), to.key());
    let Some(table) = catalog.rename_table(&old, &new) else { return };
    for index in table.indexes.values_mut() {
        *index = IndexDefinition::edited(index, |index| {
            index.table.clone_from(&new);
        });
    }
    for trigger in table.triggers.values_mut() {
        *trigger = trigger.replacen(&format!(" ON {old} "), &format!(" ON {new} "), 1);
    }
    for constraint in catalog.schema.tables.values_mut().flat_map(|table| table.constraints.values_mut()) {
        if let Some(key) = ForeignKey::of(constraint).filter(|key| key.target == old) {
            constraint.definition = ForeignKey { target: &new, ..key }.definition();
        }
    }
    for child in catalog.schema.tables.values_mut().filter(|child| child.parents().any(|parent| parent == old)) {
        let parents =
            joined(child.parents(), ", ", |parent| if parent == old { new.clone() } else { parent.to_owned() });
        child.options.insert(INHERITS.to_owned(), parents);
    }
}

pub(crate) fn attach(
    catalog: &mut Catalog,
    parent: &Name,
    partition: &Name,
    bound: &PartitionBound,
) -> Result<(), Refused> {
    // No table can be its own ancestor.
    if with_descendants(catalog, &partition.key()).contains(&parent.key()) {
        return Err(Unreadable);
    }
    if find(catalog, partition)?.is_none() {
        // The server demands the columns of the parent.
        table_mut(catalog, partition).columns =
            find(catalog, parent)?.map(|known| known.columns.clone()).unwrap_or_default();
    }
    set_option(catalog, partition, PARTITION_FOR, Some(bound.sql.clone()));
    set_option(catalog, partition, INHERITS, Some(parent.key()));
    inheritance::inherit(catalog, parent, partition);
    Ok(())
}

pub(crate) fn detach(catalog: &mut Catalog, partition: &Name) -> Result<(), Refused> {
    let Some(known) = find(catalog, partition)? else { return Ok(()) };
    if !known.is_partition() {
        return Err(refusal!(NotAPartition { child: partition }));
    }
    set_option(catalog, partition, PARTITION_FOR, None);
    set_option(catalog, partition, INHERITS, None);
    Ok(())
}

/// Returns the new value of the option.
pub(crate) fn set_row_security(catalog: &mut Catalog, table: &Name, change: RowSecurity) -> Option<String> {
    let before = table_mut(catalog, table).options.get(ROW_SECURITY).map(String::as_str);
    let after = match (change, before) {
        (Enable, None) | (NoForce, Some("forced")) => Some("enabled"),
        (Enable, Some("forced once enabled")) | (Force, Some("enabled")) => Some("forced"),
        (Force, None) | (Disable, Some("forced")) => Some("forced once enabled"),
        (Disable, Some("enabled")) | (NoForce, Some("forced once enabled")) => None,
        _ => before,
    };
    let after = after.map(str::to_owned);
    set_option(catalog, table, ROW_SECURITY, after.clone());
    after
}

pub(crate) fn set_replica_identity(catalog: &mut Catalog, table: &Name, written: &ReplicaIdentity) {
    let value = match written {
        ReplicaIdentity::Default => None,
        ReplicaIdentity::Full => Some("full".to_owned()),
        ReplicaIdentity::Nothing => Some("nothing".to_owned()),
        ReplicaIdentity::Index(index) => Some(format!("index {index}")),
    };
    set_option(catalog, table, REPLICA_IDENTITY, value);
}

pub(super) fn set_option(catalog: &mut Catalog, table: &Name, name: &str, value: Option<String>) {
    let options = &mut table_mut(catalog, table).options;
    options.remove(name);
    options.extend(value.map(|value| (name.to_owned(), value)));
}
