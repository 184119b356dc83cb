//! Whether a default is the same for all rows of a statement: then the server computes it once and notes it in its catalog.

use crate::fold::postgres::syntax;
use crate::name::is_listed;
use lockstep_sql::postgres::{Expression, ExpressionKind};

/// Functions that are stable or immutable, and usual in defaults. What is not here counts as volatile.
const STABLE: &str = "current_database current_date current_schema current_setting current_time current_timestamp \
    current_user json_build_array json_build_object jsonb_build_array jsonb_build_object localtime localtimestamp lower \
    make_interval now session_user statement_timestamp timezone transaction_timestamp upper user";

/// True when the expression is known to give the same value for every row.
pub(crate) fn is_stable(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Literal(_) => true,
        ExpressionKind::Name(keyword) => is_listed(STABLE, keyword),
        ExpressionKind::Parenthesized(operand)
        | ExpressionKind::Prefix { operand, .. }
        | ExpressionKind::Cast { operand, .. } => is_stable(operand),
        ExpressionKind::AtTimeZone { moment, zone } => is_stable(moment) && is_stable(zone),
        ExpressionKind::Binary { left, right, .. } => is_stable(left) && is_stable(right),
        ExpressionKind::Array(elements) => elements.iter().all(is_stable),
        ExpressionKind::Call { function, arguments } => {
            function.may_be_built_in() && is_listed(STABLE, &function.name) && arguments.iter().all(is_stable)
        }
        _ => false,
    }
}

/// True when a default as the server prints it is the same for all rows of a statement.
pub(crate) fn has_stable_value(default: Option<&str>) -> bool {
    default.is_none_or(|default| syntax::expression(default).is_some_and(|parsed| is_stable(&parsed)))
}

/// True for a literal, with any casts and sign.
pub(crate) fn is_constant(sql: &str) -> bool {
    fn is_literal(expression: &Expression) -> bool {
        match &expression.kind {
            ExpressionKind::Literal(_) => true,
            ExpressionKind::Parenthesized(operand)
            | ExpressionKind::Prefix { operand, .. }
            | ExpressionKind::Cast { operand, .. } => is_literal(operand),
            _ => false,
        }
    }
    syntax::expression(sql).is_some_and(|parsed| is_literal(&parsed))
}

/// True when a column and its shadow can both have the default. It is then evaluated for every INSERT, so it must never fail.
pub(crate) fn can_be_on_both(default: Option<&str>) -> bool {
    has_stable_value(default) && !default.is_some_and(|default| default.contains("current_setting("))
}
