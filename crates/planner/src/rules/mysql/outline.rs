//! The outline of a statement of MariaDB or MySQL, and of a foreign key.

use crate::rules::mysql::syntax::clause::Clause;
use crate::rules::mysql::syntax::dml::{RowChange, Tables};
use crate::rules::mysql::syntax::key::ForeignKey;
use crate::rules::mysql::syntax::table::TableBody;
use crate::rules::mysql::syntax::{self, Statement};
use crate::rules::outline::{Alteration, KeyOutline, Outline};
use crate::script;
use lockstep_core::Engine;
use lockstep_core::schema::Constraint;
use lockstep_sql::Write;

pub(crate) fn of(engine: Engine, statement: &script::Statement) -> Outline {
    match syntax::parse(engine, &statement.sql) {
        Ok(Statement::CreateTable(create)) => Outline {
            copies_columns: matches!(create.body, TableBody::Like(_)),
            adds_foreign_key: matches!(&create.body, TableBody::Elements { clauses, .. } if clauses.iter().any(adds_foreign_key)),
            ..Outline::default()
        },
        Ok(Statement::AlterTable(alter)) => Outline {
            adds_foreign_key: alter.clauses.iter().any(adds_foreign_key),
            alterations: vec![Alteration::Table { name: alter.name, switches_all_triggers: false }],
            ..Outline::default()
        },
        Ok(Statement::Truncate { table }) => Outline::writing(&[table], &[Write::Truncate]),
        Ok(Statement::Insert(insert)) => {
            let columns = insert.updated_columns;
            let mut writes = vec![Write::Insert { lists_columns: insert.columns.is_some() }];
            writes.extend((!columns.is_empty()).then_some(Write::Update { columns }));
            writes.extend(insert.replaces.then_some(Write::Delete));
            Outline::writing(&[insert.table], &writes)
        }
        Ok(Statement::ChangeRows(RowChange { tables, assignments, .. })) => {
            let write = assignments.map_or(Write::Delete, |set| Write::Update { columns: set.columns });
            match tables {
                Tables::One(table) => Outline::writing(&[table], &[write]),
                // Any table of a join may be the one that is written.
                Tables::Other { names, .. } => Outline::writing(&names, &[write]),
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
