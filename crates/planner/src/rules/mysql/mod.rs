//! MySQL 8 and MariaDB 10.5 and later.
//!
//! Rules read statements as tokens: column definitions are taken over as they were written. Every ALTER TABLE says how it is to be
//! done (`ALGORITHM=INSTANT`, `INPLACE` or `NOCOPY` with `LOCK=NONE`), so that the server refuses instead of copying. No DDL can be
//! undone by a transaction here: a step of several statements is run one by one, and each of them leaves the database in a state in
//! which clients can work.

mod algorithm;
mod apply_clause;
mod clause;
mod column;
mod constraint;
mod dialect;
mod dml;
mod index;
mod lock;
mod object;
mod prelude;
mod refused;
mod revert_clause;
mod schema;
mod sync;
mod table;
mod text;

use crate::rules::mysql::prelude::*;
use crate::rules::mysql::table::{alter_table, create_table, drop_table, rename_table};
use crate::rules::mysql::text::Reader;
use crate::rules::reader::beginning;
use crate::rules::strategy::opaque;

/// What to do for the first of the statements that are left.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> Planned {
    of_statement(&mut Rule { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement })
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    if rule.statement.says(&Directive::Opaque) {
        return opaque::plan(rule);
    }
    let tokens = text::tokens(&rule.statement.sql);
    let reader = Reader::over(&rule.statement.sql, &tokens);
    match of_first_word(rule, reader) {
        Err(Unreadable) => Err(refusal!(UnknownStatement(beginning(reader.text())))),
        planned => planned,
    }
}

/// The dispatch.
fn of_first_word(rule: &mut Rule<'_>, whole: Reader<'_>) -> Planned {
    let mut reader = whole;
    match reader.one_of(&["create", "alter", "drop", "rename", "insert", "update", "delete"]) {
        Some("create") => create(rule, reader),
        Some("alter") => {
            reader.word("online");
            reader.word("ignore");
            if reader.word("table") { alter_table::plan(rule, reader) } else { object::alter(rule, reader) }
        }
        Some("drop") => dropped(rule, reader),
        Some("rename") if reader.word("table") || reader.word("tables") => rename_table::plan(rule, reader),
        Some("insert") => dml::insert(rule, reader),
        Some("update") => dml::update(rule, reader),
        Some("delete") => dml::delete(rule, reader),
        None if reader.is_word("replace") => dml::insert(rule, reader),
        _ => dml::truncate(rule, whole).ok_or_else(|| refused::other(&whole)),
    }
}

fn create(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    if reader.word("temporary") {
        return Err(Refused::SessionTable);
    }
    if reader.word("table") {
        return create_table::plan(rule, reader);
    }
    let before = reader;
    let _ = reader.words(&["or", "replace"]) || reader.word("online");
    let kind = index::key::kind(&mut reader);
    if reader.word("index") {
        let (table, clause) = index::create(reader, kind)?;
        return alter_table::of_clauses(rule, &table, vec![clause]);
    }
    object::create(rule, before)
}

fn dropped(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    reader.word("temporary");
    if reader.word("table") || reader.word("tables") {
        return drop_table::plan(rule, reader);
    }
    if reader.word("index") {
        let (table, clause) = index::drop(reader)?;
        return alter_table::of_clauses(rule, &table, vec![clause]);
    }
    object::dropped(rule, reader)
}
