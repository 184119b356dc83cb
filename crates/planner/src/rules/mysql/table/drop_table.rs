//! DROP TABLE: first nobody must need it, then it is hidden, then it goes.

use crate::rules::mysql::column::shadow;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::schema;
use crate::rules::mysql::text::Reader;

pub(crate) fn plan(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let if_exists = reader.words(&["if", "exists"]);
    let mut names = Vec::new();
    while names.is_empty() || reader.symbol(",") {
        names.push(table_name(&mut reader)?);
    }
    if !reader.word("cascade") && !reader.word("restrict") {
        reader.expect_end()?;
    }
    names.iter().map(|name| one(rule, name, &names, if_exists)).collect()
}

fn one(rule: &mut Rule<'_>, name: &str, together: &[String], if_exists: bool) -> Planned {
    let known = rule.catalog.table(name);
    if if_exists && known == Known::Absent {
        return Ok(nothing(name, hazard!(Absent("table", name))));
    }
    let mut found = if known == Known::Unknown { rule.assumed(name.to_owned()) } else { rule.found(name)? };
    if let Some((other, key)) = shadow::pointing_at(rule, name, None)
        && other != name
        && !together.contains(&other)
    {
        return Err(refusal!(DropParent(key, other, name, q(&other), q(&key))));
    }
    if let Some(what) = shadow::used_by(rule, name, None) {
        return Err(refusal!(DropUsed(what, name)));
    }
    let targets = schema::foreign_keys(&found.table).into_iter().map(|(_, key)| key.target);
    let (hidden, parents) = (name::own("dropped", &[name]), targets.filter(|target| target != name).collect());
    let detach = removal::detach(rule, &mut found, None, |found, name| {
        let (_, key) = schema::foreign_keys(&found.table).into_iter().find(|(known, _)| known == name)?;
        rule.has_table(&key.target).then(|| shadow::without(rule, found, name, &key, None))
    });
    Ok(removal::DropTable { hidden, parents, precondition: None, detach, hazards: Vec::new() }.plan(rule, &found))
}
