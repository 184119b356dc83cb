//! Adds a column with its last type at once, if it holds only NULL until it gets that type.

use super::net_effect::{is_plain_definition, may_use_column};
use super::{replaced, single_action};
use crate::catalog::Catalog;
use crate::fold::postgres::types;
use crate::name::quote;
use crate::rules::postgres::column::alter_type;
use crate::script::ScriptStatement;
use lockstep_sql::postgres::{BaseType, ColumnChange, ColumnDefinition, DataType, TableAction};

/// The statements, without the type changes that an ADD COLUMN has taken over.
pub(super) fn merged(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut merged: Vec<ScriptStatement> = Vec::new();
    for statement in statements {
        match merge_into(&statement, &merged, catalog) {
            Some((at, add)) => merged[at] = add,
            None => merged.push(statement),
        }
    }
    merged
}

/// The position of the ADD COLUMN, and that statement with the new type.
fn merge_into(
    retype: &ScriptStatement,
    earlier: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, ScriptStatement)> {
    let (table, TableAction::AlterColumn { column, change: ColumnChange::SetType { data_type, using } }) =
        single_action(retype)?
    else {
        return None;
    };
    let at =
        earlier.iter().rposition(|other| !is_plain_definition(other) || may_use_column(other, &table, column))?;
    let (other, TableAction::AddColumn { column: added, if_not_exists: false, .. }) = single_action(&earlier[at])?
    else {
        return None;
    };

    let stays_null =
        using.as_ref().is_none_or(|using| alter_type::is_cast(column, using)) && is_built_in(data_type);
    if other != table || added.name != *column || !is_bare(added) || !stays_null {
        return None;
    }
    let add = table.alter(format!("ADD COLUMN {} {}", quote(column), types::printed(catalog, data_type)));
    Some((at, replaced(&earlier[at], &add)?))
}

/// True for a name and a type, with nothing behind them.
fn is_bare(column: &ColumnDefinition) -> bool {
    matches!(
        column,
        ColumnDefinition { collation: None, not_null: false, default: None, generated: None, identity: None, .. }
    ) && column.storage.is_empty()
        && column.constraints.is_empty()
        && column.data_type.as_ref().is_some_and(is_built_in)
}

/// A domain may have a default.
fn is_built_in(data_type: &DataType) -> bool {
    matches!(data_type.base, BaseType::BuiltIn(_))
}
