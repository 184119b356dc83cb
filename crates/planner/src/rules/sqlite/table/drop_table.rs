//! DROP TABLE: clients leave it, it is hidden, and only then it goes.

use crate::rules::sqlite::prelude::*;

/// `DROP TABLE [IF EXISTS] name`.
pub(crate) fn plan(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let found = match rule.table(&head.name) {
        Err(_) if head.is_conditional => return head.absent(),
        found => found?,
    };
    let name = found.name.as_str();
    let child = References::to(rule.catalog, name).find(|(child, ..)| *child != name);
    let child = child.map(|(child, ..)| format!("a foreign key of table {child}"));
    let stays = |kind: &str, user: &str| kind != "trigger" || !found.table.triggers.contains_key(user);
    if let Some(user) = child.or_else(|| user_of(rule.catalog, &[name], stays)) {
        return Err(refusal!(TableNamed(user, name)));
    }
    let (title, drop) = (format!("drop {name}"), |table: &str| format!("DROP TABLE {}", quote(table)));
    let why = "Its rows are gone for good after this: approve it when nobody missed the table for long enough.";
    let gone = |table: &str| Found::unknown(table.to_owned()).contract(&title, drop(table), None).why(why);
    let steps = if found.is_new {
        let revert = [vec![write_table(name, &found.table)?], definition::belongings(&found.table)].concat();
        vec![step(&title, Phase::Expand, drop(name), revert).why("The same change made it: nobody uses it.")]
    } else if Options::of(&found.table).is_virtual {
        vec![removal::do_without(name), gone(name)]
    } else {
        let hidden = own("hidden", &[name]);
        let mut hide = removal::hiding(&found, name, renaming(name, &hidden), renaming(&hidden, name));
        let mut drop = gone(&hidden).housekeeping();
        removal::guard_table(rule, &found, &hidden, [&mut hide, &mut drop]);
        vec![removal::do_without(name), hide.restored_at_once(), drop]
    };
    rule.catalog.drop_table(name);
    let drafts = if found.is_new { on(name, steps) } else { removal::of_name(&found, name, steps) };
    let drafts = drafts.with_hazards((!rule.catalog.is_complete).then(|| hazard!(UnknownUsers(name))));
    Ok(removal::with_constraints_named(&found, None, drafts))
}
