//! Views and triggers: definitions only, no data.

use crate::catalog::Catalog;
use crate::draft::{Drafts, step, switch};
use crate::name::quote;
use crate::rules::reader::find_word;
use crate::rules::rule::{Planned, nothing_at_all};
use crate::rules::sqlite::dialect::{self, LOCK, Rule, User, drafts, object, touched};
use crate::rules::sqlite::table::create_table::surely;
use crate::rules::sqlite::text::{Reader, definition_of, tokens};
use crate::rules::strategy::removal;
use crate::wording::Refused::Unreadable;
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;

/// `CREATE VIEW [IF NOT EXISTS] name [(...)] AS ...`.
pub(crate) fn create_view(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object().ok_or(Unreadable)?;
    let _ = reader.bracketed();
    reader.expect(&["as"])?;
    let is_view = object(rule.catalog, "view", &name).is_some();
    if is_view && if_not_exists {
        return Ok(there_already(&format!("view `{name}`")));
    }
    if is_view || dialect::is_table(rule.catalog, &name) {
        return Err(refusal!(ObjectNameTaken(name)));
    }
    let mut touches = touched(rule.catalog, &tokens(&rule.statement.sql));
    touches.push(name.clone());
    let sql = surely(&rule.statement.sql, if_not_exists);
    rule.catalog.put_object("view", &name, sql.clone());
    let revert = Some(vec![format!("DROP VIEW {}", quote(&name))]);
    let draft = step(format!("create view {name}"), Phase::Expand, sql, revert)
        .makes("view", &name, None)
        .why("A view is a definition only; nobody uses it yet.");
    Ok(drafts(vec![draft], touches))
}

fn there_already(what: &str) -> Drafts {
    nothing_at_all(hazard!(ObjectKept(what)))
}

/// `DROP VIEW [IF EXISTS] name`.
pub(crate) fn drop_view(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    let found = object(rule.catalog, "view", name).map(|(name, definition)| (name.clone(), definition.clone()));
    let revert = match &found {
        Some((known, definition)) => Some(view_with_triggers(rule.catalog, known, definition)),
        None => return not_found(rule, "view", name, if_exists),
    };
    let users = dialect::users_of(rule.catalog, &[name], None);
    if let Some(user) = users.iter().find(|user| !is_own(rule.catalog, name, user)) {
        return Err(refusal!(ViewNamed(user, name)));
    }
    let mut touches = found.iter().flat_map(|(_, text)| touched(rule.catalog, &tokens(text))).collect::<Vec<_>>();
    touches.push(name.to_owned());
    forget(rule.catalog, "view", name);
    let of_view: Vec<String> = triggers_of(rule.catalog, name).into_iter().map(|(trigger, _)| trigger).collect();
    of_view.iter().for_each(|trigger| forget(rule.catalog, "trigger", trigger));
    let tell = removal::do_without(format!("view {name}")).why("Clients stop using the view before it goes.");
    let forward = vec![format!("DROP VIEW {}", quote(name))];
    let draft = step(format!("drop view {name}"), Phase::Contract, forward, revert)
        .why("Nobody uses it any more; its text is kept to make it again.");
    Ok(drafts(vec![tell, draft], touches).drop_object("view", name, None))
}

fn is_own(catalog: &Catalog, view: &str, user: &User<'_>) -> bool {
    (user.kind == "view" && user.name.eq_ignore_ascii_case(view))
        || (user.kind == "trigger" && triggers_of(catalog, view).iter().any(|(trigger, _)| trigger == user.name))
}

fn view_with_triggers(catalog: &Catalog, name: &str, definition: &str) -> Vec<String> {
    let triggers = triggers_of(catalog, name).into_iter().map(|(name, text)| definition_of(&name, &text));
    std::iter::once(definition_of(name, definition)).chain(triggers).collect()
}

/// Triggers on a view, with their texts.
fn triggers_of(catalog: &Catalog, view: &str) -> Vec<(String, String)> {
    let on_view =
        |definition: &str| trigger_table(definition).is_some_and(|table| table.eq_ignore_ascii_case(view));
    let triggers = catalog.objects("trigger");
    triggers.filter(|(_, text)| on_view(text)).map(|(name, text)| (name.clone(), text.clone())).collect()
}

fn trigger_table(definition: &str) -> Option<String> {
    let tokens = tokens(definition);
    let position = find_word(&tokens, &["on"])?;
    Reader::new(&tokens[position + 1..]).object()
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
    let position = find_word(reader.rest, &["on"]).ok_or(Unreadable)?;
    reader.rest = &reader.rest[position + 1..];
    let table = reader.object().ok_or(Unreadable)?;
    if find_trigger(rule.catalog, &name).is_some() {
        return if if_not_exists {
            Ok(there_already(&format!("trigger `{name}`")))
        } else {
            Err(refusal!(ObjectNameTaken(name)))
        };
    }
    let sql = surely(&rule.statement.sql, if_not_exists);
    let touches = touched(rule.catalog, &tokens(&sql));
    let revert = Some(vec![format!("DROP TRIGGER {}", quote(&name))]);
    let title = format!("create trigger {name}");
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
    let hazards = vec![hazard!(TriggerFiresForAll(table))];
    let draft = draft.makes("trigger", &name, Some(&table)).why("A trigger is a definition only.");
    Ok(drafts(vec![draft], touches).with_hazards(hazards))
}

/// Where a trigger is (a table, or a view), and its text.
fn find_trigger(catalog: &Catalog, name: &str) -> Option<(String, String)> {
    let of_table = catalog.schema.tables.iter().find_map(|(table, known)| {
        let (name, text) = known.triggers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))?;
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
    let Some((table, definition)) = find_trigger(rule.catalog, name) else {
        return not_found(rule, "trigger", name, if_exists);
    };
    let touches = touched(rule.catalog, &tokens(&definition));
    let is_new = rule.catalog.is_created_here(&table);
    for known in rule.catalog.schema.tables.values_mut() {
        known.triggers.retain(|known, _| !known.eq_ignore_ascii_case(name));
    }
    forget(rule.catalog, "trigger", name);
    let revert = Some(vec![definition]);
    let forward = vec![format!("DROP TRIGGER {}", quote(name))];
    let title = format!("drop trigger {name}");
    if is_new {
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
    let word = kind.to_uppercase();
    let tell = removal::do_without(format!("{kind} {name}")).why("Clients stop using it before it goes.");
    let forward = vec![format!("DROP {word} {}", quote(name))];
    let draft =
        step(format!("drop {kind} {name}"), Phase::Contract, forward, revert).why("Nobody uses it any more.");
    Ok(drafts(vec![tell, draft], rule.catalog.schema.tables.keys().cloned().collect()))
}
