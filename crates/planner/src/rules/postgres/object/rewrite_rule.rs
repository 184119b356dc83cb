//! CREATE RULE and DROP RULE: what the server makes of clients' statements before it runs them.

use crate::rules::postgres::object;
use crate::rules::postgres::prelude::*;

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (name, found) = rule.name_and_table(&mut words, "TO")?;
    if !found.is_new {
        return Err(refusal!(RuleOnUsedTable(name, found)));
    }
    object::put(rule, "rule", &format!("{name} of {found}"), rule.sql());
    let drop = found.name.on_table("DROP RULE", &name);
    let step = found.ddl(format!("rule {name} of {found}"), Phase::Expand, rule.sql(), drop);
    Ok(anywhere(vec![step.why("The table is new: nobody waits for it.")]))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let if_exists = words.word("IF EXISTS");
    let (name, found) = rule.name_and_table(&mut words, "ON")?;
    words.cascade()?;
    let (key, drop) = (format!("{name} of {found}"), found.name.on_table("DROP RULE", &name));
    let back = match rule.catalog.drop_object("rule", &key) {
        Some(definition) => Some(vec![definition.trim_end().trim_end_matches(';').to_owned()]),
        None if if_exists && rule.catalog.is_complete => return Ok(nothing_at_all(hazard!(Absent("rule", key)))),
        None => rule.revert_of("rule", &key)?,
    };
    Ok(object::locking(object::dropping_known(rule, "rule", &key, drop, back), &found.name))
}
