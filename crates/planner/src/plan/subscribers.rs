//! The SQL for PostgreSQL's logical subscribers that are no nodes. It keeps their replication going, and leaves out indexes and new constraints.

use super::Explained;
use crate::catalog::Catalog;
use crate::fold::postgres::types::printed as printed_type;
use crate::name::{is_helper, quote};
use crate::wording::Hazard;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::Action;
use lockstep_core::{Engine, Step};
use lockstep_sql::postgres::{
    ColumnChange, Expression, ExpressionKind, ObjectChange, ObjectKind, Statement, TableAction, parse,
};
use lockstep_sql::token::{Token, tokens};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The statements that such a subscriber runs, for the tables that it receives.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubscriberSql {
    /// Before the first step.
    pub before: Vec<String>,
    /// Once it has received the rows up to the last step, which includes housekeeping.
    pub after: Vec<String>,
    /// The tables whose change no order of statements can follow. The subscriber must copy them again.
    pub to_copy: BTreeSet<String>,
}

impl SubscriberSql {
    /// `None` if subscribers have nothing to do.
    pub(crate) fn of(steps: &[Step], written: &[Explained], old: &Catalog, new: &Catalog) -> Option<Self> {
        let mut sql = Self::default();
        for step in steps {
            if let Action::Statements { statements, .. } = &step.forward {
                statements.iter().for_each(|statement| sql.add_step_statement(statement, old, new));
            }
        }
        written.iter().for_each(|statement| sql.add_written(statement, old));

        let names = BTreeSet::from_iter(written.iter().flat_map(|statement| &statement.tables));
        for name in names.into_iter().filter(|name| !is_helper(name)) {
            let [before, after] = [old, new].map(|catalog| catalog.schema.tables.get(name));
            match (before, after) {
                (Some(before), Some(after)) => sql.alter_table(name, before, after),
                (None, Some(after)) => sql.create_table(name, after),
                (Some(_), None) => sql.after.push(format!("DROP TABLE IF EXISTS {name}")),
                (None, None) => {}
            }
        }
        written.iter().for_each(|statement| sql.copy_renamed(statement, old, new));
        (sql != Self::default()).then_some(sql)
    }

    /// Types and labels, and the defaults that existing rows get without a write.
    fn add_step_statement(&mut self, sql: &str, old: &Catalog, new: &Catalog) {
        use ObjectKind::{Domain, Extension, Schema, Type};
        match parse(sql) {
            Ok(Statement::CreateObject(create))
                if matches!(create.object.kind, Domain | Extension | Schema | Type) =>
            {
                self.before.extend((!is_helper(&create.object.name.name)).then(|| sql.to_owned()));
            }
            Ok(Statement::AlterObject(alter)) if matches!(alter.change, ObjectChange::AddValue { .. }) => {
                self.before.push(sql.to_owned());
            }
            Ok(Statement::AlterTable(alter)) if old.schema.tables.contains_key(&alter.table.printed()) => {
                for action in &alter.actions {
                    if let TableAction::AddColumn { column, .. } = action
                        && let (Some(data_type), Some(default)) = (&column.data_type, &column.default)
                    {
                        let definition = format!("{} DEFAULT {default}", printed_type(new, data_type));
                        self.add_column(&alter.table.printed(), &column.name, &definition);
                    }
                }
            }
            _ => {}
        }
    }

    /// Helper columns, and the changes that the two schemas do not show.
    fn add_written(&mut self, statement: &Explained, old: &Catalog) {
        for hazard in &statement.hazards {
            let Hazard::SubscribersNeedColumns { table, columns } = hazard else { continue };
            for helper in
                tokens(Engine::Postgres, columns).iter().filter_map(Token::name).filter(|name| is_helper(name))
            {
                // Values travel as text.
                self.add_column(table, &helper, "text");
                self.drop_column(table, &helper);
            }
        }
        let moves_or_converts = |action: &TableAction| match action {
            TableAction::AlterColumn { column, change: ColumnChange::SetType { using: Some(using), .. } } => {
                !is_plain_cast(using, column)
            }
            _ => matches!(action, TableAction::Rename(_) | TableAction::SetSchema(_)),
        };
        if let Ok(Statement::AlterTable(alter)) = parse(&statement.sql)
            && alter.actions.iter().any(moves_or_converts)
            && old.schema.tables.contains_key(&alter.table.printed())
        {
            self.to_copy.insert(alter.table.printed());
        }
    }

    /// No backfill reaches the rows that only the subscriber has.
    fn copy_renamed(&mut self, statement: &Explained, old: &Catalog, new: &Catalog) {
        let Ok(Statement::AlterTable(alter)) = parse(&statement.sql) else { return };
        let ([TableAction::RenameColumn { from, to }], table) = (&alter.actions[..], alter.table.printed()) else {
            return;
        };
        let type_of = |catalog: &Catalog, name: &str| {
            Some(
                catalog
                    .schema
                    .tables
                    .get(&table)?
                    .columns
                    .iter()
                    .find(|column| column.name == name)?
                    .data_type
                    .clone(),
            )
        };
        match (type_of(old, from), type_of(old, to), type_of(new, to)) {
            (None, ..) => {}
            (Some(before), None, Some(after)) if before == after || widens(&before, &after) => {
                self.before.push(format!("UPDATE {table} SET {} = {}", quote(to), quote(from)));
            }
            _ => drop(self.to_copy.insert(table)),
        }
    }

    fn create_table(&mut self, name: &str, table: &Table) {
        let columns = table.columns.iter().map(|column| format!("{} {}", quote(&column.name), column.data_type));
        let key = primary_key(table)
            .map(|key| format!("PRIMARY KEY ({})", crate::name::joined(key, ", ", |name| quote(name))));
        self.before.push(format!("CREATE TABLE {name} ({})", Vec::from_iter(columns.chain(key)).join(", ")));
    }

    fn alter_table(&mut self, name: &str, before: &Table, after: &Table) {
        if primary_key(before).is_some() && primary_key(before) != primary_key(after) {
            self.to_copy.insert(name.to_owned());
        }
        for (constraint, known) in &before.constraints {
            let rejects_rows = !matches!(known.kind, ConstraintKind::PrimaryKey | ConstraintKind::ForeignKey);
            if rejects_rows && after.constraints.get(constraint) != Some(known) {
                self.before.push(format!("ALTER TABLE {name} DROP CONSTRAINT IF EXISTS {}", quote(constraint)));
            }
        }
        let schema = tokens(Engine::Postgres, name).swap_remove(0).text;
        for (index, known) in &before.indexes {
            if known.unique && after.indexes.get(index) != Some(known) {
                self.before.push(format!("DROP INDEX IF EXISTS {schema}.{}", quote(index)));
            }
        }
        for old in &before.columns {
            let alter = format!("ALTER TABLE {name} ALTER COLUMN {}", quote(&old.name));
            let new = after.columns.iter().find(|new| new.name == old.name);
            let is_key = primary_key(before).is_some_and(|key| key.contains(&old.name));
            if !old.nullable && !is_key && new.is_none_or(|new| new.nullable) {
                self.before.push(format!("{alter} DROP NOT NULL"));
            }
            match new.map(|new| &new.data_type) {
                None => self.drop_column(name, &old.name),
                Some(same) if *same == old.data_type => {}
                Some(wider) if widens(&old.data_type, wider) => self.before.push(format!("{alter} TYPE {wider}")),
                Some(_) => drop(self.to_copy.insert(name.to_owned())),
            }
        }
        for new in after.columns.iter().filter(|new| before.columns.iter().all(|old| old.name != new.name)) {
            self.add_column(name, &new.name, &new.data_type);
        }
    }

    /// The first definition of a column counts.
    fn add_column(&mut self, table: &str, column: &str, definition: &str) {
        let add = format!("ALTER TABLE {table} ADD COLUMN {} ", quote(column));
        if !self.before.iter().any(|earlier| earlier.starts_with(&add)) {
            self.before.push(add + definition);
        }
    }

    fn drop_column(&mut self, table: &str, column: &str) {
        self.after.push(format!("ALTER TABLE {table} DROP COLUMN IF EXISTS {}", quote(column)));
    }
}

fn primary_key(table: &Table) -> Option<&Vec<String>> {
    table.constraints.values().find(|known| known.kind == ConstraintKind::PrimaryKey).map(|key| &key.columns)
}

/// True for `column::type`, which frameworks write for every type change.
fn is_plain_cast(using: &Expression, column: &str) -> bool {
    let ExpressionKind::Cast { operand, .. } = &using.kind else { return false };
    matches!(&tokens(Engine::Postgres, &operand.to_string())[..], [only] if only.name().as_deref() == Some(column))
}

/// True when the new type reads the text of every old value as the cast does.
fn widens(old: &str, new: &str) -> bool {
    let rank = |name: &str| ["smallint", "integer", "bigint", "numeric"].iter().position(|known| *known == name);
    let length = |name: &str| match name {
        "text" | "character varying" => Some(usize::MAX),
        _ => name.strip_prefix("character varying(")?.strip_suffix(')')?.parse().ok(),
    };
    rank(old).zip(rank(new)).or(length(old).zip(length(new))).is_some_and(|(old, new)| old <= new)
}
