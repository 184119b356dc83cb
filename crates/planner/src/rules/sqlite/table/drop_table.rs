//! DROP TABLE: clients leave it, it is hidden, and only then it goes.

use crate::rules::sqlite::dialect::{User, children, find, renaming, table, users_of, without_orphans};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::definition::write_table;
use crate::rules::sqlite::table::redefine;

/// `DROP TABLE [IF EXISTS] name`.
pub(crate) fn plan(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    if if_exists && find(rule, name).is_none() {
        return Ok(nothing_at_all(hazard!(NoObject("table", name))));
    }
    let found = table(rule, name)?;
    let name = found.name.as_str();
    let child = children(rule.catalog, name).first().map(|child| format!("a foreign key of table `{child}`"));
    if let Some(user) = child.or_else(|| users_of(rule.catalog, &[name], Some(name)).first().map(User::to_string))
    {
        return Err(refusal!(TableNamed(user, name)));
    }
    let drop = |table: &str, phase, revert| {
        step(format!("drop {name}"), phase, format!("DROP TABLE {}", quote(table)), revert)
    };
    let leave = removal::do_without(name).why("Clients stop reading and writing it before it goes.");
    let why = "Its rows are gone for good after this: approve it when nobody missed the table for long enough.";
    let gone = |table: &str| without_orphans(drop(table, Phase::Contract, None)).holds(table, LOCK).why(why);
    let steps = if found.is_new {
        let revert = [vec![write_table(name, &found.table)?], redefine::belongings(&found.table)].concat();
        vec![drop(name, Phase::Expand, Some(revert)).why("The same change made it: nobody uses it.")]
    } else if Options::of(&found.table).is_virtual {
        vec![leave, gone(name)]
    } else {
        let hidden = own("hidden", &[name]);
        let hide = removal::hiding(&found, name, renaming(name, &hidden), renaming(&hidden, name));
        vec![leave, hide.restored_at_once(), gone(&hidden).housekeeping()]
    };
    rule.catalog.schema.tables.remove(name);
    let drafts = on(name, steps)
        .instead_of((!found.is_new).then(|| cost(&found, false, false)))
        .with_hazards((!rule.catalog.is_complete).then(|| hazard!(UnknownUsers(name))));
    Ok(removal::with_constraints_named(&found, None, drafts))
}
