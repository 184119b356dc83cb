//! DELETE: over a table in use, in batches.

use crate::draft::together;
use crate::rules::batchable;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::dml::{Target, as_it_stands};
use crate::rules::postgres::refused;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::row_writes;
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::step::{Phase, RowWrite};
use sqlparser::ast::{Delete, FromTable, Truncate};

pub(crate) fn plan(rule: &mut Rule<'_>, delete: &Delete) -> Planned {
    let (FromTable::WithFromKeyword(tables) | FromTable::WithoutKeyword(tables)) = &delete.from;
    let [table] = tables.as_slice() else { return refused::without_rule(rule) };
    let target = Target::of(table).ok_or_else(|| refusal!(DeleteFromJoin(table)))?;
    let found = rule.found_named(target.name.clone())?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, "delete from", &rule.statement.sql));
    }
    let revert = row_writes::revert(rule, false);
    let returning = delete.returning.as_ref().map(|_| Refused::Returning);
    if let Some(refusal) = found.batch_key().err().or(returning) {
        return as_it_stands(rule, &found, "delete from", revert).ok_or(refusal);
    }
    if let Some(because) = batchable::whole_because(rule, &found, &[]) {
        // In one transaction: only rows that go are locked.
        let step =
            found.dml(format!("delete from {found}"), Phase::Backfill, together(rule.statement.sql.clone()));
        let step = step.reverted_by(revert).scans(found.rows).why(&format!("It runs at once: {because}."));
        return Ok(on(&found, vec![step]).with_hazard(hazard!(LocksDeletedRows(because))));
    }
    let others: Vec<String> = delete.using.iter().flatten().map(ToString::to_string).collect();
    let condition = delete.selection.as_ref().map(ToString::to_string);
    row_writes::in_batches(&found, RowWrite::Delete, target.condition(&others, condition.as_deref()), revert)
}

/// Tables that this change made may be emptied; nobody else's rows go with theirs.
pub(crate) fn truncate(rule: &Rule<'_>, truncate: &Truncate) -> Planned {
    if let [table] = truncate.table_names.as_slice()
        && let Ok(found) = rule.found(&table.name)
        && found.is_new
        && truncate.cascade.is_none()
    {
        return Ok(row_writes::at_once(&found, "truncate", &rule.statement.sql));
    }
    refused::without_rule(rule)
}
