//! Views and triggers: definitions only, no data.

use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::text::definition_of;

/// `CREATE VIEW [IF NOT EXISTS] name [(...)] AS ...`.
pub(crate) fn create_view(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let (name, mut reader) = (&head.name, head.reader());
    reader.group();
    reader.expect("as")?;
    if rule.is_taken(name) {
        return head.name_taken(rule.view(name).is_some());
    }
    let touches = touched(rule.catalog, &head.sql);
    rule.catalog.put_object("view", name, head.sql.clone());
    let create = step(format!("create view {name}"), Phase::Expand, head.sql.clone(), head.drop_sql());
    let create = create.makes("view", name, None).why("A view is a definition only; nobody uses it yet.");
    Ok(on_all(touches, vec![create]).touching([name]))
}

/// `DROP VIEW [IF EXISTS] name`.
pub(crate) fn drop_view(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let (name, leave) = (&head.name, Some(Phase::SwitchReads));
    let Some((known, definition)) = rule.view(name) else { return drop_unknown(rule, head, leave) };
    let is_on_it = |text: &str| Head::read(text).is_some_and(|trigger| trigger.table.eq_ignore_ascii_case(name));
    let (mut gone, mut revert) = (vec![("view", known.clone())], vec![definition_of(known, definition)]);
    for (trigger, text) in rule.catalog.objects("trigger").filter(|(_, text)| is_on_it(text)) {
        gone.push(("trigger", trigger.clone()));
        revert.push(definition_of(trigger, text));
    }
    if let Some(user) = user_of(rule.catalog, &[name], |kind, user| !gone.contains(&(kind, user.to_owned()))) {
        return Err(refusal!(DropUsed(user, format!("view {name}"))));
    }
    let drafts = on_all(touched(rule.catalog, definition), drop_steps(head, None, leave, revert));
    for (kind, name) in gone {
        rule.catalog.drop_object(kind, &name);
    }
    Ok(drafts.touching([name]).drop_object("view", name, None))
}

/// `CREATE TRIGGER [IF NOT EXISTS] name ... ON table ... BEGIN ... END`.
pub(crate) fn create_trigger(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let Head { name, table, sql, .. } = head;
    if find_trigger(rule.catalog, name).is_some() {
        return head.name_taken(true);
    }
    let mut create = step(format!("create trigger {name}"), Phase::Expand, sql.clone(), head.drop_sql());
    if rule.view(table).is_some() {
        rule.catalog.put_object("trigger", name, sql.clone());
    } else {
        let found = rule.table(table)?;
        if found.is_known {
            head.add_to(rule.table_mut(&found));
        }
        create = create.holds_all((!found.is_new).then_some(found), LOCK);
    }
    let create = create.makes("trigger", name, Some(table)).why("A trigger is a definition only.");
    Ok(on_all(touched(rule.catalog, sql), vec![create]).with_hazard(hazard!(TriggerFiresForAll(table))))
}

/// The table or view of a trigger, its name, and its text.
fn find_trigger(catalog: &Catalog, name: &str) -> Option<(String, String, String)> {
    let of_table = |(table, known): (&String, &Table)| {
        named(&known.triggers, name).map(|(name, text)| (table.clone(), name.clone(), text.clone()))
    };
    catalog.schema.tables.iter().find_map(of_table).or_else(|| {
        let (name, text) = named(catalog.schema.objects.get("trigger")?, name)?;
        Some((Head::read(text)?.table, name.clone(), text.clone()))
    })
}

/// `DROP TRIGGER [IF EXISTS] name`.
pub(crate) fn drop_trigger(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let Some((table, name, definition)) = find_trigger(rule.catalog, &head.name) else {
        return drop_unknown(rule, head, Some(Phase::SwitchReads));
    };
    if rule.catalog.drop_object("trigger", &name).is_none() {
        rule.table_mut(&table).triggers.remove(&name);
    }
    let (found, revert) = (rule.assumed(table), definition_of(&name, &definition));
    let steps = drop_steps(head, Some(&found), (!found.is_new).then_some(Phase::SwitchWrites), revert);
    let drafts = on_all(touched(rule.catalog, &definition), steps);
    Ok(if found.is_new { drafts } else { drafts.drop_object("trigger", &head.name, Some(&found.name)) })
}

/// The steps that drop a view, a trigger or an index. Clients that rely on it do without it in the phase `leave`.
pub(crate) fn drop_steps(
    head: &Head,
    table: Option<&Found>,
    leave: Option<Phase>,
    revert: impl Revert,
) -> Vec<Draft> {
    let what = format!("{} {}", head.kind, head.name);
    let phase = if leave.is_some() { Phase::Contract } else { Phase::Expand };
    let drop = step(format!("drop {what}"), phase, head.drop_sql(), revert)
        .holds_all(table.filter(|table| !table.is_new), LOCK)
        .why("No rows are lost: a rollback creates it again from its definition.");
    leave.map(|phase| switch(phase, format!("do without {what}"))).into_iter().chain([drop]).collect()
}

/// A DROP of what the catalog does not have.
pub(crate) fn drop_unknown(rule: &Rule<'_>, head: &Head, leave: Option<Phase>) -> Planned {
    if rule.catalog.is_complete {
        return head.absent();
    }
    let revert = rule.revert_of(head.kind, &head.name)?;
    // Which table it belongs to is not known: nothing that follows may overtake it.
    Ok(on_all(rule.catalog.schema.tables.keys(), drop_steps(head, None, leave, revert)))
}
