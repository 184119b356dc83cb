//! INSERT, UPDATE, DELETE: over a table in use, in batches.

use crate::name::backquote;
use crate::rules::batchable;
use crate::rules::dialect::Dialect;
use crate::rules::mysql::dialect::Mysql;
use crate::rules::mysql::index::key;
use crate::rules::mysql::lock::ROWS;
use crate::rules::mysql::prelude::*;
use crate::rules::mysql::schema;
use crate::rules::mysql::text::{self, Kind, Reader};

pub(crate) fn insert(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let replaces = reader.word("replace");
    reader.word("low_priority");
    reader.word("delayed");
    reader.word("high_priority");
    let ignores = reader.word("ignore");
    reader.word("into");
    let table = table_name(&mut reader)?;
    let columns = columns(&mut reader);
    let mut values = reader;
    let rows = values.one_of(&["values", "value"]).and_then(|_| row_writes::rows(values, literal));
    let reads_tables = reader.find(&["select"]).is_some() || reader.text().to_lowercase().contains("select ");
    let may_meet_others = replaces || ignores || reader.find(&["duplicate"]).is_some();
    let found = rule.assumed(table);
    let key = schema::primary_key(&found.table).filter(|_| !may_meet_others);
    let keys = key.zip(rows.as_ref()).and_then(|(key, rows)| row_writes::Keys::of(&found, key, columns, rows));
    let (sql, count) = (rule.statement.sql.clone(), rows.map_or(0, |rows| rows.len()));
    let drafts = row_writes::insert(rule, &found, sql, count, keys, cascades(rule, &found.name));
    Ok(drafts.with_hazards(reads_tables.then_some(Hazard::LongTransaction)))
}

fn cascades(rule: &Rule<'_>, parent: &str) -> Vec<row_writes::Cascade> {
    let keys = schema::foreign_keys_to(rule.catalog, parent).filter(|(.., key)| key.on_delete.is_some());
    let cascades = keys.map(|(table, _, key)| {
        let (columns, parent_columns) = (q_list(&key.columns), q_list(&key.target_columns));
        row_writes::Cascade { table: backquote(table), columns, parent_columns }
    });
    cascades.collect()
}

/// Takes the list of columns, if there is one.
fn columns(reader: &mut Reader<'_>) -> Option<Vec<String>> {
    let mut rest = *reader;
    let columns = key::names(&rest.group().filter(|group| !group.is_word("select"))?)?;
    *reader = rest;
    Some(columns)
}

/// A value that is stored as written. For 0 the server may put in the next number.
fn literal(item: &[text::Token]) -> Option<String> {
    let [one] = item else { return None };
    (matches!(one.kind, Kind::Text | Kind::Number) && one.value != "0").then(|| one.value.clone())
}

pub(crate) fn update(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    reader.word("low_priority");
    reader.word("ignore");
    let tables = reader.take_until(&["set"]);
    reader.expect(&["set"])?;
    let Some(table) = alone(tables) else {
        return Ok(whole(rule, "update", &tables, SEVERAL, row_writes::revert(rule, false)));
    };
    let set = reader.take_until(&["where", "order", "limit"]);
    changed(rule, &tables, &table, Some(set), reader)
}

const SEVERAL: &str = "several tables at once cannot be gone through in batches";

/// In one transaction.
fn whole(rule: &Rule<'_>, verb: &str, tables: &Reader<'_>, because: &str, revert: Option<Action>) -> Drafts {
    let named = |token: &&text::Token| rule.has_table(&token.value);
    let mut names: Vec<String> = tables.rest.iter().filter(named).map(|token| token.value.clone()).collect();
    names.sort();
    names.dedup();
    let name = format!("{verb} {}", if names.is_empty() { tables.text().to_owned() } else { names.join(", ") });
    let step = Draft::new(&name, Phase::Backfill, together(rule.statement.sql.clone()), revert)
        .holds_all(&names, ROWS)
        .role(Role::RowWrite)
        .scans(names.iter().filter_map(|table| rule.rows(table)).max())
        .why(format!("It runs at once, and its rows stay locked until it is through: {because}."));
    anywhere(vec![step]).with_hazard(hazard!(LocksAllRows(because)))
}

/// The only table of a statement; several cannot be gone through in batches of rows.
fn alone(mut reader: Reader<'_>) -> Option<String> {
    reader.name().filter(|_| reader.is_empty())
}

/// The columns that are set.
fn assigned(set: Reader<'_>) -> Vec<String> {
    let column = |mut item: Reader<'_>| {
        let first = item.name();
        if item.symbol(".") { item.name() } else { first }
    };
    set.items().into_iter().filter_map(column).collect()
}

pub(crate) fn delete(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    for word in ["low_priority", "quick", "ignore"] {
        reader.word(word);
    }
    let is_plain = reader.word("from");
    let tables = reader.take_until(&["where", "order", "limit", "returning"]);
    match alone(tables).filter(|_| is_plain) {
        Some(table) => changed(rule, &tables, &table, None, reader),
        None => Ok(whole(rule, "delete from", &tables, SEVERAL, row_writes::revert(rule, false))),
    }
}

/// Only of a table that this change made and that counts no rows. TRUNCATE cannot be repeated after a crash, DELETE can.
pub(crate) fn truncate(rule: &Rule<'_>, mut reader: Reader<'_>) -> Option<Drafts> {
    reader.word("truncate").then_some(())?;
    reader.word("table");
    let name = table_name(&mut reader).ok()?;
    let found = rule.found(&name).ok().filter(|found| found.is_new)?;
    if found.table.columns.iter().any(|column| Attributes::of(column).auto_increment) {
        return None;
    }
    Some(row_writes::at_once(&found, "truncate", &format!("DELETE FROM {}", found.sql())))
}

/// An UPDATE of one table, or without `set` a DELETE. `rest` begins with WHERE, if there is one.
fn changed(
    rule: &Rule<'_>,
    tables: &Reader<'_>,
    table: &str,
    set: Option<Reader<'_>>,
    mut rest: Reader<'_>,
) -> Planned {
    if rest.find(&["limit"]).is_some() || rest.is_word("order") {
        return Err(Refused::Limit);
    }
    let (condition, found) = (rest.word("where").then(|| rest.take_text()), rule.found(table)?);
    let verb = if set.is_some() { "update" } else { "delete from" };
    if found.is_new {
        return Ok(row_writes::at_once(&found, verb, &rule.statement.sql));
    }
    let assigned = set.map(assigned).unwrap_or_default();
    let is_new = |column: &String| rule.catalog.is_column_created_here(table, column);
    let revert = row_writes::revert(rule, set.is_some() && assigned.iter().all(is_new));
    if found.batch_key().is_ok()
        && crate::tokens::plain_words(Engine::Mysql, &rule.statement.sql).iter().any(|word| word.starts_with('@'))
    {
        return Ok(whole(rule, verb, tables, "a variable goes from row to row", revert));
    }
    let write = set.map_or(RowWrite::Delete, |mut set| RowWrite::Set(set.take_text()));
    match batchable::whole_because(rule, &found, &assigned) {
        Some(because) => Ok(whole(rule, verb, tables, &because, revert)),
        None => row_writes::in_batches(&found, write, condition, revert),
    }
}
