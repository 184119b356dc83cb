//! ALTER TABLE: operation by operation, in order.

use crate::rules::postgres::column::{add_column, alter_column, alter_type, drop_column, rename_column};
use crate::rules::postgres::constraint::{add_constraint, drop_constraint};
use crate::rules::postgres::kept;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{rename_table, table_option};
use crate::rules::postgres::words::{Words, parsed, significant};
use crate::script::Kind;
use sqlparser::ast::{
    AlterTable, AlterTableOperation, ColumnDef, DropBehavior, RenameTableNameKind, TableConstraint,
};

pub(crate) fn plan(rule: &mut Rule<'_>, alter: &AlterTable) -> Planned {
    let name = Name::of(&alter.name)?;
    if alter.if_exists && rule.lacks_table(&name) {
        return Ok(nothing(&name, hazard!(Absent("table", name))));
    }
    let is_taken_along = |operation: &&AlterTableOperation| alter_type::takes_along(operation, &alter.operations);
    let mut operations: Vec<_> = alter.operations.iter().filter(|operation| !is_taken_along(operation)).collect();
    operations.sort_by_key(|operation| pass(operation, &alter.operations));
    operations.into_iter().map(|operation| one(rule, alter, &name, operation)).collect()
}

/// The server accepts ALTER TABLE for a sequence, a view or an index, too. Returns the statement with the proper word.
pub(crate) fn of_other_relation(rule: &Rule<'_>) -> Option<Statement> {
    let tokens = significant(&rule.statement.sql);
    let mut words = Words::new(&tokens);
    words.expect(&["ALTER", "TABLE"]).ok()?;
    words.words(&["IF", "EXISTS"]);
    words.word("ONLY");
    let name = words.name().ok().filter(|name| !rule.has_table(name))?;
    let is_index = || {
        rule.catalog.schema.tables.iter().any(|(key, table)| {
            (table.indexes.contains_key(&name.name) || table.constraints.contains_key(&name.name))
                && Name::from_key(key).is_some_and(|table| table.schema == name.schema)
        })
    };
    let kind = ["sequence", "view"].into_iter().find(|kind| rule.object(kind, &name.key()).is_some());
    let kind = kind.or_else(|| is_index().then_some("index"))?;
    let sql = format!("ALTER {} {} {}", kind.to_uppercase(), name.sql(), words.text());
    let unknown = || Kind::Opaque(format!("{name} is no table"));
    let kind = parsed(&sql).map_or_else(unknown, |parsed| Kind::Parsed(parsed.into()));
    Some(Statement { sql, kind, ..rule.statement.clone() })
}

/// The server does not go through the operations in their order, but in passes. What is dropped for good comes last here, when
/// nothing else depends on it: everything else need not wait for it.
fn pass(operation: &AlterTableOperation, all: &[AlterTableOperation]) -> u8 {
    use sqlparser::ast::AlterColumnOperation::{DropDefault, DropNotNull, SetDataType};
    let is_added = |column: &Ident| {
        let is_same = |added: &ColumnDef| name::meant(&added.name) == name::meant(column);
        all.iter()
            .any(|other| matches!(other, AlterTableOperation::AddColumn { column_def, .. } if is_same(column_def)))
    };
    match operation {
        AlterTableOperation::DropColumn { column_names, .. } if column_names.iter().any(is_added) => 0,
        AlterTableOperation::DropColumn { .. } => 6,
        AlterTableOperation::DropConstraint { .. }
        | AlterTableOperation::AlterColumn { op: DropNotNull | DropDefault, .. } => 0,
        AlterTableOperation::AlterColumn { op: SetDataType { .. }, .. } => 1,
        AlterTableOperation::AddColumn { .. } => 2,
        AlterTableOperation::AlterColumn { .. } => 3,
        AlterTableOperation::AddConstraint { .. } => 4,
        _ => 5,
    }
}

fn one(rule: &mut Rule<'_>, alter: &AlterTable, name: &Name, operation: &AlterTableOperation) -> Planned {
    if rule.catalog.table(&name.key()) == Known::Unknown && needs_no_facts(operation) {
        return rule.on_unknown(name, |rule, found| of_kind(rule, alter, found, operation));
    }
    let found = rule.found_named(name.clone())?;
    if alter.only && found.table.is_partitioned() {
        return Err(refusal!(OnlyOnPartitioned(name)));
    }
    kept::foreign_key(rule, &found, operation).map_or_else(|| of_kind(rule, alter, &found, operation), Ok)
}

/// True for what can be planned for a table of which nothing is known: it is taken to be large and in use.
fn needs_no_facts(operation: &AlterTableOperation) -> bool {
    use TableConstraint::{Check, ForeignKey, Unique};
    matches!(
        operation,
        AlterTableOperation::AddColumn { .. }
            | AlterTableOperation::AddConstraint { constraint: Check(_) | ForeignKey(_) | Unique(_), .. }
    )
}

fn of_kind(rule: &mut Rule<'_>, alter: &AlterTable, found: &Found, operation: &AlterTableOperation) -> Planned {
    match operation {
        AlterTableOperation::AddColumn { column_def, if_not_exists, .. } => {
            add_column::plan(rule, found, column_def, *if_not_exists)
        }
        AlterTableOperation::AddConstraint { constraint, not_valid } => {
            add_constraint::plan(rule, found, constraint, *not_valid)
        }
        AlterTableOperation::ValidateConstraint { name } => add_constraint::validate(rule, found, name),
        AlterTableOperation::DropConstraint { if_exists, name, drop_behavior } => {
            drop_constraint::plan(rule, found, name, *if_exists, *drop_behavior == Some(DropBehavior::Cascade))
        }
        AlterTableOperation::AlterColumn { column_name, op } => {
            alter_column::plan(rule, found, column_name, op, &alter.operations)
        }
        AlterTableOperation::RenameColumn { old_column_name, new_column_name } => {
            rename_column::plan(rule, found, old_column_name, new_column_name)
        }
        AlterTableOperation::RenameTable { table_name } => {
            let (RenameTableNameKind::As(to) | RenameTableNameKind::To(to)) = table_name;
            let to = found.name.beside(&name::parts(to).pop().unwrap_or_default());
            rename_table::plan(rule, found, &to)
        }
        AlterTableOperation::DropColumn { column_names, if_exists, drop_behavior, .. } => {
            let cascade = *drop_behavior == Some(DropBehavior::Cascade);
            let drop = |column| {
                drop_column::plan(rule, &rule.found_named(found.name.clone())?, column, *if_exists, cascade)
            };
            column_names.iter().map(drop).collect()
        }
        other => table_option::plan(rule, found, other),
    }
}
