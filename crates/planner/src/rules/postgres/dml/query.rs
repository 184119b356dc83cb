//! Queries, and what is written behind WITH.

use crate::draft::{Draft, Drafts, together};
use crate::name;
use crate::rules::postgres::dialect::{Found, Rule};
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::{dml, refused};
use crate::rules::rule::{Planned, anywhere, nothing_at_all};
use crate::rules::strategy::row_writes;
use crate::wording::{Hazard, hazard};
use lockstep_core::step::Phase;
use sqlparser::ast::{
    Expr, FunctionArg, FunctionArgExpr, FunctionArguments, Query, SelectItem, SetExpr, Statement, TableObject,
    Value,
};

pub(crate) fn plan(rule: &mut Rule<'_>, query: &Query) -> Planned {
    let refused = || refused::without_rule(rule);
    match &*query.body {
        SetExpr::Select(select)
            if query.with.is_none() && select.from.is_empty() && select.selection.is_none() =>
        {
            let [SelectItem::UnnamedExpr(only)] = select.projection.as_slice() else { return refused() };
            match only {
                Expr::Value(_) => Ok(nothing_at_all(Hazard::ChangesNothing)),
                Expr::Function(function)
                    if name::parts(&function.name).last().is_some_and(|name| name == "setval") =>
                {
                    Ok(counted(rule, &function.args))
                }
                _ => refused(),
            }
        }
        SetExpr::Insert(Statement::Insert(insert)) => {
            let TableObject::TableName(table) = &insert.table else { return refused() };
            // Its other parts may write elsewhere: emptying a new table would not revert it.
            let found = Found::unknown(Name::of(table)?);
            Ok(anywhere(row_writes::insert(rule, &found, rule.statement.sql.clone(), 0, None, Vec::new()).steps)
                .with_hazard(Hazard::LongTransaction))
        }
        SetExpr::Update(Statement::Update(update)) => {
            small(rule, dml::Target::of(&update.table), "update").map_or_else(refused, Ok)
        }
        SetExpr::Delete(Statement::Delete(delete)) => {
            let (sqlparser::ast::FromTable::WithFromKeyword(tables)
            | sqlparser::ast::FromTable::WithoutKeyword(tables)) = &delete.from;
            small(rule, tables.first().and_then(dml::Target::of), "delete from").map_or_else(refused, Ok)
        }
        _ => refused(),
    }
}

/// One statement with parts of its own, where its table is small.
fn small(rule: &Rule<'_>, target: Option<dml::Target>, verb: &str) -> Option<Drafts> {
    dml::as_it_stands(rule, &rule.assumed(target?.name), verb, row_writes::revert(rule, false))
}

/// `setval`: where a sequence stands is no part of the schema, and no number that was given is given back.
fn counted(rule: &Rule<'_>, arguments: &FunctionArguments) -> Drafts {
    let FunctionArguments::List(list) = arguments else { return Drafts::default() };
    let first = list.args.first();
    let shown = match first {
        Some(FunctionArg::Unnamed(FunctionArgExpr::Expr(Expr::Value(value)))) => match &value.value {
            Value::SingleQuotedString(name) => name.clone(),
            other => other.to_string(),
        },
        Some(other) => other.to_string(),
        None => String::new(),
    };
    let step = Draft::traceless(format!("set {shown}"), Phase::Backfill, together(rule.statement.sql.clone()))
        .why("The numbers that come are counted from here on.");
    anywhere(vec![step]).with_hazard(hazard!(RollbackKeepsSequence(shown)))
}
