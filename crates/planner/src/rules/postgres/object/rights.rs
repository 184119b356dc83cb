//! GRANT, REVOKE and ALTER DEFAULT PRIVILEGES.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{object, undo_log};

/// The words behind `verb`, which is GRANT or REVOKE.
pub(crate) fn plan(rule: &mut Rule<'_>, verb: &str, mut words: Reader<'_>) -> Planned {
    let (rights, objects, each) = rights_and_objects(&mut words)?;
    let statement = |objects: &str| format!("{verb} {rights} ON {objects} {}", words.on_one_line());
    let (name, is_wide) = (format!("rights of {}", roles(words)?), objects.to_uppercase().starts_with("ALL "));
    let role = if is_wide { Role::SchemaRights } else { Role::Attribute };
    let new = each.iter().find_map(|object| new_key(rule, object));
    let step = if new.is_some() && each.len() > 1 {
        return each.iter().map(|object| rule.plan_text(&statement(object))).collect();
    } else if new.is_some() {
        let step = Draft::traceless(name, Phase::Expand, together(statement(&objects)));
        Draft { effect: new.map(Effect::Protects), ..step }.why("What is new has its rights from the start.")
    } else {
        let (forward, revert) = undo_log::rights(rule, &statement(&objects));
        if verb == "REVOKE" {
            let mut drafts = object::dropping_by(format!("{name} on {objects}"), forward, Some(revert));
            drafts.steps[1].role = is_wide.then_some(role);
            return Ok(drafts.with_hazards(is_wide.then_some(Hazard::RevokeWaits)));
        }
        object::expand(name, forward, revert, "More is allowed from here on: nobody fails.")
    };
    let is_for_all = verb == "GRANT" && words.rest.iter().any(|role| role.names("public"));
    Ok(anywhere(vec![step.role(role)]).with_hazards(is_for_all.then(|| hazard!(GrantedToAll(rights, objects)))))
}

/// The key of a table, view or routine that this change created.
fn new_key(rule: &Rule<'_>, object: &str) -> Option<String> {
    let tokens = lex(object);
    let mut words = Reader::new(&tokens);
    let object = object::Object::read(rule.catalog, &mut words).ok().filter(|_| words.is_empty())?;
    (object.is_new(rule) || rule.catalog.is_object_created_here("view", &object.key())).then(|| object.key())
}

/// Rights of objects that are made from here on.
pub(crate) fn to_come(rule: &mut Rule<'_>, words: Reader<'_>) -> Planned {
    let (forward, revert) = undo_log::rights(rule, &format!("ALTER DEFAULT PRIVILEGES {}", words.on_one_line()));
    let name = format!("rights of {} on what is made from here on", roles(words)?);
    let why = "It counts for objects to come: nobody has them yet.";
    Ok(object::one_step(name, forward, revert, why)?.with_hazard(Hazard::DefaultRightsOfAgent))
}

/// Takes what stands before ON, and what stands behind it: as a whole, and item by item. Tables and sequences get their whole names.
fn rights_and_objects(words: &mut Reader<'_>) -> Result<(String, String, Vec<String>), Refused> {
    let rights = words.take_until(&["ON"]).on_one_line();
    words.expect("ON").or(Err(refusal!(OfTheServer("a role as a member of another"))))?;
    let mut objects = words.take_until(&["TO", "FROM"]);
    let is_schemas = objects.find(&["SCHEMA"]).is_some();
    let is_ours = |at: usize| {
        objects.rest[at].names("lockstep") && (is_schemas || Reader::new(&objects.rest[at + 1..]).is_symbol("."))
    };
    if (0..objects.rest.len()).any(is_ours) {
        return Err(Refused::OwnSchema);
    }
    // Of these no notes are kept.
    if objects.find(&["TABLESPACE", "PARAMETER", "LARGE OBJECT"]) == Some(0) {
        return Err(refusal!(OfTheServer("a right on this kind of object")));
    }
    let written = objects.on_one_line();
    let kind = objects.one_of(&["TABLE", "SEQUENCE", "FUNCTION", "PROCEDURE", "ROUTINE"]).unwrap_or("TABLE");
    let each = objects.items().into_iter().map(|item| format!("{kind} {}", item.on_one_line())).collect();
    let whole_name = |mut item: Reader<'_>| {
        Some(item.full_name().ok().filter(|name| item.is_empty() && !name.may_be_system())?.sql())
    };
    let names: Option<Vec<String>> = objects.items().into_iter().map(whole_name).collect();
    match (kind, names) {
        ("TABLE", Some(names)) => Ok((rights, names.join(", "), each)),
        ("SEQUENCE", Some(names)) => Ok((rights, format!("SEQUENCE {}", names.join(", ")), each)),
        _ => Ok((rights, written, each)),
    }
}

/// The roles behind TO or FROM, without what may follow them.
fn roles(mut words: Reader<'_>) -> Result<String, Refused> {
    words.take_until(&["TO", "FROM"]);
    words.one_of(&["TO", "FROM"]).ok_or(Unreadable)?;
    let roles = words.take_until(&["WITH GRANT OPTION", "GRANTED BY", "RESTRICT", "CASCADE"]).on_one_line();
    if words.skip_past("CASCADE") { Err(Refused::CascadeOfRights) } else { Ok(roles) }
}
