//! UPDATE: over a table in use, in batches.

use crate::draft::switch;
use crate::name::{self, joined};
use crate::rules::batchable;
use crate::rules::postgres::dialect::{Found, Rule};
use crate::rules::postgres::dml::{Target, as_it_stands, filter};
use crate::rules::rule::Planned;
use crate::rules::strategy::row_writes;
use crate::wording::{Refused, refusal};
use lockstep_core::step::{Phase, RowWrite};
use sqlparser::ast::{Assignment, AssignmentTarget, Expr, ObjectName, Update, UpdateTableFromKind, Value};

pub(crate) fn plan(rule: &mut Rule<'_>, update: &Update) -> Planned {
    let target = Target::of(&update.table).ok_or_else(|| refusal!(UpdateOfJoin(update.table)))?;
    let found = rule.found_named(target.name.clone())?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, "update", &rule.statement.sql));
    }
    let columns: Vec<String> = update.assignments.iter().flat_map(assigned).collect();
    let is_of_the_change =
        columns.iter().all(|column| rule.catalog.is_column_created_here(&found.name.key(), column));
    let revert = row_writes::revert(rule, is_of_the_change);
    let because = batchable::whole_because(rule, &found, &columns);
    let mut drafts = match in_batches(&target, &found, update).filter(|_| because.is_none()) {
        Some((set, only_where)) => row_writes::in_batches(&found, RowWrite::Set(set), only_where, revert)?,
        None => as_it_stands(rule, &found, "update", revert).ok_or_else(|| in_no_batches(&found, because))?,
    };
    if is_of_the_change {
        let shown: Vec<String> = columns.iter().map(|column| found.shown(column)).collect();
        let told = switch(Phase::SwitchWrites, format!("write {}", shown.join(", ")))
            .why("Rows that are written without it from here on would stay as they are.");
        drafts.steps.insert(0, told);
    }
    Ok(drafts)
}

fn in_no_batches(found: &Found, because: Option<String>) -> Refused {
    match (found.batch_key(), because) {
        (Err(refusal), _) => refusal,
        (Ok(_), Some(because)) => refusal!(UpdateNotRowByRow(because)),
        (Ok(_), None) => Refused::UpdateNotBatchable,
    }
}

/// The columns that are set.
fn assigned(assignment: &Assignment) -> Vec<String> {
    let names = match &assignment.target {
        AssignmentTarget::ColumnName(name) => std::slice::from_ref(name),
        AssignmentTarget::Tuple(names) => names,
    };
    names.iter().filter_map(|name| name::parts(name).into_iter().next()).collect()
}

/// What batches set, and in which rows; `None` when it cannot be done so.
fn in_batches(target: &Target, found: &Found, update: &Update) -> Option<(String, Option<String>)> {
    found.batch_key().ok().filter(|_| update.returning.is_none())?;
    let condition = update.selection.as_ref().map(ToString::to_string);
    let others = match &update.from {
        None => Vec::new(),
        Some(UpdateTableFromKind::AfterSet(tables) | UpdateTableFromKind::BeforeSet(tables)) => {
            tables.iter().map(ToString::to_string).collect()
        }
    };
    let sources: Vec<String> = target.under_alias().into_iter().chain(others.iter().cloned()).collect();
    if sources.is_empty() {
        return Some((joined(&update.assignments, ", ", ToString::to_string), condition));
    }
    let condition = condition.as_deref();
    Some((from_others(found, update, &sources, condition)?, target.condition(&others, condition)))
}

/// What is set, when it comes from other tables: of several rows that match, any one gives the values, as the server has it.
fn from_others(found: &Found, update: &Update, sources: &[String], condition: Option<&str>) -> Option<String> {
    let is_default =
        |value: &Expr| matches!(value, Expr::Identifier(ident) if ident.value.eq_ignore_ascii_case("default"));
    let mut columns = Vec::new();
    let mut values = Vec::new();
    for assignment in &update.assignments {
        match &assignment.target {
            AssignmentTarget::ColumnName(name) if !is_default(&assignment.value) => {
                columns.push(name.to_string());
                values.push(typed(found, name, &assignment.value));
            }
            _ => return None,
        }
    }
    Some(format!(
        "({}) = (SELECT {} FROM {}{} LIMIT 1)",
        columns.join(", "),
        values.join(", "),
        sources.join(", "),
        filter(condition)
    ))
}

/// A value as a query gives it: there a plain text would be of type text, whatever column it is for.
fn typed(found: &Found, column: &ObjectName, value: &Expr) -> String {
    let is_plain =
        matches!(value, Expr::Value(plain) if matches!(plain.value, Value::SingleQuotedString(_) | Value::Null));
    let known = name::parts(column).pop().and_then(|column| found.column(&column).ok());
    match known.filter(|_| is_plain) {
        // Without its length, which is looked at when the value is assigned.
        Some(known) if known.data_type.starts_with("character") => format!("({value}::text)"),
        Some(known) => format!("({value}::{})", known.data_type),
        None => format!("({value})"),
    }
}
