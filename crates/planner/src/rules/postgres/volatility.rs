//! Whether a default is the same for all rows of a statement: then the server computes it once and notes it in its catalog.

use crate::name::is_listed;
use crate::rules::postgres::syntax;
use sqlparser::ast::{Expr, Function, FunctionArg, FunctionArgExpr, FunctionArguments};

/// Functions that are stable or immutable, and usual in defaults. What is not here counts as volatile.
const STABLE: &str = "current_database current_date current_schema current_setting current_time current_timestamp \
    current_user json_build_array json_build_object jsonb_build_array jsonb_build_object localtime localtimestamp lower \
    make_interval now session_user statement_timestamp timezone transaction_timestamp upper user";

/// True when the expression is known to give the same value for every row.
pub(crate) fn is_stable(expression: &Expr) -> bool {
    match expression {
        Expr::Value(_) | Expr::TypedString(_) => true,
        Expr::Identifier(ident) => is_listed(STABLE, &ident.value.to_lowercase()),
        Expr::Nested(inner) | Expr::UnaryOp { expr: inner, .. } | Expr::Cast { expr: inner, .. } => {
            is_stable(inner)
        }
        Expr::AtTimeZone { timestamp, time_zone } => is_stable(timestamp) && is_stable(time_zone),
        Expr::BinaryOp { left, right, .. } => is_stable(left) && is_stable(right),
        Expr::Interval(interval) => is_stable(&interval.value),
        Expr::Array(array) => array.elem.iter().all(is_stable),
        Expr::Function(function) => {
            let name = function.name.to_string().to_lowercase();
            let are_stable = match &function.args {
                FunctionArguments::List(list) => {
                    arguments(function).into_iter().filter(|one| is_stable(one)).count() == list.args.len()
                }
                other => *other == FunctionArguments::None,
            };
            is_listed(STABLE, name.trim_start_matches("pg_catalog.")) && are_stable
        }
        _ => false,
    }
}

/// The arguments that are given by position.
pub(crate) fn arguments(function: &Function) -> Vec<&Expr> {
    let FunctionArguments::List(list) = &function.args else { return Vec::new() };
    let positional = list.args.iter().filter_map(|argument| match argument {
        FunctionArg::Unnamed(FunctionArgExpr::Expr(expression)) => Some(expression),
        _ => None,
    });
    positional.collect()
}

/// True when a default as the server prints it is the same for all rows of a statement.
pub(crate) fn has_stable_value(default: Option<&str>) -> bool {
    default.is_none_or(|default| syntax::expression(default).is_some_and(|parsed| is_stable(&parsed)))
}

/// True when a column and its shadow can both have the default. It is then evaluated for every INSERT, so it must never fail.
pub(crate) fn can_be_on_both(default: Option<&str>) -> bool {
    has_stable_value(default) && !default.is_some_and(|default| default.contains("current_setting("))
}
