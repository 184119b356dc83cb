//! A primary key or unique constraint that is dropped for another one. The old key stays until the new index is built; then one
//! transaction swaps them. Without a key in between, duplicates would get in, and a published table would reject UPDATE and DELETE.

use crate::rules::postgres::dialect::regclass;
use crate::rules::postgres::index::build;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::sync::unless;
use crate::rules::postgres::{column, constraint};

/// A key with its name.
pub(crate) type Key = (String, Constraint);

/// Puts the drop of a key off, if the change replaces it and nothing before that needs it gone. False: it is dropped now.
pub(crate) fn postpone(rule: &mut Rule<'_>, found: &Found, old: &Key) -> bool {
    let is_plain = !found.is_new && !found.is_in_partition_tree();
    let mut statements = [rule.statement].into_iter().chain(rule.later);
    let is_replaced = is_plain && statements.find_map(|statement| fate(rule, found, old, statement)) == Some(true);
    if is_replaced {
        rule.catalog.outgoing_keys.insert((found.name.key(), old.0.clone()));
    }
    is_replaced
}

/// True: the statement replaces the key. False: it may need the key gone. `None`: neither.
fn fate(rule: &Rule<'_>, found: &Found, old: &Key, statement: &Statement) -> Option<bool> {
    use ColumnOperation::{DropNotNull, SetDataType};
    let is_of_key = |text: String| old.1.columns.iter().any(|column| references::mentions(&text, column));
    let operations = match statement.parsed().filter(|_| !statement.says(&Directive::Opaque)) {
        Some(Ast::AlterTable(alter)) if Name::of(&alter.name).is_ok_and(|name| name == found.name) => {
            &alter.operations
        }
        Some(Ast::CreateIndex(create)) => return (build::name_of(create)? == old.0).then_some(false),
        Some(Ast::Update(update)) => {
            return update.assignments.iter().any(|one| is_of_key(one.target.to_string())).then_some(false);
        }
        Some(Ast::AlterTable(_) | Ast::CreateTable(_) | Ast::Delete(_) | Ast::Comment { .. }) => return None,
        _ => return Some(false),
    };
    let is_replaced = operations.iter().any(|operation| match operation {
        Operation::AddConstraint { constraint, .. } => replaces(constraint, old),
        Operation::AddColumn { column_def, if_not_exists: false, .. } => {
            let new = column::read(rule.target, rule.catalog, column_def);
            new.is_ok_and(|new| new.constraints.iter().any(|constraint| replaces(constraint, old)))
        }
        _ => false,
    });
    let needs_it_gone = operations.iter().any(|operation| match operation {
        Operation::AlterColumn { column_name, op: DropNotNull | SetDataType { .. } } => {
            is_of_key(column_name.to_string())
        }
        Operation::AddColumn { column_def, .. } => is_of_key(column_def.name.to_string()),
        // Within one statement, columns are dropped last, unless it adds them again.
        Operation::DropColumn { column_names, .. } => {
            !is_replaced && column_names.iter().any(|column| is_of_key(column.to_string()))
        }
        Operation::RenameTable { .. } | Operation::RenameColumn { .. } | Operation::RenameConstraint { .. } => {
            true
        }
        _ => false,
    });
    (is_replaced || needs_it_gone).then_some(!needs_it_gone)
}

/// A primary key replaces a primary key. Any key replaces a unique constraint whose name, or one of whose columns, it has.
fn replaces(written: &TableConstraint, (name, old): &Key) -> bool {
    let (is_primary, new_name) = match written {
        TableConstraint::PrimaryKey(key) => (true, &key.name),
        TableConstraint::PrimaryKeyUsingIndex(key) => (true, &key.name),
        TableConstraint::Unique(key) => (false, &key.name),
        TableConstraint::UniqueUsingIndex(key) => (false, &key.name),
        _ => return false,
    };
    let has_name = new_name.as_ref().is_some_and(|new_name| name::meant(new_name) == *name);
    let has_column = old.columns.iter().any(|column| references::mentions(&written.to_string(), column));
    match old.kind {
        ConstraintKind::PrimaryKey => is_primary,
        ConstraintKind::Unique => has_name || has_column,
        _ => false,
    }
}

/// Takes the postponed keys that a constraint replaces out of the catalog. Returns them, and the table without them.
pub(crate) fn take(rule: &mut Rule<'_>, found: &Found, written: &TableConstraint) -> (Vec<Key>, Found) {
    let (mut outgoing, mut without) = (Vec::new(), found.clone());
    for old in found.table.constraints.clone() {
        if replaces(written, &old) && rule.catalog.outgoing_keys.remove(&(found.name.key(), old.0.clone())) {
            rule.table_mut(found).constraints.remove(&old.0);
            without.table.constraints.remove(&old.0);
            outgoing.push(old);
        }
    }
    (outgoing, without)
}

/// A key that takes over an existing index.
pub(crate) struct Incoming<'a> {
    pub(crate) name: &'a str,
    pub(crate) index: &'a str,
    /// Builds the same index concurrently, under another name.
    pub(crate) build: &'a dyn Fn(&str) -> String,
    /// The statement that adds it.
    pub(crate) add: String,
}

/// The step that swaps the keys. Its revert builds both indexes first, since a key takes its index along.
pub(crate) fn swap(found: &Found, outgoing: &[Key], new: Incoming<'_>) -> Draft {
    let spare = found.name.own("spare_key", new.name);
    let drop_index = |index: &str| format!("DROP INDEX IF EXISTS {}", found.name.beside(index).sql());
    let (mut revert, mut back) = (Vec::new(), vec![found.name.drop_constraint(new.name)]);
    // Left by a revert that stopped half-way.
    let mut forward = vec![drop_index(&spare)];
    let mut swap = Vec::new();
    for (name, old) in outgoing {
        let index = found.name.own("old_key", name);
        let [build, add] = constraint::key_statements(found, name, &index, &old.definition);
        forward.push(drop_index(&index));
        swap.push(found.name.drop_constraint(name));
        revert.push(build);
        back.push(add);
    }
    swap.push(new.add);
    revert.push((new.build)(&spare));
    back.push(found.name.beside(&spare).rename_index(new.index));
    let is_swapped = format!(
        "{0} IS NULL OR EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conindid = {0} AND contype IN ('p', 'u'))",
        regclass(found, new.index)
    );
    forward.push(unless(&is_swapped, &swap));
    revert.push(unless(&format!("{} IS NULL", regclass(found, &spare)), &back));
    let old = name::joined(outgoing, " and ", |(name, _)| name.clone());
    found
        .ddl(format!("replace {old} of {found}"), Phase::Contract, forward, None)
        .reverted_by(one_by_one(revert))
        .why("The old key goes and the new one takes over its index in one transaction, which looks at no row.")
}
