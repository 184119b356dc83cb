//! Statements about a table that this change made and whose form nobody wrote down (`CREATE TABLE AS`): they run as written, because
//! nobody uses the table.

use crate::draft::{Drafts, EVERYTHING, Revert};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{self as fold, new_constraint};
use crate::rules::postgres::constraint;
use crate::rules::postgres::dialect::{RuleContext, SHARE_ROW_EXCLUSIVE, TableInfo};
use crate::rules::rule::{Planned, on};
use crate::wording::Refused;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{ColumnChange, TableAction};

/// The statement as written. It locks the tables that its new foreign keys point at.
pub(crate) fn as_written(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    revert: impl Revert,
    targets: Vec<Name>,
) -> Drafts {
    let step = found.ddl(format!("alter {found}"), Phase::Expand, rule.sql(), revert);
    let step = step.holds_all(targets, SHARE_ROW_EXCLUSIVE).why("The table is new, so no client is blocked.");
    on(found, vec![step]).touching([EVERYTHING])
}

/// ALTER TABLE.
pub(crate) fn alter(rule: &mut RuleContext<'_>, found: &TableInfo, actions: &[TableAction]) -> Planned {
    let drafts = as_written(rule, found, undone(rule, &found.name, actions)?, targets(actions));
    if let Some(to) = actions.iter().find_map(new_name) {
        fold::table::rename_unknown(rule.catalog, &found.name, &found.name.beside(to));
    }
    Ok(drafts)
}

/// Of RENAME TO.
fn new_name(action: &TableAction) -> Option<&str> {
    if let TableAction::Rename(to) = action { Some(to) } else { None }
}

/// What reverts the actions, the last one first; `None` when that is not known of one.
fn undone(rule: &RuleContext<'_>, name: &Name, all: &[TableAction]) -> Result<Option<Vec<String>>, Refused> {
    let mut reverts = Vec::new();
    for action in all.iter().rev() {
        match action {
            TableAction::AddColumn { column, .. } => reverts.push(name.alter_part("DROP COLUMN", &column.name)),
            TableAction::AddConstraint(written) => {
                let made = new_constraint::read(rule.catalog, name, &Table::default(), written)?;
                reverts.push(name.drop_constraint(&made.name));
                let columns = made.columns.iter().filter(|_| made.kind == ConstraintKind::PrimaryKey);
                reverts.extend(columns.map(|column| name.alter_column(column, "DROP NOT NULL")));
            }
            TableAction::AlterColumn { column, change: ColumnChange::SetNotNull } => {
                reverts.push(name.alter_column(column, "DROP NOT NULL"))
            }
            TableAction::AlterColumn { column, change: ColumnChange::SetDefault(_) } => {
                reverts.push(name.drop_default(column))
            }
            TableAction::Rename(to) => reverts.push(name.beside(to).alter_part("RENAME TO", &name.name)),
            _ => return Ok(None),
        }
    }
    Ok(Some(reverts))
}

/// Tables that new foreign keys point at.
fn targets(actions: &[TableAction]) -> Vec<Name> {
    let constraints = actions.iter().flat_map(|action| match action {
        TableAction::AddConstraint(constraint) => std::slice::from_ref(constraint),
        TableAction::AddColumn { column, .. } => &column.constraints,
        _ => &[],
    });
    constraints.filter_map(constraint::parent).collect()
}
