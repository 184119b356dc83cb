//! MySQL 8 and MariaDB 10.5 and later.
//!
//! Rules read statements as tokens: column definitions are taken over as they were written. Every ALTER TABLE says how it is to be
//! done (`ALGORITHM=INSTANT`, `INPLACE` or `NOCOPY` with `LOCK=NONE`), so that the server refuses instead of copying. No DDL can be
//! undone by a transaction here: a step of several statements is run one by one, and each of them leaves the database in a state in
//! which clients can work.

mod algorithm;
mod apply_clause;
pub(crate) mod clause;
pub(crate) mod column;
mod constraint;
mod dialect;
mod dml;
mod index;
mod lock;
mod object;
mod prelude;
mod refused;
mod revert_clause;
pub(crate) mod schema;
mod sync;
mod table;
pub(crate) mod text;

use crate::rules::mysql::prelude::*;
use crate::rules::mysql::table::{alter_table, create_table, drop_table, rename_table};
use crate::tokens::beginning;

/// What to do for the first of the statements that are left.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> Planned {
    of_statement(&mut Rule { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement })
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    if rule.statement.says(&Directive::Opaque) {
        return opaque::plan(rule);
    }
    let tokens = text::tokens(&rule.statement.sql);
    match of_first_words(rule, Reader::new(&tokens)) {
        Err(Unreadable) => Err(refusal!(NotUnderstood(beginning(&Reader::new(&tokens).text())))),
        planned => planned,
    }
}

/// The dispatch.
fn of_first_words(rule: &mut Rule<'_>, whole: Reader<'_>) -> Planned {
    let mut reader = whole;
    match text::keyword(&mut reader).unwrap_or_default().as_str() {
        "create" if reader.word("temporary") => Err(refusal!(Temporary("table"))),
        "create" if reader.word("table") => create_table::plan(rule, reader),
        "create" if reader.word("or replace table") => Err(Refused::ReplaceTable),
        "create" => alter_table::create_index(rule, reader).unwrap_or_else(|| object::create(rule, reader)),
        "alter" => {
            text::flags(&mut reader, &["online", "ignore"]);
            if reader.word("table") { alter_table::plan(rule, reader) } else { object::alter(rule, reader) }
        }
        "drop" if reader.one_of(&["table", "tables", "temporary table", "temporary tables"]).is_some() => {
            drop_table::plan(rule, reader)
        }
        "drop" if reader.word("index") => alter_table::drop_index(rule, reader),
        "drop" => object::dropped(rule, reader),
        "rename" if reader.word("table") || reader.word("tables") => rename_table::plan(rule, reader),
        verb @ ("insert" | "replace") => dml::insert(rule, reader, verb == "replace"),
        "update" => dml::update(rule, reader),
        "delete" => dml::delete(rule, reader),
        "truncate" => dml::truncate(rule, reader).ok_or_else(|| refused::other(whole)),
        _ => Err(refused::other(whole)),
    }
}
