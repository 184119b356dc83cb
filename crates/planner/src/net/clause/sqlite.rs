//! The [clauses](Clause) of SQLite's statements.

use super::{Action, Attribute, Clause, Form};
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, find_index, named, view};
use crate::script::ScriptStatement;
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::object::ObjectKind;
use lockstep_sql::sqlite::table::{AlterTable, Alteration, ColumnRename, ConstraintChange, TableBody};
use lockstep_sql::sqlite::text::uses;

/// The statements of a rebuild are read together, so nothing may come between them.
pub(super) fn read(statements: &[ScriptStatement], catalog: &Catalog) -> Form {
    let (Some(parsed), tables) = (statements[0].sqlite(), &catalog.schema.tables) else { return Form::Opaque };
    let drops_table = |later: &ScriptStatement| later.sqlite().and_then(Statement::dropped_table).is_some();
    let may_begin_rebuild = || statements.iter().any(drops_table);
    let clause = match parsed {
        Statement::CreateTable(create) => match create.body {
            _ if may_begin_rebuild() => return Form::Opaque,
            TableBody::Columns(_) if named(tables, &create.object.name).is_none() => {
                Clause::of_table(&create.object.name, Action::Create)
            }
            _ => return Form::Code,
        },
        Statement::AlterTable(AlterTable { table, action }) => {
            let Some((name, table)) = named(tables, table) else { return Form::Code };
            let has = |column: &str| column_of(table, column).is_some();
            match action {
                Alteration::AddColumn(new) if !has(&new.column.name) => {
                    Clause::of_column(name, &new.column.name, Action::Create)
                }
                Alteration::DropColumn(column) if let Some(known) = column_of(table, column) => {
                    return Form::Definition(Clause::of_dropped_column(name, known));
                }
                Alteration::RenameColumn(ColumnRename { from, to }) if has(from) => {
                    Clause::of_column(name, from, Action::Rename(to.clone()))
                }
                Alteration::RenameTo(_) if may_begin_rebuild() => return Form::Opaque,
                Alteration::RenameTo(to) => Clause::of_table(name, Action::Rename(to.clone())),
                Alteration::Constraint(change) => of_constraint(name, change),
                _ => return Form::Opaque,
            }
        }
        Statement::CreateIndex(create) => {
            let Some((name, _)) = named(tables, &create.table) else { return Form::Code };
            Clause::of_table(name, Action::add_index(create.is_unique))
        }
        Statement::Drop(object) if object.kind == ObjectKind::Index => {
            let Some((table, _, index)) = find_index(catalog, &object.name) else { return Form::Code };
            let columns = tables[table].columns.iter().filter(|column| uses(&index.definition, &column.name));
            let unique = Action::DropUniqueKey(columns.map(|column| column.name.clone()).collect());
            Clause::of_table(table, if index.unique { unique } else { Action::DropKey })
        }
        Statement::CreateView(create) if view(catalog, &create.object.name).is_none() => return Form::View,
        Statement::WriteRows(_) if !statements[0].sql.to_lowercase().contains("sqlite_") => return Form::Rows,
        Statement::CreateTrigger(_) | Statement::Analyze(_) => return Form::Code,
        _ => return Form::Opaque,
    };
    Form::Definition(vec![clause])
}

fn of_constraint(table: &str, change: &ConstraintChange) -> Clause {
    let nullability =
        |column, action| Clause { sets: Some(Attribute::Nullability), ..Clause::of_column(table, column, action) };
    match change {
        ConstraintChange::SetNotNull(column) => nullability(column, Action::Restrict),
        ConstraintChange::DropNotNull(column) => nullability(column, Action::Loosen),
        ConstraintChange::AddCheck { .. } => Clause::of_table(table, Action::AddCheck),
        ConstraintChange::Drop(_) => Clause::of_table(table, Action::DropKey),
    }
}
