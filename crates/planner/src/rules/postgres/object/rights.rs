//! GRANT, REVOKE and ALTER DEFAULT PRIVILEGES.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{object, undo_log};

pub(crate) fn grant(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (rights, objects) = rights_and_objects(&mut words, "TO")?;
    let (forward, revert) =
        undo_log::rights(rule, &format!("GRANT {rights} ON {objects} {}", words.on_one_line()));
    let why = "More is allowed from here on: nobody fails.";
    let for_all =
        words.rest.iter().any(|role| role.names("public")).then(|| hazard!(GrantedToAll(rights, objects)));
    let step = object::expand(format!("rights of {}", roles(words)?), forward, revert, why).role(Role::Attribute);
    Ok(anywhere(vec![step]).with_hazards(for_all))
}

pub(crate) fn revoke(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (rights, objects) = rights_and_objects(&mut words, "FROM")?;
    let (forward, revert) =
        undo_log::rights(rule, &format!("REVOKE {rights} ON {objects} {}", words.on_one_line()));
    Ok(object::dropping_by(format!("rights of {} on {objects}", roles(words)?), forward, Some(revert)))
}

/// Rights of objects that are made from here on.
pub(crate) fn to_come(rule: &mut Rule<'_>, words: Reader<'_>) -> Planned {
    let (forward, revert) = undo_log::rights(rule, &format!("ALTER DEFAULT PRIVILEGES {}", words.on_one_line()));
    let name = format!("rights of {} on what is made from here on", roles(words)?);
    let why = "It counts for objects to come: nobody has them yet.";
    Ok(object::one_step(name, forward, revert, why)?.with_hazard(Hazard::DefaultRightsOfAgent))
}

/// Takes what stands before ON, and what stands behind it. Tables and sequences get their whole names.
fn rights_and_objects(words: &mut Reader<'_>, until: &str) -> Result<(String, String), Refused> {
    let rights = words.take_until(&["ON"]).on_one_line();
    words.expect("ON").or(Err(Refused::RoleMembership))?;
    let mut objects = words.take_until(&[until]);
    let is_schemas = objects.find(&["SCHEMA"]).is_some();
    let is_ours = |at: usize| {
        objects.rest[at].names("lockstep") && (is_schemas || Reader::new(&objects.rest[at + 1..]).is_symbol("."))
    };
    if (0..objects.rest.len()).any(is_ours) {
        return Err(Refused::OwnSchema);
    }
    // Of these no notes are kept.
    if objects.find(&["TABLESPACE", "PARAMETER", "LARGE OBJECT"]) == Some(0) {
        return Err(Refused::ServerRights);
    }
    let written = objects.on_one_line();
    let kind = if objects.one_of(&["TABLE", "SEQUENCE"]) == Some("SEQUENCE") { "SEQUENCE " } else { "" };
    let whole_name = |mut item: Reader<'_>| {
        Some(item.full_name().ok().filter(|name| item.is_empty() && !name.may_be_system())?.sql())
    };
    let names: Option<Vec<String>> = objects.items().into_iter().map(whole_name).collect();
    Ok((rights, names.map_or(written, |names| format!("{kind}{}", names.join(", ")))))
}

/// The roles behind TO or FROM, without what may follow them.
fn roles(mut words: Reader<'_>) -> Result<String, Refused> {
    words.take_until(&["TO", "FROM"]);
    words.one_of(&["TO", "FROM"]).ok_or(Unreadable)?;
    let roles = words.take_until(&["WITH GRANT OPTION", "GRANTED BY", "RESTRICT", "CASCADE"]).on_one_line();
    if words.skip_past("CASCADE") { Err(Refused::CascadeOfRights) } else { Ok(roles) }
}
