//! ALTER TABLE: action by action, in the order in which the server takes them.

use crate::catalog::Known;
use crate::catalog::postgres::is_temporal_key;
use crate::fold::postgres as fold;
use crate::fold::postgres::alter_table::{Pass, check_names};
use crate::fold::postgres::name::Name;
use crate::rules::postgres::column::rename_column::Rename;
use crate::rules::postgres::column::{add_column, alter_column, alter_type, drop_column, rename_column};
use crate::rules::postgres::constraint::{add_constraint, alter_constraint, drop_constraint};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::object::trigger;
use crate::rules::postgres::table::{only, partition, rename_table, row_security, table_option, unknown_columns};
use crate::rules::rule::{Planned, nothing};
use crate::wording::{Refused, notice, refusal};
use lockstep_sql::postgres::{self as sql, AlterTable, ColumnChange, ConstraintRule, TableAction};

pub(crate) fn plan(rule: &mut RuleContext<'_>, alter: &AlterTable) -> Planned {
    let found = rule.assumed(Name::of(&alter.table));

    if let Some(sql) = fold::alter_table::of_other_kind(rule.catalog, alter) {
        return rule.plan_text(&sql);
    }
    if alter.if_exists && rule.lacks_table(&found) {
        return Ok(nothing(&found, notice!(Absent { kind: "table", name: found })));
    }
    let is_formless = found.is_new && rule.catalog.table(&found.name.key()) == Known::Unknown;
    if is_formless && !alter.actions.iter().all(needs_no_columns) {
        return unknown_columns::alter(rule, &found, &alter.actions);
    }

    // Only `rename_column::together` gives a statement several renames.
    if let renames @ [_, _, ..] = &Vec::from_iter(alter.actions.iter().filter_map(Rename::of))[..] {
        let found = rule.found(found.name)?;
        for action in &alter.actions {
            refuse_beforehand(rule, alter, &found, action)?;
            check_names(rule.target, rule.catalog, &found.name, action)?;
        }
        return rename_column::plan(rule, &found, renames);
    }

    let mut actions: Vec<_> = alter.actions.iter().collect();
    actions.retain(|action| !alter_type::takes_along(action, &alter.actions));
    actions.sort_by_key(|action| Pass::of(action, &alter.actions));
    actions.into_iter().map(|action| plan_action(rule, alter, &found.name, action)).collect()
}

fn needs_no_columns(action: &TableAction) -> bool {
    matches!(
        action,
        TableAction::SetSchema(_)
            | TableAction::AttachPartition { .. }
            | TableAction::DetachPartition(_)
            | TableAction::Rewrite(_)
            | TableAction::Parameters(_)
    )
}

fn plan_action(rule: &mut RuleContext<'_>, alter: &AlterTable, name: &Name, action: &TableAction) -> Planned {
    if suits_any_table(action) && rule.catalog.table(&name.key()) == Known::Unknown {
        return rule.on_unknown(name, |rule, found| dispatch(rule, alter, found, action));
    }
    let found = rule.found(name.clone())?;
    refuse_beforehand(rule, alter, &found, action)?;
    dispatch(rule, alter, &found, action)
}

fn refuse_beforehand(
    rule: &RuleContext<'_>,
    alter: &AlterTable,
    found: &TableInfo,
    action: &TableAction,
) -> Result<(), Refused> {
    if alter.is_only {
        only::refuse(rule, found, action)?;
    }
    refuse_temporal_key(found, action)
}

/// True when it can be planned for a table of which nothing is known, which is taken to be large and in use.
fn suits_any_table(action: &TableAction) -> bool {
    match action {
        TableAction::AddColumn { .. } => true,
        TableAction::AddConstraint(constraint) => matches!(
            constraint.rule,
            ConstraintRule::Check { .. }
                | ConstraintRule::ForeignKey(_)
                | ConstraintRule::Key(sql::Key { is_primary: false, .. })
        ),
        _ => false,
    }
}

/// A second column would need a twin of the key, which cannot be built online.
pub(crate) fn refuse_temporal_key(found: &TableInfo, action: &TableAction) -> Result<(), Refused> {
    let (TableAction::RenameColumn { from: column, .. }
    | TableAction::AlterColumn { column, change: ColumnChange::SetType { .. } }) = action
    else {
        return Ok(());
    };
    let mut constraints = found.table.constraints.iter();
    match constraints.find(|(_, key)| key.columns.contains(column) && is_temporal_key(&key.definition)) {
        Some((name, _)) if !found.is_new => Err(refusal!(ExclusionBlocks { name, table: found })),
        _ => Ok(()),
    }
}

fn dispatch(rule: &mut RuleContext<'_>, alter: &AlterTable, found: &TableInfo, action: &TableAction) -> Planned {
    if let Some(skipped) = check_names(rule.target, rule.catalog, &found.name, action)? {
        return Ok(nothing(found, skipped));
    }
    match action {
        TableAction::AddColumn { column, sql, .. } => add_column::plan(rule, found, column, sql),
        TableAction::AlterColumn { column, change } => {
            alter_column::plan(rule, found, column, change, &alter.actions, only::reach(rule, alter, found))
        }
        TableAction::DropColumn { column, cascade, .. } => drop_column::plan(rule, found, column, *cascade),
        TableAction::RenameColumn { from, to } => rename_column::plan(rule, found, &[Rename { from, to }]),

        TableAction::AddConstraint(constraint) => add_constraint::plan(rule, found, constraint),
        TableAction::AlterConstraint { name, deferral, is_enforced } => {
            alter_constraint::plan(rule, found, name, *deferral, *is_enforced)
        }
        TableAction::ValidateConstraint(name) => add_constraint::validate(rule, found, name),
        TableAction::DropConstraint { name, if_exists, cascade } => {
            drop_constraint::plan(rule, found, name, *if_exists, *cascade)
        }
        TableAction::RenameConstraint { from, to } => alter_constraint::rename(rule, found, from, to),

        TableAction::Rename(to) => rename_table::plan(rule, found, &found.name.beside(to)),
        TableAction::SetSchema(to) => rename_table::plan(rule, found, &Name::new(to, &found.name.name)),
        TableAction::AttachPartition { partition, bound } => partition::attach(rule, found, partition, bound),
        TableAction::DetachPartition(partition) => partition::detach(rule, found, partition),

        TableAction::SetTrigger { name, target_sql, state } => {
            trigger::switch(rule, found, name.as_deref(), target_sql, (*state).into())
        }
        TableAction::RowSecurity(change) => row_security::plan(rule, found, *change),
        TableAction::SetOwner(role) => table_option::owner(rule, found, role),
        TableAction::ReplicaIdentity(identity) => table_option::replica_identity(rule, found, identity),
        TableAction::Cluster(change) => table_option::cluster(rule, found, change),
        TableAction::Parameters(change) => table_option::parameters(rule, found, change),
        TableAction::Rewrite(keywords) => Err(refusal!(RewritesTable { form: keywords })),
    }
}
