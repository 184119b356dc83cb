//! The outline of a statement of SQLite, and of a foreign key.

use crate::rules::outline::{Alteration, KeyOutline, Outline};
use crate::script::ScriptStatement;
use lockstep_core::schema::{Constraint, ConstraintKind};
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::table::{self, AlterTable, CreateTable, TableBody};

pub(crate) fn of(statement: &ScriptStatement) -> Outline {
    let is_foreign_key = |constraint: &Constraint| constraint.kind == ConstraintKind::ForeignKey;
    match statement.sqlite() {
        Some(Statement::CreateTable(CreateTable { body: TableBody::Columns(definition), .. })) => Outline {
            adds_foreign_key: definition.table.constraints.values().any(is_foreign_key),
            ..Outline::default()
        },
        Some(Statement::AlterTable(AlterTable { table, action })) => Outline {
            alterations: vec![Alteration::Table { name: table.clone(), switches_all_triggers: false }],
            adds_foreign_key: matches!(&action, table::Alteration::AddColumn(new) if new.constraints.values().any(is_foreign_key)),
            rereads_views_and_triggers: !matches!(action, table::Alteration::AddColumn(_)),
            ..Outline::default()
        },
        Some(Statement::Drop(_)) => Outline { rereads_views_and_triggers: true, ..Outline::default() },
        Some(Statement::WriteRows(rows)) => Outline::writing(std::slice::from_ref(&rows.table), &rows.effects),
        _ => Outline::default(),
    }
}

pub(crate) fn of_key(constraint: &Constraint) -> Option<KeyOutline> {
    let References { parent, columns, on_update, on_delete } = References::of(constraint)?;
    let writes_children = |action: &str| !matches!(action, "no action" | "restrict");
    Some(KeyOutline {
        parent,
        parent_columns: columns,
        follows_updates: writes_children(&on_update),
        follows_deletes: writes_children(&on_delete),
    })
}
