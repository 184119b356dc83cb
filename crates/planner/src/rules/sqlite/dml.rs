//! INSERT, UPDATE and DELETE.

use crate::draft::{Draft, Drafts, Role, together};
use crate::name::{joined, quote};
use crate::rules::batchable::{self, RowClauses};
use crate::rules::rule::{Planned, on};
use crate::rules::sqlite::cascade;
use crate::rules::sqlite::dialect::{RuleContext, TableInfo};
use crate::rules::sqlite::table::copy::whole_key;
use crate::rules::sqlite::touched::touched;
use crate::rules::strategy::row_writes;
use crate::script::Directive;
use crate::wording::Hazard;
use lockstep_core::step::{Phase, RowWrite};
use lockstep_sql::sqlite::dml::{Delete, Insert, Source, Update, Write, WriteRows};

/// In batches where they do the same, and else as written.
pub(crate) fn plan(rule: &RuleContext<'_>, WriteRows { table, has_query, action, .. }: WriteRows) -> Planned {
    let found = &rule.table(&table)?;
    let planned = |verb, simple: Option<Drafts>| simple.unwrap_or_else(|| whole(rule, found, verb, has_query));
    let drafts = match action {
        Write::Insert(insert) => {
            let with_revert = insert.and_then(|insert| insert_with_revert(rule, found, insert));
            let is_in_use = |table: &String| !rule.catalog.is_created_here(table);
            let misses_writes = has_query && touched(rule.catalog, &rule.statement.sql).iter().any(is_in_use);
            planned("insert into", with_revert).with_hazards(misses_writes.then_some(Hazard::InsertMissesWrites))
        }
        Write::Update(update) => {
            // A second run on the same row must not give something else.
            let is_repeatable =
                |update: &Update| !update.reads_own_columns && is_row_by_row(rule, found, clauses(update));
            // Only batches can run without triggers. A conversion replaces NULLs, so it can be repeated.
            let must_be_silent = rule.statement.only_converts && !found.table.triggers.is_empty();
            let can_be_silent = !found.is_new && !has_query && found.batch_key().is_ok();
            let update = update.filter(|update| (must_be_silent && can_be_silent) || is_repeatable(update));
            planned("update", update.map(|update| update_in_batches(rule, found, update)).transpose()?)
        }
        Write::Delete(delete) => {
            // Of a statement with more than a WHERE, any row may be deleted.
            let condition = delete.as_ref().and_then(|delete| delete.condition.as_deref()).unwrap_or("1");
            let (cascade, checks) =
                if found.is_new { Default::default() } else { cascade::of(rule, found, condition) };
            // The cascades of one batch could change what the query of the next one finds.
            let delete = delete.filter(|_| cascade.is_none() || !has_query);
            let delete = delete.filter(|delete| {
                is_row_by_row(rule, found, RowClauses::of_delete(&[], delete.condition.as_deref()))
            });
            let mut drafts =
                planned("delete from", delete.map(|delete| delete_in_batches(rule, found, delete)).transpose()?);
            drafts.steps[0].require(checks);
            Drafts { cascade, ..drafts }
        }
    };
    // The table that it writes stays the first.
    let others = touched(rule.catalog, &rule.statement.sql).into_iter().filter(|table| *table != found.name);
    Ok(drafts.touching(others))
}

fn update_in_batches(rule: &RuleContext<'_>, found: &TableInfo, update: Update) -> Planned {
    let Update { columns, assignments, condition, .. } = update;
    let is_new = |column: &String| rule.catalog.is_column_created_here(&found.name, &column.to_ascii_lowercase());
    let is_traceless = columns.iter().all(is_new) && !rule.statement.says(&Directive::Irreversible);
    let (write, revert) = (RowWrite::Set(assignments), row_writes::revert(rule, is_traceless));
    let mut drafts = row_writes::in_batches(found, write, condition, revert)?;
    drafts.steps[0].require(whole_key(found));
    Ok(drafts.with_hazard(Hazard::BatchesMissWrites))
}

fn delete_in_batches(rule: &RuleContext<'_>, found: &TableInfo, Delete { condition }: Delete) -> Planned {
    let mut drafts = row_writes::in_batches(found, RowWrite::Delete, condition, row_writes::revert(rule, false))?;
    drafts.steps[0].require(whole_key(found));
    Ok(drafts)
}

fn clauses(Update { columns, assignments, condition, .. }: &Update) -> RowClauses<'_> {
    RowClauses { assigned: columns, assignments, sources: &[], condition: condition.as_deref() }
}

/// True when batches are needed and do the same.
fn is_row_by_row(rule: &RuleContext<'_>, found: &TableInfo, clauses: RowClauses<'_>) -> bool {
    !found.is_new && found.batch_key().is_ok() && batchable::whole_because(rule, found, clauses).is_none()
}

/// The statement as written, in one transaction.
fn whole(rule: &RuleContext<'_>, found: &TableInfo, verb: &str, has_query: bool) -> Drafts {
    let (name, sql) = (format!("{verb} {found}"), rule.statement.sql.clone());
    if found.is_new {
        let mut step = Draft::traceless(name, Phase::Expand, together(sql));
        step.impact.scans = has_query;
        return on(found, vec![step.why("The table is new: a rollback drops it with its rows.")]);
    }
    let step = found
        .ddl(name, Phase::Backfill, sql, rule.statement.directed_revert())
        .role(Role::RowWrite)
        .scans(found.rows);
    on(found, vec![step.why("The statement cannot run in batches, so it blocks writes until it commits.")])
}

/// Literal rows, which a revert deletes by their key. `None`: they need no revert, or no key finds them.
fn insert_with_revert(rule: &RuleContext<'_>, found: &TableInfo, insert: Insert) -> Option<Drafts> {
    let is_directed = rule.statement.directed_revert().is_some() || rule.statement.says(&Directive::Irreversible);
    if found.is_new || is_directed {
        return None;
    }
    let revert = delete_by_key(found, insert)?;
    let step = found.ddl(format!("insert into {found}"), Phase::Backfill, rule.statement.sql.clone(), revert);
    Some(on(found, vec![step.why("The statement inserts a few rows, which a rollback deletes by key.")]))
}

/// The statement that deletes the rows of `(columns) VALUES ...` again. `(a, b) IN ((1, 2))` would need SQLite 3.39.
fn delete_by_key(found: &TableInfo, Insert { columns, source }: Insert) -> Option<String> {
    let Source::Values(rows) = source else { return None };
    let keys = row_writes::Keys::of(found, &found.batch_key().ok()?, Some(columns?), &rows)?;
    let equals = |(column, value): (&String, &String)| format!("{} = {value}", quote(column));
    let of_row = |row| format!("({})", joined(keys.columns.iter().zip(row), " AND ", equals));
    Some(format!("DELETE FROM {} WHERE {}", found.sql(), joined(&keys.rows, " OR ", of_row)))
}
