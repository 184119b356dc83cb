//! DROP TABLE: first nobody must need it, then it is hidden, then it goes.

use crate::rules::mysql::column::shadow;
use crate::rules::mysql::constraint;
use crate::rules::mysql::prelude::*;

pub(crate) fn plan(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let (if_exists, names) = (reader.word("if exists"), table_names(&mut reader)?);
    if !reader.word("cascade") && !reader.word("restrict") {
        reader.expect_end()?;
    }
    names.iter().map(|name| one(rule, name, &names, if_exists)).collect()
}

fn one(rule: &mut Rule<'_>, name: &str, together: &[String], if_exists: bool) -> Planned {
    if if_exists && rule.lacks_table(name) {
        return Ok(nothing(name, hazard!(Absent("table", name))));
    }
    let mut found = if rule.lacks_table(name) { rule.found(name)? } else { rule.assumed(name.to_owned()) };
    if let Some((other, key)) = schema::foreign_keys_to(rule.catalog, name).find(|(of, _)| !together.contains(of))
    {
        return Err(refusal!(DropParent(
            key.name,
            other,
            name,
            format!("ALTER TABLE {} {}", q(&other), key.dropping())
        )));
    }
    if let Some(what) = shadow::used_by(rule, name, None) {
        return Err(refusal!(DropUsed(what, name)));
    }
    let targets = schema::foreign_keys(&found.table).map(|key| key.target);
    let (hidden, parents) = (name::own("dropped", &[name]), targets.filter(|target| target != name).collect());
    let (hide, show) = (renaming(name, &hidden), renaming(&hidden, name));
    let detach = removal::detach(rule, &mut found, None, |found, name| {
        let key = schema::foreign_keys(&found.table).find(|key| key.name == name)?;
        rule.has_table(&key.target).then(|| constraint::without(rule, found, &key))
    });
    let drop = removal::DropTable { hidden, hide, show, parents, precondition: None, detach, hazards: Vec::new() };
    Ok(drop.plan(rule, &found))
}
