//! The outline of a statement of MariaDB or MySQL, and of a foreign key.

use crate::rules::outline::{Alteration, KeyOutline, Outline};
use crate::script::ScriptStatement;
use lockstep_core::schema::Constraint;
use lockstep_sql::Write;
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::dml::{RowChange, Tables};
use lockstep_sql::mysql::key::ForeignKey;
use lockstep_sql::mysql::table::TableBody;
use std::slice::from_ref;

pub(crate) fn of(statement: &ScriptStatement) -> Outline {
    match statement.mysql() {
        Some(Statement::CreateTable(create)) => Outline {
            copies_columns: matches!(create.body, TableBody::Like(_)),
            adds_foreign_key: matches!(&create.body, TableBody::Elements { clauses, .. } if clauses.iter().any(adds_foreign_key)),
            ..Outline::default()
        },
        Some(Statement::AlterTable(alter)) => Outline {
            adds_foreign_key: alter.clauses.iter().any(adds_foreign_key),
            alterations: vec![Alteration::Table { name: alter.name.clone(), switches_all_triggers: false }],
            ..Outline::default()
        },
        Some(Statement::Truncate { table }) => Outline::writing(from_ref(table), &[Write::Truncate]),
        Some(Statement::Insert(insert)) => {
            let columns = insert.updated_columns.clone();
            let mut writes = vec![Write::Insert { lists_columns: insert.columns.is_some() }];
            writes.extend((!columns.is_empty()).then_some(Write::Update { columns }));
            writes.extend(insert.replaces.then_some(Write::Delete));
            Outline::writing(from_ref(&insert.table), &writes)
        }
        Some(Statement::ChangeRows(RowChange { tables, assignments, .. })) => {
            let write =
                assignments.as_ref().map_or(Write::Delete, |set| Write::Update { columns: set.columns.clone() });
            match tables {
                Tables::One(table) => Outline::writing(from_ref(table), &[write]),
                // Any table of a join may be the one that is written.
                Tables::Other { names, .. } => Outline::writing(names, &[write]),
            }
        }
        _ => Outline::default(),
    }
}

fn adds_foreign_key(clause: &Clause) -> bool {
    match clause {
        Clause::AddColumn { new, .. } | Clause::Change { new, .. } => new.references.is_some(),
        Clause::AddForeignKey(_) => true,
        _ => false,
    }
}

pub(crate) fn of_key(constraint: &Constraint) -> Option<KeyOutline> {
    let key = ForeignKey::of("", constraint)?;
    Some(KeyOutline {
        parent: key.target,
        parent_columns: key.target_columns,
        follows_updates: key.on_update.is_some(),
        follows_deletes: key.on_delete.is_some(),
    })
}
