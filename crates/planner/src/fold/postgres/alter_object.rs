//! ALTER of what is no table.

use crate::catalog::Catalog;
use crate::fold::postgres::lookup::table_mut;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::{self, Object};
use crate::fold::postgres::{index, table};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::refusal;
use lockstep_sql::postgres::{AlterObject, DomainChange, ObjectChange, ObjectKind};

pub(crate) fn apply(catalog: &mut Catalog, alter: &AlterObject) -> Result<(), Refused> {
    let old = Object::of(catalog, &alter.object, alter.if_exists);
    let (kind, key) = (old.catalog_kind(), old.key());
    let definition = catalog.object(kind, &key).cloned();
    let after = match &alter.change {
        ObjectChange::Rename(to) if old.kind == ObjectKind::Index => return rename_index(catalog, &old, to),
        _ if old.is_optional && !old.exists(catalog) => None,
        ObjectChange::Rename(to) => return rename(catalog, &old, old.name.beside(to)),
        ObjectChange::SetSchema(to) if old.kind == ObjectKind::Extension => definition.map(|_| to.clone()),
        ObjectChange::SetSchema(to) => return rename(catalog, &old, Name::new(to, &old.name.name)),

        // Where it stands and to whom it belongs is not known.
        ObjectChange::Sequence(options) => catalog.sequence(&key).and_then(|known| known.altered(options)),
        ObjectChange::Domain(DomainChange::AddCheck { condition, .. }) => {
            definition.map(|known| format!("{known} CHECK ({condition})"))
        }
        ObjectChange::AddValue { value, .. }
            if catalog.labels(&key).is_some_and(|labels| labels.contains(&value.as_str())) =>
        {
            None
        }
        // Where it stands among the others does not matter to any rule.
        ObjectChange::AddValue { value, .. } => definition.map(|labels| format!("{labels}, {value}")),
        ObjectChange::RenameValue { from, to } => {
            rename_label(catalog, &key, from, to);
            definition.map(|labels| labels.replacen(from, to, 1))
        }
        ObjectChange::Other if old.is_table() || old.is_view() => return Err(Unreadable),
        // Owners, settings, attributes and the rest of a domain: the catalog does not follow them.
        _ => None,
    };
    after.into_iter().for_each(|definition| object::put(catalog, kind, &key, definition));
    Ok(())
}

fn rename_index(catalog: &mut Catalog, old: &Object, to: &str) -> Result<(), Refused> {
    let Some(table) = index::owner(catalog, &old.name, old.is_optional)? else { return Ok(()) };
    if table_mut(catalog, &table).indexes.contains_key(to) || table.has_neighbour(catalog, to) {
        return Err(refusal!(NewNameExists { shown: table.beside(to), name: to }));
    }
    index::rename(catalog, &table, &old.name.name, to);
    Ok(())
}

fn rename(catalog: &mut Catalog, old: &Object, name: Name) -> Result<(), Refused> {
    let new = &Object { name, ..old.clone() };
    // The catalog may still list a sequence that went with its table.
    if new.key() != old.key() && new.exists(catalog) && old.kind != ObjectKind::Sequence {
        return Err(refusal!(ObjectExists { kind: new.catalog_kind(), name: new.key() }));
    }
    if old.is_table() {
        table::rename(catalog, &old.name, &new.name);
        return Ok(());
    }

    if old.is_created_here(catalog) {
        catalog.create_object(old.catalog_kind(), &new.key());
    }
    match old.reference().zip(new.reference()) {
        Some((from, to)) => catalog.renaming(&from, &to, |catalog| rename_in_schema(catalog, old, new)),
        None => rename_in_schema(catalog, old, new),
    }
    let members =
        if old.kind == ObjectKind::Schema { Object::all_in(catalog, &old.name.name) } else { Vec::new() };
    members.iter().try_for_each(|member| rename(catalog, member, Name::new(&new.name.name, &member.name.name)))
}

/// Columns follow a type to its new name, and defaults follow a type or a sequence.
pub(crate) fn rename_in_schema(catalog: &mut Catalog, old: &Object, new: &Object) {
    let (from, to) = (&old.key(), &new.key());
    if let Some(definition) = catalog.drop_object(old.catalog_kind(), from) {
        catalog.put_object(old.catalog_kind(), to, definition);
    }
    let said =
        |key: &str| if old.catalog_kind() == "type" { format!("::{key}") } else { format!("nextval('{key}'::") };
    for column in catalog.schema.tables.values_mut().flat_map(|table| &mut table.columns) {
        if old.catalog_kind() == "type" && column.data_type.trim_end_matches("[]") == from {
            column.data_type = column.data_type.replacen(from, to, 1);
        }
        column.default = column.default.take().map(|default| default.replace(&said(from), &said(to)));
    }
}

/// Defaults, checks and indexes follow a label of the enum `key`.
fn rename_label(catalog: &mut Catalog, key: &str, from: &str, to: &str) {
    for table in catalog.schema.tables.values_mut() {
        let defaults = table.columns.iter_mut().filter_map(|column| column.default.as_mut());
        let checks = table.constraints.values_mut().map(|known| &mut known.definition);
        for text in defaults.chain(checks).chain(table.indexes.values_mut().map(|known| &mut known.definition)) {
            *text = text.replace(&format!("{from}::{key}"), &format!("{to}::{key}"));
        }
    }
}
