//! INSERT, UPDATE, DELETE: over a table in use, in batches.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, Drafts, Role, together};
use crate::name::{backquote, joined};
use crate::rules::batchable;
use crate::rules::dialect::Dialect;
use crate::rules::mysql::dialect::{Found, Mysql, Rule, table_name};
use crate::rules::mysql::lock::ROWS;
use crate::rules::mysql::schema;
use crate::rules::mysql::text::{self, Kind, Reader};
use crate::rules::rule::{Planned, anywhere};
use crate::rules::strategy::row_writes;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{Hazard, hazard};
use lockstep_core::step::{Action, Phase, RowWrite};

pub(crate) fn insert(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    let replaces = reader.word("replace");
    let ignores = ["low_priority", "delayed", "high_priority", "ignore"].iter().fold(false, |ignores, word| {
        let given = reader.word(word);
        ignores || (given && *word == "ignore")
    });
    reader.word("into");
    let table = table_name(&mut reader)?;
    let columns = columns(&mut reader);
    let rows = rows(&reader);
    let reads_tables = reader.find(&["select"]).is_some() || reader.text().to_lowercase().contains("select ");
    let may_meet_others = replaces || ignores || reader.find(&["duplicate"]).is_some();
    let found = rule.assumed(table);
    let key = schema::primary_key(&found.table).filter(|_| !may_meet_others);
    let keys = key.zip(rows.as_ref()).and_then(|(key, rows)| row_writes::Keys::of(&found, key, columns, rows));
    let drafts = row_writes::insert(
        rule,
        &found,
        rule.statement.sql.clone(),
        rows.map_or(0, |rows| rows.len()),
        keys,
        cascades(rule, &found.name),
    );
    Ok(drafts.with_hazards(reads_tables.then_some(Hazard::LongTransaction)))
}

fn cascades(rule: &Rule<'_>, parent: &str) -> Vec<row_writes::Cascade> {
    let list = |columns: &[String]| joined(columns, ", ", |column| backquote(column));
    let mut cascades = Vec::new();
    for (table, known) in &rule.catalog.schema.tables {
        for (_, key) in
            schema::foreign_keys(known).iter().filter(|(_, key)| key.target == parent && key.on_delete.is_some())
        {
            let (columns, parent_columns) = (list(&key.columns), list(&key.target_columns));
            cascades.push(row_writes::Cascade { table: backquote(table), columns, parent_columns });
        }
    }
    cascades
}

fn columns(reader: &mut Reader<'_>) -> Option<Vec<String>> {
    let before = *reader;
    let named =
        |group: Reader<'_>| group.items().into_iter().map(|mut item| item.name()).collect::<Option<Vec<_>>>();
    let columns = reader.group().filter(|group| !group.is_word("select")).and_then(named);
    if columns.is_none() {
        *reader = before;
    }
    columns
}

/// The rows of VALUES, each as the texts of its values; `None` for anything else.
fn rows(reader: &Reader<'_>) -> Option<row_writes::Rows> {
    let mut reader = *reader;
    if !reader.word("values") && !reader.word("value") {
        return None;
    }
    let mut rows = Vec::new();
    while let Some(group) = reader.group() {
        rows.push(group.items().iter().map(literal).collect());
        if !reader.symbol(",") {
            return reader.is_empty().then_some(rows);
        }
    }
    None
}

/// A value that is stored as written. For 0 the server may put in the next number.
fn literal(item: &Reader<'_>) -> Option<String> {
    let [one] = item.rest else { return None };
    (matches!(one.kind, Kind::Text | Kind::Number) && one.value != "0").then(|| one.value.clone())
}

pub(crate) fn update(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    reader.word("low_priority");
    reader.word("ignore");
    let set_at = reader.find(&["set"]).ok_or(Unreadable)?;
    let tables = reader.take(set_at);
    reader.skip();
    let Some(table) = alone(tables) else {
        return Ok(whole(rule, "update", &tables, SEVERAL, row_writes::revert(rule, false)));
    };
    let end = reader.find(&["where", "order", "limit"]).unwrap_or(reader.rest.len());
    let set = reader.take(end).text().to_owned();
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
        .why(&format!("It runs at once, and its rows stay locked until it is through: {because}."));
    anywhere(vec![step]).with_hazard(hazard!(LocksAllRows(because)))
}

/// Why the statement cannot be cut into batches of rows; `assigned` is empty for a DELETE.
fn whole_because(rule: &Rule<'_>, found: &Found, assigned: &[String]) -> Option<String> {
    if found.batch_key().is_ok() && Mysql::words(&rule.statement.sql).iter().any(|word| word.starts_with('@')) {
        return Some("a variable goes from row to row".to_owned());
    }
    batchable::whole_because(rule, found, assigned)
}

/// The only table of a statement; several cannot be gone through in batches of rows.
fn alone(mut reader: Reader<'_>) -> Option<String> {
    reader.name().filter(|_| reader.is_empty())
}

fn condition(reader: &mut Reader<'_>) -> Result<Option<String>, Refused> {
    if reader.find(&["limit"]).is_some() || (reader.is_word("order") && !reader.is_empty()) {
        return Err(Refused::Limit);
    }
    let is_given = reader.word("where");
    Ok(is_given.then(|| reader.text().to_owned()))
}

/// The columns that are set.
fn assigned(set: &str) -> Vec<String> {
    let tokens = text::tokens(set);
    let column = |mut item: Reader<'_>| {
        let first = item.name();
        if item.symbol(".") { item.name() } else { first }
    };
    Reader::over(set, &tokens).items().into_iter().filter_map(column).collect()
}

pub(crate) fn delete(rule: &mut Rule<'_>, mut reader: Reader<'_>) -> Planned {
    for word in ["low_priority", "quick", "ignore"] {
        reader.word(word);
    }
    let is_plain = reader.word("from");
    let end = reader.find(&["where", "order", "limit", "returning"]).unwrap_or(reader.rest.len());
    let tables = reader.take(end);
    match alone(tables).filter(|_| is_plain) {
        Some(table) => changed(rule, &tables, &table, None, reader),
        None => Ok(whole(rule, "delete from", &tables, SEVERAL, row_writes::revert(rule, false))),
    }
}

/// Only of a table that this change made and that counts no rows. TRUNCATE cannot be repeated after a crash, DELETE can.
pub(crate) fn truncate(rule: &Rule<'_>, mut reader: Reader<'_>) -> Option<Drafts> {
    if !reader.word("truncate") {
        return None;
    }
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
    set: Option<String>,
    mut rest: Reader<'_>,
) -> Planned {
    let (condition, found) = (condition(&mut rest)?, rule.found(table)?);
    let verb = if set.is_some() { "update" } else { "delete from" };
    if found.is_new {
        return Ok(row_writes::at_once(&found, verb, &rule.statement.sql));
    }
    let assigned = set.as_deref().map(assigned).unwrap_or_default();
    let is_new = |column: &String| rule.catalog.is_column_created_here(table, column);
    let revert = row_writes::revert(rule, set.is_some() && assigned.iter().all(is_new));
    match whole_because(rule, &found, &assigned) {
        Some(because) => Ok(whole(rule, verb, tables, &because, revert)),
        None => row_writes::in_batches(&found, set.map_or(RowWrite::Delete, RowWrite::Set), condition, revert),
    }
}
