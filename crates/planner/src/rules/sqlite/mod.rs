//! SQLite 3.35 and later.
//!
//! Rules read statements as tokens: SQLite's grammar is small, and its types and definitions are whatever people wrote.
//! All that writes takes one lock, on the whole file; readers go on (WAL). Nothing can be built concurrently.

mod column;
mod dialect;
mod dml;
mod head;
mod index;
mod object;
mod prelude;
mod refused;
mod table;
pub(crate) mod text;

use crate::rules::sqlite::column::{add_column, drop_column, rename_column};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::{create_table, drop_table, rebuild_script, rename_table};
use crate::tokens::beginning;

/// What to do for the first of the statements that are left, and how many it takes together.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Planned) {
    let rule = &mut Rule { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement };
    let of_several = rebuild_script::plan(rule, rest).or_else(|| rename_column::plan(rule, rest));
    of_several.unwrap_or_else(|| (1, of_statement(rule)))
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    let sql = &rule.statement.sql;
    if rule.statement.says(&Directive::Opaque) {
        return Ok(Drafts { touches: touched(rule.catalog, sql), ..opaque::plan(rule)? });
    }
    match Head::read(sql).map_or_else(|| refused::plan(sql), |head| dispatch(rule, &head)) {
        Err(Unreadable) => Err(refusal!(NotUnderstood(beginning(sql)))),
        planned => planned,
    }
}

fn dispatch(rule: &mut Rule<'_>, head: &Head) -> Planned {
    match (head.verb, head.kind) {
        ("create" | "create virtual", "table") => create_table::plan(rule, head),
        ("create" | "create unique", "index") => index::create(rule, head),
        ("create", "view") => object::create_view(rule, head),
        ("create", "trigger") => object::create_trigger(rule, head),
        ("drop", "table") => drop_table::plan(rule, head),
        ("drop", "index") => index::drop(rule, head),
        ("drop", "view") => object::drop_view(rule, head),
        ("drop", "trigger") => object::drop_trigger(rule, head),
        ("alter", "table") => alter_table(rule, head),
        ("insert" | "replace" | "update" | "delete", _) => dml::plan(rule, head),
        _ => Err(Unreadable),
    }
}

fn alter_table(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let (found, mut reader) = (rule.table(&head.name)?, head.reader());
    let last_name = |mut rest: Reader<'_>| rest.name().filter(|_| rest.is_empty()).ok_or(Unreadable);
    match reader.one_of(&["add column", "add", "drop column", "drop", "rename to"]).ok_or(Unreadable)? {
        "add column" | "add" => add_column::plan(rule, found, reader),
        "drop column" | "drop" => drop_column::plan(rule, found, &last_name(reader)?),
        _ => rename_table::plan(rule, found, &last_name(reader)?),
    }
}
