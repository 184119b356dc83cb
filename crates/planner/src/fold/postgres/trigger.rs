//! Triggers and rewrite rules. A table lists its triggers; rules, and the triggers of views, are objects called `NAME of RELATION`.

use crate::catalog::Catalog;
use crate::catalog::trigger::State;
use crate::fold::postgres::lookup::{find, table_mut};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object;
use crate::wording::{Refused, refusal};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_sql::postgres::{CreateTrigger, TableObject, quote_if_needed};

fn reference(table: &Name, trigger: &str) -> ObjectRef {
    ObjectRef::part(ObjectKind::Trigger, &table.key(), trigger)
}

fn key(object: &TableObject) -> String {
    format!("{} of {}", object.name, Name::of(&object.table))
}

fn is_of_view(catalog: &Catalog, object: &TableObject) -> bool {
    catalog.object("view", &Name::of(&object.table).key()).is_some()
}

pub(super) fn create(catalog: &mut Catalog, create: &CreateTrigger) -> Result<(), Refused> {
    let table = Name::of(&create.trigger.table);
    if is_of_view(catalog, &create.trigger) {
        attach(catalog, ObjectKind::Trigger, &create.trigger, &create.definition);
    } else if find(catalog, &table)?.is_some() {
        put(catalog, &table, create)?;
    }
    Ok(())
}

pub(crate) fn put(catalog: &mut Catalog, table: &Name, create: &CreateTrigger) -> Result<(), Refused> {
    let (trigger, triggers) = (&create.trigger.name, &mut table_mut(catalog, table).triggers);
    if triggers.contains_key(trigger) && !create.or_replace {
        return Err(refusal!(TriggerExists { trigger, table }));
    }
    triggers.insert(trigger.clone(), create.definition.clone());
    catalog.bind(reference(table, trigger));
    Ok(())
}

pub(super) fn drop(catalog: &mut Catalog, dropped: &TableObject, if_exists: bool) -> Result<(), Refused> {
    let (trigger, table) = (&dropped.name, Name::of(&dropped.table));
    let existed = match find(catalog, &table) {
        _ if is_of_view(catalog, dropped) => catalog.drop_object("trigger", &key(dropped)).is_some(),
        Err(_) if if_exists => false,
        known => known?.is_none() || remove(catalog, &table, trigger).is_some(),
    };
    if existed || if_exists { Ok(()) } else { Err(refusal!(NoTrigger { trigger, table })) }
}

/// Returns its definition.
pub(crate) fn remove(catalog: &mut Catalog, table: &Name, trigger: &str) -> Option<String> {
    table_mut(catalog, table).triggers.remove(trigger)
}

pub(crate) fn rename(catalog: &mut Catalog, table: &Name, from: &str, to: &str) {
    catalog.renaming(&reference(table, from), &reference(table, to), |catalog| {
        if let Some(definition) = remove(catalog, table, from) {
            let head = |name: &str| format!("TRIGGER {} ", quote_if_needed(name));
            table_mut(catalog, table)
                .triggers
                .insert(to.to_owned(), definition.replacen(&head(from), &head(to), 1));
        }
    });
}

/// ENABLE and DISABLE TRIGGER. Without a name it means all.
pub(crate) fn set_state(catalog: &mut Catalog, table: &Name, name: Option<&str>, state: State) {
    let triggers = table_mut(catalog, table).triggers.iter_mut();
    for (_, definition) in triggers.filter(|(own, _)| name.is_none_or(|name| name == *own)) {
        *definition = state.mark(definition);
    }
}

/// `sql` is the statement as written.
pub(super) fn create_rule(catalog: &mut Catalog, rule: &TableObject, sql: &str) -> Result<(), Refused> {
    if !is_of_view(catalog, rule) {
        find(catalog, &Name::of(&rule.table))?;
    }
    attach(catalog, ObjectKind::Rule, rule, sql);
    Ok(())
}

/// Returns its definition.
pub(crate) fn drop_rule(catalog: &mut Catalog, rule: &TableObject) -> Option<String> {
    catalog.drop_object("rule", &key(rule))
}

/// Notes a rule, or a trigger of a view.
pub(crate) fn attach(catalog: &mut Catalog, kind: ObjectKind, attached: &TableObject, definition: &str) {
    let listed_as = if kind == ObjectKind::Rule { "rule" } else { "trigger" };
    object::put(catalog, listed_as, &key(attached), definition.to_owned());
    catalog.bind(ObjectRef::part(kind, &Name::of(&attached.table).key(), &attached.name));
}
