//! INSERT, UPDATE, DELETE, TRUNCATE and queries. A table in use is updated and deleted from in batches.

use crate::draft::{Drafts, together};
use crate::fold::postgres::foreign_key::ForeignKey;
use crate::fold::postgres::lookup::{children, primary_key};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::{clause, lex};
use crate::name::{joined, quote, quoted_list};
use crate::rules::batchable::{self, RowClauses};
use crate::rules::postgres::column::derived::{self, Repetition};
use crate::rules::postgres::column::order;
use crate::rules::postgres::constraint::foreign_key::{self, IncomingKey};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::{computed_update, procedural, set_sequence};
use crate::rules::rule::{Planned, anywhere, nothing_at_all, on};
use crate::rules::strategy::row_writes;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{Hazard, Notice, hazard, refusal};
use lockstep_core::step::{Action, Phase, RowWrite};
use lockstep_sql::postgres::{
    Assignment, Delete, Expression, ExpressionKind, Insert, Literal, QualifiedName, Query, TargetTable, Update,
    quote_if_needed,
};

/// The table that a statement writes, unless it may be one of the server's catalog.
fn written_table(rule: &RuleContext<'_>, written: &QualifiedName) -> Result<Name, Refused> {
    let table = Name::of(written);
    if table.may_be_system() && rule.lacks_table(&table) {
        Err(refusal!(WritesCatalog { name: table.name }))
    } else {
        Ok(table)
    }
}

pub(crate) fn insert(rule: &mut RuleContext<'_>, insert: &Insert) -> Planned {
    let found = rule.assumed(written_table(rule, &insert.table)?);
    if insert.columns.is_none() && rule.catalog.reordered.contains(&found.name.key()) {
        return Err(refusal!(OrderChanged { table: found }));
    }
    order::check_statement(rule)?;
    let Some(rows) = &insert.rows else {
        return Ok(row_writes::insert(rule, &found, insert.sql.clone(), 0, None, Vec::new())
            .with_hazard(Hazard::LongTransaction));
    };

    let literal = |value: &Expression| matches!(value.kind, ExpressionKind::Literal(_)).then(|| value.to_string());
    let literals = rows.iter().map(|row| row.iter().map(literal).collect()).collect();
    // Otherwise a revert by these keys could delete a row that was there before.
    let key = primary_key(&found.table).filter(|_| !insert.may_differ);
    let keys =
        key.and_then(|(_, key)| row_writes::Keys::of(&found, &key.columns, insert.columns.clone(), &literals));
    Ok(row_writes::insert(rule, &found, insert.sql.clone(), rows.len(), keys, cascades(rule, &found)))
}

/// The foreign keys through which a revert could reach the applications' rows.
fn cascades(rule: &RuleContext<'_>, parent: &TableInfo) -> Vec<row_writes::Cascade> {
    if parent.is_new {
        return Vec::new();
    }
    let cascade = |IncomingKey { of, constraint, .. }| {
        let parent_columns = ForeignKey::of(&constraint).filter(ForeignKey::follows_deletes)?.columns.to_owned();
        Some(row_writes::Cascade { table: of.sql(), columns: quoted_list(&constraint.columns), parent_columns })
    };
    foreign_key::pointing_at(rule.catalog, &parent.name, |_| true).into_iter().filter_map(cascade).collect()
}

/// Rows that are written in one transaction, at most.
const ROWS_AT_ONCE_MAX: u64 = 1_000;

/// The statement as written, where the table is known to be small.
fn as_it_stands(rule: &RuleContext<'_>, found: &TableInfo, verb: &str, revert: Option<Action>) -> Option<Drafts> {
    let rows = found.rows.filter(|rows| *rows <= ROWS_AT_ONCE_MAX)?;
    let step = found.dml(format!("{verb} {found}"), Phase::Backfill, together(rule.sql()));
    let why = "The table is small, so its rows are written in one short transaction.";
    let step = step.reverted_by(revert).goes_through(found.rows).why(why);
    Some(on(found, vec![step]).with_hazard(hazard!(SmallTable { rows })))
}

/// The statement as written, on a table of any size. Only the rows that it writes are locked.
fn in_one_transaction(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    verb: &str,
    revert: Option<Action>,
    because: &str,
) -> Drafts {
    let step = found.dml(format!("{verb} {found}"), Phase::Backfill, together(rule.sql()));
    let step = step
        .reverted_by(revert)
        .scans(found.rows)
        .why(format!("The statement runs in one transaction: {because}."));
    on(found, vec![step]).with_hazard(hazard!(LocksAllRows { because }))
}

/// Which rows are meant, where each can also be named by its alias and is looked at beside other tables.
fn batch_condition(table: &TargetTable, others: &[String], condition: Option<&Expression>) -> Option<String> {
    let sources = sources(table, others);
    if sources.is_empty() || (condition.is_none() && others.is_empty()) {
        return condition.map(ToString::to_string);
    }
    Some(format!("EXISTS (SELECT FROM {sources}{})", clause("WHERE", condition)))
}

/// What a subquery reads: the row under its alias, since a batch names the table itself, and the other tables.
fn sources(table: &TargetTable, others: &[String]) -> String {
    let row = |alias: &String| format!("(SELECT {}.*) AS {}", quote(&table.name.name), quote(alias));
    joined(table.alias.iter().map(row).chain(others.iter().cloned()), ", ", String::from)
}

/// Why a statement with ONLY must run at once.
fn only_because(rule: &RuleContext<'_>, found: &TableInfo, table: &TargetTable) -> Option<String> {
    (table.is_only && !children(rule.catalog, &found.name.key()).is_empty()).then(|| {
        "it specifies ONLY, and batches would also reach the rows of partitions and child tables".to_owned()
    })
}

pub(crate) fn update(rule: &mut RuleContext<'_>, update: &Update) -> Planned {
    let found = rule.found(written_table(rule, &update.table.name)?)?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, "update", &rule.statement.sql));
    }
    let columns = update.columns();
    let is_of_the_change =
        columns.iter().all(|column| rule.catalog.is_column_created_here(&found.name.key(), column));
    let revert = row_writes::revert(rule, is_of_the_change);
    let (assignments, condition) = (assignments(update), update.condition.as_ref().map(ToString::to_string));
    let clauses = RowClauses {
        assigned: &columns,
        assignments: &assignments,
        sources: &update.from,
        condition: condition.as_deref(),
    };
    let because = only_because(rule, &found, &update.table)
        .or_else(|| batchable::written_at_once_because(rule, &found, clauses));
    let (drafts, repetition) = match in_batches(&found, update).filter(|_| because.is_none()) {
        Some(batches) => update_in_batches(rule, &found, update, clauses, batches, revert)?,
        None => {
            let small = as_it_stands(rule, &found, "update", revert);
            (small.ok_or_else(|| in_no_batches(&found, because))?, Repetition::default())
        }
    };
    Ok(if is_of_the_change { derived::keep_filled(rule, &found, update, repetition, drafts) } else { drafts })
}

/// `set` and `only_where` are the statement for one row. It is computed once instead where that would be wrong or slow.
fn update_in_batches(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    update: &Update,
    clauses: RowClauses<'_>,
    (set, only_where): (String, Option<String>),
    revert: Option<Action>,
) -> Result<(Drafts, Repetition), Refused> {
    let row_by_row = row_writes::in_batches(found, RowWrite::Set(set), only_where, revert.clone())?;
    let reads_own_table = batchable::reads_own_table(found, clauses);
    // For a later row, a window function would give a number that another row has.
    let has_window = reads_own_table && lex(&rule.statement.sql).iter().any(|token| token.is_word("over"));
    let repetition = Repetition {
        batches: match &row_by_row.steps[0].step.forward {
            Action::Backfill(batches) if !has_window => Some(batches.clone()),
            _ => None,
        },
        value: single_value(found, update).filter(|_| !reads_own_table),
    };

    // A client's write makes a computed value stale, and its row is skipped. `SET n = n + ...` must not skip a row.
    let is_relative =
        |(_, value): &(String, String)| clauses.assigned.iter().any(|column| reads(update, value, column));
    let drafts = match values(found, update) {
        Some(values) if reads_own_table => computed_update::plan(found, update, &values, revert)?,
        Some(values)
            if computed_update::has_slow_join(rule.catalog, update) && !values.iter().any(is_relative) =>
        {
            computed_update::plan(found, update, &values, revert)?
        }
        None if reads_own_table => {
            in_one_transaction(rule, found, "update", revert, "it reads other rows of its table")
        }
        _ => row_by_row,
    };
    Ok((drafts, repetition))
}

/// True when an expression may read this column of the updated row, and not its namesake in another table.
fn reads(update: &Update, expression: &str, column: &str) -> bool {
    let (tokens, row) = (lex(expression), update.table.alias.as_ref().unwrap_or(&update.table.name.name));
    (0..tokens.len()).filter(|at| tokens[*at].names(column)).any(|at| match &tokens[..at] {
        [.., table, dot] if dot.is_symbol(".") => table.names(row),
        _ => true,
    })
}

/// Each assigned column with its value. `None` if an assignment has several columns, sets a part of one, or says DEFAULT.
fn values(found: &TableInfo, update: &Update) -> Option<Vec<(String, String)>> {
    let of = |assignment: &Assignment| {
        let column = assignment.columns.first()?;
        Some((column.clone(), typed(found, column, assignment.value.as_ref()?)))
    };
    update.assignments.iter().map(of).collect()
}

/// What the statement's only column gets, as an expression over its row.
fn single_value(found: &TableInfo, update: &Update) -> Option<String> {
    let [Assignment { columns, value: Some(value), .. }] = &update.assignments[..] else { return None };
    let (value, sources) = (typed(found, columns.first()?, value), sources(&update.table, &update.from));
    let filter = clause("WHERE", update.condition.as_ref());
    Some(if sources.is_empty() { value } else { format!("(SELECT {value} FROM {sources}{filter} LIMIT 1)") })
}

/// What follows SET, as written.
fn assignments(update: &Update) -> String {
    joined(&update.assignments, ", ", |assignment| assignment.sql.clone())
}

fn in_no_batches(found: &TableInfo, because: Option<String>) -> Refused {
    match (found.batch_key(), because) {
        (Err(refusal), _) => refusal,
        (Ok(_), Some(because)) => refusal!(UpdateNotRowByRow { because }),
        (Ok(_), None) => Refused::UpdateNotBatchable,
    }
}

/// What batches set, and in which rows; `None` when it cannot be done so.
fn in_batches(found: &TableInfo, update: &Update) -> Option<(String, Option<String>)> {
    found.batch_key().ok().filter(|_| update.returning.is_none())?;
    let only_where = batch_condition(&update.table, &update.from, update.condition.as_ref());
    let sources = sources(&update.table, &update.from);
    if sources.is_empty() {
        return Some((assignments(update), only_where));
    }

    let values = values(found, update)?;
    let columns = joined(&values, ", ", |(column, _)| quote_if_needed(column));
    let (values, filter) =
        (joined(&values, ", ", |(_, value)| value.clone()), clause("WHERE", update.condition.as_ref()));
    // Of several rows that match, any one gives the values, as it does on the server.
    Some((format!("({columns}) = (SELECT {values} FROM {sources}{filter} LIMIT 1)"), only_where))
}

/// A value as a query gives it: there a plain text would be of type text, whatever column it is for.
fn typed(found: &TableInfo, column: &str, value: &Expression) -> String {
    let is_plain = matches!(value.kind, ExpressionKind::Literal(Literal::String(_) | Literal::Null));
    match found.column(column).ok().filter(|_| is_plain) {
        // Without its length, which is looked at when the value is assigned.
        Some(known) if known.data_type.starts_with("character") => {
            format!("({value}::text{})", if known.data_type.ends_with("[]") { "[]" } else { "" })
        }
        Some(known) => format!("({value}::{})", known.data_type),
        None => format!("({value})"),
    }
}

pub(crate) fn delete(rule: &mut RuleContext<'_>, delete: &Delete) -> Planned {
    let found = rule.found(written_table(rule, &delete.table.name)?)?;
    if found.is_new {
        return Ok(row_writes::at_once(&found, "delete from", &rule.statement.sql));
    }
    let revert = row_writes::revert(rule, false);
    let returning = delete.returning.as_ref().map(|_| Refused::Returning);
    if let Some(refusal) = found.batch_key().err().or(returning) {
        return as_it_stands(rule, &found, "delete from", revert).ok_or(refusal);
    }
    let condition = delete.condition.as_ref().map(ToString::to_string);
    let clauses = RowClauses::of_delete(&delete.using, condition.as_deref());
    let because = only_because(rule, &found, &delete.table);
    if let Some(because) = because.or_else(|| batchable::whole_because(rule, &found, clauses)) {
        return Ok(in_one_transaction(rule, &found, "delete from", revert, &because));
    }
    let only_where = batch_condition(&delete.table, &delete.using, delete.condition.as_ref());
    row_writes::in_batches(&found, RowWrite::Delete, only_where, revert)
}

/// Tables that this change made may be emptied; nobody else's rows go with theirs.
pub(crate) fn truncate(rule: &mut RuleContext<'_>, tables: &[QualifiedName], cascade: bool) -> Planned {
    let ([table], false) = (tables, cascade) else { return Err(Unreadable) };
    let found = rule.found(Name::of(table)).ok().filter(|found| found.is_new).ok_or(Unreadable)?;
    Ok(row_writes::at_once(&found, "truncate", &rule.statement.sql))
}

/// SELECT and WITH.
pub(crate) fn query(rule: &mut RuleContext<'_>, query: &Query) -> Planned {
    let at_once = |table: &QualifiedName, verb| {
        let (found, revert) = (rule.assumed(written_table(rule, table)?), row_writes::revert(rule, false));
        let small = as_it_stands(rule, &found, verb, revert.clone());
        Ok(small.unwrap_or_else(|| {
            in_one_transaction(rule, &found, verb, revert, "every batch would run its WITH clause again")
        }))
    };
    match query {
        Query::Value(Expression { kind: ExpressionKind::Literal(_), .. }) => {
            Ok(nothing_at_all(Notice::ChangesNothing))
        }
        Query::Value(_) | Query::Select => set_sequence::plan(rule).map_or_else(|| procedural::query(rule), Ok),
        Query::Insert(query) => {
            // Its other parts may write elsewhere: emptying a new table would not revert it.
            let found = TableInfo::unknown(Name::of(&query.table));
            let steps = row_writes::insert(rule, &found, rule.sql(), 0, None, Vec::new()).steps;
            Ok(anywhere(steps).with_hazard(Hazard::LongTransaction))
        }
        Query::Update(query) => at_once(&query.table, "update"),
        Query::Delete(query) => at_once(&query.table, "delete from"),
        Query::Other => Err(Unreadable),
    }
}
