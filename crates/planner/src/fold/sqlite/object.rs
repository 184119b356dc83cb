//! CREATE and DROP of tables, indexes, views and triggers.

use super::lookup::{find_index, find_trigger, is_taken, table_name, view};
use super::query;
use crate::catalog::Catalog;
use crate::fold::Folded;
use crate::wording::{Refused, notice, refusal};
use lockstep_core::schema::{Index, Table};
use lockstep_sql::sqlite::object::{CreateIndex, CreateTrigger, CreateView, Object, ObjectKind};
use lockstep_sql::sqlite::table::{CreateTable, TableBody};

pub(crate) fn create_table(catalog: &mut Catalog, CreateTable { object, body, sql }: &CreateTable) -> Folded {
    if is_taken(catalog, &object.name) {
        return name_taken(object, view(catalog, &object.name).is_none());
    }
    let table = match body {
        TableBody::Columns(definition) => definition.table.clone(),
        TableBody::Virtual(_) => {
            Table { options: [("virtual".to_owned(), sql.clone())].into(), ..Table::default() }
        }
        TableBody::Query(sql) => query::table(catalog, sql).ok_or(Refused::CreateTableSelect)?,
    };
    catalog.create_table(&object.name, table);
    Ok(None)
}

/// It is in no schema. Later statements may name it, but the catalog cannot hide another table behind it.
pub(super) fn create_temporary_table(catalog: &mut Catalog, create: &CreateTable) -> Folded {
    if is_taken(catalog, &create.object.name) {
        return Err(refusal!(Temporary { kind: "table" }));
    }
    catalog.create_formless_table(&create.object.name);
    Ok(None)
}

pub(crate) fn create_index(catalog: &mut Catalog, index: &CreateIndex) -> Folded {
    let name = table_name(catalog, &index.table)?;
    if let Some((owner, ..)) = find_index(catalog, &index.object.name) {
        return name_taken(&index.object, *owner == name);
    }
    if let Some(table) = catalog.schema.tables.get_mut(&name) {
        add_index(table, index);
    }
    Ok(None)
}

/// Notes an index that a statement creates.
pub(crate) fn add_index(table: &mut Table, index: &CreateIndex) {
    let known = Index { unique: index.is_unique, valid: true, definition: index.sql.clone() };
    table.indexes.insert(index.object.name.clone(), known);
}

pub(crate) fn create_view(catalog: &mut Catalog, CreateView { object, sql }: &CreateView) -> Folded {
    if is_taken(catalog, &object.name) {
        return name_taken(object, view(catalog, &object.name).is_some());
    }
    catalog.put_object("view", &object.name, sql.clone());
    Ok(None)
}

pub(crate) fn create_trigger(
    catalog: &mut Catalog,
    CreateTrigger { object, table, sql, .. }: &CreateTrigger,
) -> Folded {
    if find_trigger(catalog, &object.name).is_some() {
        return name_taken(object, true);
    }
    if view(catalog, table).is_some() {
        catalog.put_object("trigger", &object.name, sql.clone());
    } else if let Some(table) = catalog.schema.tables.get_mut(&table_name(catalog, table)?) {
        table.triggers.insert(object.name.clone(), sql.clone());
    }
    Ok(None)
}

/// Foreign keys, views and triggers that name the object stay, as in SQLite.
pub(crate) fn drop(catalog: &mut Catalog, object: &Object) -> Folded {
    let name = &object.name;
    match object.kind {
        ObjectKind::Table => match table_name(catalog, name) {
            Err(_) if object.is_conditional => return absent(object),
            table => _ = catalog.drop_table(&table?),
        },
        ObjectKind::Index => {
            let Some((table, ..)) = find_index(catalog, name) else { return unknown(catalog, object) };
            let table = catalog.schema.tables.entry(table.clone()).or_default();
            table.indexes.retain(|known, _| !known.eq_ignore_ascii_case(name));
        }
        ObjectKind::Trigger => {
            let Some((table, name, _)) = find_trigger(catalog, name) else { return unknown(catalog, object) };
            if catalog.drop_object("trigger", &name).is_none() {
                catalog.schema.tables.entry(table).or_default().triggers.remove(&name);
            }
        }
        ObjectKind::View => {
            let Some(name) = view(catalog, name).map(|(name, _)| name.clone()) else {
                return unknown(catalog, object);
            };
            for trigger in Vec::from_iter(triggers_of_view(catalog, &name).map(|(trigger, _)| trigger.clone())) {
                catalog.drop_object("trigger", &trigger);
            }
            catalog.drop_object("view", &name);
        }
    }
    Ok(None)
}

/// The names and definitions of the triggers that go with a view.
pub(crate) fn triggers_of_view<'a>(
    catalog: &'a Catalog,
    view: &str,
) -> impl Iterator<Item = (&'a String, &'a String)> {
    let is_on_it =
        |text: &str| CreateTrigger::of(text).is_some_and(|trigger| trigger.table.eq_ignore_ascii_case(view));
    catalog.objects("trigger").filter(move |(_, text)| is_on_it(text))
}

/// A DROP of an object that the catalog does not have.
fn unknown(catalog: &Catalog, object: &Object) -> Folded {
    if catalog.is_complete { absent(object) } else { Ok(None) }
}

/// A CREATE whose name is taken. `is_meant`: by such an object as the statement describes.
fn name_taken(Object { kind, name, is_conditional }: &Object, is_meant: bool) -> Folded {
    match *is_conditional && is_meant {
        true => Ok(Some(notice!(Exists { kind: kind.name(), name }))),
        false => Err(refusal!(NewNameExists { shown: name, name })),
    }
}

/// A DROP of an object that does not exist.
fn absent(Object { kind, name, is_conditional }: &Object) -> Folded {
    match is_conditional {
        true => Ok(Some(notice!(Absent { kind: kind.name(), name }))),
        false => Err(refusal!(NoObject { kind: kind.name(), name })),
    }
}
