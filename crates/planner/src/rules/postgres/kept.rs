//! A foreign key or an index that a file drops and later creates again, as frameworks do around a rename or a wider type. It stays in
//! force and only gets its new name: the steps that change the column carry it along.

use crate::catalog::postgres::IndexDefinition;
use crate::rules::postgres::column::{alter_type, rename_column};
use crate::rules::postgres::constraint::{self, foreign_key};
use crate::rules::postgres::dialect::is_key;
use crate::rules::postgres::index::{self, build};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::references;
use sqlparser::ast::{
    AlterColumnOperation, AlterTableOperation as Operation, CreateIndex, ObjectType, TableConstraint,
};
use std::borrow::Cow;

/// The drafts for the drop or the addition of a foreign key that stays. `None` for any other operation.
pub(crate) fn foreign_key(rule: &mut Rule<'_>, found: &Found, operation: &Operation) -> Option<Drafts> {
    if let Operation::DropConstraint { name, .. } = operation {
        let old = name::meant(name);
        let target = foreign_key::target_of(found.table.constraints.get(&old)?)?;
        return keep(rule, found, &old, &target, |catalog, parsed| match parsed {
            Ast::AlterTable(alter) if Name::of(&alter.name).is_ok_and(|table| table == found.name) => {
                alter.operations.iter().any(|added| same_key(catalog, &found.name, &old, added).is_some())
            }
            _ => false,
        });
    }
    let (old, new) = take(rule, found, |catalog, old| same_key(catalog, &found.name, old, operation))?;
    if old == new {
        return Some(Drafts::default());
    }
    let constraints = &mut rule.table_mut(found).constraints;
    let key = constraints.remove(&old)?;
    constraints.insert(new.clone(), key);
    let (forward, revert) = (found.name.rename_constraint(&old, &new), found.name.rename_constraint(&new, &old));
    Some(renaming(found, found.ddl(format!("name {new} of {found}"), Phase::Expand, forward, revert)))
}

/// The same for an index. One that keeps its name is rebuilt, which may be the purpose of the file.
pub(crate) fn index(rule: &mut Rule<'_>, parsed: &Ast) -> Option<Drafts> {
    match parsed {
        Ast::Drop { object_type: ObjectType::Index, names, .. } if names.len() == 1 => {
            let old = Name::of(&names[0]).ok()?;
            let found = rule.assumed(build::find(rule, &old)?.0);
            keep(
                rule,
                &found,
                &old.name,
                &found.name,
                |catalog, parsed| matches!(parsed, Ast::CreateIndex(new) if same_index(catalog, &found.name, &old.name, new).is_some()),
            )
        }
        Ast::CreateIndex(create) => {
            let found = &rule.assumed(Name::of(&create.table_name).ok()?);
            let (old, new) = take(rule, found, |catalog, old| same_index(catalog, &found.name, old, create))?;
            let indexes = &mut rule.table_mut(found).indexes;
            let index = IndexDefinition::edited(&indexes.remove(&old)?, |index| index.name = as_printed(&new));
            indexes.insert(new.clone(), index);
            let rename = |from: &str, to: &str| found.name.beside(from).rename_index(to);
            let name = format!("rename index {}", found.name.beside(&old));
            let step = step(name, Phase::Expand, rename(&old, &new), rename(&new, &old));
            Some(renaming(found, step.holds(found, SHARE_UPDATE_EXCLUSIVE)))
        }
        _ => None,
    }
}

fn renaming(found: &Found, step: Draft) -> Drafts {
    on(found, vec![step.can_follow_release().why("It was never dropped, and only gets its new name.")])
}

/// The name of the foreign key that the operation adds, if that equals `old`.
fn same_key(catalog: &Catalog, table: &Name, old: &str, operation: &Operation) -> Option<String> {
    let Operation::AddConstraint { constraint: added @ TableConstraint::ForeignKey(_), not_valid: false } =
        operation
    else {
        return None;
    };
    let mut without = catalog.schema.tables.get(&table.key())?.clone();
    let old = without.constraints.remove(old)?;
    let new = constraint::read(catalog, table, &without, added, None).ok()?;
    (are_equal(&old.definition, &new.definition) && !without.constraints.contains_key(&new.name))
        .then_some(new.name)
}

/// The name of the index that the statement creates, if that equals `old` and the name is free.
fn same_index(catalog: &Catalog, table: &Name, old: &str, create: &CreateIndex) -> Option<String> {
    let indexes = &catalog.schema.tables.get(&table.key())?.indexes;
    let old = IndexDefinition::of(indexes.get(old).filter(|old| old.valid)?)?;
    let new = name::parts(create.name.as_ref()?).pop()?;
    let is_same =
        old.unique == create.unique && create.with.is_empty() && are_equal(&old.body, &index::body(create));
    (is_same && Name::of(&create.table_name).ok()? == *table && !indexes.contains_key(&new)).then_some(new)
}

/// The catalog quotes the name of a renamed column.
fn are_equal(one: &str, other: &str) -> bool {
    one.replace('"', "") == other.replace('"', "")
}

fn definition<'a>(catalog: &'a Catalog, table: &Name, name: &str) -> Option<&'a str> {
    let table = catalog.schema.tables.get(&table.key())?;
    let of_index = || table.indexes.get(name).map(|index| &*index.definition);
    table.constraints.get(name).map(|key| &*key.definition).or_else(of_index)
}

/// Skips the drop of `old` if a later statement creates it again, and none before that needs it gone. It points at `target`.
fn keep(
    rule: &mut Rule<'_>,
    found: &Found,
    old: &str,
    target: &Name,
    creates_it: impl Fn(&Catalog, &Ast) -> bool,
) -> Option<Drafts> {
    // Of two equal ones, only the first stays.
    let unnamed =
        |name: &str| definition(rule.catalog, &found.name, name).map(|text| text.rsplit(" USING ").next());
    let is_equal = |(table, other): &(String, String)| {
        *table == found.name.key() && other != old && unnamed(other) == unnamed(old)
    };
    if found.is_new || found.is_in_partition_tree() || rule.catalog.kept.iter().any(is_equal) {
        return None;
    }
    let mut catalog = Cow::Borrowed(&*rule.catalog);
    for statement in [rule.statement].into_iter().chain(rule.later) {
        if needs_it_gone(&mut catalog, statement, old, [&found.name, target]).unwrap_or(true) {
            return None;
        }
        if statement.parsed().is_some_and(|parsed| creates_it(&catalog, parsed)) {
            rule.catalog.kept.insert((found.name.key(), old.to_owned()));
            return Some(nothing_at_all(hazard!(Kept(old, statement.line))));
        }
    }
    None
}

/// `None` if that is not known. Renames are applied to `catalog`.
fn needs_it_gone(
    catalog: &mut Cow<'_, Catalog>,
    statement: &Statement,
    old: &str,
    [own, target]: [&Name; 2],
) -> Option<bool> {
    if statement.says(&Directive::Opaque) {
        return None;
    }
    let alter = match statement.parsed() {
        Some(Ast::AlterTable(alter)) => alter,
        Some(Ast::CreateIndex(create)) => {
            return Some(
                create.name.as_ref().is_some_and(|new| name::parts(new).pop().is_some_and(|new| new == old)),
            );
        }
        Some(Ast::Drop { object_type: ObjectType::Index, names, .. }) => {
            let indexes = &catalog.schema.tables.get(&target.key())?.indexes;
            let mut others =
                names.iter().filter_map(|index| name::parts(index).pop()).filter(|index| index != old);
            return Some(others.any(|other| indexes.get(&other).is_some_and(|index| index.unique)));
        }
        Some(Ast::CreateTable(_) | Ast::Comment { .. }) => return Some(false),
        _ => return Some(!statement.sql.to_lowercase().starts_with("alter sequence")),
    };
    let table = Name::of(&alter.name).ok()?;
    for operation in alter.operations.iter().filter(|_| [own, target].contains(&&table)) {
        let (known, definition) = (catalog.schema.tables.get(&table.key())?, definition(catalog, own, old)?);
        let is_used = |column| references::mentions(definition, &name::meant(column));
        let is_in_the_way = match operation {
            Operation::RenameColumn { old_column_name: from, new_column_name: to } => {
                rename_column::rename_in_catalog(catalog.to_mut(), &table, &name::meant(from), &name::meant(to));
                false
            }
            Operation::AlterColumn {
                column_name,
                op: AlterColumnOperation::SetDataType { data_type, using, .. },
            } if is_used(column_name) => {
                let there = known.columns.iter().find(|column| column.name == name::meant(column_name))?;
                statement.conversion().is_some()
                    || !alter_type::only_widens(catalog, there, data_type, using.as_ref())
            }
            Operation::DropColumn { column_names, .. } => column_names.iter().any(is_used),
            Operation::DropConstraint { name, .. } => {
                table == *target && known.constraints.get(&name::meant(name)).is_some_and(is_key)
            }
            // Another constraint may take its name.
            Operation::AddConstraint { constraint: added, .. } => {
                let mut without = known.clone();
                without.constraints.remove(old);
                same_key(catalog, &table, old, operation).is_none()
                    && constraint::read(catalog, &table, &without, added, None).ok()?.name == old
            }
            Operation::AddColumn { .. } | Operation::AlterColumn { .. } | Operation::ValidateConstraint { .. } => {
                false
            }
            _ => true,
        };
        if is_in_the_way {
            return Some(true);
        }
    }
    Some(false)
}

/// The old and the new name of what was kept for this statement.
fn take(
    rule: &mut Rule<'_>,
    found: &Found,
    new_name: impl Fn(&Catalog, &str) -> Option<String>,
) -> Option<(String, String)> {
    let of_table = rule.catalog.kept.iter().filter(|(table, _)| *table == found.name.key());
    let (old, new) = of_table.filter_map(|(_, old)| Some((old.clone(), new_name(rule.catalog, old)?))).next()?;
    rule.catalog.kept.remove(&(found.name.key(), old.clone()));
    Some((old, new))
}
