//! An ALTER TABLE that adds, drops or renames one column, in terms that all engines share.

use crate::script::{Kind, ScriptStatement};
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::postgres::TableAction;
use lockstep_sql::sqlite::table::{Alteration, ColumnRename};
use lockstep_sql::{mysql, postgres, sqlite};

#[derive(Clone, Copy)]
pub(crate) struct Edit<'a> {
    /// Without its schema.
    pub(crate) table: &'a str,
    pub(crate) change: ColumnEdit<'a>,
}

#[derive(Clone, Copy)]
pub(crate) enum ColumnEdit<'a> {
    Add(&'a str),
    Drop(&'a str),
    Rename { from: &'a str, to: &'a str },
}

impl<'a> Edit<'a> {
    /// `None` for a statement that does anything else, or has a directive.
    pub(crate) fn of(statement: &'a ScriptStatement) -> Option<Self> {
        match &statement.kind {
            _ if !statement.directives.is_empty() => None,
            Kind::Postgres(typed) => Self::of_postgres(typed),
            Kind::Mysql(_) => Self::of_mysql(statement.mysql()?),
            Kind::Sqlite(typed) => Self::of_sqlite(typed),
            Kind::Opaque(_) => None,
        }
    }

    /// The renames of columns among all that a statement does.
    pub(crate) fn renames(statement: &'a ScriptStatement) -> Vec<Self> {
        let Some(mysql::Statement::AlterTable(alter)) = statement.mysql() else {
            return Vec::from_iter(
                Self::of(statement).filter(|edit| matches!(edit.change, ColumnEdit::Rename { .. })),
            );
        };
        let rename = |clause: &'a Clause| match clause {
            Clause::RenameColumn { from, to } => Some(ColumnEdit::Rename { from, to }),
            Clause::Change { from, new, .. } if *from != new.name => {
                Some(ColumnEdit::Rename { from, to: &new.name })
            }
            _ => None,
        };
        alter.clauses.iter().filter_map(rename).map(|change| Self { table: &alter.name, change }).collect()
    }

    fn of_postgres(statement: &'a postgres::Statement) -> Option<Self> {
        let postgres::Statement::AlterTable(alter) = statement else { return None };
        let change = match &alter.actions[..] {
            [TableAction::AddColumn { column, .. }] => ColumnEdit::Add(&column.name),
            [TableAction::DropColumn { column, .. }] => ColumnEdit::Drop(column),
            [TableAction::RenameColumn { from, to }] => ColumnEdit::Rename { from, to },
            _ => return None,
        };
        Some(Self { table: &alter.table.name, change })
    }

    fn of_mysql(statement: &'a mysql::Statement) -> Option<Self> {
        let mysql::Statement::AlterTable(alter) = statement else { return None };
        let change = match &alter.clauses[..] {
            [Clause::AddColumn { new, .. }] => ColumnEdit::Add(&new.name),
            [Clause::DropColumn { name, .. }] => ColumnEdit::Drop(name),
            [Clause::RenameColumn { from, to }] => ColumnEdit::Rename { from, to },
            _ => return None,
        };
        Some(Self { table: &alter.name, change })
    }

    fn of_sqlite(statement: &'a sqlite::Statement) -> Option<Self> {
        let sqlite::Statement::AlterTable(alter) = statement else { return None };
        let change = match &alter.action {
            Alteration::AddColumn(new) => ColumnEdit::Add(&new.column.name),
            Alteration::DropColumn(name) => ColumnEdit::Drop(name),
            Alteration::RenameColumn(ColumnRename { from, to }) => ColumnEdit::Rename { from, to },
            Alteration::RenameTo(_) | Alteration::Constraint(_) => return None,
        };
        Some(Self { table: &alter.table, change })
    }
}
