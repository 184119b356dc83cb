//! DROP TABLE: clients leave it, it is hidden, and only then it goes.

use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::draft::{Draft, step};
use crate::name::{own, quote};
use crate::rules::dialect::Dialect as _;
use crate::rules::rule::{Planned, nothing_at_all};
use crate::rules::sqlite::dialect::{
    LOCK, Rule, Sqlite, User, children, cost, drafts, find, table, users_of, without_orphans,
};
use crate::rules::sqlite::table::definition::write_table;
use crate::rules::sqlite::table::redefine;
use crate::rules::strategy::removal;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::step::Phase;

/// `DROP TABLE [IF EXISTS] name`.
pub(crate) fn plan(rule: &mut Rule<'_>, name: &str, if_exists: bool) -> Planned {
    if if_exists && find(rule, name).is_none() {
        return Ok(nothing_at_all(hazard!(NoObject("table", name))));
    }
    let found = table(rule, name)?;
    let name = found.name.clone();
    check_users(rule.catalog, &name)?;
    let steps = if found.is_new {
        let mut revert = vec![write_table(&name, &found.table)?];
        revert.extend(redefine::belongings(&found.table));
        let forward = vec![format!("DROP TABLE {}", quote(&name))];
        vec![
            step(format!("drop {name}"), Phase::Expand, forward, revert)
                .why("The same change made it: nobody uses it."),
        ]
    } else if Options::of(&found.table).is_virtual {
        vec![leave(&name), gone(&name, &name)]
    } else {
        let hidden = own("hidden", &[&name]);
        let hide = removal::hiding(
            &found,
            &name,
            Sqlite::rename_table(&name, &hidden),
            Sqlite::rename_table(&hidden, &name),
        );
        vec![leave(&name), hide.restored_at_once(), gone(&name, &hidden).housekeeping()]
    };
    let as_written = if found.is_new { None } else { cost(&found, false, false) };
    let hazards = (!rule.catalog.is_complete).then(|| hazard!(UnknownUsers(name)));
    rule.catalog.schema.tables.remove(&name);
    let drafts = drafts(steps, vec![name]).instead_of(as_written).with_hazards(hazards);
    Ok(removal::with_constraints_named(&found, None, drafts))
}

fn check_users(catalog: &Catalog, name: &str) -> Result<(), Refused> {
    let user = children(catalog, name).first().map(|child| format!("a foreign key of table `{child}`"));
    match user.or_else(|| users_of(catalog, &[name], Some(name)).first().map(User::to_string)) {
        None => Ok(()),
        Some(user) => Err(refusal!(TableNamed(user, name))),
    }
}

fn leave(name: &str) -> Draft {
    removal::do_without(name).why("Clients stop reading and writing it before it goes.")
}

fn gone(name: &str, hidden: &str) -> Draft {
    let forward = vec![format!("DROP TABLE {}", quote(hidden))];
    without_orphans(step(format!("drop {name}"), Phase::Contract, forward, None))
        .holds(hidden, LOCK)
        .why("Its rows are gone for good after this: approve it when nobody missed the table for long enough.")
}
