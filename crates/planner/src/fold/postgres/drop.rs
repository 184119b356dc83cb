//! DROP of tables and other objects, and what CASCADE takes along.
//!
//! Without CASCADE nothing is checked: uses are derived from definitions, and only the server can say that one is in the way.

use crate::catalog::column::Attributes;
use crate::catalog::dependencies::KINDS;
use crate::catalog::table::Options;
use crate::catalog::{Catalog, policy};
use crate::fold::postgres::lookup::{Reach, children, find};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::sequence_of;
use crate::fold::postgres::object::Object;
use crate::fold::postgres::{column, foreign_key, index, references};
use crate::wording::{Refused, refusal};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::schema::Column;
use lockstep_sql::postgres::{self as sql, DropObjects};

pub(super) fn apply(catalog: &mut Catalog, drop: &DropObjects) -> Result<(), Refused> {
    let all = Vec::from_iter(drop.objects.iter().map(|written| Object::of(catalog, written, drop.if_exists)));
    // One table may take another along, so all are looked up first.
    if drop.kind == sql::ObjectKind::Table && !drop.if_exists {
        all.iter().try_for_each(|old| find(catalog, &old.name).map(|_| ()))?;
    }

    for old in &all {
        match (old.kind, old.reference()) {
            (sql::ObjectKind::Index, _) => {
                index::owner(catalog, &old.name, drop.if_exists)?
                    .inspect(|table| index::drop(catalog, table, &old.name.name));
            }
            (sql::ObjectKind::View, _)
                if catalog
                    .schema
                    .tables
                    .get(&old.key())
                    .is_some_and(|table| Options::of(table).query.is_some()) =>
            {
                return Err(refusal!(ViewIsMaterialized { name: old.name }));
            }
            (_, Some(object)) => remove(catalog, &object, drop.cascade),
            (kind, None) => {
                if kind == sql::ObjectKind::Schema && drop.cascade {
                    for member in Object::all_in(catalog, &old.name.name) {
                        member.reference().inspect(|object| remove(catalog, object, true));
                        catalog.drop_object(member.catalog_kind(), &member.key());
                    }
                }
                if kind == sql::ObjectKind::Sequence && drop.cascade {
                    let columns = catalog.schema.tables.values_mut().flat_map(|table| &mut table.columns);
                    columns
                        .filter(|column| draws_from(column, &old.name))
                        .for_each(|column| column.default = None);
                }
                catalog.drop_object(old.catalog_kind(), &old.key());
            }
        }
    }
    Ok(())
}

/// DROP COLUMN.
pub(super) fn column(catalog: &mut Catalog, table: &Name, reach: Reach, name: &str, cascade: bool) {
    let users = users(catalog, &ObjectRef::part(ObjectKind::Column, &table.key(), name), cascade);
    column::drop(catalog, table, reach, name);
    if cascade {
        foreign_key::drop_incoming(catalog, table, |columns| references::mentions(columns, name));
    }
    users.iter().for_each(|user| remove(catalog, user, cascade));
}

/// Drops a table or a view with its rules and triggers.
pub(crate) fn relation(catalog: &mut Catalog, name: &Name) {
    for (kind, key, _) in attached(catalog, name) {
        catalog.drop_object(kind, &key);
    }
    catalog.drop_object("view", &name.key());
    catalog.drop_table(&name.key());
}

/// The triggers and rules of a view, which are dropped with it: kind, key and definition.
pub(crate) fn attached(catalog: &Catalog, view: &Name) -> Vec<(&'static str, String, String)> {
    let suffix = format!(" of {view}");
    let of_kind = |kind| catalog.objects(kind).map(move |(key, text)| (kind, key.clone(), text.clone()));
    ["trigger", "rule"].into_iter().flat_map(of_kind).filter(|(_, key, _)| key.ends_with(&suffix)).collect()
}

/// The objects that go with `used`. Statistics need no CASCADE.
fn users(catalog: &Catalog, used: &ObjectRef, cascade: bool) -> Vec<ObjectRef> {
    catalog.users(if cascade { &KINDS } else { &[ObjectKind::Statistics] }, used)
}

fn remove(catalog: &mut Catalog, object: &ObjectRef, cascade: bool) {
    let ObjectRef { kind, relation, name } = object;
    let owner = Name::from_key(relation.as_ref().unwrap_or(name));
    let users = if *kind == ObjectKind::Column { Vec::new() } else { users(catalog, object, cascade) };
    let table = owner.as_ref().and_then(|owner| catalog.schema.tables.get_mut(&owner.key()));
    match (kind, &owner, table) {
        (ObjectKind::Function, ..) => _ = catalog.drop_object("function", name),
        (ObjectKind::Type, ..) => _ = catalog.drop_object("type", name),
        (ObjectKind::Statistics, ..) => _ = catalog.drop_object("statistics", name),
        (ObjectKind::Relation, Some(owner), _) => with_belongings(catalog, owner, cascade),
        (ObjectKind::Rule, Some(owner), _) => _ = catalog.drop_object("rule", &format!("{name} of {owner}")),
        (ObjectKind::Trigger, Some(owner), None) => {
            _ = catalog.drop_object("trigger", &format!("{name} of {owner}"))
        }
        (ObjectKind::Trigger, _, Some(table)) => _ = table.triggers.remove(name),
        (ObjectKind::Constraint, _, Some(table)) => _ = table.constraints.remove(name),
        (ObjectKind::Index, _, Some(table)) => _ = table.indexes.remove(name),
        (ObjectKind::Policy, _, Some(table)) => _ = table.options.remove(&policy::option(name)),
        (ObjectKind::Column | ObjectKind::Default, Some(owner), Some(table)) => {
            match table.columns.iter_mut().find(|known| known.name == *name) {
                Some(known) if *kind == ObjectKind::Default && known.generated.is_none() => known.default = None,
                Some(_) => column(catalog, owner, Reach::Descendants, name, cascade),
                None => {}
            }
        }
        _ => {}
    }
    users.iter().for_each(|user| remove(catalog, user, cascade));
}

/// Drops a relation with its partitions and heirs, and with the sequences of its columns.
fn with_belongings(catalog: &mut Catalog, name: &Name, cascade: bool) {
    let heirs = Vec::from_iter(
        children(catalog, &name.key()).into_iter().map(|(key, _)| ObjectRef::whole(ObjectKind::Relation, key)),
    );
    let columns = catalog.schema.tables.get(&name.key()).map(|table| table.columns.clone()).unwrap_or_default();
    relation(catalog, name);
    heirs.iter().for_each(|heir| remove(catalog, heir, cascade));
    if cascade {
        foreign_key::drop_incoming(catalog, name, |_| true);
    }

    // The catalog does not say to whom a sequence belongs: its name and its users must tell.
    for column in columns {
        let sequence = sequence_of(name, &column.name);
        let mut others = catalog.schema.tables.values().flat_map(|table| &table.columns);
        let is_numbered = draws_from(&column, &sequence) || Attributes::of(&column).identity.is_some();
        if is_numbered && !others.any(|other| draws_from(other, &sequence)) {
            catalog.drop_object("sequence", &sequence.key());
        }
    }
}

fn draws_from(column: &Column, sequence: &Name) -> bool {
    column.default.as_ref().is_some_and(|default| default.contains(&format!("nextval('{sequence}'")))
}
