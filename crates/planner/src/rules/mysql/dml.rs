//! INSERT, UPDATE, DELETE: over a table in use, in batches.

use crate::rules::batchable;
use crate::rules::mysql::index::key;
use crate::rules::mysql::prelude::*;
use std::collections::BTreeSet;

pub(crate) fn insert(rule: &mut Rule<'_>, mut reader: Reader<'_>, replaces: bool) -> Planned {
    let flags = text::flags(&mut reader, &["low_priority", "delayed", "high_priority", "ignore", "into"]);
    let table = table_name(&mut reader)?;
    let is_query = reader.clone().group().is_some_and(|group| group.is_word("select"));
    let columns = if is_query { None } else { key::names(&mut reader) };
    let rows = reader.after("values").or(reader.after("value")).and_then(|rows| row_writes::values(rows, literal));
    let reads_tables = reader.rest.iter().any(|token| token.is_word("select"));
    let may_meet_others = replaces || flags.contains(&"ignore") || reader.find(&["duplicate"]).is_some();
    let found = rule.assumed(table);
    let key = schema::primary_key(&found.table).filter(|_| !may_meet_others);
    let keys = key.zip(rows.as_ref()).and_then(|(key, rows)| row_writes::Keys::of(&found, key, columns, rows));
    let (sql, count) = (rule.statement.sql.clone(), rows.map_or(0, |rows| rows.len()));
    let drafts = row_writes::insert(rule, &found, sql, count, keys, cascades(rule, &found.name));
    Ok(drafts.with_hazards(reads_tables.then_some(Hazard::LongTransaction)))
}

fn cascades(rule: &Rule<'_>, parent: &str) -> Vec<row_writes::Cascade> {
    let cascade = |(table, key): (String, ForeignKey)| {
        let (columns, parent_columns) = (q_list(&key.columns), q_list(&key.target_columns));
        key.on_delete.map(|_| row_writes::Cascade { table: q(&table), columns, parent_columns })
    };
    schema::foreign_keys_to(rule.catalog, parent).filter_map(cascade).collect()
}

/// A value that is stored as written. For 0 the server may put in the next number.
fn literal(item: &[Token]) -> Option<String> {
    let [one] = item else { return None };
    (matches!(one.kind, Kind::Text | Kind::Number) && one.value != "0").then(|| one.value.clone())
}

pub(crate) fn update(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    text::flags(&mut reader, &["low_priority", "ignore"]);
    let tables = reader.take_until(&["set"]);
    reader.expect("set")?;
    let set = reader.take_until(&["where", "order", "limit"]);
    changed(rule, tables, Some(set), reader)
}

pub(crate) fn delete(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    text::flags(&mut reader, &["low_priority", "quick", "ignore", "from"]);
    let tables = reader.take_until(&["where", "order", "limit", "returning"]);
    changed(rule, tables, None, reader)
}

/// An UPDATE, or without `set` a DELETE. `rest` begins with WHERE, if there is one.
fn changed(rule: &Rule<'_>, tables: Reader<'_>, set: Option<Reader<'_>>, rest: Reader<'_>) -> Planned {
    let verb = if set.is_some() { "update" } else { "delete from" };
    let Some(table) = tables.clone().name().filter(|_| tables.rest.len() == 1) else {
        let because = "several tables at once cannot be gone through in batches";
        return Ok(whole(rule, verb, tables, because, row_writes::revert(rule, false)));
    };
    if rest.find(&["limit"]).is_some() || rest.is_word("order") {
        return Err(Refused::Limit);
    }
    let found = rule.found(&table)?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, verb, &rule.statement.sql));
    }
    let assigned: Vec<String> = set.into_iter().flat_map(Reader::items).filter_map(assigned).collect();
    let is_new = |column: &String| rule.catalog.is_column_created_here(&table, column);
    let revert = row_writes::revert(rule, set.is_some() && assigned.iter().all(is_new));
    let has_variable = plain_words(Engine::Mysql, &rule.statement.sql).iter().any(|word| word.starts_with('@'));
    if found.batch_key().is_ok() && has_variable {
        return Ok(whole(rule, verb, tables, "a variable goes from row to row", revert));
    }
    let write = set.map_or(RowWrite::Delete, |set| RowWrite::Set(set.text()));
    match batchable::whole_because(rule, &found, &assigned) {
        Some(because) => Ok(whole(rule, verb, tables, &because, revert)),
        None => row_writes::in_batches(&found, write, rest.after("where").map(Reader::text), revert),
    }
}

/// The column that an assignment sets.
fn assigned(mut item: Reader<'_>) -> Option<String> {
    let first = item.name();
    if item.symbol(".") { item.name() } else { first }
}

/// In one transaction.
fn whole(rule: &Rule<'_>, verb: &str, tables: Reader<'_>, because: &str, revert: Option<Action>) -> Drafts {
    let names = tables.rest.iter().map(|token| &token.value);
    let names: BTreeSet<&String> = names.filter(|name| rule.has_table(name)).collect();
    let shown = if names.is_empty() { tables.text() } else { joined(&names, ", ", ToString::to_string) };
    let step =
        Draft::new(format!("{verb} {shown}"), Phase::Backfill, together(rule.statement.sql.clone()), revert);
    let rows = names.iter().filter_map(|table| rule.catalog.rows(table)).max();
    let why = format!("It runs at once, and its rows stay locked until it is through: {because}.");
    let step = step.holds_all(&names, ROWS).role(Role::RowWrite).scans(rows).why(why);
    anywhere(vec![step]).with_hazard(hazard!(LocksAllRows(because)))
}

/// Only of a table that this change made and that counts no rows. TRUNCATE cannot be repeated after a crash, DELETE can.
pub(crate) fn truncate(rule: &Rule<'_>, mut reader: Reader<'_>) -> Option<Drafts> {
    reader.word("table");
    let found = rule.found(&table_name(&mut reader).ok()?).ok().filter(|found| found.is_new)?;
    let counts = found.table.columns.iter().any(|column| Attributes::of(column).auto_increment);
    (!counts).then(|| row_writes::at_once(&found, "truncate", &format!("DELETE FROM {}", found.sql())))
}
