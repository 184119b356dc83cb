//! GRANT, REVOKE and ALTER DEFAULT PRIVILEGES.

use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;
use crate::rules::postgres::words::{self, Words, significant};
use sqlparser::ast::{CascadeOption, Grant, GrantObjects, Revoke};

pub(crate) fn grant(rule: &mut Rule<'_>, grant: &Grant) -> Planned {
    let mut grant = grant.clone();
    qualify(grant.objects.as_mut())?;
    given(rule, &grant.to_string())
}

pub(crate) fn revoke(rule: &mut Rule<'_>, revoke: &Revoke) -> Planned {
    let mut revoke = revoke.clone();
    qualify(revoke.objects.as_mut())?;
    if revoke.cascade == Some(CascadeOption::Cascade) {
        return Err(Refused::CascadeOfRights);
    }
    taken(rule, &revoke.to_string())
}

/// GRANT in a form that the parser does not know.
pub(crate) fn grant_unparsed(rule: &mut Rule<'_>) -> Planned {
    given(rule, &words::normalized(&rule.statement.sql))
}

/// REVOKE in a form that the parser does not know.
pub(crate) fn revoke_unparsed(rule: &mut Rule<'_>) -> Planned {
    taken(rule, &without_cascade(rule)?)
}

/// The statement with single spaces between its tokens, unless it ends with CASCADE.
fn without_cascade(rule: &Rule<'_>) -> Result<String, Refused> {
    let statement = words::normalized(&rule.statement.sql);
    if statement.to_uppercase().ends_with(" CASCADE") { Err(Refused::CascadeOfRights) } else { Ok(statement) }
}

/// Rights of objects that are made from here on.
pub(crate) fn to_come(rule: &mut Rule<'_>) -> Planned {
    let statement = without_cascade(rule)?;
    let whom = whom(&statement, if statement.to_uppercase().contains(" REVOKE ") { " FROM " } else { " TO " });
    let (forward, revert) = undo_log::rights(rule, &statement);
    let why = "It counts for objects to come: nobody has them yet.";
    let name = format!("rights of {whom} on what is made from here on");
    Ok(anywhere(vec![expand(&name, forward, revert, why)]).with_hazard(Hazard::DefaultRightsOfAgent))
}

fn given(rule: &mut Rule<'_>, statement: &str) -> Planned {
    on_what(statement)?;
    let name = format!("rights of {}", whom(statement, " TO "));
    let (forward, revert) = undo_log::rights(rule, statement);
    Ok(anywhere(vec![expand(&name, forward, revert, "More is allowed from here on: nobody fails.")]))
}

fn taken(rule: &mut Rule<'_>, statement: &str) -> Planned {
    let objects = on_what(statement)?;
    let objects = objects.split_at(objects.to_uppercase().rfind(" FROM ").unwrap_or(objects.len())).0;
    let what = format!("rights of {} on {objects}", whom(statement, " FROM "));
    let (forward, revert) = undo_log::rights(rule, statement);
    Ok(object::dropping_by(&what, forward, Some(revert)))
}

/// What is behind ON. Of large objects, table spaces and settings no notes are kept.
fn on_what(statement: &str) -> Result<&str, Refused> {
    let at = statement.to_uppercase().find(" ON ").ok_or(Refused::RoleMembership)?;
    let objects = &statement[at + " ON ".len()..];
    let tokens = significant(objects);
    let mut words = Words::new(&tokens);
    let of_server: [&[&str]; 3] = [&["TABLESPACE"], &["PARAMETER"], &["LARGE", "OBJECT"]];
    if of_server.iter().any(|kind| words.words(kind)) {
        return Err(Refused::ServerRights);
    }
    Ok(objects)
}

/// The roles, without what may follow them.
fn whom(statement: &str, preposition: &str) -> String {
    let from = statement.to_uppercase().rfind(preposition).map_or(statement.len(), |at| at + preposition.len());
    let roles = &statement[from..];
    let upper = roles.to_uppercase();
    let ends = [" WITH GRANT OPTION", " GRANTED BY ", " RESTRICT"].into_iter().filter_map(|end| upper.find(end));
    roles[..ends.min().unwrap_or(roles.len())].trim().to_owned()
}

/// Tables and sequences get their whole names.
fn qualify(objects: Option<&mut GrantObjects>) -> Result<(), Refused> {
    let Some(GrantObjects::Tables(named) | GrantObjects::Sequences(named)) = objects else { return Ok(()) };
    for object in named {
        *object = Name::of(object)?.object();
    }
    Ok(())
}
