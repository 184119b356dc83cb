//! Views and triggers: definitions only, no data.

use crate::catalog::Catalog;
use crate::draft::{Draft, Revert, step, switch};
use crate::rules::rule::{Planned, nothing_at_all, on_all};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo, named, user_of};
use crate::rules::sqlite::touched::touched;
use crate::wording::{hazard, notice, refusal};
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::object::{CreateTrigger, CreateView, Object};
use lockstep_sql::sqlite::text::definition_of;

/// `CREATE VIEW [IF NOT EXISTS] name [(...)] AS ...`.
pub(crate) fn create_view(rule: &mut RuleContext<'_>, CreateView { object, sql }: &CreateView) -> Planned {
    let name = &object.name;
    if rule.is_taken(name) {
        return name_taken(object, rule.view(name).is_some());
    }
    let touches = touched(rule.catalog, sql);
    rule.catalog.put_object("view", name, sql.clone());
    let create = step(format!("create view {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    let create = create.makes("view", name, None).why("A view is a definition only; nobody uses it yet.");
    Ok(on_all(touches, vec![create]).touching([name]))
}

/// `DROP VIEW [IF EXISTS] name`.
pub(crate) fn drop_view(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let (name, leave) = (&object.name, Some(Phase::SwitchReads));
    let Some((known, definition)) = rule.view(name) else { return drop_unknown(rule, object, leave) };
    let is_on_it =
        |text: &str| CreateTrigger::of(text).is_some_and(|trigger| trigger.table.eq_ignore_ascii_case(name));
    let (mut gone, mut revert) = (vec![("view", known.clone())], vec![definition_of(known, definition)]);
    for (trigger, text) in rule.catalog.objects("trigger").filter(|(_, text)| is_on_it(text)) {
        gone.push(("trigger", trigger.clone()));
        revert.push(definition_of(trigger, text));
    }
    if let Some(user) = user_of(rule.catalog, &[name], |kind, user| !gone.contains(&(kind, user.to_owned()))) {
        return Err(refusal!(DropUsed { user, name: format!("view {name}") }));
    }
    let drafts = on_all(touched(rule.catalog, definition), drop_steps(object, None, leave, revert));
    for (kind, name) in gone {
        rule.catalog.drop_object(kind, &name);
    }
    Ok(drafts.touching([name]).drop_object("view", name, None))
}

/// `CREATE TRIGGER [IF NOT EXISTS] name ... ON table ... BEGIN ... END`.
pub(crate) fn create_trigger(
    rule: &mut RuleContext<'_>,
    CreateTrigger { object, table, sql, .. }: &CreateTrigger,
) -> Planned {
    let name = &object.name;
    if find_trigger(rule.catalog, name).is_some() {
        return name_taken(object, true);
    }
    let mut create = step(format!("create trigger {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    if rule.view(table).is_some() {
        rule.catalog.put_object("trigger", name, sql.clone());
    } else {
        let found = rule.table(table)?;
        if found.is_known {
            rule.table_mut(&found).triggers.insert(name.clone(), sql.clone());
        }
        create = create.holds_all((!found.is_new).then_some(found), LOCK);
    }
    let create = create.makes("trigger", name, Some(table)).why("A trigger is a definition only.");
    let touches = touched(rule.catalog, sql);
    let is_in_use = !rule.catalog.is_complete || touches.iter().any(|table| !rule.catalog.is_created_here(table));
    Ok(on_all(touches, vec![create]).with_hazards(is_in_use.then(|| hazard!(TriggerFiresForAll { table }))))
}

/// The table or view of a trigger, its name, and its text.
fn find_trigger(catalog: &Catalog, name: &str) -> Option<(String, String, String)> {
    let of_table = |(table, known): (&String, &Table)| {
        named(&known.triggers, name).map(|(name, text)| (table.clone(), name.clone(), text.clone()))
    };
    catalog.schema.tables.iter().find_map(of_table).or_else(|| {
        let (name, text) = named(catalog.schema.objects.get("trigger")?, name)?;
        Some((CreateTrigger::of(text)?.table, name.clone(), text.clone()))
    })
}

/// `DROP TRIGGER [IF EXISTS] name`.
pub(crate) fn drop_trigger(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let Some((table, name, definition)) = find_trigger(rule.catalog, &object.name) else {
        return drop_unknown(rule, object, Some(Phase::SwitchReads));
    };
    if rule.catalog.drop_object("trigger", &name).is_none() {
        rule.table_mut(&table).triggers.remove(&name);
    }
    let (found, revert) = (rule.assumed(table), definition_of(&name, &definition));
    let steps = drop_steps(object, Some(&found), (!found.is_new).then_some(Phase::SwitchWrites), revert);
    let drafts = on_all(touched(rule.catalog, &definition), steps);
    Ok(if found.is_new { drafts } else { drafts.drop_object("trigger", &object.name, Some(&found.name)) })
}

/// The steps that drop a view, a trigger or an index. Clients that rely on it do without it in the phase `leave`.
pub(crate) fn drop_steps(
    object: &Object,
    table: Option<&TableInfo>,
    leave: Option<Phase>,
    revert: impl Revert,
) -> Vec<Draft> {
    let what = format!("{} {}", object.kind.name(), object.name);
    let phase = if leave.is_some() { Phase::Contract } else { Phase::Expand };
    let drop = step(format!("drop {what}"), phase, object.drop_sql(), revert)
        .holds_all(table.filter(|table| !table.is_new), LOCK)
        .why("No rows are lost: a rollback creates it again from its definition.");
    leave.map(|phase| switch(phase, format!("stop using {what}"))).into_iter().chain([drop]).collect()
}

/// A DROP of what the catalog does not have.
pub(crate) fn drop_unknown(rule: &RuleContext<'_>, object: &Object, leave: Option<Phase>) -> Planned {
    if rule.catalog.is_complete {
        return absent(object);
    }
    let revert = rule.revert_of(object.kind.name(), &object.name)?;
    // Which table it belongs to is not known: nothing that follows may overtake it.
    Ok(on_all(rule.catalog.schema.tables.keys(), drop_steps(object, None, leave, revert)))
}

/// The outcome of a CREATE whose name is taken. `is_meant`: by such an object as the statement describes.
pub(crate) fn name_taken(Object { kind, name, is_conditional }: &Object, is_meant: bool) -> Planned {
    match *is_conditional && is_meant {
        true => Ok(nothing_at_all(notice!(Exists { kind: kind.name(), name }))),
        false => Err(refusal!(NewNameExists { shown: name, name })),
    }
}

/// The outcome of a DROP of an object that does not exist.
pub(crate) fn absent(Object { kind, name, is_conditional }: &Object) -> Planned {
    match is_conditional {
        true => Ok(nothing_at_all(notice!(Absent { kind: kind.name(), name }))),
        false => Err(refusal!(NoObject { kind: kind.name(), name })),
    }
}
