//! Statements about a table that this change made and whose form nobody wrote down (`CREATE TABLE AS`): they run as written, because
//! nobody uses the table.

use crate::draft::EVERYTHING;
use crate::rules::postgres::constraint;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{
    AlterColumnOperation, AlterTableOperation, ColumnOption, ColumnOptionDef, RenameTableNameKind, Statement,
    TableConstraint,
};

/// The plan, if the statement is about such a table.
pub(crate) fn plan(rule: &mut Rule<'_>, parsed: &Statement) -> Option<Planned> {
    let (table, operations) = match parsed {
        Statement::AlterTable(alter) => (&alter.name, &alter.operations[..]),
        Statement::CreateIndex(create) => (&create.table_name, &[][..]),
        _ => return None,
    };
    let name = Name::of(table).ok()?;
    let is_unknown =
        rule.catalog.table(&name.key()) == Known::Unknown && rule.catalog.is_created_here(&name.key());
    is_unknown.then(|| {
        let revert = if let Statement::CreateIndex(create) = parsed {
            let index =
                create.name.as_ref().and_then(|index| name::parts(index).pop()).ok_or(Refused::UnnamedIndex)?;
            Some(vec![format!("DROP INDEX {}", name.beside(&index).sql())])
        } else {
            undone(rule, &name, operations)?
        };
        let step = step(format!("complete {name}"), Phase::Expand, rule.statement.sql.clone(), revert)
            .holds(&name, ACCESS_EXCLUSIVE)
            .holds_all(targets(operations), SHARE_ROW_EXCLUSIVE)
            .why("The table is new: nobody waits for it.");
        if let Some(to) = operations.iter().find_map(new_name) {
            rule.catalog.drop_table(&name.key());
            rule.catalog.create_formless_table(&name.beside(&to).key());
        }
        Ok(on(&name, vec![step]).touching([EVERYTHING]))
    })
}

/// Of RENAME TO.
fn new_name(operation: &AlterTableOperation) -> Option<String> {
    let AlterTableOperation::RenameTable { table_name } = operation else { return None };
    let (RenameTableNameKind::To(to) | RenameTableNameKind::As(to)) = table_name;
    name::parts(to).pop()
}

/// What reverts the operations, the last one first; `None` when that is not known of one.
fn undone(
    rule: &Rule<'_>,
    name: &Name,
    operations: &[AlterTableOperation],
) -> Result<Option<Vec<String>>, Refused> {
    let mut reverts = Vec::new();
    for operation in operations.iter().rev() {
        match operation {
            AlterTableOperation::AddColumn { column_def, .. } => {
                reverts.push(name.alter_part("DROP COLUMN", &name::meant(&column_def.name)));
            }
            AlterTableOperation::AddConstraint { constraint: written, .. } => {
                let made = constraint::read(rule.catalog, name, &Table::default(), written, None)?;
                reverts.push(name.alter_part("DROP CONSTRAINT", &made.name));
                let columns = made.columns.iter().filter(|_| made.kind == ConstraintKind::PrimaryKey);
                reverts.extend(columns.map(|column| name.alter_column(column, "DROP NOT NULL")));
            }
            AlterTableOperation::AlterColumn { column_name, op: AlterColumnOperation::SetNotNull } => {
                reverts.push(name.alter_column(&name::meant(column_name), "DROP NOT NULL"));
            }
            AlterTableOperation::AlterColumn { column_name, op: AlterColumnOperation::SetDefault { .. } } => {
                reverts.push(name.alter_column(&name::meant(column_name), "DROP DEFAULT"));
            }
            other => match new_name(other) {
                Some(to) => reverts.push(name.beside(&to).alter_part("RENAME TO", &name.name)),
                None => return Ok(None),
            },
        }
    }
    Ok(Some(reverts))
}

/// Tables that new foreign keys point at.
fn targets(operations: &[AlterTableOperation]) -> Vec<Name> {
    let of_column = |option: &ColumnOptionDef| match &option.option {
        ColumnOption::ForeignKey(key) => Name::of(&key.foreign_table).ok(),
        _ => None,
    };
    let target = |operation: &AlterTableOperation| match operation {
        AlterTableOperation::AddConstraint { constraint: TableConstraint::ForeignKey(key), .. } => {
            Name::of(&key.foreign_table).into_iter().collect()
        }
        AlterTableOperation::AddColumn { column_def, .. } => {
            column_def.options.iter().filter_map(of_column).collect()
        }
        _ => Vec::new(),
    };
    operations.iter().flat_map(target).collect()
}
