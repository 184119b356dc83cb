//! `ALTER TABLE ONLY`. A dump writes it for the defaults and column settings of a new table, and those steps pass it on. Other steps
//! cannot, so an action is refused if they would reach partitions or heirs.

use crate::fold::postgres::lookup::{Reach, children};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::wording::{Refused, refusal};
use lockstep_core::schema::ConstraintKind;
use lockstep_sql::postgres::{AlterTable, ColumnChange, ConstraintRule, TableAction};

/// A step says ONLY where it makes a difference.
pub(super) fn reach(rule: &RuleContext<'_>, alter: &AlterTable, found: &TableInfo) -> Reach {
    if alter.is_only && has_children(rule, found) { Reach::Only } else { Reach::Descendants }
}

/// Refuses an action of `ALTER TABLE ONLY` whose steps would reach partitions or heirs.
pub(super) fn refuse(rule: &RuleContext<'_>, found: &TableInfo, action: &TableAction) -> Result<(), Refused> {
    if found.is_new && passes_only_on(action) {
        return Ok(());
    }
    if found.table.is_partitioned() && reaches_partitions(action) {
        return Err(refusal!(OnlyOnPartitioned { name: found }));
    }
    if reaches_heirs(found, action) && has_children(rule, found) {
        return Err(refusal!(OnlyWithHeirs { table: found }));
    }
    Ok(())
}

fn has_children(rule: &RuleContext<'_>, found: &TableInfo) -> bool {
    !children(rule.catalog, &found.name.key()).is_empty()
}

fn passes_only_on(action: &TableAction) -> bool {
    matches!(
        action,
        TableAction::AlterColumn {
            change: ColumnChange::SetDefault(_)
                | ColumnChange::DropDefault
                | ColumnChange::Statistics(_)
                | ColumnChange::Storage(_)
                | ColumnChange::Parameters(_),
            ..
        }
    )
}

/// Partitions share the columns, constraints and triggers of their parent.
fn reaches_partitions(action: &TableAction) -> bool {
    matches!(
        action,
        TableAction::AddColumn { .. }
            | TableAction::AlterColumn { .. }
            | TableAction::DropColumn { .. }
            | TableAction::RenameColumn { .. }
            | TableAction::AddConstraint(_)
            | TableAction::AlterConstraint { .. }
            | TableAction::ValidateConstraint(_)
            | TableAction::DropConstraint { .. }
            | TableAction::RenameConstraint { .. }
            | TableAction::SetTrigger { .. }
    )
}

/// Heirs share the columns and the checks of their parent, and so the NOT NULL that a primary key brings.
fn reaches_heirs(found: &TableInfo, action: &TableAction) -> bool {
    let is_nullable = |column: &String| found.column(column).is_ok_and(|known| known.nullable);
    match action {
        TableAction::AddConstraint(constraint) => match &constraint.rule {
            ConstraintRule::Check { no_inherit, .. } => !no_inherit,
            ConstraintRule::Key(key) => key.is_primary && key.columns.iter().any(is_nullable),
            rule => matches!(rule, ConstraintRule::NotNull { .. }),
        },
        TableAction::ValidateConstraint(name) | TableAction::RenameConstraint { from: name, .. } => {
            found.constraint(name).is_ok_and(|known| known.kind == ConstraintKind::Check)
        }
        TableAction::AddColumn { .. }
        | TableAction::AlterColumn { .. }
        | TableAction::DropColumn { .. }
        | TableAction::DropConstraint { .. }
        | TableAction::RenameColumn { .. } => true,
        _ => false,
    }
}
