//! ALTER TABLE: action by action, in the order in which the server takes them.

use crate::catalog::Catalog;
use crate::catalog::table::Options;
use crate::fold::Folded;
use crate::fold::postgres::lookup::{Reach, column_of, constraint_of, display_name, find, table_of_index};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::{alter_column, column, constraint, drop, new_column, not_null, table, trigger};
use crate::script::ScriptStatement;
use crate::target::Target;
use crate::wording::{Refused, notice, refusal};
use lockstep_sql::postgres::{self as sql, AlterTable, ColumnChange, TableAction};

/// Returns the first failure, and applies the other actions anyway: a history that begins in the middle knows only some columns.
pub(super) fn apply(
    target: Target,
    catalog: &mut Catalog,
    statement: &ScriptStatement,
    alter: &AlterTable,
) -> Result<(), Refused> {
    if let Some(sql) = of_other_kind(catalog, alter) {
        return super::statement(target, catalog, &statement.with_sql(target.engine, &sql));
    }
    let name = Name::of(&alter.table);
    let is_known = match find(catalog, &name) {
        _ if matches!(alter.actions[..], [TableAction::SetOwner(_)]) => return Ok(()),
        Err(_) if alter.if_exists => return Ok(()),
        Ok(Some(known)) if Options::of(known).is_foreign => return Err(refusal!(ForeignTable { name })),
        known => known?.is_some(),
    };
    if let Some((action, to)) = alter.actions.iter().find_map(|action| Some((action, new_name(&name, action)?))) {
        check_names(target, catalog, &name, action)?;
        let rename = if is_known { table::rename } else { table::rename_unknown };
        rename(catalog, &name, &to);
        return Ok(());
    }
    if !is_known {
        return Ok(());
    }

    let mut actions = Vec::from_iter(&alter.actions);
    actions.sort_by_key(|action| match Pass::of(action, &alter.actions) {
        Pass::DropColumn => Pass::Drop,
        pass => pass,
    });
    let reach = if alter.is_only { Reach::Only } else { Reach::Descendants };
    let outcomes = actions.into_iter().map(|action| apply_action(target, catalog, &name, reach, action));
    Vec::from_iter(outcomes).into_iter().collect::<Result<(), _>>()?;
    rename_converted(catalog, statement, &name, &alter.actions);
    Ok(())
}

/// The server accepts ALTER TABLE for a sequence, a view or an index, too. Returns the statement for that kind.
pub(crate) fn of_other_kind(catalog: &Catalog, alter: &AlterTable) -> Option<String> {
    let name = Some(Name::of(&alter.table)).filter(|name| !catalog.schema.tables.contains_key(&name.key()))?;
    let other = ["sequence", "view"].into_iter().find(|kind| catalog.object(kind, &name.key()).is_some());
    let kind = other.or_else(|| table_of_index(catalog, &name).map(|_| "index"))?;
    Some(format!("ALTER {} {} {}", kind.to_uppercase(), name.sql(), alter.actions_sql))
}

fn new_name(table: &Name, action: &TableAction) -> Option<Name> {
    match action {
        TableAction::Rename(to) => Some(table.beside(to)),
        TableAction::SetSchema(to) => Some(Name::new(to, &table.name)),
        _ => None,
    }
}

/// In a table that is in use, a column with a new type keeps the name that its `as` directive gives it.
fn rename_converted(catalog: &mut Catalog, statement: &ScriptStatement, table: &Name, actions: &[TableAction]) {
    for action in actions {
        if let TableAction::AlterColumn { column: from, change: ColumnChange::SetType { .. } } = action
            && let Some(to) = statement.conversion_of(from).map(|(name, ..)| sql::fold(name))
            && column_of(catalog, table, &to).is_err()
            && !catalog.is_created_here(&table.key())
        {
            column::rename(catalog, table, Reach::Descendants, from, &to);
            catalog.converted.insert((table.key(), from.clone()), to);
        }
    }
}

/// To the server, an `as` directive is a comment. So a later statement may call the column by its written name.
fn present_name(catalog: &Catalog, table: &Name, written: &str) -> String {
    let converted = catalog.converted.get(&(table.key(), written.to_owned()));
    converted.filter(|_| column_of(catalog, table, written).is_err()).map_or(written, String::as_str).to_owned()
}

/// The server does not go through the actions in their order, but in passes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pass {
    Drop,
    SetType,
    AddColumn,
    AlterColumn,
    AddConstraint,
    Other,
    /// Columns that go for good. The server drops them first; steps drop them last, so that nothing else waits for them.
    DropColumn,
}

impl Pass {
    pub(crate) fn of(action: &TableAction, all: &[TableAction]) -> Self {
        let is_added = |name: &str| {
            all.iter().any(|other| matches!(other, TableAction::AddColumn { column, .. } if column.name == name))
        };
        match action {
            TableAction::DropColumn { column, .. } if is_added(column) => Self::Drop,
            TableAction::DropColumn { .. } => Self::DropColumn,
            TableAction::DropConstraint { .. } => Self::Drop,
            TableAction::AlterColumn { change, .. } => match change {
                ColumnChange::DropNotNull
                | ColumnChange::DropDefault
                | ColumnChange::DropIdentity { .. }
                | ColumnChange::DropExpression { .. } => Self::Drop,
                ColumnChange::SetType { .. } | ColumnChange::SetCollatedType { .. } => Self::SetType,
                _ => Self::AlterColumn,
            },
            TableAction::AddColumn { .. } => Self::AddColumn,
            TableAction::AddConstraint(_) => Self::AddConstraint,
            _ => Self::Other,
        }
    }
}

/// Fails if the action needs a name that is missing, or takes one that is not free.
pub(crate) fn check_names(target: Target, catalog: &Catalog, table: &Name, action: &TableAction) -> Folded {
    let has_column = |column: &str| column_of(catalog, table, column).is_ok();
    match action {
        TableAction::AddColumn { column, if_not_exists, .. } if has_column(&column.name) => {
            let shown = display_name(table, &column.name);
            match if_not_exists {
                true => Ok(Some(notice!(Exists { kind: "column", name: shown }))),
                false => Err(refusal!(ColumnExists { column: shown, name: column.name })),
            }
        }
        TableAction::DropColumn { column, if_exists: true, .. } if !has_column(column) => {
            Ok(Some(notice!(Absent { kind: "column", name: display_name(table, column) })))
        }
        TableAction::RenameColumn { from, to } if has_column(from) && has_column(to) => {
            Err(refusal!(NewNameExists { shown: display_name(table, to), name: to }))
        }
        TableAction::DropColumn { column, .. } | TableAction::RenameColumn { from: column, .. } => {
            column_of(catalog, table, column).map(|_| None)
        }
        TableAction::DropConstraint { name, if_exists, .. } if !not_null::may_be(target, catalog, table, name) => {
            match constraint_of(catalog, table, name) {
                Err(_) if *if_exists => {
                    Ok(Some(notice!(Absent { kind: "constraint", name: format!("{name} of {table}") })))
                }
                known => known.map(|_| None),
            }
        }
        _ => match new_name(table, action) {
            Some(name) if catalog.schema.tables.contains_key(&name.key()) => Err(refusal!(TableExists { name })),
            _ => Ok(None),
        },
    }
}

fn apply_action(
    target: Target,
    catalog: &mut Catalog,
    table: &Name,
    reach: Reach,
    action: &TableAction,
) -> Result<(), Refused> {
    if check_names(target, catalog, table, action)?.is_some() {
        return Ok(());
    }
    let may_be_not_null = |name: &str| not_null::may_be(target, catalog, table, name);
    match action {
        TableAction::AddColumn { column, .. } => {
            let new = new_column::read(target, catalog, column)?;
            column::add(catalog, table, reach, &new)?;
        }
        TableAction::AlterColumn { column, change } => {
            let column = present_name(catalog, table, column);
            alter_column::apply(catalog, table, reach, &column, change)?;
        }
        TableAction::DropColumn { column, cascade, .. } => drop::column(catalog, table, reach, column, *cascade),
        TableAction::RenameColumn { from, to } => column::rename(catalog, table, reach, from, to),

        TableAction::AddConstraint(written) => constraint::add(catalog, table, reach, written)?,
        TableAction::AlterConstraint { name, deferral, is_enforced } => {
            deferral.map(|deferral| constraint::set_deferral(catalog, table, name, deferral)).transpose()?;
            is_enforced
                .map(|is_enforced| constraint::set_enforced(catalog, table, name, is_enforced))
                .transpose()?;
        }
        TableAction::ValidateConstraint(name) if may_be_not_null(name) => {}
        TableAction::ValidateConstraint(name) => constraint::validate(catalog, table, name)?,
        TableAction::DropConstraint { name, .. } if may_be_not_null(name) => {
            not_null::drop(catalog, table, reach, name)
        }
        TableAction::DropConstraint { name, cascade, .. } => {
            constraint::drop(catalog, table, reach, name, *cascade)?
        }
        TableAction::RenameConstraint { from, to } => {
            // From that version on, even the NOT NULL of a primary key has a name.
            if target.version < not_null::SINCE {
                constraint_of(catalog, table, from)?;
            }
            if constraint_of(catalog, table, to).is_ok() {
                return Err(refusal!(ConstraintExists { name: to, table }));
            }
            constraint::rename(target, catalog, table, from, to);
        }

        TableAction::AttachPartition { partition, bound } => {
            table::attach(catalog, table, &Name::of(partition), bound)?
        }
        TableAction::DetachPartition(partition) => table::detach(catalog, &Name::of(partition))?,
        TableAction::SetTrigger { name, state, .. } => {
            trigger::set_state(catalog, table, name.as_deref(), (*state).into())
        }
        TableAction::RowSecurity(change) => _ = table::set_row_security(catalog, table, *change),
        TableAction::ReplicaIdentity(identity) => table::set_replica_identity(catalog, table, identity),
        TableAction::Rewrite(keywords @ ("SET LOGGED" | "SET UNLOGGED")) => {
            table::set_option(
                catalog,
                table,
                "persistence",
                (*keywords == "SET UNLOGGED").then(|| "unlogged".to_owned()),
            );
        }
        // A new name is the only action of its statement, and the catalog has none of the other settings.
        TableAction::Rename(_)
        | TableAction::SetSchema(_)
        | TableAction::SetOwner(_)
        | TableAction::Cluster(_)
        | TableAction::Parameters(_)
        | TableAction::Rewrite(_) => {}
    }
    Ok(())
}
