//! Merges neighbouring statements that fill one new column, so that a trigger can repeat them for the old release's rows.

use super::{alter_table, replaced};
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references::mentions;
use crate::fold::postgres::syntax::{clause, lex, tests_for_null};
use crate::fold::postgres::types;
use crate::name::quote;
use crate::rules::postgres::computed_update::has_slow_join;
use crate::script::{Directive, ScriptStatement};
use lockstep_sql::postgres::{self as sql, Assignment, ExpressionKind, TableAction};
use lockstep_sql::token::Token;

/// An UPDATE that sets one column.
struct Fill<'a> {
    table: Name,
    alias: Option<&'a str>,
    column: &'a str,
    value: String,
    condition: Option<String>,
}

/// The statements, with each merged UPDATE in the place of its first part.
pub(super) fn merged(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut merged: Vec<ScriptStatement> = Vec::new();
    for statement in statements {
        let fill = Fill::of(&statement, catalog).filter(Fill::is_of_own_row);
        match fill.and_then(|fill| fill.merged_with_last(&merged, catalog)).zip(merged.last_mut()) {
            Some((both, last)) => *last = both,
            None => merged.push(statement),
        }
    }
    merged
}

impl<'a> Fill<'a> {
    fn of(statement: &'a ScriptStatement, catalog: &Catalog) -> Option<Self> {
        let sql::Statement::Update(update) = statement.parsed()? else { return None };
        let [Assignment { columns, value: Some(value), .. }] = &update.assignments[..] else { return None };
        let is_plain = !has_slow_join(catalog, update)
            && !update.table.is_only
            && update.returning.is_none()
            && statement.directives.is_empty()
            && !matches!(value.kind, ExpressionKind::Default)
            && !lex(&statement.sql).iter().any(|token| token.is_word("over") || token.names("nextval"));
        let rows = format!("FROM {}{}", update.from.join(", "), clause("WHERE", update.condition.as_ref()));
        let (value, condition) = match update.from.is_empty() {
            true => (value.to_string(), update.condition.as_ref().map(ToString::to_string)),
            false => (format!("(SELECT {value} {rows} LIMIT 1)"), Some(format!("EXISTS (SELECT {rows})"))),
        };
        let (table, alias) = (Name::of(&update.table.name), update.table.alias.as_deref());
        is_plain.then_some(Self { table, alias, column: columns.first()?, value, condition })
    }

    fn has_token(&self, is_meant: impl Fn(&Token) -> bool) -> bool {
        [&self.value].into_iter().chain(&self.condition).any(|sql| lex(sql).iter().any(&is_meant))
    }

    /// A query could read what an earlier UPDATE has written into other rows.
    fn is_of_own_row(&self) -> bool {
        !self.has_token(|token| token.is_word("select"))
    }

    /// The statement that does both this and the last of the earlier ones, if that fills the same column.
    fn merged_with_last(&self, earlier: &[ScriptStatement], catalog: &Catalog) -> Option<ScriptStatement> {
        // A trigger would fire once instead of twice.
        let creates_trigger =
            earlier.iter().any(|statement| matches!(statement.parsed(), Some(sql::Statement::CreateTrigger(_))));
        catalog
            .schema
            .tables
            .get(&self.table.key())
            .filter(|table| table.triggers.is_empty() && !creates_trigger)?;
        let (last, data_type) = (earlier.last()?, self.type_of_new_column(earlier, catalog)?);
        match Fill::of(last, catalog) {
            Some(first) => replaced(last, &self.after_update(&first, &data_type)?),
            None => self.after_directive(last, &data_type),
        }
    }

    fn after_update(&self, first: &Fill<'_>, data_type: &str) -> Option<String> {
        let needs_other_name = match self.alias {
            Some(_) => self.alias != first.alias,
            None => first.alias.is_some() && self.has_token(|token| token.names(&self.table.name)),
        };
        if first.table != self.table || first.column != self.column || needs_other_name {
            return None;
        }
        let column = quote(self.column);
        let value = self.value_after(&first.value_or(data_type, &column), data_type)?;
        let conditions = first.condition.as_ref().zip(self.condition.as_ref());
        let either = conditions.map(|(one, other)| format!("({one}) OR ({other})"));
        let alias = clause("AS", first.alias.map(quote));
        Some(format!("UPDATE {}{alias} SET {column} = {value}{}", self.table.sql(), clause("WHERE", either)))
    }

    /// `adding` adds the column as a required one, whose `backfill` directive then gives the last values at once.
    fn after_directive(&self, adding: &ScriptStatement, data_type: &str) -> Option<ScriptStatement> {
        let [TableAction::AddColumn { column, .. }] = self.actions_of(adding) else { return None };
        let [Directive::Backfill { column: named, expression }] = &adding.directives[..] else { return None };
        if column.name != self.column || !column.not_null || column.default.is_some() || self.alias.is_some() {
            return None;
        }
        let expression = self.value_after(&format!("({expression})::{data_type}"), data_type)?;
        let directives = vec![Directive::Backfill { column: named.clone(), expression }];
        Some(ScriptStatement { directives, ..adding.clone() })
    }

    /// The column's value after this statement, if it was `before`.
    fn value_after(&self, before: &str, data_type: &str) -> Option<String> {
        match &self.condition {
            _ if mentions(&self.value, self.column) => None,
            Some(condition) if tests_for_null(condition, self.column) => {
                Some(format!("COALESCE({before}, ({})::{data_type})", self.value))
            }
            Some(condition) if mentions(condition, self.column) => None,
            _ => Some(self.value_or(data_type, before)),
        }
    }

    fn value_or(&self, data_type: &str, otherwise: &str) -> String {
        let value = format!("({})::{data_type}", self.value);
        self.condition
            .as_ref()
            .map_or(value.clone(), |condition| format!("CASE WHEN {condition} THEN {value} ELSE {otherwise} END"))
    }

    fn actions_of<'s>(&self, statement: &'s ScriptStatement) -> &'s [TableAction] {
        alter_table(statement)
            .filter(|alter| Name::of(&alter.table) == self.table)
            .map_or(&[], |alter| &alter.actions)
    }

    /// Text has no length here: a cast would cut a value that the assignment rejects.
    fn type_of_new_column(&self, earlier: &[ScriptStatement], catalog: &Catalog) -> Option<String> {
        let mut naming = earlier
            .iter()
            .filter(|statement| mentions(&statement.sql, self.column))
            .map(|statement| self.actions_of(statement));
        let [TableAction::AddColumn { column, if_not_exists: false, .. }] =
            naming.rfind(|actions| !actions.is_empty())?
        else {
            return None;
        };
        let data_type = types::printed(
            catalog,
            column.data_type.as_ref().filter(|one| column.name == self.column && !types::is_serial(one))?,
        );
        let brackets = if data_type.ends_with("[]") { "[]" } else { "" };
        Some(if data_type.starts_with("character") { format!("text{brackets}") } else { data_type })
    }
}
