//! Policies of row security.

use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;
use sqlparser::ast::{CreatePolicy, DropPolicy};

pub(crate) fn create(rule: &mut Rule<'_>, create: &CreatePolicy) -> Planned {
    let found = rule.found(&create.table_name)?;
    let policy = name::meant(&create.name);
    let sql = object::qualified(&rule.statement.sql, " ON ", &create.table_name, &found.name)?;
    let revert = Some(vec![format!("DROP POLICY {} ON {}", q(&policy), found.sql())]);
    rule.table_mut(&found).options.insert(format!("policy {policy}"), create.to_string());
    let step = expand(format!("policy {policy} of {found}"), sql, revert, "The server notes it in its catalog.")
        .holds(&found, ACCESS_EXCLUSIVE)
        .makes("policy", &policy, Some(&found.name.key()));
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}

pub(crate) fn drop(rule: &mut Rule<'_>, dropped: &DropPolicy) -> Planned {
    let found = rule.found(&dropped.table_name)?;
    let policy = name::meant(&dropped.name);
    let known = rule.table_mut(&found).options.remove(&format!("policy {policy}"));
    if known.is_none() && dropped.if_exists {
        return Ok(nothing_at_all(hazard!(AbsentFrom("policy", policy, found))));
    }
    let what = format!("policy {policy} of {found}");
    let forward = format!("DROP POLICY {} ON {}", q(&policy), found.sql());
    let dropping = object::locking(object::dropping(rule, &what, forward, None), &found.name);
    Ok(dropping.drop_object("policy", &policy, Some(&found.name.key())))
}

pub(crate) fn alter(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let policy = words.ident()?;
    let found = rule.table_behind_on(&mut words, "policy", "ALTER POLICY ... ON")?;
    let options = &mut rule.table_mut(&found).options;
    let alter = |policy: &str, change: &str| format!("ALTER POLICY {} ON {} {change}", q(policy), found.sql());
    let (forward, revert) = if words.words(&["RENAME", "TO"]) {
        let to = words.ident()?;
        if let Some(definition) = options.remove(&format!("policy {policy}")) {
            options.insert(format!("policy {to}"), definition);
        }
        let rename = |to: &str| format!("RENAME TO {}", q(to));
        (alter(&policy, &rename(&to)), Some(vec![alter(&to, &rename(&policy))]))
    } else {
        let revert = rule.statement.revert_or(Refused::UnknownPolicy)?;
        (alter(&policy, &words.text()), revert)
    };
    let why = "The server notes it in its catalog.";
    let step = expand(format!("policy {policy} of {found}"), forward, revert, why).holds(&found, ACCESS_EXCLUSIVE);
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}
