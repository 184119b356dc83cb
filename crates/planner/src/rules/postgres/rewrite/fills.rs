//! Merges the UPDATEs of one new column, so that a trigger can repeat them for the old release's rows.

use super::{alter_table, replaced};
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references::mentions;
use crate::fold::postgres::syntax::{clause, lex, tests_for_null};
use crate::fold::postgres::types;
use crate::name::quote;
use crate::rules::postgres::computed_update::has_slow_join;
use crate::script::ScriptStatement;
use lockstep_core::schema::Table;
use lockstep_sql::postgres::{self as sql, Assignment, ColumnChange, ExpressionKind, ObjectKind, TableAction};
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
        match Fill::of(&statement, catalog)
            .filter(Fill::is_of_own_row)
            .and_then(|fill| fill.merge_into(&merged, catalog))
        {
            Some((at, both)) => merged[at] = both,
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

    /// The position of an earlier UPDATE of the same column, and the statement that does both.
    fn merge_into(&self, earlier: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, ScriptStatement)> {
        // A trigger would fire once instead of twice.
        let creates_trigger =
            earlier.iter().any(|statement| matches!(statement.parsed(), Some(sql::Statement::CreateTrigger(_))));
        let table = catalog
            .schema
            .tables
            .get(&self.table.key())
            .filter(|table| table.triggers.is_empty() && !creates_trigger)?;
        let at = earlier.iter().rposition(|statement| !self.can_precede(statement, table))?;
        let first = Fill::of(&earlier[at], catalog)
            .filter(|first| first.table == self.table && first.column == self.column)?;
        let needs_other_name = match self.alias {
            Some(_) => self.alias != first.alias,
            None => first.alias.is_some() && self.has_token(|token| token.names(&self.table.name)),
        };
        if needs_other_name {
            return None;
        }
        let (data_type, column) = (self.type_of_new_column(&earlier[..at], catalog)?, quote(self.column));

        let before = first.value_or(&data_type, &column);
        let value = match &self.condition {
            _ if mentions(&self.value, self.column) => return None,
            Some(condition) if tests_for_null(condition, self.column) => {
                format!("COALESCE({before}, ({})::{data_type})", self.value)
            }
            Some(condition) if mentions(condition, self.column) => return None,
            _ => self.value_or(&data_type, &before),
        };
        let either =
            first.condition.zip(self.condition.as_ref()).map(|(one, other)| format!("({one}) OR ({other})"));
        let alias = clause("AS", first.alias.map(quote));
        let both = format!("UPDATE {}{alias} SET {column} = {value}{}", self.table.sql(), clause("WHERE", either));
        Some((at, replaced(&earlier[at], &both)?))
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

    /// True for a statement that changes nothing which this one reads. `table` is its table before the upgrade.
    fn can_precede(&self, statement: &ScriptStatement, table: &Table) -> bool {
        let is_harmless = |action: &TableAction| match action {
            TableAction::DropColumn { .. } => true,
            // It is older than the column.
            TableAction::DropConstraint { name, .. } => table.constraints.contains_key(name),
            TableAction::AlterColumn { change, .. } => {
                matches!(change, ColumnChange::SetDefault(_) | ColumnChange::SetNotNull)
            }
            _ => false,
        };
        is_plain_definition(statement) && self.actions_of(statement).iter().all(is_harmless)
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

/// True for DDL that runs no code, and after which tables have the names that they had.
fn is_plain_definition(statement: &ScriptStatement) -> bool {
    let moves = |action: &TableAction| matches!(action, TableAction::Rename(_) | TableAction::SetSchema(_));
    let is_plain = match statement.parsed() {
        Some(sql::Statement::AlterTable(alter)) => !alter.actions.iter().any(moves),
        Some(sql::Statement::DropObjects(drop)) => {
            drop.kind == ObjectKind::Index || (drop.kind == ObjectKind::Type && !drop.cascade)
        }
        Some(sql::Statement::CreateObject(create)) => {
            matches!(create.definition, sql::Definition::Enum(_)) && !create.or_replace
        }
        Some(sql::Statement::CreateTable(_) | sql::Statement::CreateIndex(_)) => true,
        _ => false,
    };
    is_plain && statement.directives.is_empty()
}
