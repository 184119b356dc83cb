//! MySQL 8 and MariaDB 10.5 and later.
//!
//! Rules read statements as tokens: column definitions are taken over as they were written. Every ALTER TABLE says how it is to be
//! done (`ALGORITHM=INSTANT`, `INPLACE` or `NOCOPY` with `LOCK=NONE`), so that the server refuses instead of copying. No DDL can be
//! undone by a transaction here: a step of several statements is run one by one, and each of them leaves the database in a state in
//! which clients can work.

mod algorithm;
mod apply;
mod clause;
mod column;
mod constraint;
mod dialect;
mod dml;
mod index;
mod known;
mod lock;
mod object;
mod refused;
mod sync;
mod table;
mod text;
mod undo;

use crate::catalog::Catalog;
use crate::plan::Target;
use crate::rules::mysql::dialect::Rule;
use crate::rules::mysql::table::{alter_table, create_table, drop_table, rename_table};
use crate::rules::mysql::text::Reader;
use crate::rules::rule::Planned;
use crate::rules::strategy::opaque;
use crate::script::{Directive, Statement};
use crate::wording::Refused;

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
    of_first_word(rule, reader).unwrap_or_else(|| refused::not_understood(&reader))
}

/// `None`: it is not understood.
fn of_first_word(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Option<Planned> {
    if reader.word("create") {
        return create(rule, reader);
    }
    if reader.word("alter") {
        reader.word("online");
        reader.word("ignore");
        return if reader.word("table") { alter_table::plan(rule, reader) } else { object::alter(rule, reader) };
    }
    if reader.word("drop") {
        return dropped(rule, reader);
    }
    if reader.words(&["rename", "table"]) || reader.words(&["rename", "tables"]) {
        return rename_table::plan(rule, reader);
    }
    if reader.word("insert") || reader.is_word("replace") {
        return dml::insert(rule, reader);
    }
    if reader.word("update") {
        return dml::update(rule, reader);
    }
    if reader.word("delete") {
        return dml::delete(rule, reader);
    }
    if let Some(truncated) = dml::truncate(rule, reader) {
        return Some(Ok(truncated));
    }
    refused::other(&reader)
}

fn create(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Option<Planned> {
    if reader.word("temporary") {
        return Some(Err(Refused::SessionTable));
    }
    if reader.word("table") {
        return create_table::plan(rule, reader);
    }
    let before = reader;
    let _ = reader.words(&["or", "replace"]) || reader.word("online");
    let kind = index::kind(&mut reader);
    if let Some(kind) = kind {
        let clause = index::create(reader, kind)?;
        return Some(clause.and_then(|(table, clause)| alter_table::of_clauses(rule, &table, vec![clause])));
    }
    object::create(rule, before)
}

fn dropped(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Option<Planned> {
    reader.word("temporary");
    if reader.word("table") || reader.word("tables") {
        return drop_table::plan(rule, reader);
    }
    if reader.word("index") {
        let clause = index::drop(reader)?;
        return Some(clause.and_then(|(table, clause)| alter_table::of_clauses(rule, &table, vec![clause])));
    }
    object::dropped(rule, reader)
}
