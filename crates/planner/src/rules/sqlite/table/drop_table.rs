//! DROP TABLE: clients leave it, it is hidden, and only then it goes.

use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::draft::step;
use crate::fold::sqlite::lookup::{keys_to, user_of};
use crate::fold::sqlite::object as fold;
use crate::name::{own, quote};
use crate::rules::rule::{Planned, nothing_at_all, on};
use crate::rules::sqlite::dialect::{RuleContext, TableInfo, unless_opaque};
use crate::rules::sqlite::full_text;
use crate::rules::sqlite::table::definition::{self, write_table};
use crate::rules::sqlite::table::rebuild_script::table_rename;
use crate::rules::strategy::removal;
use crate::script::ScriptStatement;
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;
use lockstep_sql::sqlite;
use lockstep_sql::sqlite::object::Object;
use lockstep_sql::sqlite::text::renaming;

/// `DROP TABLE [IF EXISTS] name`.
pub(crate) fn plan(rule: &mut RuleContext<'_>, object: &Object) -> Planned {
    let Ok(found) = rule.table(&object.name) else {
        return Ok(fold::drop(rule.catalog, object)?.map(nothing_at_all).unwrap_or_default());
    };
    let name = found.name.as_str();
    if let Some(user) = user(rule.catalog, name, rule.later) {
        let returns = rule.later.iter().filter_map(unless_opaque).any(|later| takes_name(&later, name));
        return Err(if returns {
            refusal!(TableReplaced { user, name })
        } else {
            refusal!(TableNamed { user, name })
        });
    }
    let (title, drop) = (format!("drop {name}"), |table: &str| format!("DROP TABLE {}", quote(table)));
    let why = "The rows are lost permanently: approve this step when the table has been unused for long enough.";
    let gone = |table: &str| TableInfo::unknown(table.to_owned()).contract(&title, drop(table), None).why(why);
    let steps = if found.is_new {
        let create =
            found.table.options.get("virtual").cloned().map_or_else(|| write_table(name, &found.table), Ok)?;
        let revert = [vec![create], definition::belongings(&found.table)].concat();
        vec![
            step(&title, Phase::Expand, drop(name), revert)
                .why("This change created the table, so no client uses it."),
        ]
    } else if Options::of(&found.table).is_virtual {
        vec![removal::do_without(name), gone(name)]
    } else {
        let hidden = own("hidden", &[name]);
        let mut hide = removal::hiding(&found, name, renaming(name, &hidden), renaming(&hidden, name));
        let mut drop = gone(&hidden).housekeeping();
        removal::guard_table(rule, &found, &hidden, [&mut hide, &mut drop]);
        vec![removal::do_without(name), hide.restored_at_once(), drop]
    };
    let sources = full_text::sources(rule.catalog, name);
    fold::drop(rule.catalog, object)?;
    let drafts = if found.is_new { on(name, steps) } else { removal::of_name(&found, name, steps) };
    let indexes = found.table.indexes.keys().map(|index| format!("index {}", index.to_lowercase()));
    let drafts = drafts
        .touching(sources)
        .touching(indexes)
        .with_hazards((!found.is_new).then(|| hazard!(RowsLost { table: found })))
        .with_hazards((!rule.catalog.is_complete).then(|| hazard!(UnknownUsers { name })));
    Ok(removal::with_constraints_named(&found, None, drafts))
}

fn takes_name(statement: &sqlite::Statement, table: &str) -> bool {
    matches!(statement, sqlite::Statement::CreateTable(create) if create.object.name.eq_ignore_ascii_case(table))
        || table_rename(statement).is_some_and(|(_, to)| to.eq_ignore_ascii_case(table))
}

/// A foreign key, view or trigger that would outlive the table, as a message shows it.
pub(crate) fn user(catalog: &Catalog, table: &str, later: &[ScriptStatement]) -> Option<String> {
    let is_replaced = is_replaced(catalog, table, later);
    let child = keys_to(catalog, table).find(|(child, ..)| *child != table && !is_replaced);
    let is_own =
        |trigger: &str| catalog.schema.tables.get(table).is_some_and(|one| one.triggers.contains_key(trigger));
    child
        .map(|(child, ..)| format!("a foreign key of table {child}"))
        .or_else(|| user_of(catalog, &[table], |kind, user| kind != "trigger" || !is_own(user)))
}

/// True for a new table whose name the next statement gives to another new one. Its children keep their parent.
pub(crate) fn is_replaced(catalog: &Catalog, table: &str, later: &[ScriptStatement]) -> bool {
    let rename = later.first().and_then(unless_opaque).and_then(|next| table_rename(&next));
    catalog.is_created_here(table)
        && rename.is_some_and(|(from, to)| catalog.is_created_here(&from) && to == table)
}
