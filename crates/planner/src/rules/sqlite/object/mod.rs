//! Views and triggers: definitions only, no data.

use crate::draft::{Draft, Revert, step, switch};
use crate::fold::sqlite::lookup::{find_trigger, user_of, view};
use crate::fold::sqlite::object as fold;
use crate::rules::rule::{Planned, nothing_at_all, on_all};
use crate::rules::sqlite::dialect::{LOCK, RuleContext, TableInfo};
use crate::rules::sqlite::touched::touched;
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite::object::{CreateTrigger, CreateView, Object};
use lockstep_sql::sqlite::text::definition_of;

/// `CREATE VIEW [IF NOT EXISTS] name [(...)] AS ...`.
pub(crate) fn create_view(rule: &mut RuleContext<'_>, view: &CreateView) -> Planned {
    let CreateView { object, sql } = view;
    let (name, touches) = (&object.name, touched(rule.catalog, sql));
    if rule.statement.restates_view {
        return Ok(on_all(touches, Vec::from_iter(restate_view(rule, view))).touching([name]));
    }
    if let Some(notice) = fold::create_view(rule.catalog, view)? {
        return Ok(nothing_at_all(notice));
    }
    let create = step(format!("create view {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    let create = create
        .makes("view", name, None)
        .defining_view(sql.clone())
        .why("A view holds no rows, and no client uses it yet.");
    Ok(on_all(touches, vec![create]).touching([name]))
}

/// The step that gives a view another text with the same meaning. Its triggers go with it, and are created again.
fn restate_view(rule: &mut RuleContext<'_>, CreateView { object, sql }: &CreateView) -> Option<Draft> {
    let (name, interim) = view(rule.catalog, &object.name).filter(|(_, interim)| *interim != sql)?;
    let triggers = fold::triggers_of_view(rule.catalog, name);
    let triggers = Vec::from_iter(triggers.map(|(trigger, text)| definition_of(trigger, text)));
    let [forward, revert] =
        [sql, interim].map(|text| [vec![object.drop_sql(), definition_of(name, text)], triggers.clone()].concat());
    let restate = step(format!("give view {name} its last text"), Phase::Contract, forward, revert)
        .why("The view was created on the old names. Its columns and rows stay the same.");
    rule.catalog.put_object("view", &object.name, sql.clone());
    Some(restate.in_contract().restored_at_once())
}

/// `DROP VIEW [IF EXISTS] name`.
pub(crate) fn drop_view(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let (name, leave) = (&object.name, Some(Phase::SwitchReads));
    let Some((known, definition)) = view(rule.catalog, name) else { return drop_unknown(rule, object, leave) };
    let (mut gone, mut revert) = (vec![("view", known.clone())], vec![definition_of(known, definition)]);
    for (trigger, text) in fold::triggers_of_view(rule.catalog, name) {
        gone.push(("trigger", trigger.clone()));
        revert.push(definition_of(trigger, text));
    }
    if let Some(user) = user_of(rule.catalog, &[name], |kind, user| !gone.contains(&(kind, user.to_owned()))) {
        return Err(refusal!(DropUsed { user, name: format!("view {name}") }));
    }
    let drafts = on_all(touched(rule.catalog, definition), drop_steps(object, None, leave, revert));
    fold::drop(rule.catalog, object)?;
    Ok(drafts.touching([name]).drop_object("view", name, None))
}

/// `CREATE TRIGGER [IF NOT EXISTS] name ... ON table ... BEGIN ... END`.
pub(crate) fn create_trigger(rule: &mut RuleContext<'_>, trigger: &CreateTrigger) -> Planned {
    let CreateTrigger { object, table, sql, .. } = trigger;
    let name = &object.name;
    if let Some(notice) = fold::create_trigger(rule.catalog, trigger)? {
        return Ok(nothing_at_all(notice));
    }
    let mut create = step(format!("create trigger {name}"), Phase::Expand, sql.clone(), object.drop_sql());
    if view(rule.catalog, table).is_none() {
        let found = rule.table(table)?;
        create = create.holds_all((!found.is_new).then_some(found), LOCK);
    }
    let create = create
        .makes("trigger", name, Some(table))
        .why("Only the definition is written; existing rows are not affected.");
    let touches = touched(rule.catalog, sql);
    let is_in_use = !rule.catalog.is_complete || touches.iter().any(|table| !rule.catalog.is_created_here(table));
    Ok(on_all(touches, vec![create]).with_hazards(is_in_use.then(|| hazard!(TriggerFiresForAll { table }))))
}

/// `DROP TRIGGER [IF EXISTS] name`.
pub(crate) fn drop_trigger(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let Some((table, name, definition)) = find_trigger(rule.catalog, &object.name) else {
        return drop_unknown(rule, object, Some(Phase::SwitchReads));
    };
    fold::drop(rule.catalog, object)?;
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
        .why("No rows are lost: a rollback recreates the object from its definition.");
    leave
        .map(|phase| switch(phase, format!("wait until no client uses {what}")))
        .into_iter()
        .chain([drop])
        .collect()
}

/// A DROP of what the catalog does not have.
pub(crate) fn drop_unknown(rule: &mut RuleContext<'_>, object: &Object, leave: Option<Phase>) -> Planned {
    if let Some(notice) = fold::drop(rule.catalog, object)? {
        return Ok(nothing_at_all(notice));
    }
    let revert = rule.revert_of(object.kind.name(), &object.name)?;
    // Which table it belongs to is not known: nothing that follows may overtake it.
    Ok(on_all(rule.catalog.schema.tables.keys(), drop_steps(object, None, leave, revert)))
}
