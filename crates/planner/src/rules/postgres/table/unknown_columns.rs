//! Statements about a table that this change made and whose form nobody wrote down (`CREATE TABLE AS`): they run as written, because
//! nobody uses the table.

use crate::catalog::Known;
use crate::draft::step;
use crate::name::{self, quote as q};
use crate::rules::EVERYTHING;
use crate::rules::dialect::Dialect;
use crate::rules::postgres::constraint;
use crate::rules::postgres::dialect::{Postgres, Rule};
use crate::rules::postgres::lock::{ACCESS_EXCLUSIVE, SHARE_ROW_EXCLUSIVE};
use crate::rules::postgres::table_name::Name;
use crate::rules::rule::{Planned, on};
use crate::wording::Refused;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::Phase;
use sqlparser::ast::{
    AlterColumnOperation, AlterTableOperation, ColumnOption, ColumnOptionDef, RenameTableNameKind, Statement,
    TableConstraint,
};

/// The plan, if the statement is about such a table.
pub(crate) fn plan(rule: &mut Rule<'_>, parsed: &Statement) -> Option<Planned> {
    let (table, others) = match parsed {
        Statement::AlterTable(alter) => (&alter.name, targets(&alter.operations)),
        Statement::CreateIndex(create) => (&create.table_name, Vec::new()),
        _ => return None,
    };
    let name = Name::of(table).ok()?;
    let is_unknown =
        rule.catalog.table(&name.key()) == Known::Unknown && rule.catalog.is_created_here(&name.key());
    is_unknown.then(|| {
        let revert = undone(rule, &name, parsed)?;
        let step = step(format!("complete {name}"), Phase::Expand, rule.statement.sql.clone(), revert)
            .holds(&name, ACCESS_EXCLUSIVE)
            .holds_all(others, SHARE_ROW_EXCLUSIVE)
            .why("The table is new: nobody waits for it.");
        if let Statement::AlterTable(alter) = parsed
            && let Some(to) = alter.operations.iter().find_map(new_name)
        {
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

/// What undoes the statement, the last of it first; `None`: nothing is known that does.
fn undone(rule: &Rule<'_>, name: &Name, parsed: &Statement) -> Result<Option<Vec<String>>, Refused> {
    let table = name.sql();
    match parsed {
        Statement::CreateIndex(create) => {
            let Some(index) = create.name.as_ref().and_then(|index| name::parts(index).pop()) else {
                return Err(Refused::UnnamedIndex);
            };
            Ok(Some(vec![format!("DROP INDEX {}", name.beside(&index).sql())]))
        }
        Statement::AlterTable(alter) => {
            let mut reverts = Vec::new();
            for operation in alter.operations.iter().rev() {
                let change = match operation {
                    AlterTableOperation::AddColumn { column_def, .. } => {
                        format!("DROP COLUMN {}", q(&name::meant(&column_def.name)))
                    }
                    AlterTableOperation::AddConstraint { constraint: written, .. } => {
                        let made = constraint::read(rule.catalog, name, &Table::default(), written, None)?;
                        let is_primary = made.kind == ConstraintKind::PrimaryKey;
                        reverts.push(format!("ALTER TABLE {table} DROP CONSTRAINT {}", q(&made.name)));
                        let columns = made.columns.iter().filter(|_| is_primary);
                        reverts.extend(columns.map(|column| name.alter_column(column, "DROP NOT NULL")));
                        continue;
                    }
                    AlterTableOperation::AlterColumn { column_name, op } => {
                        let change = match op {
                            AlterColumnOperation::SetNotNull => "DROP NOT NULL",
                            AlterColumnOperation::SetDefault { .. } => "DROP DEFAULT",
                            _ => return Ok(None),
                        };
                        format!("ALTER COLUMN {} {change}", q(&name::meant(column_name)))
                    }
                    AlterTableOperation::RenameTable { .. } => {
                        let to = name.beside(&new_name(operation).unwrap_or_default());
                        reverts.push(Postgres::rename_table(&to, name));
                        continue;
                    }
                    _ => return Ok(None),
                };
                reverts.push(format!("ALTER TABLE {table} {change}"));
            }
            Ok(Some(reverts))
        }
        _ => Ok(None),
    }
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
