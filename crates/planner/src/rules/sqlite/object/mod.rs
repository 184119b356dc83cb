//! Views and triggers: definitions only, no data.

use crate::rules::sqlite::dialect::{self, User, named, object, touched};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::create_table::surely;
use crate::rules::sqlite::text::{Reader, definition_of};

/// `CREATE VIEW [IF NOT EXISTS] name [(...)] AS ...`.
pub(crate) fn create_view(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    let _ = reader.bracketed();
    reader.expect(&["as"])?;
    if if_not_exists && object(rule.catalog, "view", &name).is_some() {
        return Ok(nothing_at_all(hazard!(ObjectKept(format!("view `{name}`")))));
    }
    if dialect::is_taken(rule.catalog, &name) {
        return Err(refusal!(ObjectNameTaken(name)));
    }
    let mut touches = touched(rule.catalog, &tokens(&rule.statement.sql));
    touches.push(name.clone());
    let sql = surely(&rule.statement.sql, if_not_exists);
    rule.catalog.put_object("view", &name, sql.clone());
    let draft = step(format!("create view {name}"), Phase::Expand, sql, format!("DROP VIEW {}", quote(&name)))
        .makes("view", &name, None)
        .why("A view is a definition only; nobody uses it yet.");
    Ok(drafts(vec![draft], touches))
}

/// `DROP VIEW [IF EXISTS] name`.
pub(crate) fn drop_view(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    let Some((known, definition)) = object(rule.catalog, "view", name) else {
        return not_found(rule, "view", name, if_exists);
    };
    let triggers = triggers_of(rule.catalog, name);
    let is_own = |user: &User<'_>| match user.kind {
        "view" => user.name.eq_ignore_ascii_case(name),
        kind => kind == "trigger" && triggers.iter().any(|(trigger, _)| trigger == user.name),
    };
    if let Some(user) = dialect::users_of(rule.catalog, &[name], None).iter().find(|user| !is_own(user)) {
        return Err(refusal!(ViewNamed(user, name)));
    }
    let mut revert = vec![definition_of(known, definition)];
    revert.extend(triggers.iter().map(|(trigger, text)| definition_of(trigger, text)));
    let mut touches = touched(rule.catalog, &tokens(definition));
    touches.push(name.to_owned());
    forget(rule.catalog, "view", name);
    triggers.iter().for_each(|(trigger, _)| forget(rule.catalog, "trigger", trigger));
    let tell = removal::do_without(format!("view {name}")).why("Clients stop using the view before it goes.");
    let draft = step(format!("drop view {name}"), Phase::Contract, format!("DROP VIEW {}", quote(name)), revert)
        .why("Nobody uses it any more; its text is kept to make it again.");
    Ok(drafts(vec![tell, draft], touches).drop_object("view", name, None))
}

/// Triggers on a view, with their texts.
fn triggers_of(catalog: &Catalog, view: &str) -> Vec<(String, String)> {
    let on_view =
        |definition: &str| trigger_table(definition).is_some_and(|table| table.eq_ignore_ascii_case(view));
    let triggers = catalog.objects("trigger");
    triggers.filter(|(_, text)| on_view(text)).map(|(name, text)| (name.clone(), text.clone())).collect()
}

fn trigger_table(definition: &str) -> Option<String> {
    Reader::new(&tokens(definition)).on_table()
}

fn forget(catalog: &mut Catalog, kind: &str, name: &str) {
    if let Some(objects) = catalog.schema.objects.get_mut(kind) {
        objects.retain(|known, _| !known.eq_ignore_ascii_case(name));
    }
}

/// `CREATE TRIGGER [IF NOT EXISTS] name ... ON table ... BEGIN ... END`.
pub(crate) fn create_trigger(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    let table = reader.on_table().ok_or(Unreadable)?;
    match find_trigger(rule.catalog, &name) {
        Some(_) if if_not_exists => return Ok(nothing_at_all(hazard!(ObjectKept(format!("trigger `{name}`"))))),
        Some(_) => return Err(refusal!(ObjectNameTaken(name))),
        None => {}
    }
    let sql = surely(&rule.statement.sql, if_not_exists);
    let touches = touched(rule.catalog, &tokens(&sql));
    let (title, revert) = (format!("create trigger {name}"), format!("DROP TRIGGER {}", quote(&name)));
    let draft = if object(rule.catalog, "view", &table).is_some() {
        rule.catalog.put_object("trigger", &name, sql.clone());
        step(title, Phase::Expand, sql, revert)
    } else {
        let found = dialect::table(rule, &table)?;
        if let Some(known) = rule.catalog.schema.tables.get_mut(&found.name) {
            known.triggers.insert(name.clone(), sql.clone());
        }
        found.step(title, Phase::Expand, sql, revert)
    };
    let draft = draft.makes("trigger", &name, Some(&table)).why("A trigger is a definition only.");
    Ok(drafts(vec![draft], touches).with_hazard(hazard!(TriggerFiresForAll(table))))
}

/// Where a trigger is (a table, or a view), and its text.
fn find_trigger(catalog: &Catalog, name: &str) -> Option<(String, String)> {
    let of_table = catalog.schema.tables.iter().find_map(|(table, known)| {
        let (name, text) = named(&known.triggers, name)?;
        Some((table.clone(), definition_of(name, text)))
    });
    let of_view = || {
        let (name, text) = object(catalog, "trigger", name)?;
        Some((trigger_table(text)?, definition_of(name, text)))
    };
    of_table.or_else(of_view)
}

/// `DROP TRIGGER [IF EXISTS] name`.
pub(crate) fn drop_trigger(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    let Some((table, revert)) = find_trigger(rule.catalog, name) else {
        return not_found(rule, "trigger", name, if_exists);
    };
    let touches = touched(rule.catalog, &tokens(&revert));
    for known in rule.catalog.schema.tables.values_mut() {
        known.triggers.retain(|known, _| !known.eq_ignore_ascii_case(name));
    }
    forget(rule.catalog, "trigger", name);
    let (title, forward) = (format!("drop trigger {name}"), format!("DROP TRIGGER {}", quote(name)));
    if rule.catalog.is_created_here(&table) {
        let draft = step(title, Phase::Expand, forward, revert).why("The table is new.");
        return Ok(drafts(vec![draft], touches));
    }
    let why = "Clients stop relying on what the trigger does before it goes.";
    let tell = switch(Phase::SwitchWrites, format!("do without trigger {name}")).why(why);
    let draft = step(title, Phase::Contract, forward, revert)
        .holds(&table, LOCK)
        .why("Nobody relies on it any more; its text is kept to make it again.");
    Ok(drafts(vec![tell, draft], touches).drop_object("trigger", name, Some(&table)))
}

fn not_found(rule: &Rule<'_>, kind: &str, name: &str, if_exists: bool) -> Planned {
    if rule.catalog.is_complete && if_exists {
        return Ok(nothing_at_all(hazard!(NoObject(kind, name))));
    }
    if rule.catalog.is_complete {
        return Err(refusal!(NoObject(kind, name)));
    }
    let revert = rule.statement.revert_or(refusal!(DropUnknown(kind)))?;
    let tell = removal::do_without(format!("{kind} {name}")).why("Clients stop using it before it goes.");
    let forward = format!("DROP {} {}", kind.to_uppercase(), quote(name));
    let draft =
        step(format!("drop {kind} {name}"), Phase::Contract, forward, revert).why("Nobody uses it any more.");
    Ok(drafts(vec![tell, draft], rule.catalog.schema.tables.keys().cloned().collect()))
}
