//! INSERT, UPDATE, DELETE: over a table in use, in batches.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, Drafts, Role, together};
use crate::fold::mysql::schema;
use crate::name::joined;
use crate::rules::batchable::{self, RowClauses};
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::ROWS;
use crate::rules::rule::{Planned, anywhere};
use crate::rules::strategy::row_writes;
use crate::wording::{Hazard, Refused, hazard, statements};
use lockstep_core::step::{Action, Phase, RowWrite};
use lockstep_sql::mysql::dml::{Insert, RowChange, Tables};
use lockstep_sql::mysql::key::ForeignKey;
use lockstep_sql::mysql::text::{quote, quoted_list};
use std::collections::BTreeSet;

pub(crate) fn insert(rule: &RuleContext<'_>, insert: Insert) -> Drafts {
    let Insert { table, columns, rows, ignores_duplicates, replaces, has_query, .. } = insert;
    let found = rule.assumed(table);
    // A revert by key would delete rows that existed before.
    let key = schema::primary_key(&found.table).filter(|_| !ignores_duplicates && !replaces);
    let keys = key.zip(rows.as_ref()).and_then(|(key, rows)| row_writes::Keys::of(&found, key, columns, rows));
    let (sql, count) = (rule.statement.sql.clone(), rows.map_or(0, |rows| rows.len()));
    let drafts = row_writes::insert(rule, &found, sql, count, keys, cascades(rule, &found));
    drafts.with_hazards(has_query.then_some(Hazard::LongTransaction))
}

/// The foreign keys through which a revert could reach the applications' rows.
fn cascades(rule: &RuleContext<'_>, parent: &TableInfo) -> Vec<row_writes::Cascade> {
    if parent.is_new {
        return Vec::new();
    }
    let cascade = |(table, key): (String, ForeignKey)| {
        let (columns, parent_columns) = (quoted_list(&key.columns), quoted_list(&key.target_columns));
        key.on_delete.map(|_| row_writes::Cascade { table: quote(&table), columns, parent_columns })
    };
    schema::foreign_keys_to(rule.catalog, &parent.name).filter_map(cascade).collect()
}

/// An UPDATE or DELETE: in batches where they do the same.
pub(crate) fn change_rows(rule: &RuleContext<'_>, change: RowChange) -> Planned {
    let RowChange { tables, assignments, condition, ignores_errors, has_order, has_limit, has_variable } = change;
    let verb = if assignments.is_some() { "update" } else { "delete from" };
    let Tables::One(table) = &tables else {
        let because = "a multi-table statement cannot run in batches";
        return Ok(whole(rule, verb, &tables, because, row_writes::revert(rule, false)));
    };
    if has_limit {
        return Err(Refused::RowLimit);
    }
    let found = rule.found(table)?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, verb, &rule.statement.sql));
    }

    let assigned = assignments.as_ref().map_or(&[][..], |set| &set.columns);
    let is_new = |name: &String| {
        found.column(name).is_ok_and(|column| rule.catalog.is_column_created_here(table, &column.name))
    };
    let revert = row_writes::revert(rule, assignments.is_some() && assigned.iter().all(is_new));
    let unbatched_because = if found.batch_key().is_err() {
        // `in_batches` refuses such a table.
        None
    } else if has_variable {
        Some("a variable carries a value from row to row".to_owned())
    } else if has_order {
        Some("batches follow the key, not ORDER BY".to_owned())
    } else if ignores_errors {
        Some("a batch would fail on a row that IGNORE skips".to_owned())
    } else {
        let assignments = assignments.as_ref().map_or("", |set| &set.text);
        let clauses = RowClauses { assigned, assignments, sources: &[], condition: condition.as_deref() };
        batchable::whole_because(rule, &found, clauses)
    };
    if let Some(because) = unbatched_because {
        return Ok(whole(rule, verb, &tables, &because, revert));
    }
    let write = assignments.map_or(RowWrite::Delete, |set| RowWrite::Set(set.text));
    row_writes::in_batches(&found, write, condition, revert)
}

/// In one transaction.
fn whole(rule: &RuleContext<'_>, verb: &str, tables: &Tables, because: &str, revert: Option<Action>) -> Drafts {
    let (names, written) = match tables {
        Tables::One(name) => (std::slice::from_ref(name), name),
        Tables::Other { names, text } => (&names[..], text),
    };
    let names: BTreeSet<&String> = names.iter().filter(|name| rule.has_table(name)).collect();
    let shown = if names.is_empty() { written.clone() } else { joined(&names, ", ", ToString::to_string) };
    let step =
        Draft::new(format!("{verb} {shown}"), Phase::Backfill, together(rule.statement.sql.clone()), revert);
    let rows = names.iter().filter_map(|table| rule.catalog.rows(table)).max();
    let why =
        format!("The statement runs in one transaction, and its rows stay locked until it commits: {because}.");
    let step = step.holds_all(&names, ROWS).role(Role::RowWrite).scans(rows).why(why);
    anywhere(vec![step]).touching(&names).with_hazard(hazard!(LocksAllRows { because }))
}

/// Only of a table that this change made and that counts no rows. TRUNCATE cannot be repeated after a crash, DELETE can.
pub(crate) fn truncate(rule: &RuleContext<'_>, table: &str) -> Option<Drafts> {
    let found = rule.found(table).ok().filter(|found| found.is_new)?;
    let counts = found.table.columns.iter().any(|column| Attributes::of(column).auto_increment);
    (!counts).then(|| row_writes::at_once(&found, "truncate", &format!("DELETE FROM {}", found.sql())))
}

/// TRUNCATE of a table in use.
pub(crate) fn truncate_refusal() -> Refused {
    statements::refusal(statements::MYSQL, |head| head == "TRUNCATE").unwrap_or(Refused::Unreadable)
}
