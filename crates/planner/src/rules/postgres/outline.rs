//! The outline of a statement of PostgreSQL, and of a foreign key.

use crate::rules::outline::{Alteration, KeyOutline, Outline, Rights, TableWrite};
use crate::rules::postgres::do_block;
use crate::script::ScriptStatement;
use lockstep_core::schema::Constraint;
use lockstep_sql::postgres::{
    self as sql, AlterObject, ColumnDefinition, ConstraintRule, ObjectChange, ObjectKind, PrivilegeScope,
    TableAction,
};

pub(crate) fn of(statement: &ScriptStatement) -> Outline {
    let mut outline = Outline::default();
    add(&mut outline, statement);
    outline
}

fn add(outline: &mut Outline, statement: &ScriptStatement) {
    let Some(parsed) = statement.parsed() else { return };
    let write = |sql::TableWrite { table, write }| TableWrite { table: table.printed(), write };
    outline.writes.extend(parsed.writes().into_iter().map(write));

    match parsed {
        sql::Statement::Do { body: Some(body) } => {
            outline.is_block = true;
            do_block::wrapped(body).iter().for_each(|inner| add(outline, inner));
        }
        sql::Statement::CreateTable(create) => {
            outline.copies_columns |= create.copies_columns;
            outline.adds_foreign_key |=
                create.constraints.iter().any(is_foreign_key) || create.columns.iter().any(has_foreign_key);
        }
        sql::Statement::AlterTable(alter) => {
            let has = |is_meant: fn(&TableAction) -> bool| alter.actions.iter().any(is_meant);
            outline.adds_foreign_key |= has(adds_foreign_key);
            outline.alterations.push(if has(|action| matches!(action, TableAction::SetSchema(_))) {
                Alteration::Namespace
            } else {
                let switches_all_triggers =
                    has(|action| matches!(action, TableAction::SetTrigger { name: None, .. }));
                Alteration::Table { name: alter.table.printed(), switches_all_triggers }
            });
        }
        sql::Statement::AlterObject(alter) => outline.alterations.extend(of_object(alter)),
        sql::Statement::Privileges(privileges) => {
            let is_wide = matches!(privileges.objects.scope, PrivilegeScope::AllInSchemas(_));
            outline.rights =
                outline.rights.max(if is_wide { Rights::OfAnyObject } else { Rights::OfNamedObjects });
        }
        sql::Statement::DefaultPrivileges { .. } => {
            outline.rights = Rights::OfAnyObject;
            outline.alterations.push(Alteration::Object { new_name: None });
        }
        sql::Statement::AlterPolicy(_)
        | sql::Statement::AlterPublication(_)
        | sql::Statement::RenameTrigger { .. } => {
            outline.alterations.push(Alteration::Object { new_name: None });
        }
        _ => {}
    }
}

/// `None` for an index, which is a part of its table.
fn of_object(alter: &AlterObject) -> Option<Alteration> {
    match (alter.object.kind, &alter.change) {
        (ObjectKind::Schema, _) | (_, ObjectChange::SetSchema(_)) => Some(Alteration::Namespace),
        (ObjectKind::Index, _) => None,
        (_, ObjectChange::Rename(name)) => Some(Alteration::Object { new_name: Some(sql::quote_if_needed(name)) }),
        _ => Some(Alteration::Object { new_name: None }),
    }
}

fn adds_foreign_key(action: &TableAction) -> bool {
    match action {
        TableAction::AddColumn { column, .. } => has_foreign_key(column),
        TableAction::AddConstraint(constraint) => is_foreign_key(constraint),
        _ => false,
    }
}

fn has_foreign_key(column: &ColumnDefinition) -> bool {
    column.constraints.iter().any(is_foreign_key)
}

fn is_foreign_key(constraint: &sql::Constraint) -> bool {
    matches!(constraint.rule, ConstraintRule::ForeignKey(_))
}

pub(crate) fn of_key(constraint: &Constraint) -> Option<KeyOutline> {
    let ConstraintRule::ForeignKey(key) = sql::Constraint::parse(&constraint.definition).ok()?.rule else {
        return None;
    };
    Some(KeyOutline {
        parent: key.parent.printed(),
        parent_columns: key.parent_columns,
        follows_updates: key.follows_updates,
        follows_deletes: key.follows_deletes,
    })
}
