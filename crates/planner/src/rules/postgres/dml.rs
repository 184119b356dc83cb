//! INSERT, UPDATE, DELETE, TRUNCATE and queries. A table in use is updated and deleted from in batches.

use crate::rules::batchable;
use crate::rules::postgres::constraint::foreign_key::{self, ForeignKey, IncomingKey};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{dialect, procedural, volatility};
use sqlparser::ast::UpdateTableFromKind::{AfterSet, BeforeSet};
use sqlparser::ast::{
    Assignment, AssignmentTarget, Delete, FromTable, Function, Insert, SelectItem, SetExpr, TableFactor,
    TableObject, TableWithJoins, Update, Value,
};

/// INSERT, UPDATE and DELETE.
pub(crate) fn write(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    words.one_of(&["INTO", "FROM ONLY", "FROM", "ONLY"]);
    if let Some(table) = words.full_name().ok().filter(|table| table.may_be_system() && rule.lacks_table(table)) {
        return Err(refusal!(WritesCatalog(table.name)));
    }
    match syntax::tree(rule.statement)? {
        Some(Ast::Insert(parsed)) => insert(rule, &parsed),
        Some(Ast::Update(parsed)) => update(rule, &parsed),
        Some(Ast::Delete(parsed)) => delete(rule, &parsed),
        _ => Err(Unreadable),
    }
}

fn insert(rule: &mut Rule<'_>, insert: &Insert) -> Planned {
    let TableObject::TableName(written) = &insert.table else { return Err(Unreadable) };
    let found = rule.assumed(Name::of(written)?);
    let sql = Insert { table: TableObject::TableName(found.name.object()), ..insert.clone() }.to_string();
    let Some(SetExpr::Values(values)) = insert.source.as_ref().map(|source| &*source.body) else {
        return Ok(row_writes::insert(rule, &found, sql, 0, None, Vec::new()).with_hazard(Hazard::LongTransaction));
    };
    let literal = |value: &Expr| matches!(value, Expr::Value(_)).then(|| value.to_string());
    let rows = values.rows.iter().map(|row| row.iter().map(literal).collect()).collect();
    let columns = insert.columns.iter().filter_map(|column| name::parts(column).pop());
    let columns = (!insert.columns.is_empty()).then(|| columns.collect());
    // With ON CONFLICT a row that was there before would be taken away too.
    let key = dialect::primary_key(&found.table).filter(|_| insert.on.is_none());
    let keys = key.and_then(|(_, key)| row_writes::Keys::of(&found, &key.columns, columns, &rows));
    Ok(row_writes::insert(rule, &found, sql, values.rows.len(), keys, cascades(rule, &found.name)))
}

fn cascades(rule: &Rule<'_>, parent: &Name) -> Vec<row_writes::Cascade> {
    let cascade = |IncomingKey { of, constraint, .. }| {
        let parent_columns = ForeignKey::of(&constraint).filter(ForeignKey::follows_deletes)?.columns.to_owned();
        Some(row_writes::Cascade { table: of.sql(), columns: q_list(&constraint.columns), parent_columns })
    };
    foreign_key::pointing_at(rule.catalog, parent, |_| true).into_iter().filter_map(cascade).collect()
}

/// Rows that are written in one transaction, at most.
const ROWS_AT_ONCE_MAX: u64 = 1_000;

/// The statement as written, where the table is known to be small.
fn as_it_stands(rule: &Rule<'_>, found: &Found, verb: &str, revert: Option<Action>) -> Option<Drafts> {
    let rows = found.rows.filter(|rows| *rows <= ROWS_AT_ONCE_MAX)?;
    let step = found.dml(format!("{verb} {found}"), Phase::Backfill, together(rule.sql()));
    let why = "The table is small: its rows are written in one short transaction.";
    let step = step.reverted_by(revert).goes_through(found.rows).why(why);
    Some(on(found, vec![step]).with_hazard(hazard!(SmallTable(rows))))
}

/// A table whose rows are changed.
struct Target {
    name: Name,
    alias: Option<Ident>,
}

impl Target {
    /// `None` when it is more than a table.
    fn of(table: &TableWithJoins) -> Option<Self> {
        let TableFactor::Table { name, alias, args: None, .. } = &table.relation else { return None };
        let alias = alias.as_ref().map(|alias| alias.name.clone());
        table.joins.is_empty().then_some(Self { name: Name::of(name).ok()?, alias })
    }

    /// Which rows are meant, where each can also be named by its alias and is looked at beside other tables.
    fn condition(&self, others: &[String], condition: Option<&str>) -> Option<String> {
        let sources = self.sources(others);
        if sources.is_empty() || (condition.is_none() && others.is_empty()) {
            return condition.map(str::to_owned);
        }
        Some(format!("EXISTS (SELECT FROM {sources}{})", clause("WHERE", condition)))
    }

    /// What a subquery reads: the row under its alias, since a batch names the table itself, and the other tables.
    fn sources(&self, others: &[String]) -> String {
        let row = |alias| format!("(SELECT {}.*) AS {}", q(&self.name.name), q(&name::meant(alias)));
        joined(self.alias.iter().map(row).chain(others.iter().cloned()), ", ", String::from)
    }
}

fn update(rule: &mut Rule<'_>, update: &Update) -> Planned {
    let target =
        Target::of(&update.table).ok_or_else(|| refusal!(MoreThanTable(update.table, "UPDATE", "FROM")))?;
    let found = rule.found(target.name.clone())?;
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
    let from = update.from.iter().flat_map(|(AfterSet(tables) | BeforeSet(tables))| tables);
    let others: Vec<String> = from.map(ToString::to_string).collect();
    let sources = target.sources(&others);
    if sources.is_empty() {
        return Some((joined(&update.assignments, ", ", ToString::to_string), condition));
    }
    let is_default =
        |value: &Expr| matches!(value, Expr::Identifier(ident) if ident.value.eq_ignore_ascii_case("default"));
    let plain = |Assignment { target, value }: &Assignment| match target {
        AssignmentTarget::ColumnName(name) if !is_default(value) => {
            Some((name.to_string(), typed(found, name, value)))
        }
        _ => None,
    };
    let (columns, values): (Vec<_>, Vec<_>) = update.assignments.iter().map(plain).collect::<Option<_>>()?;
    let (columns, values, filter) = (columns.join(", "), values.join(", "), clause("WHERE", condition.as_ref()));
    // Of several rows that match, any one gives the values, as it does on the server.
    let set = format!("({columns}) = (SELECT {values} FROM {sources}{filter} LIMIT 1)");
    Some((set, target.condition(&others, condition.as_deref())))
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

fn delete(rule: &mut Rule<'_>, delete: &Delete) -> Planned {
    let (FromTable::WithFromKeyword(tables) | FromTable::WithoutKeyword(tables)) = &delete.from;
    let [table] = tables.as_slice() else { return Err(Unreadable) };
    let target = Target::of(table).ok_or_else(|| refusal!(MoreThanTable(table, "DELETE FROM", "USING")))?;
    let found = rule.found(target.name.clone())?;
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
        let step = found.dml(format!("delete from {found}"), Phase::Backfill, together(rule.sql()));
        let step = step.reverted_by(revert).scans(found.rows).why(format!("It runs at once: {because}."));
        return Ok(on(&found, vec![step]).with_hazard(hazard!(LocksAllRows(because))));
    }
    let others: Vec<String> = delete.using.iter().flatten().map(ToString::to_string).collect();
    let condition = delete.selection.as_ref().map(ToString::to_string);
    row_writes::in_batches(&found, RowWrite::Delete, target.condition(&others, condition.as_deref()), revert)
}

/// Tables that this change made may be emptied; nobody else's rows go with theirs.
pub(crate) fn truncate(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    words.word("TABLE");
    words.word("ONLY");
    let found = rule.found(words.full_name()?).ok().filter(|found| found.is_new).ok_or(Unreadable)?;
    words.one_of(&["RESTART IDENTITY", "CONTINUE IDENTITY"]);
    words.expect_end().map(|()| row_writes::at_once(&found, "truncate", &rule.statement.sql))
}

/// SELECT and WITH.
pub(crate) fn query(rule: &mut Rule<'_>, _: Reader<'_>) -> Planned {
    let Some(Ast::Query(query)) = rule.statement.parsed() else { return procedural::query(rule) };
    // Behind WITH, an UPDATE or DELETE runs only where its table is small.
    let small = |table: Option<&TableWithJoins>, verb| {
        let found = rule.assumed(table.and_then(Target::of).ok_or(Unreadable)?.name);
        as_it_stands(rule, &found, verb, row_writes::revert(rule, false)).ok_or(Unreadable)
    };
    let is_setval = |function: &Function| name::parts(&function.name).pop().is_some_and(|name| name == "setval");
    match &*query.body {
        SetExpr::Select(select)
            if query.with.is_none() && select.from.is_empty() && select.selection.is_none() =>
        {
            match select.projection.as_slice() {
                [SelectItem::UnnamedExpr(Expr::Value(_))] => Ok(nothing_at_all(Hazard::ChangesNothing)),
                [SelectItem::UnnamedExpr(Expr::Function(call))] if is_setval(call) => Ok(counted(rule, call)),
                _ => procedural::query(rule),
            }
        }
        SetExpr::Insert(Ast::Insert(Insert { table: TableObject::TableName(table), .. })) => {
            // Its other parts may write elsewhere: emptying a new table would not revert it.
            let found = Found::unknown(Name::of(table)?);
            let steps = row_writes::insert(rule, &found, rule.sql(), 0, None, Vec::new()).steps;
            Ok(anywhere(steps).with_hazard(Hazard::LongTransaction))
        }
        SetExpr::Update(Ast::Update(update)) => small(Some(&update.table), "update"),
        SetExpr::Delete(Ast::Delete(Delete { from: FromTable::WithFromKeyword(tables), .. })) => {
            small(tables.first(), "delete from")
        }
        _ => procedural::query(rule),
    }
}

/// `setval`: where a sequence stands is no part of the schema, and no number that was given is given back.
fn counted(rule: &Rule<'_>, setval: &Function) -> Drafts {
    let shown = match volatility::arguments(setval).first() {
        Some(Expr::Value(plain)) => plain.value.clone().into_string().unwrap_or_else(|| plain.to_string()),
        other => other.map(ToString::to_string).unwrap_or_default(),
    };
    let step = Draft::traceless(format!("set {shown}"), Phase::Backfill, together(rule.sql()))
        .why("The numbers that come are counted from here on.");
    anywhere(vec![step]).with_hazard(hazard!(RollbackKeepsSequence(shown)))
}
