//! Finds PostgreSQL's statements for a [`ReplacedKey`].

use super::net_effect::is_plain_definition;
use super::single_action;
use crate::catalog::Catalog;
use crate::catalog::postgres::is_same_sql;
use crate::fold::postgres::foreign_key::ForeignKey;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_constraint::{self, NewConstraint};
use crate::name::has_word;
use crate::rules::rewrite::replaced_key::ReplacedKey;
use crate::script::ScriptStatement;
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_sql::postgres::{self as sql, ColumnChange, ConstraintRule, ObjectKind, TableAction};

/// One of the two tables of a foreign key.
struct Side<'a> {
    name: &'a Name,
    table: &'a Table,
    columns: &'a [String],
    is_parent: bool,
}

/// The key that the last statement replaces by one between the same columns.
pub(super) fn find(statements: &[ScriptStatement], catalog: &Catalog) -> Option<ReplacedKey> {
    let (last, earlier) = statements.split_last()?;
    let (name, TableAction::AddConstraint(added @ sql::Constraint { name: Some(_), .. })) = single_action(last)?
    else {
        return None;
    };
    let unpartitioned = |name: &Name| {
        catalog.schema.tables.get(&name.key()).filter(|table| !table.is_partitioned() && !table.is_partition())
    };
    let table = unpartitioned(&name)?;
    let new = new_constraint::read(catalog, &name, table, added).ok()?;
    let (parent, parent_columns) = new.refers_to.as_ref()?;

    let (drop, (old_name, old)) = earlier.iter().enumerate().rev().find_map(|(at, statement)| {
        let (other, TableAction::DropConstraint { name: dropped, .. }) = single_action(statement)? else {
            return None;
        };
        let old = table.constraints.get_key_value(dropped).filter(|_| other == name)?;
        joins_same_columns(ForeignKey::of(old.1)?, &new).then_some((at, old))
    })?;
    let sides = [
        Side { name: &name, table, columns: &new.columns, is_parent: false },
        Side { name: parent, table: unpartitioned(parent)?, columns: parent_columns, is_parent: true },
    ];
    let is_passed = |statement: &ScriptStatement| {
        let names_a_key = [old_name, &new.name].iter().any(|key| has_word(&statement.sql, key));
        !names_a_key && sides.iter().all(|side| side.is_spared_by(statement))
    };
    earlier[drop + 1..].iter().all(is_passed).then(|| ReplacedKey {
        drop,
        add: earlier.len(),
        prerequisite: (drop..earlier.len()).rfind(|at| sides[0].gets_value_for_action(&earlier[*at])),
        // An equal key is only renamed.
        can_overlap: *old_name != new.name && (added.not_valid || !is_same_sql(&old.definition, &new.definition)),
    })
}

fn joins_same_columns(old: ForeignKey<'_>, new: &NewConstraint) -> bool {
    let without_rules = |key: ForeignKey<'_>| ForeignKey { rules: "", ..key }.definition();
    ForeignKey::read(&new.definition).is_some_and(|new| is_same_sql(&without_rules(old), &without_rules(new)))
}

impl Side<'_> {
    /// The actions of an ALTER TABLE of this table.
    fn actions<'s>(&self, statement: &'s ScriptStatement) -> &'s [TableAction] {
        match statement.parsed() {
            Some(sql::Statement::AlterTable(alter)) if Name::of(&alter.table) == *self.name => &alter.actions,
            _ => &[],
        }
    }

    /// True when the statement writes no rows, and leaves the key's columns and their unique index in place.
    fn is_spared_by(&self, statement: &ScriptStatement) -> bool {
        let may_be_needed =
            |index: &String| self.is_parent && self.table.indexes.get(index).is_some_and(|index| index.unique);
        match statement.parsed().filter(|_| statement.directives.is_empty()) {
            Some(sql::Statement::DropObjects(drop))
                if matches!(drop.kind, ObjectKind::Index | ObjectKind::Table) =>
            {
                !drop
                    .objects
                    .iter()
                    .any(|object| Name::of(&object.name) == *self.name || may_be_needed(&object.name.name))
            }
            Some(sql::Statement::AlterObject(alter)) => alter.object.kind == ObjectKind::Type,
            _ => {
                is_plain_definition(statement)
                    && self.actions(statement).iter().all(|action| self.is_spared_by_action(action))
            }
        }
    }

    fn is_spared_by_action(&self, action: &TableAction) -> bool {
        use ColumnChange::{DropDefault, DropNotNull, SetDefault, SetNotNull};
        match action {
            TableAction::AlterColumn {
                change: DropDefault | DropNotNull | SetDefault(_) | SetNotNull, ..
            } => true,
            TableAction::AlterColumn { column, .. } | TableAction::DropColumn { column, .. } => {
                !self.columns.contains(column)
            }
            TableAction::AddColumn { column, .. } => !self.columns.contains(&column.name),
            TableAction::RenameColumn { from, to } => !self.columns.contains(from) && !self.columns.contains(to),
            TableAction::AddConstraint(added) => {
                added.name.is_some() && (!self.is_parent || matches!(added.rule, ConstraintRule::ForeignKey(_)))
            }
            TableAction::DropConstraint { name, .. } => {
                !self.is_parent
                    || self
                        .table
                        .constraints
                        .get(name)
                        .is_some_and(|known| known.kind == ConstraintKind::ForeignKey)
            }
            _ => false,
        }
    }

    /// True when the statement prepares a column of the key for `SET NULL` or `SET DEFAULT`.
    fn gets_value_for_action(&self, statement: &ScriptStatement) -> bool {
        self.actions(statement).iter().any(|action| match action {
            TableAction::AlterColumn {
                column,
                change: ColumnChange::DropNotNull | ColumnChange::SetDefault(_),
            } => self.columns.contains(column),
            _ => false,
        })
    }
}
