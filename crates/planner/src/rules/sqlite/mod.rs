//! SQLite 3.35 and later.
//!
//! Rules read statements as tokens: SQLite's grammar is small, and its types and definitions are whatever people wrote.
//! All that writes takes one lock, on the whole file; readers go on (WAL). Nothing can be built concurrently.

mod column;
mod dialect;
mod dml;
mod index;
mod object;
mod prelude;
mod refused;
mod table;
mod text;

use crate::rules::reader::beginning;
use crate::rules::sqlite::column::{add_column, drop_column, rename_column};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::{create_table, drop_table, rebuild_script, rename_table};
use crate::rules::sqlite::text::Reader;

/// What to do for the first of the statements that are left, and how many it takes together.
pub(crate) fn plan(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Planned) {
    let rule = &mut Rule { target, statement: &rest[0], later: &rest[1..], catalog, plan: of_statement };
    rebuild_script::plan(rule, rest).or_else(|| renames(rule, rest)).unwrap_or_else(|| (1, of_statement(rule)))
}

/// Renames of columns of one table that follow each other. `None`: none begins here.
fn renames(rule: &mut Rule<'_>, rest: &[Statement]) -> Option<(usize, Planned)> {
    let (table, _) = rename_column::read(&rest[0])?;
    let of_table =
        |statement| rename_column::read(statement).filter(|(other, _)| other.eq_ignore_ascii_case(&table));
    let mut pairs: Vec<(String, String)> = Vec::new();
    for (_, (from, to)) in rest.iter().map_while(of_table) {
        let is_taken = |name: &String| [&from, &to].iter().any(|other| name.eq_ignore_ascii_case(other));
        if pairs.iter().any(|(from, to)| is_taken(from) || is_taken(to)) || from.eq_ignore_ascii_case(&to) {
            break;
        }
        pairs.push((from, to));
    }
    if pairs.is_empty() {
        return None;
    }
    let planned = dialect::table(rule, &table).and_then(|found| rename_column::plan(rule, found, &pairs));
    Some((pairs.len(), planned))
}

fn of_statement(rule: &mut Rule<'_>) -> Planned {
    let tokens = text::tokens(&rule.statement.sql);
    let mut reader = Reader::new(&tokens);
    if rule.statement.says(&Directive::Opaque) {
        return refused::opaque(rule, &tokens);
    }
    let planned = match reader.one_of(&["create", "drop", "alter", "insert", "replace", "update", "delete"]) {
        Some("create") => create(rule, reader),
        Some("drop") => drop_object(rule, reader),
        Some("alter") if reader.word("table") => alter_table(rule, reader),
        Some("insert" | "replace") => dml::insert(rule, reader, &tokens),
        Some("update") => dml::update(rule, reader, &tokens),
        Some("delete") if reader.word("from") => dml::delete(rule, reader, &tokens),
        _ => refused::other(rule.statement, &tokens),
    };
    match planned {
        Err(Unreadable) => Err(refusal!(UnknownSyntax(beginning(&rule.statement.sql)))),
        planned => planned,
    }
}

fn create(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let kinds = ["temp", "temporary", "table", "virtual", "index", "unique", "view", "trigger"];
    match reader.one_of(&kinds).ok_or(Unreadable)? {
        "temp" | "temporary" => Err(Refused::TemporaryObject),
        "table" => create_table::plan(rule, reader),
        "virtual" if reader.word("table") => create_table::plan_virtual(rule, reader),
        "index" => index::create(rule, reader, false),
        "unique" if reader.word("index") => index::create(rule, reader, true),
        "view" => object::create_view(rule, reader),
        "trigger" => object::create_trigger(rule, reader),
        _ => Err(Unreadable),
    }
}

fn drop_object(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let kind = reader.one_of(&["table", "index", "view", "trigger"]);
    let if_exists = reader.words(&["if", "exists"]);
    let name = reader.object().filter(|_| reader.is_empty()).ok_or(Unreadable)?;
    match kind.ok_or(Unreadable)? {
        "table" => drop_table::plan(rule, &name, if_exists),
        "index" => index::drop_index(rule, &name, if_exists),
        "view" => object::drop_view(rule, &name, if_exists),
        _ => object::drop_trigger(rule, &name, if_exists),
    }
}

fn alter_table(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let table = dialect::table(rule, &reader.object().ok_or(Unreadable)?)?;
    if reader.word("add") {
        reader.word("column");
        return add_column::plan(rule, table, reader);
    }
    if reader.word("drop") {
        reader.word("column");
        let column = reader.name().ok_or(Unreadable)?;
        return reader.expect_end().and_then(|()| drop_column::plan(rule, table, &column));
    }
    if reader.words(&["rename", "to"]) {
        let name = reader.name().ok_or(Unreadable)?;
        return reader.expect_end().and_then(|()| rename_table::plan(rule, table, &name));
    }
    let (_, pair) = rename_column::read(rule.statement).ok_or(Unreadable)?;
    rename_column::plan(rule, table, &[pair])
}
