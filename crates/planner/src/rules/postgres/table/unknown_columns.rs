//! Statements about a table that this change made and whose form nobody wrote down (`CREATE TABLE AS`): they run as written, because
//! nobody uses the table.

use crate::rules::postgres::constraint;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{ColumnOption, ColumnOptionDef, RenameTableNameKind};

/// The statement as written. It locks the tables that its new foreign keys point at.
pub(crate) fn as_written(rule: &Rule<'_>, found: &Found, revert: impl Revert, targets: Vec<Name>) -> Drafts {
    let step = found.ddl(format!("complete {found}"), Phase::Expand, rule.sql(), revert);
    let step = step.holds_all(targets, SHARE_ROW_EXCLUSIVE).why("The table is new: nobody waits for it.");
    on(found, vec![step]).touching([EVERYTHING])
}

/// ALTER TABLE.
pub(crate) fn alter(rule: &mut Rule<'_>, found: &Found, operations: &[Operation]) -> Planned {
    let drafts = as_written(rule, found, undone(rule, &found.name, operations)?, targets(operations));
    if let Some(to) = operations.iter().find_map(new_name) {
        rule.catalog.drop_table(&found.name.key());
        rule.catalog.create_formless_table(&found.name.beside(&to).key());
    }
    Ok(drafts)
}

/// Of RENAME TO.
fn new_name(operation: &Operation) -> Option<String> {
    let Operation::RenameTable { table_name } = operation else { return None };
    let (RenameTableNameKind::To(to) | RenameTableNameKind::As(to)) = table_name;
    name::parts(to).pop()
}

/// What reverts the operations, the last one first; `None` when that is not known of one.
fn undone(rule: &Rule<'_>, name: &Name, all: &[Operation]) -> Result<Option<Vec<String>>, Refused> {
    let mut reverts = Vec::new();
    for operation in all.iter().rev() {
        match operation {
            Operation::AddColumn { column_def, .. } => {
                reverts.push(name.alter_part("DROP COLUMN", &name::meant(&column_def.name)));
            }
            Operation::AddConstraint { constraint: written, .. } => {
                let made = constraint::read(rule.catalog, name, &Table::default(), written, None)?;
                reverts.push(name.drop_constraint(&made.name));
                let columns = made.columns.iter().filter(|_| made.kind == ConstraintKind::PrimaryKey);
                reverts.extend(columns.map(|column| name.alter_column(column, "DROP NOT NULL")));
            }
            Operation::AlterColumn { column_name, op: ColumnOperation::SetNotNull } => {
                reverts.push(name.alter_column(&name::meant(column_name), "DROP NOT NULL"));
            }
            Operation::AlterColumn { column_name, op: ColumnOperation::SetDefault { .. } } => {
                reverts.push(name.drop_default(&name::meant(column_name)));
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
fn targets(operations: &[Operation]) -> Vec<Name> {
    let of_column = |option: &ColumnOptionDef| match &option.option {
        ColumnOption::ForeignKey(key) => Name::of(&key.foreign_table).ok(),
        _ => None,
    };
    let target = |operation: &Operation| match operation {
        Operation::AddConstraint { constraint: TableConstraint::ForeignKey(key), .. } => {
            Name::of(&key.foreign_table).into_iter().collect()
        }
        Operation::AddColumn { column_def, .. } => column_def.options.iter().filter_map(of_column).collect(),
        _ => Vec::new(),
    };
    operations.iter().flat_map(target).collect()
}
