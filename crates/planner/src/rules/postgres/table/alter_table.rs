//! ALTER TABLE: operation by operation, in order.

use crate::name::meant;
use crate::rules::postgres::column::{add_column, alter_column, alter_type, drop_column, rename_column};
use crate::rules::postgres::constraint::add_constraint::{self, Place};
use crate::rules::postgres::constraint::drop_constraint;
use crate::rules::postgres::kept;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{table_option, unknown_columns};
use sqlparser::ast::{AlterTable, DropBehavior};

pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (if_exists, only) = (words.word("IF EXISTS"), if words.word("ONLY") { "ONLY " } else { "" });
    let found = rule.assumed(words.full_name()?);
    // The server accepts ALTER TABLE for a sequence, a view or an index, too.
    let other = ["sequence", "view"].into_iter().find(|kind| rule.object(kind, &found.name.key()).is_some());
    if !found.is_known
        && let Some(kind) = other.or_else(|| rule.table_of_index(&found.name).map(|_| "index"))
    {
        return rule.plan_text(&format!("ALTER {} {} {}", kind.to_uppercase(), found.sql(), words.text()));
    }
    if if_exists && rule.lacks_table(&found) {
        return Ok(nothing(&found, hazard!(Absent("table", found))));
    }
    let Some(Ast::AlterTable(alter)) = &syntax::tree(rule.statement)? else {
        // The parser does not know one of its operations: each is planned by itself.
        let [_, _, ..] = words.items()[..] else {
            return table_option::plan(rule, &rule.found(found.name)?, words);
        };
        let alone =
            |part: Reader<'_>| rule.plan_text(&format!("ALTER TABLE {only}{} {}", found.sql(), part.text()));
        return words.items().into_iter().map(alone).collect();
    };
    if found.is_new && rule.catalog.table(&found.name.key()) == Known::Unknown {
        return unknown_columns::alter(rule, &found, &alter.operations);
    }
    let mut operations: Vec<_> = alter.operations.iter().collect();
    operations.retain(|operation| !alter_type::takes_along(operation, &alter.operations));
    operations.sort_by_key(|operation| pass(operation, &alter.operations));
    operations.into_iter().map(|operation| one(rule, alter, &found.name, operation)).collect()
}

/// The server does not go through the operations in their order, but in passes. What is dropped for good comes last here, when
/// nothing else depends on it: everything else need not wait for it.
fn pass(operation: &Operation, all: &[Operation]) -> u8 {
    use ColumnOperation::{DropDefault, DropNotNull, SetDataType};
    let is_added = |column: &Ident| {
        all.iter().any(|other| matches!(other, Operation::AddColumn { column_def: new, .. } if meant(&new.name) == meant(column)))
    };
    match operation {
        Operation::DropColumn { column_names, .. } if column_names.iter().any(is_added) => 0,
        Operation::DropColumn { .. } => 6,
        Operation::DropConstraint { .. } | Operation::AlterColumn { op: DropNotNull | DropDefault, .. } => 0,
        Operation::AlterColumn { op: SetDataType { .. }, .. } => 1,
        Operation::AddColumn { .. } => 2,
        Operation::AlterColumn { .. } => 3,
        Operation::AddConstraint { .. } => 4,
        _ => 5,
    }
}

fn one(rule: &mut Rule<'_>, alter: &AlterTable, name: &Name, operation: &Operation) -> Planned {
    use TableConstraint::{Check, ForeignKey, Unique};
    // These can be planned for a table of which nothing is known: it is taken to be large and in use.
    if let Operation::AddColumn { .. }
    | Operation::AddConstraint { constraint: Check(_) | ForeignKey(_) | Unique(_), .. } = operation
        && rule.catalog.table(&name.key()) == Known::Unknown
    {
        return rule.on_unknown(name, |rule, found| of_kind(rule, alter, found, operation));
    }
    let found = rule.found(name.clone())?;
    if alter.only && found.table.is_partitioned() {
        return Err(refusal!(OnlyOnPartitioned(name)));
    }
    kept::foreign_key(rule, &found, operation).map_or_else(|| of_kind(rule, alter, &found, operation), Ok)
}

fn of_kind(rule: &mut Rule<'_>, alter: &AlterTable, found: &Found, operation: &Operation) -> Planned {
    match operation {
        Operation::AddColumn { column_def, if_not_exists, .. } => {
            add_column::plan(rule, found, column_def, *if_not_exists)
        }
        Operation::AddConstraint { constraint, not_valid } => {
            add_constraint::plan(rule, found, constraint, Place::Alone { not_valid: *not_valid })
        }
        Operation::ValidateConstraint { name } => add_constraint::validate(rule, found, name),
        Operation::DropConstraint { if_exists, name, drop_behavior } => {
            drop_constraint::plan(rule, found, name, *if_exists, *drop_behavior == Some(DropBehavior::Cascade))
        }
        Operation::AlterColumn { .. } => alter_column::plan(rule, found, operation, &alter.operations),
        Operation::RenameColumn { old_column_name, new_column_name } => {
            rename_column::plan(rule, found, old_column_name, new_column_name)
        }
        Operation::DropColumn { column_names, if_exists, drop_behavior, .. } => {
            let cascade = *drop_behavior == Some(DropBehavior::Cascade);
            let drop =
                |column| drop_column::plan(rule, &rule.found(found.name.clone())?, column, *if_exists, cascade);
            column_names.iter().map(drop).collect()
        }
        other => table_option::plan(rule, found, Reader::new(&lex(&other.to_string()))),
    }
}
